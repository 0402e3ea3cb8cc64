/**
 * A function of the model that runs once per distinct input: its outcomes are remembered by what it read. On its first inputs, and on a
 * sample of the later ones, it runs twice, so that an impure one is caught. Where nearly every input is new, remembering stops.
 */
import { isUserError, UserError } from '../../core/errors.ts'
import { blameModel } from '../language/blame.ts'
import { type CallHost, callModel } from '../language/call.ts'
import type { Probes } from './projections.ts'
import type { Coarse, Tracker } from './tracking.ts'
import { type Trie, wholeSlots } from './trie.ts'

export interface MemoContext {
  /** Outcomes by the parts of the state that were read. */
  readonly trie: Trie
  /** The same by whole slots: coarser, and many times faster to look up. */
  readonly front: Trie
  readonly probes: Probes
  readonly tracker: Tracker
  readonly checkPurity: boolean
  /** Whether the model's code visibly catches errors. Every input is then checked for writes to frozen objects, not only a sample. */
  readonly hasCatch: boolean
  /** How often functions of the model ran. */
  runs: number
}

/** Whether remembering pays. Functions of one kind (all instances of an action) give it up together. */
export class MemoPolicy {
  on: boolean
  lookups = 0
  readonly #missRateMax: number
  readonly #missesPerReview: number
  #since = 0
  #misses = 0
  #inputs = 0

  constructor(on: boolean, missRateMax: number = nearlyUseless, missesPerReview: number = 2048) {
    this.on = on
    this.#missRateMax = missRateMax
    this.#missesPerReview = missesPerReview
  }

  /** Whether to run a function twice on a new input, to see if it is pure. */
  isSampled(): boolean {
    return this.#inputs++ < sampledFirst || this.#inputs % sampledLater === 0
  }

  /** Whether the current input is among the first, which are all sampled. */
  get isEarly(): boolean {
    return this.#inputs <= sampledFirst
  }

  /** Tells of a miss, and of how many lookups there have been so far. */
  miss(lookups: number): void {
    if (++this.#misses < this.#missesPerReview) return
    if (this.#misses > this.#missRateMax * (lookups - this.#since)) this.on = false
    this.#since = lookups
    this.#misses = 0
  }
}

// What a hit saves is tens of microseconds, and what a miss costs a few.
const nearlyUseless = 0.75
// Behind the lookup by whole slots there is one by parts, which is not much slower.
const hardlyBetter = 0.2
// An impure function nearly always shows it soon; looking at every input would double the cost of each.
const sampledFirst = 64
const sampledLater = 16

/** Where nothing is remembered, it does not matter which parts were read. */
const everySlot: Coarse = { has: () => true, add: () => {} }

interface MemoizedResult<T> {
  readonly result: T
  /** The probes that it depends on. */
  readonly reads: readonly number[]
}

export class MemoizedFunction<T> {
  /** The slots that outcomes have depended on so far. */
  readonly slots: Set<number> = new Set()
  readonly #memo: MemoContext
  readonly #useful: MemoPolicy
  readonly #where: string
  readonly #host: CallHost<T>
  readonly #same: (a: T, b: T) => boolean
  /** By leaf, as the trie by parts has them, and as the front has them. */
  readonly #results: MemoizedResult<T>[] = []
  readonly #fronts: MemoizedResult<T>[] = []
  readonly #coarse: Set<number> = new Set()
  #root: number
  readonly #frontRoot: number
  readonly #front: MemoPolicy
  #isWatched = false

  /**
   * @param run may read the state through the tracker only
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
    this.#useful = useful
    this.#where = where
    this.#host = { isNative: false, run, rollBack: () => memo.tracker.rollBack(), isSame: isEquivalent }
    this.#same = same
    this.#root = memo.trie.root()
    this.#frontRoot = memo.front.root()
    this.#front = new MemoPolicy(true, hardlyBetter)
  }

  /** The outcome in a state. */
  ask(state: Int32Array): T {
    if (!this.#useful.on) return this.call(state, [])
    const leaf = this.#memo.trie.findBy(this.#root, this.#memo.probes, state)
    if (leaf < 0) return this.#byParts(state).result
    this.#useful.lookups++
    return (this.#results[leaf] as MemoizedResult<T>).result
  }

  /** The outcome in a state; the probes that it depends on are appended to `reads`. */
  call(state: Int32Array, reads: number[]): T {
    const { front, probes, tracker, checkPurity } = this.#memo
    if (!this.#useful.on) {
      const result = this.#observe(state, checkPurity && this.#useful.isSampled())
      reads.push(...tracker.reads)
      return result
    }
    if (!this.#front.on) return added(this.#byParts(state), reads)
    this.#front.lookups++
    const leaf = front.find(this.#frontRoot, state)
    if (leaf >= 0) {
      // A hit is a hit: counting only what gets past the front would make a function look useless that hardly ever runs.
      this.#useful.lookups++
      return added(this.#fronts[leaf] as MemoizedResult<T>, reads)
    }
    this.#front.miss(this.#front.lookups)
    const outcome = this.#byParts(state)
    if (this.#useful.on) {
      front.record(this.#frontRoot, probes.slotsOf(outcome.reads), wholeSlots, state, this.#fronts.push(outcome) - 1)
    }
    return added(outcome, reads)
  }

  #byParts(state: Int32Array): MemoizedResult<T> {
    const { trie, probes, tracker, checkPurity } = this.#memo
    this.#useful.lookups++
    const leaf = trie.findBy(this.#root, probes, state)
    if (leaf >= 0) return this.#results[leaf] as MemoizedResult<T>
    this.#useful.miss(this.#useful.lookups)
    const result = this.#observe(state, checkPurity && this.#useful.isSampled())
    const outcome = { result, reads: probes.kept(tracker.reads) }
    for (const slot of probes.slotsOf(outcome.reads)) this.slots.add(slot)
    if (!this.#useful.on) return outcome
    try {
      trie.record(this.#root, tracker.reads, probes, state, this.#results.push(outcome) - 1)
    } catch (error) {
      throw isUserError(error) ? this.#impure(error.message) : error
    }
    return outcome
  }

  #observe(state: Int32Array, twice: boolean): T {
    const { tracker } = this.#memo
    if (this.#memo.hasCatch || (twice && (!this.#isWatched || this.#useful.isEarly))) {
      this.#isWatched = true
      const error = this.#watch(state)
      // In an ordinary run these objects are frozen, and the model may catch the TypeError or, in sloppy mode, not even get one.
      if (tracker.hasChangedConstant) throw blameModel(error, this.#where)
    }
    for (;;) {
      const known = this.#coarse.size
      const result = this.#attempt(state)
      if (this.#coarse.size > known) {
        // It now reads some slot whole, which changes the order of its reads: what was remembered is void.
        this.#root = this.#memo.trie.root()
        continue
      }
      if (!twice) return result
      const reads = tracker.reads.join()
      const again = this.#attemptLater(state)
      if (!this.#same(result, again)) throw this.#impure('it gave two different results for the same state')
      if (tracker.reads.join() !== reads) throw this.#impure('it read different parts of the same state')
      return result
    }
  }

  /** The two runs may fall into the same millisecond. */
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
    this.#memo.tracker.begin(state, this.#useful.on ? this.#coarse : everySlot)
    try {
      return callModel(this.#host)
    } catch (error) {
      throw blameModel(error, this.#where, () => this.#missing(state))
    }
  }

  /** What the function asks for in vain in a state in which it fails. */
  #missing(state: Int32Array): string | undefined {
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

  #impure(what: string): UserError {
    return new UserError('impure', `${this.#where} is impure: ${what} (does it use random numbers, the time, or variables outside?)`)
  }
}

function added<T>({ result, reads }: MemoizedResult<T>, to: number[]): T {
  for (const probe of reads) to.push(probe)
  return result
}
