/** Builds the history of a replicated key-value store from the calls of its clients. */
import type { HistoryEvent, Value } from '../../properties/index.ts'
import { sessionLevels } from '../../properties/levels/names.ts'
import {
  findDeletion,
  findReplicaViolation,
  type ReplicaAccess,
  type ReplicaDesign,
  tombstone,
} from '../../properties/replica-guarantees.ts'
import { auditor } from '../replay/quorum/check-siblings.ts'
import type { ReplicaGuarantee } from './contract.ts'
import type { Observation, SystemCall } from './schedule.ts'

/** The facts about a replica set that decide how its history is checked. */
interface ReplicaSetTraits {
  /** Whether writes take effect in real-time order. Without a primary, logical clocks may order them otherwise. */
  readonly hasPrimary: boolean
  readonly hasSiblings: boolean
}

/** The prefix of the clients that read a key at every node in the middle of a schedule, after replication has finished. */
export const witness = 'witness'

export const replicaGuarantees = [
  'linearizable',
  'regular',
  ...sessionLevels,
  'no-lost-writes',
  'convergence',
  'eventual',
] as readonly ReplicaGuarantee[]

/** The weaker guarantees that each guarantee implies. */
const impliedGuarantees: Readonly<Record<string, readonly string[]>> = {
  linearizable: replicaGuarantees,
  regular: ['read-your-writes', 'no-lost-writes'],
  eventual: ['convergence', 'no-lost-writes'],
}

export function impliesGuarantee(stronger: string, weaker: string): boolean {
  return stronger === weaker || (impliedGuarantees[stronger]?.includes(weaker) ?? false)
}

export function observeReplicas(calls: readonly SystemCall[], { hasPrimary, hasSiblings }: ReplicaSetTraits): Observation {
  const design: ReplicaDesign = { data: hasSiblings ? 'siblings' : 'register', versions: hasPrimary ? 'real-time' : 'sequential' }
  const accesses = listAccesses(calls, hasPrimary)
  return {
    history: buildHistory(resolveDeletions(accesses, false), calls),
    findViolation: (guarantee) => {
      const isPerSession = sessionLevels.some((level) => level === guarantee)
      const violation = findReplicaViolation(resolveDeletions(accesses, isPerSession), guarantee as ReplicaGuarantee, design)
      return violation === undefined ? null : `${guarantee} violated: ${violation}`
    },
  }
}

function listAccesses(calls: readonly SystemCall[], hasPrimary: boolean): readonly ReplicaAccess[] {
  const finalReads = listLastReads(calls.filter(isAnswered), auditor)
  const settledReads = listLastReads(calls, witness)
  return calls.flatMap((call, id): readonly ReplicaAccess[] => {
    const { step, text, outcome, began, ended } = call
    const { client: process = '', operation, node = 0, key, value = 0 } = step
    if (key === undefined) return []
    const common = { id, process, node, key, text, completion: 'ok', call: began, return: ended } as const
    if (operation !== 'read') {
      const input = operation === 'delete' ? tombstone : value
      const write = { ...common, f: 'write', input, output: undefined, ...(Number.isFinite(ended) && { respondedAt: ended }) }
      return [isAnswered(call) ? write : { ...write, completion: 'info', return: Number.POSITIVE_INFINITY }]
    }
    if (outcome.kind !== 'ok') return []
    const values = [outcome.value ?? []].flat() as number[]
    const read = { ...common, f: 'read', input: null, output: values.length > 1 ? values : (values[0] ?? null) }
    const isSettled = settledReads.includes(call) && settledReads.every(isAnswered)
    return [{ ...read, isFinal: finalReads.includes(call), isSettled, isAtPrimary: hasPrimary && step.isAtPrimary === true }]
  })
}

const isAnswered = ({ outcome }: SystemCall): boolean => outcome.kind === 'ok'

/** Returns the last read of each key at each node by the clients whose names start with `reader`. */
function listLastReads(calls: readonly SystemCall[], reader: string): readonly SystemCall[] {
  const reads = calls.filter(({ step }) => step.client?.startsWith(reader))
  return [...new Map(reads.map((read) => [`${read.step.node ?? 0} ${read.step.key}`, read])).values()]
}

/**
 * Attributes reads of nothing to the key's deletion, unless they may have seen the initial state. That is ruled out once a value has been
 * written or read: by the same client if `isPerSession`, and otherwise by any.
 */
function resolveDeletions(accesses: readonly ReplicaAccess[], isPerSession: boolean): readonly ReplicaAccess[] {
  return accesses.map((read) => {
    if (read.output !== null || findDeletion(accesses, read) === undefined) return read
    const earlier = accesses.filter((other) => other.key === read.key && other.output !== null && other.return < read.call)
    return earlier.some(({ process }) => !isPerSession || process === read.process) ? { ...read, output: tombstone } : read
  })
}

/** Converts accesses to events. An unacknowledged write stays open forever, so it gets a process of its own. */
function buildHistory(accesses: readonly ReplicaAccess[], calls: readonly SystemCall[]): readonly HistoryEvent<Value>[] {
  const events = accesses.flatMap((access): HistoryEvent<Value>[] => {
    const { id, f, key = null, input, output = input, completion } = access
    const process = completion === 'ok' ? access.process : `${access.process} (write ${calls[id]?.step.value})`
    return [
      { index: access.call, process, type: 'invoke', f, key, value: input },
      { index: access.return, process, type: completion, f, key, value: output },
    ]
  })
  return events.sort((a, b) => a.index - b.index).map((event, index) => ({ ...event, index }))
}
