/** Checks convergence and durability of replicated data from the operations and values observed at each replica. */
import { converged, durable, type HistoryEvent, type Value } from '../../../properties/index.ts'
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
  const done = history.filter(({ type }) => type === 'ok')
  const last = new Map<number | string, Value>()
  /** Values that were visible at a replica when it overwrote them. */
  const replaced = new Set<Value>()
  let [increments, maxCount] = [0, 0]
  for (const { process, f, value } of done) {
    if (f === 'write') replaced.add(last.get(process) ?? null)
    if (f === 'increment') increments += 1
    else last.set(process, value)
    if (f === 'read' && kind === 'counter') maxCount = Math.max(maxCount, value as number)
  }
  const values = [...last.values()]
  const violated = (why: string): HistoryFinding => ({ violated: true, text: why })
  if (property === 'convergence' && converged(values) !== true) return violated(`at the end, the replicas return ${values.join(' and ')}`)
  if (property === 'noInventedCount' && maxCount > increments) return violated(`a replica counted ${maxCount} of ${increments} increments`)
  if (property === 'durability' && kind === 'counter') {
    const all = Array.from({ length: increments }, (_, i) => ({ increment: i + 1 }))
    const isDurable = durable(all, ({ increment }) => values.every((count) => (count as number) >= increment)) === true
    if (!isDurable) return violated(`at the end, the replicas count ${values.join(' and ')} of ${increments} increments`)
  }
  if (property === 'durability' && kind === 'register') {
    const resurrected = values.find((value) => replaced.has(value))
    if (resurrected !== undefined)
      return violated(`at the end, the replicas return ${resurrected} again, although a later write had overwritten it`)
  }
  return { violated: false, text: `${property} holds: at the end, the replicas return ${values.join(' and ')}` }
}
