/** Builds the client history of register operations. */
import type { HistoryEvent, Value } from '../../../properties/index.ts'
import type { OperationResult } from '../../../servers/operation-result.ts'
import type { ReplayedStep } from '../scenario.ts'
import type { ReadResult, Retry } from './register-adapter.ts'

/**
 * Returns an invocation for each operation step, and a completion at the step in which it finished. Operations still blocked at the end are
 * indeterminate. A retry is not an operation of its own, but its success completes the write that it repeats.
 */
export function registerHistory(taken: readonly ReplayedStep[]): readonly HistoryEvent<Value>[] {
  const events: Omit<HistoryEvent<Value>, 'index'>[] = []
  const open = new Map<string, { readonly f: string; readonly asked: Value }>()
  const retries = new Map<string, Retry>()
  const end = (process: string, outcome: OperationResult): void => {
    const retry = retries.get(process)
    if (retry !== undefined && outcome.kind === 'ok' && open.get(retry.client)?.asked === retry.value) end(retry.client, outcome)
    const operation = open.get(process)
    if (operation === undefined || outcome.kind === 'blocked') return
    const { f, asked: argument } = operation
    if (outcome.kind === 'ok') events.push({ process, type: 'ok', f, value: f === 'read' ? (outcome.value as ReadResult).read : argument })
    else events.push({ process, type: outcome.kind === 'error' && outcome.definite ? 'fail' : 'info', f, value: argument })
    open.delete(process)
  }
  for (const { planned, outcome, completed } of taken) {
    const { step } = planned
    if (step.kind === 'operation' && step.operation === 'retry') {
      retries.set(step.actor, step.argument as Retry)
      end(step.actor, outcome)
    } else if (step.kind === 'operation') {
      const argument = step.argument as Value
      open.set(step.actor, { f: step.operation, asked: argument })
      events.push({ process: step.actor, type: 'invoke', f: step.operation, value: argument })
      end(step.actor, outcome)
    }
    for (const one of completed) end(one.actor, one.outcome)
  }
  for (const process of [...open.keys()]) end(process, { kind: 'unknown' })
  return events.map((event, index) => ({ ...event, index }))
}
