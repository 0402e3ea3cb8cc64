/** Time and memory limits for long computations. */
import { clock } from './clock.ts'
import { MemoryGauge } from './memory-gauge.ts'

/** Resource limits for a search. Reaching one gives the verdict `unknown`. */
export interface BudgetLimits {
  /** The time limit for one file or history, across all its keys. Unlimited by default. */
  readonly seconds?: number
  /** The time limit for reading a file before it is checked. Defaults to `seconds`. */
  readonly readSeconds?: number
  /** The memory limit for a search's configurations, in MiB. The default is 1,024. */
  readonly megabytes?: number
}

/** Steps between clock checks, which amount to a few milliseconds. */
const stepsPerClockCheck = 1 << 20

/** The time between two measurements of the heap, by any budget. */
const msPerHeapCheck = 25
const heap = { gauge: new MemoryGauge(Number.POSITIVE_INFINITY), checkedAt: 0 }

/**
 * A deadline and a memory limit, enforced cooperatively. The clock starts when the budget is created.
 *
 * @example
 * const budget = new Budget({ seconds: 10 })
 * const result = withinLimits(() => {
 *   for (const item of items) budget.spend(visit(item))
 * })
 * if ('limit' in result) console.log(`stopped at the ${result.limit} limit`)
 * @hidden
 */
export class Budget {
  readonly #deadline: number
  /** The memory limit in bytes. */
  readonly bytes: number
  readonly #onClockCheck: () => void
  #stepsUntilCheck = stepsPerClockCheck
  #isHeapFull = false

  /** @param onClockCheck called on every clock check, so a long search calls it periodically */
  constructor({ seconds = Number.POSITIVE_INFINITY, megabytes = 1024 }: BudgetLimits = {}, onClockCheck: () => void = () => {}) {
    this.#deadline = clock.now() + 1000 * seconds
    this.bytes = megabytes * 2 ** 20
    this.#onClockCheck = onClockCheck
  }

  /**
   * Returns `'time'` if the deadline has passed, `'memory'` once the JavaScript heap has been nearly full, and `null` otherwise. The
   * searches only estimate their memory, and their limit may exceed the heap, whose exhaustion would abort the process.
   */
  exhausted(): 'time' | 'memory' | null {
    this.#onClockCheck()
    const now = clock.now()
    if (now >= this.#deadline) return 'time'
    if (!this.#isHeapFull && Math.abs(now - heap.checkedAt) >= msPerHeapCheck) {
      heap.checkedAt = now
      this.#isHeapFull = heap.gauge.freeBytes() < 0
    }
    return this.#isHeapFull ? 'memory' : null
  }

  /**
   * Counts steps of work, of a few nanoseconds each, and checks the clock after every `stepsPerClockCheck`.
   * @throws LimitReached if the deadline has passed or the heap is full
   */
  spend(steps: number): void {
    this.#stepsUntilCheck -= steps
    if (this.#stepsUntilCheck > 0) return
    this.#stepsUntilCheck = stepsPerClockCheck
    this.requireTime()
  }

  /** @throws LimitReached if the deadline has passed or the heap is full */
  requireTime(): void {
    const limit = this.exhausted()
    if (limit !== null) throw new LimitReached(limit)
  }

  /** @throws LimitReached if `bytes` exceeds the memory limit */
  requireBytes(bytes: number): void {
    if (bytes > this.bytes) throw new LimitReached('memory')
  }

  /** Returns a sub-budget with `share` of the remaining time, at most `seconds`, and the same memory limit. */
  part(share: number, seconds: number = Number.POSITIVE_INFINITY): Budget {
    const secondsLeft = Math.max(0, (this.#deadline - clock.now()) / 1000)
    return new Budget({ seconds: Math.min(secondsLeft * share, seconds), megabytes: this.bytes / 2 ** 20 }, this.#onClockCheck)
  }
}

/** Thrown to abort a computation that has reached a limit. `withinLimits` catches it. */
export class LimitReached extends Error {
  override readonly name = 'LimitReached'
  readonly limit: 'time' | 'memory'

  constructor(limit: 'time' | 'memory') {
    super(`the ${limit} limit was reached`)
    this.limit = limit
  }
}

/** Runs `compute`, and returns its value or the limit that aborted it. Other errors propagate. */
export function withinLimits<T>(compute: () => T): { readonly value: T } | { readonly limit: 'time' | 'memory' } {
  try {
    return { value: compute() }
  } catch (error) {
    if (error instanceof LimitReached) return { limit: error.limit }
    if (isOutOfMemory(error)) return { limit: 'memory' }
    throw error
  }
}

/** Matches the runtime's messages for oversized arrays, maps and strings, and for stack overflow. */
const allocationFailure =
  /allocation failed|could not allocate memory|invalid (typed )?array length|invalid string length|maximum (call stack )?size exceeded/i

/** Returns whether an error is our memory limit or an allocation failure of the runtime. */
export function isOutOfMemory(error: unknown): boolean {
  return error instanceof LimitReached ? error.limit === 'memory' : error instanceof RangeError && allocationFailure.test(error.message)
}
