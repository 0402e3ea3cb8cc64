/**
 * The memo tables of generated loops. A step changes few variables, so most loops see the same inputs in many states.
 *
 * A trial is a period of use, after which a table's savings are compared with its cost.
 */
import { cacheUsage } from '../../core/cache-usage.ts'

/** The number of loop iterations so far. It measures the work of generated code, independently of the clock. */
export const iterations: { count: number } = { count: 0 }

/** Returns a cheap hash of a memoized function's argument. */
export function hashArgument(value: unknown): number {
  if (typeof value === 'object') return (value as { readonly id?: number }).id ?? 0
  if (typeof value === 'number') return value | 0
  return typeof value === 'string' ? value.length + 31 * value.charCodeAt(0) + 961 * value.charCodeAt(value.length - 1) : value ? 1 : 0
}

export const memoBits = 12

/** The thresholds that decide whether a memo table stays in use. Tests change them to memoize every loop or none. */
export const memoPolicy: { firstPause: number; trialLength: number; keyCost: number } = {
  /** The number of calls before the first trial. */
  firstPause: 100,
  /** The number of misses in a trial. */
  trialLength: 1000,
  /** The cost of hashing and comparing one argument, in iterations. The table itself counts as two arguments. */
  keyCost: 0.5,
}

/**
 * The results of a pure function, in a direct-mapped table that generated code reads and writes. It stays in use while its hits save more
 * iterations than its lookups cost. Otherwise it is freed for a pause that doubles with each failed trial.
 */
export class MemoTable {
  /** The number of calls that bypass the table. */
  pause: number
  hits = 0
  /** The table's entries, in one flat array. Each entry has the arguments and then the result. */
  entries: unknown[] = []
  readonly #arity: number
  readonly #isPermanent: boolean
  #nextPause = 4 * memoPolicy.trialLength
  #misses = 0
  /** The iterations that the misses of this trial took. */
  #missCost = 0
  #generation = cacheUsage.generation

  /** @param isPermanent whether to keep the table in any case, because a recursion may take exponential time without it */
  constructor(arity: number, isPermanent: boolean) {
    this.#arity = arity
    this.#isPermanent = isPermanent
    this.pause = isPermanent ? 0 : memoPolicy.firstPause
  }

  allocate(): unknown[] {
    this.entries = new Array<unknown>((this.#arity + 1) << memoBits).fill(null)
    return this.entries
  }

  countMiss(cost: number): void {
    this.#missCost += cost
    if (++this.#misses < memoPolicy.trialLength) return
    const lookupCost = (this.hits + this.#misses) * (this.#arity + 2) * memoPolicy.keyCost
    const pays = this.#isPermanent || (this.hits * this.#missCost) / this.#misses >= lookupCost
    // After an eviction, the entries must not keep their values alive.
    if (!pays || this.#generation !== cacheUsage.generation) this.entries = []
    this.#generation = cacheUsage.generation
    this.hits = this.#misses = this.#missCost = 0
    if (pays) return
    this.#nextPause = Math.min(2 * this.#nextPause, pauseMax)
    this.pause = this.#nextPause
  }
}

/** The longest pause of an ineffective memo table, in calls. It is small enough for V8 to store unboxed. */
const pauseMax = 2 ** 29
