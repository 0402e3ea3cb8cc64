/**
 * The transition cache: runs a model function once per distinct input, where the input is the values of the probes that it read.
 *
 * Invariants:
 * - A function is deterministic and reads the state only through the tracker. Two states that agree on a run's read set therefore produce
 *   the same reads, in the same order, and the same result.
 * - A cached result is valid for every state that agrees on its read set. The front cache uses the enclosing whole slots, a stricter key.
 * - When a function starts to track a slot as a whole, its read order changes, so its trie by parts is replaced.
 * - Errors are never cached.
 *
 * To detect impure functions, the first inputs and a sample of later ones are run twice. Caching is switched off if almost every input is
 * new.
 */
import { isUserError, UserError } from '../../core/errors.ts'
import { blameModel } from '../language/blame.ts'
import { type CallHost, callModel } from '../language/call.ts'
import { recordFailedCall } from './failed-call.ts'
import type { Probes } from './projections.ts'
import type { CoarseSlots, Tracker } from './tracking.ts'
import { type Trie, wholeSlots } from './trie.ts'

/** The tables and the tracker that a group of cached functions share. Only one of these functions can run at a time. */
export interface MemoContext {
  /** Results keyed by the parts of the state that were read. */
  readonly trie: Trie
  /** Results keyed by whole slots. It has fewer hits than `trie`, but lookups are many times faster. */
  readonly front: Trie
  readonly probes: Probes
  readonly tracker: Tracker
  readonly checkPurity: boolean
  /** Whether the model's code visibly catches errors. Every input is then checked for writes to frozen objects, not only a sample. */
  readonly hasCatch: boolean
  /** The number of calls of model functions. */
  runs: number
}

/**
 * Switches a cache off for good when its miss rate is too high. Related functions, such as all instances of an action, share one policy.
 */
export class MemoPolicy {
  on: boolean
  lookups = 0
  readonly #missRateMax: number
  readonly #missesPerReview: number
  #since = 0
  #misses = 0
  #inputs = 0

  constructor(on: boolean, missRateMax: number = defaultMissRateMax, missesPerReview: number = 2048) {
    this.on = on
    this.#missRateMax = missRateMax
    this.#missesPerReview = missesPerReview
  }

  /** Counts a new input, and returns whether to run the function twice on it as a purity check. */
  isSampled(): boolean {
    return this.#inputs++ < sampledFirst || this.#inputs % sampleInterval === 0
  }

  /** Whether the current input is among the first, which are all sampled. */
  get isEarly(): boolean {
    return this.#inputs <= sampledFirst
  }

  /** Records a miss. `lookups` is the total number of lookups so far. */
  miss(lookups: number): void {
    if (++this.#misses < this.#missesPerReview) return
    if (this.#misses > this.#missRateMax * (lookups - this.#since)) this.on = false
    this.#since = lookups
    this.#misses = 0
  }
}

// A hit saves tens of microseconds, and a miss costs a few.
const defaultMissRateMax = 0.75
// A miss in the front cache falls back to the trie by parts, which is not much slower.
const frontMissRateMax = 0.2
// An impure function almost always shows on its first inputs, and checking every input would double the cost of a miss.
const sampledFirst = 64
const sampleInterval = 16

/** Tracks every slot as a whole, for runs whose result is not cached. */
const everySlot: CoarseSlots = { has: () => true, add: () => {} }

interface MemoizedResult<T> {
  readonly result: T
  /** The read set, as probe IDs. */
  readonly reads: readonly number[]
}

/** A model function with a cache. See the invariants above. */
export class MemoizedFunction<T> {
  /** The slots that cached results have depended on so far. */
  readonly slots: Set<number> = new Set()
  readonly #memo: MemoContext
  readonly #policy: MemoPolicy
  readonly #where: string
  readonly #host: CallHost<T>
  readonly #same: (a: T, b: T) => boolean
  /** The results of the trie by parts, indexed by leaf. The next field holds those of the front cache. */
  readonly #results: MemoizedResult<T>[] = []
  readonly #frontResults: MemoizedResult<T>[] = []
  readonly #coarse: Set<number> = new Set()
  #root: number
  readonly #frontRoot: number
  readonly #frontPolicy: MemoPolicy
  #isWatched = false

  /**
   * @param where names the function in errors
   * @param run must read the state only through the tracker
   * @param same whether two results are identical
   * @param isEquivalent whether two results mean the same in the current state
   */
  constructor(
    memo: MemoContext,
    useful: MemoPolicy,
    where: string,
    run: () => T,
    same: (a: T, b: T) => boolean,
    isEquivalent: (a: T, b: T) => boolean = same,
  ) {
    this.#memo = memo
    this.#policy = useful
    this.#where = where
    this.#host = { isNative: false, run, rollBack: () => memo.tracker.rollBack(), isSame: isEquivalent }
    this.#same = same
    this.#root = memo.trie.root()
    this.#frontRoot = memo.front.root()
    this.#frontPolicy = new MemoPolicy(true, frontMissRateMax)
  }

  /** Returns the result in a state, without its read set. */
  ask(state: Int32Array): T {
    if (!this.#policy.on) return this.call(state, [])
    const leaf = this.#memo.trie.findBy(this.#root, this.#memo.probes, state)
    if (leaf < 0) return this.#callByParts(state).result
    this.#policy.lookups++
    return (this.#results[leaf] as MemoizedResult<T>).result
  }

  /** Returns the result in a state, and appends its read set to `reads`. */
  call(state: Int32Array, reads: number[]): T {
    const { front, probes, tracker, checkPurity } = this.#memo
    if (!this.#policy.on) {
      const result = this.#runChecked(state, checkPurity && this.#policy.isSampled())
      reads.push(...tracker.reads)
      return result
    }
    if (!this.#frontPolicy.on) return unwrapResult(this.#callByParts(state), reads)
    this.#frontPolicy.lookups++
    const leaf = front.find(this.#frontRoot, state)
    if (leaf >= 0) {
      // Hits in the front cache count too. Otherwise a function that rarely runs would seem to have a high miss rate.
      this.#policy.lookups++
      return unwrapResult(this.#frontResults[leaf] as MemoizedResult<T>, reads)
    }
    this.#frontPolicy.miss(this.#frontPolicy.lookups)
    const outcome = this.#callByParts(state)
    if (this.#policy.on) {
      front.record(this.#frontRoot, probes.slotsOf(outcome.reads), wholeSlots, state, this.#frontResults.push(outcome) - 1)
    }
    return unwrapResult(outcome, reads)
  }

  #callByParts(state: Int32Array): MemoizedResult<T> {
    const { trie, probes, tracker, checkPurity } = this.#memo
    this.#policy.lookups++
    const leaf = trie.findBy(this.#root, probes, state)
    if (leaf >= 0) return this.#results[leaf] as MemoizedResult<T>
    this.#policy.miss(this.#policy.lookups)
    const result = this.#runChecked(state, checkPurity && this.#policy.isSampled())
    const outcome = { result, reads: probes.internReadSet(tracker.reads) }
    for (const slot of probes.slotsOf(outcome.reads)) this.slots.add(slot)
    if (!this.#policy.on) return outcome
    try {
      trie.record(this.#root, tracker.reads, probes, state, this.#results.push(outcome) - 1)
    } catch (error) {
      throw isUserError(error) ? this.#impurityError(error.message) : error
    }
    return outcome
  }

  #runChecked(state: Int32Array, twice: boolean): T {
    const { tracker } = this.#memo
    if (this.#memo.hasCatch || (twice && (!this.#isWatched || this.#policy.isEarly))) {
      this.#isWatched = true
      const error = this.#watch(state)
      // In an ordinary run these objects are frozen, and the model may catch the TypeError or, in sloppy mode, not even get one.
      if (tracker.hasChangedConstant) throw blameModel(error, this.#where)
    }
    for (;;) {
      const known = this.#coarse.size
      const result = this.#attempt(state)
      if (this.#coarse.size > known) {
        // The function now tracks a slot as a whole, which changes its read order and invalidates its trie.
        this.#root = this.#memo.trie.root()
        continue
      }
      if (!twice) return result
      const reads = tracker.reads.join()
      const again = this.#attemptLater(state)
      if (!this.#same(result, again)) throw this.#impurityError('it returned two different results for the same state')
      if (tracker.reads.join() !== reads) throw this.#impurityError('it read different parts of the same state')
      return result
    }
  }

  /** Runs the function with `Date.now` advanced, because two runs may fall in the same millisecond. */
  #attemptLater(state: Int32Array): T {
    const { now } = Date
    Date.now = () => now() + 1
    try {
      return this.#attempt(state)
    } finally {
      Date.now = now
    }
  }

  #attempt(state: Int32Array): T {
    this.#memo.tracker.begin(state, this.#policy.on ? this.#coarse : everySlot)
    try {
      return callModel(this.#host)
    } catch (error) {
      const blamed = blameModel(error, this.#where, () => this.#describeMissing(state))
      throw recordFailedCall(blamed, state, this.#memo.tracker)
    }
  }

  /** Reruns a failing function, and describes the missing member that most likely caused the failure. */
  #describeMissing(state: Int32Array): string | undefined {
    const { missing } = this.#memo.tracker
    missing.clear()
    this.#watch(state)
    const all = [...missing.values()]
    return (all.findLast(({ isNear }) => isNear) ?? all.at(-1))?.text
  }

  /** Runs the function with proxies for arguments and elements too, so that the tracker notices missing members and writes. Returns its error. */
  #watch(state: Int32Array): unknown {
    this.#memo.tracker.begin(state, everySlot, true)
    try {
      callModel(this.#host)
      return undefined
    } catch (error) {
      return error
    }
  }

  #impurityError(what: string): UserError {
    return new UserError(
      'impure',
      `${this.#where} is impure: ${what} (does it use random numbers, the clock, or variables outside the state?)`,
    )
  }
}

function unwrapResult<T>({ result, reads }: MemoizedResult<T>, to: number[]): T {
  for (const probe of reads) to.push(probe)
  return result
}
