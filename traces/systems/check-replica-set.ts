/** Checks the guarantees of a replicated key-value store against the calls of its clients. */
import { groupsOf } from '../../core/groups.ts'
import { type HistoryEvent, keyValue, type LevelName, operationsOf, type Value, verifyOperations } from '../../properties/index.ts'
import { auditor, checkSiblings, formatSiblings } from '../replay/quorum/check-siblings.ts'
import type { ReplicaGuarantee } from './contract.ts'
import type { Observation, SystemCall } from './schedule.ts'

/** The facts about a replica set that decide how its history is checked. */
interface ReplicaDesign {
  /** Whether writes take effect in real-time order. Without a primary, logical clocks may order them otherwise. */
  readonly hasPrimary: boolean
  readonly hasSiblings: boolean
}

/** A successful read, or a write with any outcome. A deletion is a write of its own number, which later reads of nothing return. */
interface ReplicaAccess {
  readonly client: string
  readonly node: number
  readonly key: string
  readonly f: 'read' | 'write'
  /** The value written, or the values read. */
  readonly values: readonly number[]
  readonly began: number
  /** The position of the return among all events; infinite for a write that was not acknowledged. */
  readonly ended: number
  readonly call: SystemCall
}

/** The guarantees that correspond to the properties of the models. */
export const guaranteeOfProperty: ReadonlyMap<string, ReplicaGuarantee> = new Map([
  ['linearizable', 'linearizable'],
  ['freshReads', 'regular'],
  ['readYourWrites', 'read-your-writes'],
  ['monotonicReads', 'monotonic-reads'],
  ['monotonicWrites', 'monotonic-writes'],
  ['writesFollowReads', 'writes-follow-reads'],
  ['durability', 'no-lost-writes'],
  ['durable', 'no-lost-writes'],
  ['convergence', 'convergence'],
])

export const replicaGuarantees: readonly ReplicaGuarantee[] = [...new Set(guaranteeOfProperty.values()), 'eventual']

const sessionGuarantees = ['read-your-writes', 'monotonic-reads', 'monotonic-writes', 'writes-follow-reads']

/** The weaker guarantees that each guarantee implies. */
const impliedGuarantees: Readonly<Record<string, readonly string[]>> = {
  linearizable: replicaGuarantees,
  regular: ['read-your-writes', 'no-lost-writes'],
  eventual: ['convergence', 'no-lost-writes'],
}

export function impliesGuarantee(stronger: string, weaker: string): boolean {
  return stronger === weaker || (impliedGuarantees[stronger]?.includes(weaker) ?? false)
}

export function observeReplicas(calls: readonly SystemCall[], design: ReplicaDesign): Observation {
  return {
    history: buildHistory(resolveDeletions(listAccesses(calls), false), encodeValues),
    findViolation: (guarantee) => {
      const problem = findProblem(resolveDeletions(listAccesses(calls), sessionGuarantees.includes(guarantee)), guarantee, design)
      return problem === null ? null : `${guarantee} violated: ${problem}`
    },
  }
}

function findProblem(accesses: readonly ReplicaAccess[], guarantee: string, design: ReplicaDesign): string | null {
  const findInKeys = (find: (ofKey: readonly ReplicaAccess[]) => string | null): string | null =>
    [...groupsOf(accesses, ({ key }) => key).values()].map(find).find((problem) => problem !== null) ?? null

  if (guarantee === 'eventual') return findProblem(accesses, 'convergence', design) ?? findProblem(accesses, 'no-lost-writes', design)
  if (guarantee === 'convergence') return findInKeys(findDivergence)
  if (guarantee === 'monotonic-writes') return findMissingDependency(accesses, 'write')
  if (guarantee === 'writes-follow-reads') return findMissingDependency(accesses, 'read')
  if (design.hasSiblings && guarantee !== 'linearizable') return findInKeys((ofKey) => findSiblingProblem(ofKey, guarantee))
  if (guarantee === 'no-lost-writes') return findInKeys((ofKey) => findLostWrite(ofKey, design))
  if (accesses.length === 0) return null
  const options = { level: guarantee as LevelName, ...(!design.hasPrimary && { versions: 'sequential' as const }) }
  const { decision } = verifyOperations(operationsOf(buildHistory(accesses, encodeValues), keyValue), keyValue, options)
  return decision.verdict === 'violated' ? decision.sentence : null
}

function encodeValues(access: ReplicaAccess): Value {
  const { values, call } = access
  if (call.step.operation === 'delete' || (values.length > 0 && isEmptyRead(access))) return 'deleted'
  return values.length > 1 ? values : (values[0] ?? null)
}

function isEmptyRead({ f, call: { outcome } }: ReplicaAccess): boolean {
  return f === 'read' && outcome.kind === 'ok' && [outcome.value ?? []].flat().length === 0
}

function listAccesses(calls: readonly SystemCall[]): readonly ReplicaAccess[] {
  return calls.flatMap((call): readonly ReplicaAccess[] => {
    const { step, outcome, began, ended } = call
    const { client = '', node = 0, key, value = 0 } = step
    if (key === undefined) return []
    const common = { client, node, key, began, call }
    if (step.operation !== 'read')
      return [{ ...common, f: 'write', values: [value], ended: outcome.kind === 'ok' ? ended : Number.POSITIVE_INFINITY }]
    if (outcome.kind !== 'ok') return []
    return [{ ...common, f: 'read', values: [outcome.value ?? []].flat() as number[], ended }]
  })
}

/**
 * Attributes reads of nothing to the key's deletion, unless they may have seen the initial state. That is ruled out once a value has been
 * written or read: by the same client if `isPerSession`, and otherwise by any.
 */
function resolveDeletions(accesses: readonly ReplicaAccess[], isPerSession: boolean): readonly ReplicaAccess[] {
  return accesses.map((read) => {
    const deletion = read.values.length === 0 ? findDeletion(accesses, read) : undefined
    if (deletion === undefined) return read
    const earlier = accesses.filter(({ key, values, ended }) => key === read.key && values.length > 0 && ended < read.began)
    return earlier.some(({ client }) => !isPerSession || client === read.client) ? { ...read, values: deletion.values } : read
  })
}

/** Returns the deletion that a read may have seen. The catalogue has at most one per key and schedule. */
function findDeletion(accesses: readonly ReplicaAccess[], read: ReplicaAccess): ReplicaAccess | undefined {
  return accesses.find(({ call, key, began }) => call.step.operation === 'delete' && key === read.key && began < read.ended)
}

/**
 * Converts accesses to a history. An unacknowledged write stays open forever, so it gets a process of its own, unless `keepsClients` is
 * set.
 */
function buildHistory(
  accesses: readonly ReplicaAccess[],
  encode: (access: ReplicaAccess) => Value,
  keepsClients = false,
): readonly HistoryEvent<Value>[] {
  const events = accesses.flatMap((access): HistoryEvent<Value>[] => {
    const { client, f, key, began, ended, values } = access
    const isOpen = !Number.isFinite(ended)
    const process = isOpen && !keepsClients ? `${client} (write ${values[0]})` : client
    return [
      { index: began, process, type: 'invoke', f, key, value: encode(f === 'read' ? { ...access, values: [] } : access) },
      { index: ended, process, type: isOpen ? 'info' : 'ok', f, key, value: encode(access) },
    ]
  })
  return events.sort((a, b) => a.index - b.index).map((event, index) => ({ ...event, index }))
}

/** Returns the last audit of each node that answered one. */
function listFinalReads(ofKey: readonly ReplicaAccess[]): readonly ReplicaAccess[] {
  const audits = ofKey.filter(({ client }) => client.startsWith(auditor))
  return [...new Map(audits.map((read) => [read.node, read])).values()]
}

function describeResult({ node, call: { outcome } }: ReplicaAccess): string {
  return `node ${node} returns ${formatSiblings(outcome.kind === 'ok' ? [outcome.value ?? []].flat() : [])}`
}

function findDivergence(ofKey: readonly ReplicaAccess[]): string | null {
  const reads = listFinalReads(ofKey)
  if (new Set(reads.map(({ values }) => values.join())).size <= 1) return null
  // A write that returns during the audit may take effect between two of its reads.
  const auditBegan = Math.min(...reads.map(({ began }) => began))
  if (ofKey.some(({ f, call }) => f === 'write' && Number.isFinite(call.ended) && call.ended > auditBegan)) return null
  return `after all links have healed, ${reads.map(describeResult).join(', ')} for ${reads[0]?.key}`
}

/** Looks for an acknowledged write such that every node, or the primary, ends with an older value. */
function findLostWrite(ofKey: readonly ReplicaAccess[], { hasPrimary }: ReplicaDesign): string | null {
  const finalReads = listFinalReads(ofKey)
  const atPrimary = finalReads.filter(({ call }) => hasPrimary && call.step.isAtPrimary)
  const reads = atPrimary.length > 0 ? atPrimary : finalReads
  // A read of nothing at a lagging node does not show that the deletion has taken effect.
  const evidence = ofKey.filter((access) => !isEmptyRead(access))
  const isOlder = (value: number, write: ReplicaAccess): boolean =>
    evidence.some(
      ({ values, ended, client, node }) =>
        values.includes(value) && ended < write.began && (hasPrimary || (client === write.client && node === write.node)),
    )
  const [first] = reads
  if (first === undefined) return null
  const acknowledged = ofKey.filter(({ f, ended }) => f === 'write' && ended < first.began)
  const lost = acknowledged.find((write) => reads.every(({ values }) => values.every((value) => isOlder(value, write))))
  return lost === undefined ? null : `"${lost.call.text}" was acknowledged, but in the end ${describeResult(first)}`
}

/**
 * Looks for a node that shows a write, and then lacks something that the writer had written or read before. Both reads are at one node and
 * without a fault between them, because a lagging second node would violate only monotonic reads.
 */
function findMissingDependency(accesses: readonly ReplicaAccess[], dependsOn: ReplicaAccess['f']): string | null {
  const reads = accesses.filter(({ f }) => f === 'read')
  for (const seen of reads) {
    const write = accesses.find(({ f, key, values }) => f === 'write' && key === seen.key && seen.values.includes(values[0] ?? 0))
    const next = reads.find(({ client, node, began }) => client === seen.client && node === seen.node && began === seen.ended + 1)
    if (write === undefined || next === undefined || next.key === seen.key || next.values.length > 0) continue
    if (findDeletion(accesses, next) !== undefined) continue
    const dependency = accesses.find(
      ({ f, client, key, values, ended }) =>
        f === dependsOn && client === write.client && key === next.key && values.length > 0 && ended < write.began,
    )
    if (dependency !== undefined)
      return `node ${seen.node} shows "${write.call.text}", but not the value of the earlier "${dependency.call.text}"`
  }
  return null
}

function findSiblingProblem(ofKey: readonly ReplicaAccess[], guarantee: string): string | null {
  const [property = ''] = [...guaranteeOfProperty].find(([, name]) => name === guarantee) ?? []
  const finalReads = property === 'durability' ? listFinalReads(ofKey) : []
  const sequential = ofKey.map((access): ReplicaAccess => {
    if (finalReads.includes(access)) return { ...access, client: auditor }
    // The checker takes a read to happen when it returns, but a read may miss a write that was acknowledged meanwhile.
    const isConcurrent =
      access.f === 'write' && ofKey.some(({ f, began, ended }) => f === 'read' && began < access.ended && access.ended < ended)
    return isConcurrent ? { ...access, ended: Number.POSITIVE_INFINITY } : access
  })
  const history = buildHistory(sequential, ({ f, values }) => (f === 'read' ? values : (values[0] ?? null)), true)
  const { violated, text } = checkSiblings(history, property, Math.max(1, finalReads.length))
  return violated ? text.replace(`${property} violated: `, '') : null
}
