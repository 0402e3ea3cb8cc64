/** Builds the client history of a quorum register and checks its consistency. */
import { type HistoryEvent, type LevelName, operationsOf, register, type Value, verifyOperations } from '../../../properties/index.ts'
import type { HistoryFinding, ReplayedStep } from '../scenario.ts'

/** The outcome value of a step that completes a client's request. `returns` is the value read or written. */
export interface Ended {
  readonly client: string
  readonly returns: number | null
}

/** The outcome value of an `inspect` operation: the value of each replica, by name. */
export type ReplicaValues = Readonly<Record<string, number | null>>

/** The consistency level that corresponds to each model property. */
const levels: Readonly<Record<string, LevelName>> = {
  linearizable: 'linearizable',
  monotonicReads: 'monotonic-reads',
  readYourWrites: 'read-your-writes',
  monotonicWrites: 'monotonic-writes',
  writesFollowReads: 'writes-follow-reads',
  /** A read returns the latest write that completed before it began, or a concurrent write. */
  freshReads: 'regular',
  /** Durability is checked as linearizability of sequential writes followed by a read of all servers. */
  durability: 'linearizable',
}

export const checkableProperties: readonly string[] = [...Object.keys(levels), 'convergence', 'noResurrection']

/**
 * Builds the client history. A client that issues a request while its previous one is unfinished (after its coordinator crashed) gets a new
 * process name, because the old request may still take effect. A deletion is a write of null. An inspection is a read by each replica.
 */
export function historyOfQuorum(taken: readonly ReplayedStep[]): readonly HistoryEvent<Value>[] {
  const events: Omit<HistoryEvent<Value>, 'index'>[] = []
  const names = new Map<string, string>()
  const open = new Map<string, { readonly process: string; readonly f: string }>()
  for (const { planned, outcome } of taken) {
    const { step } = planned
    if (step.kind === 'operation' && step.operation === 'inspect') {
      for (const [process, value] of Object.entries(outcome.kind === 'ok' ? (outcome.value as ReplicaValues) : {}))
        events.push({ process, type: 'invoke', f: 'read', value: null }, { process, type: 'ok', f: 'read', value })
      continue
    }
    if (step.kind === 'operation') {
      const { actor, operation } = step
      const f = operation === 'read' ? 'read' : 'write'
      const process = `${names.get(actor) ?? actor}${open.has(actor) ? "'" : ''}`
      names.set(actor, process)
      open.set(actor, { process, f })
      events.push({ process, type: 'invoke', f, value: operation === 'write' ? (step.argument as Value) : null })
    }
    if (outcome.kind !== 'ok' || outcome.value === null) continue
    const { client, returns } = outcome.value as unknown as Ended
    const invocation = open.get(client)
    if (invocation === undefined) continue
    events.push({ ...invocation, type: 'ok', value: returns })
    open.delete(client)
  }
  return events.map((event, index) => ({ ...event, index }))
}

export function checkQuorum(history: readonly HistoryEvent<Value>[], property: string): HistoryFinding {
  if (property === 'convergence') return checkConvergence(history)
  if (property === 'noResurrection') return checkNoResurrection(history)
  const level = levels[property] ?? 'linearizable'
  // Timestamps order the writes of a quorum store, and they need not follow real time.
  const { verdict } = verifyOperations(operationsOf(history, register), register, { level, versions: 'sequential' })
  const reads = history.filter(({ type, f }) => type === 'ok' && f === 'read').map(({ process, value }) => `${process} read ${value}`)
  const acknowledged = history.filter(({ type, f }) => type === 'ok' && f === 'write').map(({ value }) => value ?? 'a deletion')
  const writes = acknowledged.length === 0 ? 'no write was acknowledged' : `${acknowledged.join(' and ')} acknowledged`
  return { violated: verdict === 'violated', text: `${level} ${verdict}: ${[writes, ...reads].join(', ')}` }
}

function checkConvergence(history: readonly HistoryEvent<Value>[]): HistoryFinding {
  const replicas = replicaReads(history)
  const violated = new Set(replicas.map(({ value }) => value)).size > 1
  const values = replicas.map(({ process, value }) => `${process} has ${value ?? 'nothing'}`).join(', ')
  return { violated, text: `convergence ${violated ? 'violated' : 'holds'}: after all messages and repairs, ${values}` }
}

/**
 * Looks for an acknowledged write that replaced the value on which all replicas agree. A write replaces the values that were acknowledged
 * before it began, and the value that its client had just read.
 */
function checkNoResurrection(history: readonly HistoryEvent<Value>[]): HistoryFinding {
  const [kept = null, ...others] = new Set(replicaReads(history).map(({ value }) => value))
  const holds = { violated: false, text: 'noResurrection holds: the replicas do not agree on a replaced value' }
  if (kept === null || others.length > 0) return holds
  const replacement = history.find(({ type, f, process }, end) => {
    if (type !== 'ok' || f !== 'write') return false
    const began = history.slice(0, end).findLastIndex((event) => event.process === process)
    const earlier = history.slice(0, began).filter((event) => event.type === 'ok')
    const isAcknowledged = earlier.some((event) => event.f === 'write' && event.value === kept)
    return isAcknowledged || earlier.findLast((event) => event.process === process)?.value === kept
  })
  if (replacement === undefined) return holds
  const by = replacement.value === null ? 'deletion' : `write of ${replacement.value}`
  return { violated: true, text: `noResurrection violated: every replica has ${kept}, although an acknowledged ${by} replaced it` }
}

function replicaReads(history: readonly HistoryEvent<Value>[]): readonly HistoryEvent<Value>[] {
  return history.filter(({ type, process }) => type === 'ok' && String(process).startsWith('server '))
}
