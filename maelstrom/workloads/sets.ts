/**
 * The broadcast and grow-only set workloads. After recovery, every node must return every acknowledged element, and no read may ever return
 * an element that was not added.
 */
import type { Random } from '../../core/random.ts'
import { isList } from '../../core/value.ts'
import { showWorkload } from '../../histories/drawing/show-workload.ts'
import { type HistoryEvent, showValue, type Value, verifyBroadcast, verifySet, type WorkloadDecision } from '../../properties/index.ts'
import {
  BadAnswer,
  type ClientRequest,
  completedRequests,
  type ObservedRun,
  requireAcknowledgement,
  requireField,
  resultFromProblems,
  unansweredResult,
  type Workload,
  type WorkloadResult,
} from './workload.ts'

export const broadcast: Workload = {
  name: 'broadcast',
  about: 'every value sent to one node eventually reaches all nodes',
  operations: addsAndReads,
  request: ({ f, value }) => (f === 'add' ? { type: 'broadcast', message: value } : { type: 'read' }),
  answer: ({ f }, reply) =>
    f === 'add' ? requireAcknowledgement(reply, 'broadcast_ok') : requireElements(requireField(reply, 'messages', 'read_ok')),
  hasTopology: true,
  final: [{ f: 'read', value: null }],
  check: (run) => checkSets(run, verifyBroadcast),
}

export const growOnlySet: Workload = {
  name: 'g-set',
  about: 'a set that only grows, with the same final elements on every node',
  operations: addsAndReads,
  request: ({ f, value }) => (f === 'add' ? { type: 'add', element: value } : { type: 'read' }),
  answer: ({ f }, reply) =>
    f === 'add' ? requireAcknowledgement(reply, 'add_ok') : requireElements(requireField(reply, 'value', 'read_ok')),
  final: [{ f: 'read', value: null }],
  check: (run) => checkSets(run, verifySet),
}

function addsAndReads(random: Random, count: number): readonly ClientRequest[] {
  return Array.from({ length: count }, (_, i) => (i === 0 || random(3) > 0 ? { f: 'add', value: i } : { f: 'read', value: null }))
}

function requireElements(value: Value): Value {
  // Some languages serialize an empty list as null.
  if (value === null) return []
  if (isList(value)) return value
  throw new BadAnswer(`expected the list of all elements, found ${showValue(value)}`)
}

/** Checks each node's final read for lost elements, and then the whole history for elements that were never added. */
function checkSets({ history, nodeOf, finalFrom }: ObservedRun, check: typeof verifySet): WorkloadResult {
  const nodes = [...new Set(nodeOf.values())]
  const ofNode = (node: string): readonly HistoryEvent<Value>[] =>
    history.filter(({ f, process, index }) => f === 'add' || (index >= finalFrom && nodeOf.get(String(process)) === node))
  const parts = [...nodes.map((node) => ({ where: node, events: ofNode(node) })), { where: 'all nodes', events: history }]
  const decided = parts.map(({ where, events }) => ({ where, events, decision: check(events) }))
  const adds = completedRequests(history, 'add').length
  const worst = decided.find(({ decision }) => decision.verdict === 'violated')
  if (worst !== undefined) return violationResult(worst.where, worst.decision, worst.events, adds)
  const property = "every node's final read contains every acknowledged element"
  const silent = decided.find(({ events }) => !events.some(({ f, type }) => f === 'read' && type === 'ok'))
  if (silent !== undefined) return unansweredResult(property, silent.where, adds)
  return resultFromProblems(property, [], `${nodes.length} nodes have all ${adds} acknowledged elements`, adds)
}

function violationResult(
  where: string,
  decision: WorkloadDecision,
  history: readonly HistoryEvent<Value>[],
  checked: number,
): WorkloadResult {
  const [first] = decision.findings
  return {
    verdict: 'violated',
    reason: `${where}: ${first?.sentence ?? decision.note}`,
    checked,
    show: (options) => showWorkload({ model: 'set', history, decision, seconds: 0 }, { ...options, file: `as seen by ${where}` }),
  }
}
