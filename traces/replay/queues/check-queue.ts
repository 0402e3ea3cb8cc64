/** Queue operations, and checks of their histories for at-most-once, at-least-once and in-order processing. */
import type { HistoryEvent, Value } from '../../../properties/index.ts'
import type { HistoryFinding, OutcomePattern, PlannedStep, ReplayedStep } from '../scenario.ts'

/**
 * The operations of a queue adapter. `receive` returns a message number, or null if none is available. `work` applies the received message,
 * and `finish` applies and acknowledges it; both return its number.
 */
export type QueueOperation = 'send' | 'receive' | 'work' | 'acknowledge' | 'finish'

export interface SentMessage {
  readonly message: number
  /** Whether the queue should deduplicate the message by its number. */
  readonly isNumbered: boolean
}

/** The error code for a message rejected as a duplicate. */
export const duplicateCode = 'KNOWN'

/** The key under which `Adapter.observe` lists the messages that consumers have processed. */
export const effectsFact = 'took effect'

export function sendStep(message: number, isNumbered: boolean, isAgain = false): Pick<PlannedStep, 'step' | 'text' | 'allowed'> {
  return {
    step: { kind: 'operation', actor: 'producer', operation: 'send', argument: { message, isNumbered } },
    text: `producer: send ${message}${isAgain ? ' again' : ''}`,
    allowed: [isAgain && isNumbered ? { kind: 'error', codes: [duplicateCode] } : { kind: 'ok' }],
  }
}

/** Plans a consumer operation that should return `message`. If `receive` returns anything else, the queue has prevented the trace. */
export function consumerStep(
  actor: string,
  operation: Exclude<QueueOperation, 'send'>,
  message: number | null,
): Pick<PlannedStep, 'step' | 'text' | 'allowed' | 'refusals' | 'show' | 'showsNull'> {
  const refusals: readonly OutcomePattern[] = operation === 'receive' ? [{ kind: 'ok' }] : []
  return {
    step: { kind: 'operation', actor, operation, argument: null },
    text: `${actor}: ${operation}`,
    allowed: [{ kind: 'ok', value: message }],
    refusals,
    show: (value) => (value === null ? 'nothing' : `message ${value}`),
    showsNull: true,
  }
}

export function historyOfQueue(taken: readonly ReplayedStep[]): readonly HistoryEvent<Value>[] {
  const events = taken.flatMap(({ planned: { step }, outcome }): Omit<HistoryEvent<Value>, 'index'>[] => {
    if (step.kind !== 'operation') return []
    const { actor: process, operation: f } = step
    const value = f === 'send' ? (step.argument as unknown as SentMessage).message : null
    const type = outcome.kind === 'ok' ? 'ok' : outcome.kind === 'error' && outcome.definite ? 'fail' : 'info'
    return [
      { process, type: 'invoke', f, value },
      { process, type, f, value: outcome.kind === 'ok' && f !== 'send' ? (outcome.value as Value) : value },
    ]
  })
  return events.map((event, index) => ({ ...event, index }))
}

/**
 * A delivery guarantee of a queue. `once`: no message takes effect twice. `ordered`: messages take effect in order. `all`: no message is
 * lost.
 */
export type QueueGuarantee = 'once' | 'ordered' | 'all'

/** Checks a guarantee. A message counts as lost only if it never took effect and the last `receive` found the queue empty. */
export function checkQueue(history: readonly HistoryEvent<Value>[], guarantee: QueueGuarantee): HistoryFinding {
  const answered = history.filter(({ type }) => type === 'ok')
  const valuesOf = (...operations: readonly QueueOperation[]): readonly number[] =>
    answered.filter(({ f }) => operations.some((one) => one === f)).map(({ value }) => value as number)
  const done = valuesOf('work', 'finish')
  const missing = valuesOf('send').filter((message) => !done.includes(message))
  const isEmpty = answered.findLast(({ f }) => f === 'receive')?.value === null
  const violated = {
    once: new Set(done).size < done.length,
    ordered: done.some((message, i) => message < (done[i - 1] ?? 0)),
    all: isEmpty && missing.length > 0,
  }[guarantee]
  const order = `messages that took effect: ${done.join(', ') || 'none'}`
  return { violated, text: guarantee === 'all' && violated ? `${order}; ${missing.join(', ')} is lost` : order }
}
