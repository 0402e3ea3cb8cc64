/** Checks convergence and durability of replicated data from the operations and values observed at each replica. */

import type { HistoryEvent, Value } from '../../../properties/index.ts'
import { findReplicaViolation } from '../../../properties/replica-guarantees.ts'
import { guaranteeOfProperty, listAccesses } from '../guarantees.ts'
import type { HistoryFinding, ReplayedStep } from '../scenario.ts'
import type { ReplicatedType } from './replica-group.ts'

/** Builds a history with one process per replica. Each delivery is recorded as a read of the receiver's new value. */
export function replicaHistory(taken: readonly ReplayedStep[]): readonly HistoryEvent<Value>[] {
  const events: Omit<HistoryEvent<Value>, 'index'>[] = []
  for (const { planned, outcome } of taken) {
    const { step } = planned
    if (outcome.kind !== 'ok') continue
    const shown = outcome.value as Value
    const record = (process: string, f: string, argument: Value, answer: Value): void => {
      events.push({ process, type: 'invoke', f, value: argument }, { process, type: 'ok', f, value: answer })
    }
    if (step.kind === 'operation' && step.operation === 'read') record(step.actor, 'read', null, shown)
    if (step.kind === 'operation' && step.operation !== 'read')
      record(step.actor, step.operation, step.argument as Value, step.argument as Value)
    if (step.kind === 'deliver') record(step.to, 'read', null, shown)
  }
  return events.map((event, index) => ({ ...event, index }))
}

export function checkReplicas(history: readonly HistoryEvent<Value>[], kind: ReplicatedType, property: string): HistoryFinding {
  const lastCalls = new Map(history.filter(({ type }) => type === 'invoke').map((call) => [call.process, call]))
  const accesses = listAccesses(history, (call) => call.f === 'read' && lastCalls.get(call.process) === call)
  const guarantee = guaranteeOfProperty.get(property)
  const violation =
    guarantee && findReplicaViolation(accesses, guarantee, { data: kind, versions: 'sequential', keepsWritesEverywhere: true })
  const values = accesses.filter(({ isFinal }) => isFinal).map(({ output }) => output)
  return {
    violated: violation !== undefined,
    text: violation ?? `${property} holds: at the end, the replicas return ${values.join(' and ')}`,
  }
}
