/**
 * The transition cache: runs a model function once per distinct input, where the input is the values of the projections that it read.
 *
 * Invariants:
 * - A function is deterministic and reads the state only through the tracker. Two states that agree on a run's read set therefore produce
 *   the same reads, in the same order, and the same result.
 * - A cached result is valid for every state that agrees on its read set. The front cache uses the enclosing whole slots, a stricter key.
 * - When a function starts to track a slot as a whole, its read order changes, so its trie by parts is replaced.
 * - Errors are never cached.
 *
 * To detect impure functions, the first inputs and a sample of later ones are run twice. If the caller needs no read set, the function's
 * `Tier` may choose to run it directly instead.
 */

import { isUserError, UserError } from '../../core/errors.ts'
import { poll, throwIfHalted } from '../../core/halt.ts'
import { blameModel } from '../language/calls/blame.ts'
import { type CallHost, callModel } from '../language/calls/call.ts'
import { recordFailedCall } from './failed-call.ts'
import type { Projections } from './projections.ts'
import type { CoarseSlots } from './read-set.ts'
import type { DirectAccess, StateAccess } from './state-access.ts'
import { cacheMismatchError, type ReleasableCache, type Tier, type Tiers } from './tiers.ts'
import type { Tracker } from './tracking.ts'
import { type Trie, wholeSlots } from './trie.ts'

/** The tables and the tracker that a group of cached functions share. Only one of these functions can run at a time. */
export interface MemoContext {
  readonly tiers: Tiers
  readonly projections: Projections
  readonly tracker: Tracker
  /** The access to the state that records no reads. If `null`, the tracker serves direct runs too. */
  direct: DirectAccess | null
  /** Whether the running function must access the state through `direct` instead of `tracker`. */
  isDirect: boolean
  readonly checkPurity: boolean
  /** Whether the model's code visibly catches errors. Every input is then checked for writes to frozen objects, not only a sample. */
  readonly hasCatch: boolean
  /** Whether functions get no proxies; see `needsRealObjects`. */
  readonly needsRealObjects: boolean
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

  /** Whether the current input is one of the first few, all of which get a purity check. */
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
  /** The read set, as projection IDs. */
  readonly reads: readonly number[]
}

/** How to run a function without its cache. */
export interface DirectRoute<T> {
  readonly tier: Tier
  /** Whether two results mean the same in a state, even if one is from a tracked run and the other from a direct one. */
  readonly agree: (one: T, other: T, state: Int32Array) => boolean
  /** A front end's replacement for the function. */
  readonly evaluate?: ((state: Int32Array) => T) | null
}

/** The cached results of one function. */
interface FunctionEntries<T> {
  readonly trie: Trie
  /** The root of the tree by the parts of the state that were read. Its leaves index `results`. */
  root: number
  readonly results: MemoizedResult<T>[]
  /** The root of the front cache, a tree by whole slots with the same leaves. It has fewer hits, but lookups are many times faster. */
  readonly frontRoot: number
}

/** The number of failed direct runs from which a function stays with the tracker, if they are more than a quarter of its direct runs. */
const failedRunsMin = 8

/** A model function with a cache. See the invariants above. */
export class MemoizedFunction<T> implements ReleasableCache {
  /** The slots that cached results have depended on so far. */
  readonly slots: Set<number> = new Set()
  readonly #memo: MemoContext
  readonly #policy: MemoPolicy
  readonly #where: string
  readonly #host: CallHost<T>
  readonly #same: (a: T, b: T) => boolean
  readonly #route: DirectRoute<T> | null
  readonly #tier: Tier
  readonly #coarse: Set<number> = new Set()
  readonly #frontPolicy: MemoPolicy = new MemoPolicy(true, frontMissRateMax)
  #entries: FunctionEntries<T> | null = null
  #isWatched = false
  /** The state of the current direct run. */
  #state: Int32Array | null = null
  #directRuns = 0
  #failedRuns = 0

  /**
   * @param useful decides whether `call` caches results
   * @param where names the function in errors
   * @param run must read the state only through the tracker, or through the direct access while `memo.isDirect` is set
   * @param same whether two results are identical
   * @param route if `null`, `ask` always uses the cache
   * @param isEquivalent whether two results of a tracked run mean the same in the current state
   */
  constructor(
    memo: MemoContext,
    useful: MemoPolicy,
    where: string,
    run: () => T,
    same: (a: T, b: T) => boolean,
    route: DirectRoute<T> | null = null,
    isEquivalent: (a: T, b: T) => boolean = same,
  ) {
    this.#memo = memo
    this.#policy = useful
    this.#where = where
    this.#host = {
      isNative: memo.needsRealObjects,
      isCloning: memo.needsRealObjects,
      run,
      rollBack: () => accessOf(memo).rollBack(),
      isSame: (a, b) => (memo.isDirect && route !== null ? route.agree(a, b, this.#state as Int32Array) : isEquivalent(a, b)),
    }
    this.#same = same
    this.#route = route
    this.#tier = route?.tier ?? memo.tiers.forFunction()
  }

  /** Returns the result in a state, without its read set. */
  ask(state: Int32Array): T {
    const route = this.#route
    if (route === null) return this.#lookUp(state)
    if (this.#memo.tiers.isBypassed) return this.#runDirect(state, route)
    const { tier } = route
    if (!tier.isDirect) return tier.isSampleDue() ? this.#sample(state, route) : this.#lookUp(state)
    if (this.#memo.checkPurity && tier.isCheckDue()) return this.#runBothWays(state, route)
    tier.countDirect()
    return this.#runDirect(state, route)
  }

  /** Returns the result in a state, and appends its read set to `reads` unless that is `null`. */
  call(state: Int32Array, reads: number[] | null): T {
    if (reads === null) return this.ask(state)
    const { projections, tracker, checkPurity } = this.#memo
    const policy = this.#policy
    if (!policy.on) {
      const result = this.#runTracked(state, checkPurity && policy.isSampled(), everySlot)
      reads.push(...tracker.reads)
      return result
    }
    // Hits in the front cache count too. Otherwise a function that rarely runs would seem to have a high miss rate.
    policy.lookups++
    const entries = this.#entries ?? this.#createEntries()
    const { trie, frontRoot, results } = entries
    if (this.#frontPolicy.on) {
      this.#frontPolicy.lookups++
      const leaf = trie.find(frontRoot, state)
      if (leaf >= 0) return unwrapResult(results[leaf] as MemoizedResult<T>, reads)
      this.#frontPolicy.miss(this.#frontPolicy.lookups)
    }
    let leaf = trie.findBy(entries.root, projections, state)
    if (leaf < 0) {
      policy.miss(policy.lookups)
      leaf = this.#addEntry(entries, state)
    }
    const outcome = results[leaf] as MemoizedResult<T>
    if (this.#frontPolicy.on) trie.record(frontRoot, projections.slotsOf(outcome.reads), wholeSlots, state, leaf)
    return unwrapResult(outcome, reads)
  }

  /** Subjects a state to the checks that `ask` applies only to a sample of its direct runs. */
  check(state: Int32Array): void {
    if (this.#route !== null) this.#runBothWays(state, this.#route)
  }

  release(): void {
    this.#entries = null
  }

  #createEntries(): FunctionEntries<T> {
    const trie = this.#tier.register(this)
    this.#entries = { trie, root: trie.root(), results: [], frontRoot: trie.root() }
    return this.#entries
  }

  #lookUp(state: Int32Array): T {
    const entries = this.#entries ?? this.#createEntries()
    let leaf = entries.trie.findBy(entries.root, this.#memo.projections, state)
    if (leaf < 0) {
      leaf = this.#addEntry(entries, state)
      this.#route?.tier.countMiss()
    }
    return (entries.results[leaf] as MemoizedResult<T>).result
  }

  /** Runs the function, caches its result, and returns the new leaf. */
  #addEntry(entries: FunctionEntries<T>, state: Int32Array): number {
    const { projections, tracker, checkPurity } = this.#memo
    const result = this.#runTracked(state, checkPurity && this.#policy.isSampled(), this.#coarse)
    const reads = projections.internReadSet(tracker.reads)
    for (const slot of projections.slotsOf(reads)) this.slots.add(slot)
    const leaf = entries.results.push({ result, reads }) - 1
    try {
      entries.trie.record(entries.root, tracker.reads, projections, state, leaf)
    } catch (error) {
      throw isUserError(error) ? this.#impurityError(error.message) : error
    }
    return leaf
  }

  #sample(state: Int32Array, route: DirectRoute<T>): T {
    return route.tier.sample(
      () => this.#lookUp(state),
      () => this.#runDirect(state, route),
      (cached, direct) => {
        if (!route.agree(cached, direct, state)) throw cacheMismatchError(this.#where)
      },
    )
  }

  /** Applies the purity checks of tracked runs, and compares their result with that of a direct run. */
  #runBothWays(state: Int32Array, route: DirectRoute<T>): T {
    // Counts the input, which `isEarly` depends on.
    this.#policy.isSampled()
    const result = this.#runTracked(state, true, everySlot)
    const direct = this.#memo.tiers.bypass(() => this.#runDirect(state, route))
    if (!route.agree(result, direct, state)) throw cacheMismatchError(this.#where)
    return result
  }

  /** Runs the function without recording its reads. If that fails, a tracked run supplies the result or a well-explained error. */
  #runDirect(state: Int32Array, { evaluate }: DirectRoute<T>): T {
    const memo = this.#memo
    if (this.#failedRuns < failedRunsMin || 4 * this.#failedRuns <= this.#directRuns) {
      this.#directRuns++
      try {
        if (evaluate) {
          poll()
          return evaluate(state)
        }
        if (memo.direct !== null) {
          memo.isDirect = true
          this.#state = state
          memo.direct.begin(state)
          return callModel(this.#host)
        }
      } catch {
        throwIfHalted()
        this.#failedRuns++
      } finally {
        memo.isDirect = false
      }
    }
    return this.#runTracked(state, false, everySlot)
  }

  #runTracked(state: Int32Array, twice: boolean, coarse: CoarseSlots): T {
    this.#memo.tiers.countTrackedRun()
    try {
      return this.#runUntilStable(state, twice, coarse)
    } finally {
      // The result of this run is ignored, so it comes last. Only the very first run may differ, as when it adds to an outer set.
      if (this.#memo.hasCatch || (twice && (!this.#isWatched || this.#policy.isEarly))) this.#requireUnchangedElements(state)
    }
  }

  #runUntilStable(state: Int32Array, twice: boolean, coarse: CoarseSlots): T {
    const { tracker } = this.#memo
    let known = this.#coarse.size
    let isFirst = !this.#isWatched || this.#policy.isEarly
    for (;;) {
      const result = this.#attempt(state, coarse)
      if (this.#coarse.size > known) {
        // The function now tracks a slot as a whole, which changes its read order and invalidates its trie.
        if (this.#entries !== null) this.#entries.root = this.#entries.trie.root()
        known = this.#coarse.size
        continue
      }
      if (!twice) return result
      const reads = tracker.reads.join()
      const again = this.#attempt(state, coarse)
      const isSame = this.#same(result, again)
      if (isSame && tracker.reads.join() === reads) return result
      // A first run may reach the same result by other reads, in order to fill a cache.
      if (!isSame && !(isFirst && this.#route?.agree(result, again, state)))
        throw this.#impurityError('it returned two different results for the same state')
      if (!isFirst) throw this.#impurityError('it read different parts of the same state')
      isFirst = false
    }
  }

  /**
   * Repeats a call, and throws if it changes an argument or an element. In an ordinary run, arguments and elements are frozen, and the
   * model may catch the TypeError or, in sloppy mode, not even get one.
   */
  #requireUnchangedElements(state: Int32Array): void {
    const { readSet } = this.#memo.tracker
    const { projections } = readSet
    this.#isWatched = true
    const error = this.#watch(state)
    readSet.projections = projections
    if (this.#memo.tracker.hasChangedConstant) throw blameModel(error, this.#where)
  }

  #attempt(state: Int32Array, coarse: CoarseSlots): T {
    this.#memo.tracker.begin(state, coarse)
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
      throwIfHalted()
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

/** Returns the access through which the running function must reach the state. */
export function accessOf(memo: MemoContext): StateAccess {
  return memo.isDirect ? (memo.direct as DirectAccess) : memo.tracker
}

function unwrapResult<T>({ result, reads }: MemoizedResult<T>, to: number[]): T {
  for (const projection of reads) to.push(projection)
  return result
}
