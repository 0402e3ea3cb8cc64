/**
 * Runs the calls one after another in each order, and adds the outcomes to the accepted ones.
 *
 * A key that can expire may do so between two calls without any race, so those variants of an order count for a schedule in which a key
 * expires. If `check` rejects one of them, the test evidently assumes that the key lives on, and the search does not let it expire.
 *
 * A background poller may also run between two calls. Those variants are tried only to explain a schedule in which it polls early. So are
 * those in which a timeout that a call has left behind fires before the next call. They count only if it undoes the call, as the end of a
 * cooldown does. Otherwise it completes the call's work, and a lost update would pass for one of the two serial outcomes.
 *
 * A call that is refused with a busy reply is like an aborted transaction: the orders without it count too. They run only when needed.
 */

import type { MergedCaveats } from '../../core/caveats.ts'
import { sortBy } from '../../core/collections.ts'
import { badOption } from '../../core/errors.ts'
import { createGap } from '../../core/gaps.ts'
import { formatCount } from '../../core/text/quantities.ts'
import type { ExecutionSettings, RaceExecution } from '../executor.ts'
import type { AnyRaceOptions } from '../options.ts'
import type { RaceLogEntry } from '../scheduler/types.ts'
import { type ComparisonRules, hasState, type SerialViolation, selectPatterns } from './comparison.ts'
import { findLastingViolation } from './first-use.ts'
import { describeRefusal, LastingRefusalError } from './lasting-refusals.ts'
import { errorOf, type RaceOutcome } from './outcome.ts'
import type { RaceOutcomePattern } from './outcome-pattern.ts'
import type { SerialPatterns } from './serial-patterns.ts'
import { extendVariant, lateTtls, type SerialRunner, type SerialVariant } from './serial-runs.ts'

/** The reasons why some keys never expire early, as clauses. */
const expiryObstacles = {
  stuck: 'a call does not finish if one expires between calls',
  checkFails: 'check fails if one expires between calls; fix that if it is a bug, or else make the test allow it',
  tooMany: 'they can expire between calls in too many ways',
}
type ExpiryObstacle = keyof typeof expiryObstacles

export interface SerialOutcome {
  /** The names of the calls, in the order in which they ran. */
  readonly order: readonly string[]
  readonly pattern: RaceOutcomePattern
  /** The steps of a run in this order. */
  readonly log: readonly RaceLogEntry[]
}

/** Ends a search whose test fails in a serial order. */
export class SerialFailure extends Error {
  readonly #execution: RaceExecution

  constructor(order: readonly string[], execution: RaceExecution) {
    const { stuck, checkFailure } = execution
    const failure = stuck.length > 0 ? `${stuck.join(' and ')} did not finish` : checkFailure?.message
    super(`checkRaces: the test fails without concurrency (${order.join(', then ')}): ${failure}`, { cause: checkFailure?.cause })
    this.#execution = execution
  }

  /** Returns the violation of the first run that has caused this failure, or `null`. */
  traceTo(first: RaceExecution): SerialViolation | null {
    return findLastingViolation(first, this.#execution)
  }
}

/** The most serial orders to run if the test has a `check`. They are all the orders of `maxCallsInAllOrders` calls. */
const maxOrdersWithCheck = 24
/**
 * The most variants of a serial order that run in advance, since there can be exponentially many. Further ones run only to explain an
 * outcome, up to `maxDeferredVariants` in a search.
 */
const maxVariantsPerOrder = 32
const maxDeferredVariants = 256

export class SerialOrders {
  readonly #options: AnyRaceOptions
  readonly #rules: ComparisonRules
  readonly #runner: SerialRunner
  readonly #serial: SerialPatterns
  /** The latest log of each order, by that order as JSON. */
  readonly #logs: Map<string, readonly RaceLogEntry[]> = new Map()
  /** The variants of serial runs that have yet to run. The key of each is its order and answers as JSON. */
  readonly #deferred: Map<string, SerialVariant> = new Map()
  /** The sets of calls, as JSON, without which the orders have run since the last `runAll`. */
  readonly #omissions: Set<string> = new Set()
  #deferredBudget: number = maxDeferredVariants
  /** The shortest time to live whose expiry the test does not allow, and a clause that says why. */
  #expiryLimit: { readonly ttlMs: number; readonly reason: ExpiryObstacle } | undefined
  /** Whether the operations of the calls, or their results, differ between the latest runs of the serial orders. */
  #doOperationsDependOnOrder = false

  constructor(options: AnyRaceOptions, rules: ComparisonRules, runner: SerialRunner, serial: SerialPatterns) {
    this.#options = options
    this.#rules = rules
    this.#runner = runner
    this.#serial = serial
  }

  /** Keys with this time to live or more must not expire early. */
  get expiryLimitMs(): number {
    return this.#expiryLimit?.ttlMs ?? Number.POSITIVE_INFINITY
  }

  /** The latest outcome of each order in which no key expires. */
  get serialOutcomes(): SerialOutcome[] {
    return this.#serial
      .list()
      .flatMap(({ order, isPlain, patterns }) =>
        !isPlain || this.listOmitted(order).length > 0
          ? []
          : patterns.slice(-1).map((pattern) => ({ order, pattern, log: this.#logs.get(JSON.stringify(order)) ?? [] })),
      )
  }

  get doOperationsDependOnOrder(): boolean {
    return this.#doOperationsDependOnOrder
  }

  /** Returns the caveat about the keys that never expired early, if there are any. */
  describeExpiryLimit(): Partial<MergedCaveats> {
    if (this.#expiryLimit === undefined) return {}
    const { ttlMs, reason } = this.#expiryLimit
    const cause = `Keys that live ${formatCount(ttlMs)} ms or more never expired early, because ${expiryObstacles[reason]}.`
    // A correct `check` often assumes that no key expires, as that of a rate limiter does.
    return reason === 'stuck' ? { gaps: [createGap('stuck-after-expiry', { cause })] } : { untested: [cause] }
  }

  /** Runs the calls in their given order without comparing the outcome, since a later call may initialize what the first run has not. */
  async warmUp(): Promise<void> {
    await this.#runner.run(this.#rules.calls, [])
  }

  /**
   * Runs the serial orders, and adds their outcomes to the accepted ones.
   * @param includesExpiries whether to run the variants in which keys expire, which only a schedule with an expiry may match
   * @throws SerialFailure, or UserError if the test checks nothing
   */
  async runAll(includesExpiries: boolean = true): Promise<void> {
    const { calls: names, hasCheck } = this.#rules
    const countedBefore = this.#serial.counted.size
    const hidden = new Set<string>()
    const operations = new Set<string>()
    let [count, haveAllThrown] = [0, true]
    for (const order of permutations(names)) {
      if (hasCheck && count++ === maxOrdersWithCheck) break
      const plain = await this.#runner.run(order, [])
      const { stuck, checkFailure, run } = plain.execution
      const recovery = run.calls[names.length]?.outcome
      if (recovery?.isError) throw recovery.value
      if (stuck.length > 0 || checkFailure !== null) {
        await this.recheckRefusals(plain.execution)
        throw new SerialFailure(order, plain.execution)
      }
      for (const io of [...run.uncontrolled, ...run.unseen]) hidden.add(io)
      haveAllThrown &&= run.calls.slice(0, names.length).every(({ outcome }) => outcome?.isError)
      this.#logs.set(JSON.stringify(order), run.log)
      operations.add(JSON.stringify(sortBy(run.log, ({ call }) => call).map(({ text, result }) => [text, result])))
      await this.#serial.learn(order, [], plain.execution.outcome)
      await this.#runVariants(order, plain.ttls, includesExpiries)
    }
    this.#doOperationsDependOnOrder = operations.size > 1
    this.#omissions.clear()
    if (this.#serial.counted.size > countedBefore) {
      this.#serial.clear()
      return this.runAll()
    }
    const outcomes = this.listPatterns().map(({ outcome }) => outcome)
    const [first = ''] = names
    if (haveAllThrown)
      throw badOption(`checkRaces: nothing was checked, because every call fails: ${first} throws ${errorOf(outcomes[0]?.results[first])}`)
    if (!hasCheck && !outcomes.some(hasState)) requireComparableResults(outcomes, [...hidden], this.#options)
  }

  /** Runs the orders without each subset of some calls, the largest first, until an outcome is explained. */
  async runWithout(calls: readonly string[], settings: ExecutionSettings, isExplained: () => boolean): Promise<void> {
    for (const omitted of listSubsets(calls)) {
      if (omitted.length === 0 || this.#omissions.has(JSON.stringify(omitted))) continue
      this.#omissions.add(JSON.stringify(omitted))
      for (const order of permutations(this.listOmitted(omitted))) {
        // The other calls or `observe` may fail without the omitted calls. Such an order explains nothing.
        const plain = await this.#runner.run(order, [], settings).catch(() => this.#options.signal?.throwIfAborted())
        if (plain === undefined || plain.execution.stuck.length > 0) continue
        await this.#serial.learn(order, [], plain.execution.outcome)
        for (const variant of extendVariant(order, [], plain.ttls)) this.#defer(variant)
      }
      if (isExplained()) return
    }
  }

  /** Runs the deferred variants with at most so many polls until an outcome is explained, and returns whether it is. */
  async runDeferred(maxPolls: number, isExplained: () => boolean): Promise<boolean> {
    for (const [key, variant] of this.#deferred) {
      if (variant.polls > maxPolls) continue
      if (this.#deferredBudget-- <= 0) break
      this.#deferred.delete(key)
      for (const next of await this.#runVariant(variant)) this.#defer(next)
      if (isExplained()) return true
    }
    return false
  }

  hasDeferred(maxPolls: number): boolean {
    return [...this.#deferred.values()].some(({ polls }) => polls <= maxPolls)
  }

  /**
   * @param repeat runs the schedule of the first run again
   * @throws LastingRefusalError if a call has succeeded only in the first run, which has used up something that `setup` does not reset
   */
  async recheckSuccesses(first: RaceExecution, repeat: () => Promise<RaceExecution>): Promise<void> {
    const names = this.#rules.calls.filter((name) => describeRefusal(first, name) === undefined && !this.#runner.hasSucceeded(name))
    if (names.length === 0) return
    const again = await repeat()
    for (const name of names) {
      const refusal = describeRefusal(again, name)
      if (refusal !== undefined) throw new LastingRefusalError(name, this.#rules.calls, refusal)
    }
  }

  /** @throws LastingRefusalError if a call that a run has refused no longer succeeds serially either */
  async recheckRefusals(execution: RaceExecution): Promise<void> {
    for (const name of this.listRefused(execution)) await this.#runner.requireSuccess(name)
  }

  listRefused(execution: RaceExecution): string[] {
    return this.#rules.calls.filter((name) => describeRefusal(execution, name) !== undefined)
  }

  /** Lists the outcomes of the orders that have all calls, with and without expiries. */
  listPatterns(): RaceOutcomePattern[] {
    return selectPatterns(this.#serial.list(), this.#rules.calls, true, [])
  }

  /** Runs an order once for each way in which keys can expire between its calls, and jobs can be postponed. `ttls` are those of the plain run. */
  async #runVariants(order: readonly string[], ttls: readonly number[], includesExpiries: boolean): Promise<void> {
    const queue = extendVariant(order, [], ttls)
    let count = 0
    for (const variant of queue) {
      if (variant.ttlMs > 0 && !includesExpiries) continue
      if (variant.ttlMs >= 0 && count++ < maxVariantsPerOrder) queue.push(...(await this.#runVariant(variant)))
      // A failure of `check` is never compared with further variants, so an expiry that it may reject must not happen.
      else if (this.#rules.hasCheck && variant.ttlMs > 0) this.#limitExpiries(variant.ttlMs, 'tooMany')
      else this.#defer(variant)
    }
  }

  /** Learns the outcome of a variant, and returns those that extend it. */
  async #runVariant({ order, answers, ttlMs }: SerialVariant): Promise<SerialVariant[]> {
    if (ttlMs >= this.expiryLimitMs) return []
    const { execution, ttls, afterTimeouts } = await this.#runner.run(order, answers)
    if (execution.stuck.length > 0 || execution.checkFailure !== null) {
      this.#limitExpiries(ttlMs, execution.stuck.length > 0 ? 'stuck' : 'checkFails')
      return []
    }
    const taken = answers.flatMap((answer, at) => (answer ? (ttls[at] ?? 1) : []))
    const hasExpiry = taken.some((ttl) => ttl > 0 || ttl === lateTtls.lateExpiry)
    if (afterTimeouts.every((name) => this.#startsAfresh(name, order, execution.outcome)))
      await this.#serial.learn(order, answers, execution.outcome, { hasExpiry, hasLeftover: afterTimeouts.length > 0 })
    return extendVariant(order, answers, ttls)
  }

  /** Returns whether a call has the result that it gets as the first one, and not the one that it usually gets in this order. */
  #startsAfresh(name: string, order: readonly string[], outcome: RaceOutcome): boolean {
    const alike = this.serialOutcomes.filter(({ pattern }) => !pattern.compare(outcome).results.includes(name))
    return alike.some((one) => one.order[0] === name) && !alike.some((one) => String(one.order) === String(order))
  }

  #defer(variant: SerialVariant): void {
    if (!this.#serial.has(variant)) this.#deferred.set(JSON.stringify([variant.order, variant.answers]), variant)
  }

  #limitExpiries(ttlMs: number, reason: ExpiryObstacle): void {
    if (ttlMs > 0 && ttlMs < this.expiryLimitMs) this.#expiryLimit = { ttlMs, reason }
  }

  listOmitted(order: readonly string[]): string[] {
    return this.#rules.calls.filter((name) => !order.includes(name))
  }
}

/**
 * Rejects a search that has neither `check` nor any data, unless it can compare the results of the calls.
 * @param hidden the I/O and the writes that the search cannot see, as noun phrases
 * @throws UserError `bad-option`
 */
function requireComparableResults(outcomes: readonly RaceOutcome[], hidden: readonly string[], { results, faults }: AnyRaceOptions): void {
  const cause = hidden.length === 0 ? '' : `. The search cannot see ${hidden.join(', ')}`
  if (results?.ignore)
    throw badOption(
      `checkRaces: nothing was checked, because results.ignore is set and the calls have no stored data or effects; give observe${cause}`,
    )
  if (outcomes.every((outcome) => Object.values(outcome.results).every((value) => value === null)))
    throw badOption(`checkRaces: nothing was checked, because the calls return and store nothing; give check or observe${cause}`)
  if (faults?.crash || faults?.lostReply || faults?.duplicate)
    throw badOption(
      `checkRaces: the faults were not checked, because the calls have no stored data or effects; give check or observe${cause}`,
    )
}

/** Lists all subsets, from the whole set to the empty one. */
function listSubsets<T>(items: readonly T[]): T[][] {
  return items.reduce<T[][]>((subsets, item) => subsets.flatMap((subset) => [[...subset, item], subset]), [[]])
}

function* permutations<T>(items: readonly T[]): Generator<T[]> {
  if (items.length === 0) yield []
  for (const [i, first] of items.entries()) for (const rest of permutations(items.toSpliced(i, 1))) yield [first, ...rest]
}
