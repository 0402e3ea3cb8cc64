/**
 * Calls the operations of a specification. A call is the user's code and can take any time, whereas the searches count it as one step, so
 * the time limit is enforced here.
 */
import { type Budget, LimitReached } from '../core/budget.ts'
import { clock } from '../core/clock.ts'
import { thrownText } from '../core/errors.ts'
import { HistoryError } from '../core/history-error.ts'
import { invariant } from '../core/invariant.ts'
import { showValue, type Value } from '../core/value.ts'
import { isUsualOutcome, validateOutcomes } from './outcomes.ts'
import type { Apply, Operation, Outcome, Spec } from './spec.ts'

/** The most calls between two readings of the clock. A reading costs about as much as a cheap call. */
const maxCallsPerReading = 64
/** The calls before the first reading, which are enough for a trivial history. */
const firstCalls = 8
/** The time between two readings from which the clock is read at every call again. */
const slowReadingMs = 1
/** The time between two checks of the budget, and before the first. Work that takes less is therefore never cut short. */
const msPerCheck = 10

/** Enforces a budget on the calls of a specification. It reads the clock less often while the calls are cheap. */
export class SpecTimer {
  readonly #budget: Budget
  #callsPerReading = 1
  #callsLeft = firstCalls
  #readAt = Number.NEGATIVE_INFINITY
  #checkedAt: number | undefined

  constructor(budget: Budget) {
    this.#budget = budget
  }

  /**
   * Runs `compute`, and times the calls that it makes. Returns its value, or the limit that has aborted it. An aborted search cannot be
   * resumed.
   */
  run<T>(compute: () => T): { readonly value: T } | { readonly limit: 'time' | 'memory' } {
    const outer = activeTimer
    activeTimer = this
    try {
      return { value: compute() }
    } catch (error) {
      // A subclass is the limit of a reader, which its caller reports.
      if (error instanceof LimitReached && error.constructor === LimitReached) return { limit: error.limit }
      throw error
    } finally {
      activeTimer = outer
    }
  }

  /** @throws LimitReached if the budget is exhausted */
  countCall(): void {
    if (--this.#callsLeft <= 0) this.#readClock()
  }

  #readClock(): void {
    const now = clock.poll()
    this.#callsPerReading = now - this.#readAt < slowReadingMs ? Math.min(2 * this.#callsPerReading, maxCallsPerReading) : 1
    this.#callsLeft = this.#callsPerReading
    this.#readAt = now
    this.#checkedAt ??= now
    if (now - this.#checkedAt < msPerCheck) return
    this.#checkedAt = now
    this.#budget.requireTime()
  }
}

/** The timer of the innermost running check. Checks are synchronous, so two of them never interleave. */
let activeTimer: SpecTimer | null = null

/**
 * Applies an operation to a state. Returns its outcomes, or the reason why it is illegal.
 * @param argument the operation as the specification receives it
 * @throws HistoryError `specification` if the specification throws or returns a malformed outcome
 * @throws LimitReached inside `SpecTimer.run`, if its budget is exhausted
 */
export function listOutcomes(state: Value, operation: Operation, spec: Spec, argument: Operation = operation): readonly Outcome[] | string {
  const result = callSpec(spec.operations[operation.f], state, operation, spec, argument)
  return typeof result === 'string' || Array.isArray(result) ? result : [result as Outcome]
}

/** Like `listOutcomes`, but does not put a single outcome into a list. */
export function callSpec(apply: Apply | undefined, state: Value, operation: Operation, spec: Spec, argument: Operation): ReturnType<Apply> {
  invariant(apply, 'every operation has been validated against the specification')
  activeTimer?.countCall()
  let result: unknown
  try {
    result = apply(state, operation.input as never, argument)
  } catch (error) {
    throw applyError(operation, spec, error)
  }
  return isUsualOutcome(result) ? result : validateOutcomes(result, operation.f, spec)
}

function applyError(operation: Operation, spec: Spec, error: unknown): HistoryError {
  if (error instanceof HistoryError) return error
  const why = thrownText(error)
  return new HistoryError(
    'specification',
    `${spec.name}: ${operation.f} cannot be applied to ${showValue(operation.input)} (event ${operation.call}): ${why}; an operation must return { state, returns }, a list of those, or a string, and must not modify the state`,
  )
}
