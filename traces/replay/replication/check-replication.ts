/** Checks replication guarantees against the client history and the servers' final logs. */

import { type HistoryEvent, type LevelName, register, type Value } from '../../../properties/index.ts'
import { findReplicaViolation } from '../../../properties/replica-guarantees.ts'
import { reviewHistory } from '../../../properties/verify.ts'
import type { OperationResult } from '../../../servers/operation-result.ts'
import { guaranteeOfProperty, listAccesses, selectLevels } from '../guarantees.ts'
import { nameReplayActor, toHistoryFinding } from '../history-finding.ts'
import type { HistoryFinding, ReplayedStep } from '../scenario.ts'
import { emptyLogValue, serverName } from './replicated-server.ts'

const levels: Readonly<Record<string, LevelName>> = selectLevels('linearizable', 'readYourWrites', 'monotonicReads')

export const checkableProperties: readonly string[] = [
  ...Object.keys(levels),
  'monotonicWrites',
  'writesFollowReads',
  'durable',
  'onePrimary',
  'available',
  'convergence',
  'noResurrection',
]

/**
 * Builds the client history. A read of a server's log appears as a `log` operation by a process named after that server, and a comparison
 * of the servers as a `last` operation by each of them.
 */
export function replicationHistory(taken: readonly ReplayedStep[]): readonly HistoryEvent<Value>[] {
  const events: Omit<HistoryEvent<Value>, 'index'>[] = []
  /** The value of each client's pending write. */
  const waiting = new Map<string, number>()
  const end = (actor: string, outcome: OperationResult): void => {
    const value = waiting.get(actor)
    if (value === undefined || outcome.kind === 'blocked') return
    waiting.delete(actor)
    events.push({ process: actor, type: typeOf(outcome), f: 'write', value })
  }
  for (const { planned, outcome, completed } of taken) {
    const { step } = planned
    if (step.kind === 'operation') {
      if (step.operation === 'write') {
        events.push({ process: step.actor, type: 'invoke', f: 'write', value: step.argument as Value })
        waiting.set(step.actor, step.argument as number)
      }
      if (step.operation === 'compare' && outcome.kind === 'ok') {
        for (const [id, value] of (outcome.value as readonly string[]).entries()) {
          const event = { process: serverName(id), f: 'last' }
          events.push({ ...event, type: 'invoke', value: null }, { ...event, type: 'ok', value })
        }
      }
      if (step.operation === 'read' || step.operation === 'log') {
        const answer = outcome.kind === 'ok' && outcome.value !== emptyLogValue ? (outcome.value as Value) : null
        const event = { process: step.operation === 'log' ? (step.node ?? '') : step.actor, f: step.operation }
        events.push({ ...event, type: 'invoke', value: null }, { ...event, type: typeOf(outcome), value: answer })
      } else end(step.actor, outcome)
    }
    for (const one of completed) end(one.actor, one.outcome)
  }
  return events.map((event, index) => ({ ...event, index }))
}

/** Checks one of `checkableProperties` against a history. */
export function checkReplication(history: readonly HistoryEvent<Value>[], property: string): HistoryFinding {
  const report = (violation: string | undefined): HistoryFinding => ({
    violated: violation !== undefined,
    text: violation ?? `${property} holds in the client history`,
  })
  if (property === 'available') {
    const waits = history.find(({ type, process }, i) => type === 'invoke' && !history.slice(i + 1).some((end) => end.process === process))
    return report(waits && `${waits.process} is still waiting for a response to its ${waits.f} of ${waits.value}`)
  }
  const guarantee = guaranteeOfProperty.get(property)
  if (guarantee !== undefined && levels[property] === undefined) {
    const accesses = listAccesses(history, ({ f }) => f === 'log' || f === 'last')
    const design = { data: 'log', versions: 'real-time', keepsWritesEverywhere: true, namesActors: true } as const
    return report(findReplicaViolation(accesses, guarantee, design))
  }
  const operations = history.filter(({ f }) => f === 'read' || f === 'write')
  const review = reviewHistory(operations, register, { level: levels[property] ?? 'linearizable' }, { nameProcess: nameReplayActor })
  const { verdict, level, decision } = review.result
  return toHistoryFinding(review, decision.verdict === 'violated' ? decision.sentence : `${level} ${verdict}`)
}

function typeOf(outcome: OperationResult): 'ok' | 'fail' | 'info' {
  if (outcome.kind === 'ok') return 'ok'
  return outcome.kind === 'error' && outcome.definite ? 'fail' : 'info'
}
