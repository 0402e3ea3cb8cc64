/** The counter workloads. After recovery, every node's final read must return the sum of the additions. */
import type { Random } from '../../core/random.ts'
import { showWorkload } from '../../histories/drawing/show-workload.ts'
import { showValue, verifyCounter } from '../../properties/index.ts'
import { integerOf } from '../../properties/isolation/workloads/integer.ts'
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

export const growOnlyCounter: Workload = counterWorkload('g-counter', 'a counter that only grows', (random) => random(5))
export const plusMinusCounter: Workload = counterWorkload('pn-counter', 'a counter that can also decrease', (random) => random(10) - 5)

function counterWorkload(name: string, about: string, delta: (random: Random) => number): Workload {
  return {
    name,
    about: `${about}, with the same final value on every node`,
    operations: (random, count) =>
      Array.from(
        { length: count },
        (_, i): ClientRequest => (i === 0 || random(3) > 0 ? { f: 'add', value: delta(random) } : { f: 'read', value: null }),
      ),
    request: ({ f, value }) => (f === 'add' ? { type: 'add', delta: value } : { type: 'read' }),
    answer: ({ f }, reply) => {
      if (f === 'add') return requireAcknowledgement(reply, 'add_ok')
      const value = requireField(reply, 'value', 'read_ok')
      if (integerOf(value) !== null) return value
      throw new BadAnswer(`expected an integer, found ${showValue(value)}`)
    },
    final: [{ f: 'read', value: null }],
    check: checkFinalSums,
  }
}

/** Checks that the final reads return the sum of the additions. Earlier reads are ignored, because they may be arbitrarily stale. */
function checkFinalSums({ history, nodeOf, finalFrom }: ObservedRun): WorkloadResult {
  const finals = history
    .filter(({ f, index }) => f === 'add' || index >= finalFrom)
    .map((event) => (event.f === 'read' && event.type === 'invoke' ? { ...event, final: true } : event))
  const decision = verifyCounter(finals)
  const checked = completedRequests(history, 'add').length
  if (decision.verdict === 'violated')
    return {
      verdict: 'violated',
      reason: decision.findings[0]?.sentence ?? decision.note,
      checked,
      show: (options) => showWorkload({ model: 'counter', history: finals, decision, seconds: 0 }, options),
    }
  const property = "every node's final read returns the sum"
  const nodes = [...new Set(nodeOf.values())]
  const answered = new Set(finals.flatMap(({ f, type, process }) => (f === 'read' && type === 'ok' ? [nodeOf.get(String(process))] : [])))
  const silent = nodes.find((node) => !answered.has(node))
  return silent === undefined ? resultFromProblems(property, [], decision.note, checked) : unansweredResult(property, silent, checked)
}
