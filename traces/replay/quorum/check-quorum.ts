/** Builds the client history of a quorum register and checks its consistency. */

import { type HistoryEvent, type LevelName, register, type Value } from '../../../properties/index.ts'
import { writeOrderLevels } from '../../../properties/levels/names.ts'
import { findReplicaViolation } from '../../../properties/replica-guarantees.ts'
import { reviewHistory } from '../../../properties/verify.ts'
import { guaranteeOfProperty, listAccesses, selectLevels, sessionProperties } from '../guarantees.ts'
import { toHistoryFinding } from '../history-finding.ts'
import type { HistoryFinding, ReplayedStep } from '../scenario.ts'

/** The outcome value of a step that completes a client's request. `returns` is the value read or written. */
export interface Ended {
  readonly client: string
  readonly returns: number | null
}

/** The outcome value of an `inspect` operation: the value of each replica, by name. */
export type ReplicaValues = Readonly<Record<string, number | null>>

/** The consistency level that corresponds to each model property. */
const levels: Readonly<Record<string, LevelName>> = selectLevels('linearizable', ...sessionProperties, 'freshReads')

export const checkableProperties: readonly string[] = [...Object.keys(levels), 'durability', 'convergence', 'noResurrection']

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
  const guarantee = guaranteeOfProperty.get(property)
  if (guarantee !== undefined && levels[property] === undefined) {
    const accesses = listAccesses(history, ({ process }) => process === 'auditor' || String(process).startsWith('server '))
    const violation = findReplicaViolation(accesses, guarantee, { data: 'register', versions: 'real-time' })
    return { violated: violation !== undefined, text: `${property} ${violation === undefined ? 'holds' : `violated: ${violation}`}` }
  }
  const level = levels[property] ?? 'linearizable'
  // Timestamps order the writes of a quorum store, and they need not follow real time.
  const review = reviewHistory(history, register, { level, ...(writeOrderLevels.includes(level) && { versions: 'sequential' }) })
  const { verdict } = review.result
  const reads = history.filter(({ type, f }) => type === 'ok' && f === 'read').map(({ process, value }) => `${process} read ${value}`)
  const acknowledged = history.filter(({ type, f }) => type === 'ok' && f === 'write').map(({ value }) => value ?? 'a deletion')
  const writes = acknowledged.length === 0 ? 'no write was acknowledged' : `${acknowledged.join(' and ')} acknowledged`
  return toHistoryFinding(review, `${level} ${verdict}: ${[writes, ...reads].join(', ')}`)
}
