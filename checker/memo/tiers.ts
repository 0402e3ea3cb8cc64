/**
 * Chooses between a cache and direct evaluation by their measured cost. Both give the same results, so the choice affects only time and
 * memory.
 *
 * Every miss is timed. A sample of the lookups is also timed, evaluated directly and compared, which checks the cache and estimates the cost
 * of direct evaluation. After leaving the cache, a tier times a sample of its direct evaluations and returns if they are slower. It also
 * tries the cache again at intervals that bound the time lost in such trials.
 */
import { UserError } from '../../core/errors.ts'
import { Trie } from './trie.ts'

/** Tests change these values to exercise the tiers with small models. `alternate` switches at every sample and every few direct calls. */
export const tierTuning: { force: 'cached' | 'direct' | 'alternate' | null; intervalMin: number; intervalMax: number } = {
  force: null,
  /** The weight of the lookups between two samples. It doubles from the first value to the second. */
  intervalMin: 4096,
  intervalMax: 16_384,
}

/** The scope of a tier: one model function, the successor lists of a group of actions, or the verdicts of a group of properties. */
export type TierSubject = 'function' | 'actions' | 'properties'

/** The machine that tiers belong to. */
export interface TierHost {
  /** Counts the calls of model functions. `Tiers.bypass` omits its own. */
  readonly memo: { runs: number }
  readonly successors: { readonly hasDirectGroup: boolean }
}

/** The weights of a lookup and a miss in the sampling interval. Lookups of groups are much cheaper than those of functions. */
const [groupWeight, functionWeight] = [1, 16]
const missWeight = 1024
/**
 * The WebAssembly loop needs the caches of groups, which miss often at first. While it is an option, a group keeps its cache until the model
 * has run this often, and then unless it has this miss rate and is this many times slower than direct evaluation.
 */
const investment = { runs: 10_000, missRate: 0.02, tolerance: 4 }
const samplesPerReview = 16
/** In a model with many tiers, the first review of each comes early: after `samples`, once all together have taken `total`. */
const earlyReview = { samples: 4, total: 64 }
const outlierFactor = 8
/** An isolated direct evaluation runs unoptimized code on cold data, and takes about this many times as long as one in a series. */
const coldFactor = 5
/** The distance between timed direct evaluations. It is prime, so that it does not keep selecting the same instance. */
const timingInterval = 29
const [checkedFirst, checkIntervalMax] = [64, 8192]
/** Above this miss rate the entries are mostly a waste of memory, so misses count double and the entries are freed. */
const wastefulMissRate = 0.75
/** Below this miss rate a cache is usually still warming up, and its cost is expected to fall by this factor. */
const warming = { missRate: 0.4, gain: 4 }
/** Samples become up to this many times rarer while a cache is far ahead, so that they stay cheap compared with its lookups. */
const backoffMax = 64
/** The time in direct evaluation before a trial of the cache, as a multiple of the expected duration of the trial. */
const [patienceMin, patienceMax] = [16, 64]

/** A cache that a tier may empty. */
export interface ReleasableCache {
  release(): void
}

/** The state shared by the tiers of one machine. */
export class Tiers {
  /** Set while all caches are bypassed, to check their results. */
  isBypassed = false
  /** The number of samples that all tiers have taken. */
  samples = 0
  readonly memoizes: boolean
  readonly host: TierHost
  readonly #functionTiers: Tier[] = []

  constructor(memoize: boolean, host: TierHost) {
    this.memoizes = memoize && tierTuning.force !== 'direct'
    this.host = host
  }

  get bytes(): number {
    return this.#functionTiers.reduce((sum, { bytes }) => sum + bytes, 0)
  }

  /** Creates the tier of one model function, which all its instances share. */
  forFunction(): Tier {
    const tier = new Tier(this, 'function')
    this.#functionTiers.push(tier)
    return tier
  }

  /** Frees the cached results of all functions. */
  release(): void {
    for (const tier of this.#functionTiers) tier.release()
  }

  bypass<T>(evaluate: () => T): T {
    const { isBypassed } = this
    const { runs } = this.host.memo
    this.isBypassed = true
    try {
      return evaluate()
    } finally {
      this.isBypassed = isBypassed
      this.host.memo.runs = runs
    }
  }
}

export class Tier {
  isDirect: boolean
  /** The number of lookups that WebAssembly has served, unless the constructor's `countLookups` includes them. */
  lookups = 0
  readonly #tiers: Tiers
  readonly #subject: TierSubject
  readonly #lookupWeight: number
  readonly #countLookups: () => number
  #caches: ReleasableCache[] = []
  #trie: Trie | null = null
  #directRuns = 0
  #checkDue = 0
  #interval: number = tierTuning.intervalMin
  #untilSample: number = tierTuning.intervalMin
  #backoff = 1
  /** The milliseconds of direct evaluation that remain before the next trial of the cache. */
  #untilTrial = Number.POSITIVE_INFINITY
  #patience = patienceMin
  #calls = 0
  #untilTiming = timingInterval
  /** The milliseconds per lookup at the last review, and per evaluation in the last direct period (0 if there was none). */
  #cachedCost = Number.POSITIVE_INFINITY
  #directCost = 0
  /** The counts at the last review, and the durations in milliseconds since then. */
  #callsBefore = 0
  #lookupsBefore: number
  #missTimes: number[] = []
  #hitTimes: number[] = []
  #directTimes: number[] = []

  /** @param countLookups returns the number of lookups so far, including those that `isSampleDue` does not see */
  constructor(tiers: Tiers, subject: TierSubject, countLookups?: () => number) {
    this.isDirect = !tiers.memoizes
    this.#tiers = tiers
    this.#subject = subject
    this.#lookupWeight = subject === 'function' ? functionWeight : groupWeight
    this.#countLookups = countLookups ?? (() => this.lookups + this.#calls)
    this.#lookupsBefore = this.#countLookups()
  }

  get bytes(): number {
    return this.#trie?.bytes ?? 0
  }

  /** Counts a lookup, and returns whether the caller must make it through `sample`. */
  isSampleDue(): boolean {
    this.#calls++
    this.#untilSample -= this.#lookupWeight
    return this.#untilSample <= 0
  }

  /** @param start the value of `performance.now()` when the miss was detected */
  recordMiss(start: number): void {
    this.#missTimes.push(performance.now() - start)
    this.#untilSample -= missWeight
  }

  /** Starts a direct evaluation, and returns the value to pass to `endDirect`. */
  beginDirect(): number {
    return --this.#untilTiming > 0 ? -1 : performance.now()
  }

  /** Returns to the cache if it was faster, or if a trial is due. */
  endDirect(start: number): void {
    if (start >= 0) this.#recordDirect(performance.now() - start)
    else if (tierTuning.force === 'alternate' && this.#untilTiming % 3 === 0) this.#returnToCache()
  }

  /** Times a lookup and the direct evaluation of the same input, passes both results to `compare`, and returns the first. */
  sample<C, D>(lookUp: () => C, evaluate: () => D, compare: (cached: C, direct: D) => void): C {
    const misses = this.#missTimes.length
    const start = performance.now()
    const cached = lookUp()
    const end = performance.now()
    if (this.#missTimes.length === misses) this.#hitTimes.push(end - start)
    this.#tiers.bypass(() => {
      const directStart = performance.now()
      const direct = evaluate()
      this.#directTimes.push(performance.now() - directStart)
      compare(cached, direct)
    })
    this.#interval = Math.min(2 * this.#interval, tierTuning.intervalMax)
    this.#untilSample = this.#interval * this.#backoff
    const isEarly = ++this.#tiers.samples >= earlyReview.total && this.#callsBefore === 0
    if (tierTuning.force === 'alternate') this.#leaveCache(0, this.#calls % 2 === 0)
    else if (this.#directTimes.length >= (isEarly ? earlyReview.samples : samplesPerReview)) this.#review()
    return cached
  }

  /** Counts a direct run of a function, and returns whether to check it against tracked runs. Checks become rarer over time. */
  isCheckDue(): boolean {
    if (++this.#directRuns < this.#checkDue) return false
    const runs = this.#directRuns
    this.#checkDue = runs + (runs < checkedFirst ? 1 : Math.min(runs >> 3, checkIntervalMax))
    return true
  }

  /** Returns the trie in which a cache may store entries until it is released. */
  register(cache: ReleasableCache): Trie {
    this.#caches.push(cache)
    this.#trie ??= new Trie()
    return this.#trie
  }

  release(): void {
    for (const cache of this.#caches) cache.release()
    this.#caches = []
    this.#trie = null
  }

  #recordDirect(time: number): void {
    this.#untilTiming = timingInterval
    if (this.#directTimes.push(time) < 2 * samplesPerReview) return
    this.#directCost = typicalMean(this.#directTimes)
    this.#untilTrial -= this.#directCost * timingInterval * this.#directTimes.length
    this.#directTimes = []
    if (this.#untilTrial <= 0 || this.#directCost > this.#cachedCost) this.#returnToCache()
  }

  #returnToCache(): void {
    if (!this.#tiers.memoizes) return
    this.isDirect = false
    this.#startPeriod()
  }

  #review(): void {
    const calls = this.#calls - this.#callsBefore
    const lookups = Math.max(calls, this.#countLookups() - this.#lookupsBefore)
    const misses = this.#missTimes.length
    const cached = (misses * typicalMean(this.#missTimes) + (calls - misses) * typicalMean(this.#hitTimes)) / lookups
    const estimate = typicalMean(this.#directTimes) / coldFactor
    // A measurement loses weight with age, because the code may have been optimized since.
    if (this.#directCost > estimate) this.#directCost = Math.max(estimate, 0.9 * this.#directCost)
    const direct = this.#directCost || estimate
    const isWasteful = misses > wastefulMissRate * lookups
    this.#cachedCost = isWasteful ? 2 * cached : misses < warming.missRate * lookups ? cached / warming.gain : cached
    const trialTime = (cached * lookups * samplesPerReview) / this.#directTimes.length
    this.#backoff = 2 * cached < direct ? Math.min(4 * this.#backoff, backoffMax) : 1
    this.#untilSample = this.#interval * this.#backoff
    this.#startPeriod()
    if (tierTuning.force === 'cached' || this.#cachedCost <= direct || this.#isInvestment(misses / lookups, cached / direct)) {
      this.#patience = patienceMin
      return
    }
    this.#leaveCache(this.#patience * trialTime, isWasteful)
    this.#patience = Math.min(2 * this.#patience, patienceMax)
  }

  /** Whether a cache that is currently slower is likely to pay off later. */
  #isInvestment(missRate: number, slowdown: number): boolean {
    const { memo, successors } = this.#tiers.host
    if (this.#subject === 'function' || successors.hasDirectGroup) return false
    if (this.#subject === 'actions' && missRate > wastefulMissRate) return false
    return memo.runs < investment.runs || missRate < investment.missRate || slowdown < investment.tolerance
  }

  #leaveCache(untilTrial: number, shouldRelease: boolean): void {
    this.isDirect = true
    this.#untilTrial = untilTrial
    this.#directTimes = []
    if (shouldRelease) this.release()
  }

  #startPeriod(): void {
    this.#callsBefore = this.#calls
    this.#lookupsBefore = this.#countLookups()
    this.#missTimes = []
    this.#hitTimes = []
    this.#directTimes = []
  }
}

/**
 * Returns the mean of durations, or 0 if there are none. Garbage collection and other processes inflate a few of them, so each is capped at
 * a multiple of the upper quartile.
 */
function typicalMean(times: readonly number[]): number {
  if (times.length === 0) return 0
  const cap = outlierFactor * (Float64Array.from(times).sort()[(3 * (times.length - 1)) >> 2] as number)
  return times.reduce((sum, time) => sum + Math.min(time, cap), 0) / times.length
}

/** @param what names the results that differ */
export function cacheMismatchError(what: string): UserError {
  return new UserError(
    'impure',
    `${what}: two evaluations of the same state disagree, so the search cannot be trusted; make the model's functions depend only on the state and their arguments, or, if they do, report this as a bug in Counterpoint`,
  )
}
