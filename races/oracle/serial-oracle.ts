/**
 * Decides whether a schedule shows a race, by comparing it with runs in which the calls do not overlap.
 *
 * A key that can expire may do so between two calls without any race, so those serial runs count too. If `check` rejects one of them, the
 * test evidently assumes that the key lives on, and the search does not let it expire.
 */
import { formatShortDuration } from '../../core/text/quantities.ts'
import type { RaceExecution, RaceExecutor } from '../executor.ts'
import type { AnyRaceOptions } from '../options.ts'
import type { SchedulingStrategy, StepChoice } from '../scheduler/types.ts'
import { captureOutcome, listDifferences, OutcomeNormalizer, type RaceOutcome } from './outcome.ts'

export interface SerialOutcome {
  /** The names of the calls, in the order in which they ran. */
  readonly order: readonly string[]
  readonly hasExpiry: boolean
  readonly outcome: RaceOutcome
}

/** The reason why a schedule is a race. */
export type RaceProblem =
  | { readonly kind: 'stuck'; readonly calls: readonly string[] }
  | { readonly kind: 'threw'; readonly call: string; readonly cause: unknown }
  | { readonly kind: 'check'; readonly message: string; readonly cause: unknown }
  | { readonly kind: 'outcome' }

/** With `check`, serial runs only show which errors are normal, so a sample of the orders is enough. */
const maxOrdersWithCheck = 24
/** The number of orders that are run twice to find generated values. */
const maxRepeatedOrders = 6
const maxExpiryRunsPerOrder = 32

export class SerialOracle {
  /** Keys with this time to live or more must not expire early. */
  expiryLimitMs: number = Number.POSITIVE_INFINITY
  readonly #options: AnyRaceOptions
  readonly #executor: RaceExecutor
  readonly #normalizer: OutcomeNormalizer = new OutcomeNormalizer()
  #serial: SerialOutcome[] = []

  constructor(options: AnyRaceOptions, executor: RaceExecutor) {
    this.#options = options
    this.#executor = executor
  }

  get serialOutcomes(): readonly SerialOutcome[] {
    return this.#serial
  }

  get notes(): string[] {
    const { generated } = this.#normalizer
    const limit = formatShortDuration(this.expiryLimitMs / 1000)
    return [
      ...(generated.size > 0 ? [`These values were treated as generated: ${[...generated].join(', ')}.`] : []),
      ...(Number.isFinite(this.expiryLimitMs)
        ? [`Keys that live ${limit} or more never expired early, because check fails if one expires between calls.`]
        : []),
    ]
  }

  /**
   * Runs the serial orders, and adds their outcomes to the accepted ones.
   * @throws Error if the test fails without concurrency, or checks nothing
   */
  async runSerialOrders(): Promise<void> {
    const { calls, check } = this.#options
    const names = Object.keys(calls)
    const found: SerialOutcome[] = []
    let [count, haveAllThrown] = [0, true]
    for (const order of permutations(names)) {
      if (check !== undefined && count === maxOrdersWithCheck) break
      const plain = await this.#runInOrder(order, [])
      const { stuck, checkFailure, run } = plain.execution
      const failure = stuck.length > 0 ? `${stuck.join(' and ')} did not finish` : checkFailure?.message
      if (failure !== undefined)
        throw new Error(`checkRaces: the test fails without concurrency (${order.join(', then ')}): ${failure}`, {
          cause: checkFailure?.cause,
        })
      haveAllThrown &&= run.calls.every(({ outcome }) => outcome?.isError)
      const outcome = this.#capture(plain.execution)
      if (count++ < maxRepeatedOrders && check === undefined)
        this.#normalizer.learn(outcome, this.#capture((await this.#runInOrder(order, [], true)).execution))
      found.push({ order, hasExpiry: false, outcome }, ...(await this.#runWithExpiries(order, plain.ttls)))
    }
    const { outcome } = found[0] as SerialOutcome
    if (haveAllThrown)
      throw new Error(`checkRaces: nothing was checked, because every call fails: ${names[0]} ${outcome[names[0] as string]}`)
    if (check === undefined && found.every((serial) => Object.values(serial.outcome).every((value) => value === null)))
      throw new Error('checkRaces: nothing was checked, because the calls return and store nothing; give check or observe')
    this.#serial = [...this.#serial, ...found.map((serial) => ({ ...serial, outcome: this.#normalizer.normalize(serial.outcome) }))]
  }

  outcomeOf(execution: RaceExecution): RaceOutcome {
    return this.#normalizer.normalize(this.#capture(execution))
  }

  findProblem(execution: RaceExecution): RaceProblem | null {
    const { run, stuck, checkFailure, inspected } = execution
    if (stuck.length > 0) return { kind: 'stuck', calls: stuck }
    const outcome = this.outcomeOf(execution)
    const isSerialResult = (name: string): boolean =>
      this.#serial.some((serial) => run.calls.some((other) => serial.outcome[other.name] === outcome[name]))
    const unexpected = run.calls.filter(({ name, outcome: result }) => result?.isError && !isSerialResult(name))
    // An unexpected error usually explains a failed check too.
    const thrown = checkFailure === null ? unexpected.find(({ name }) => !inspected.has(name)) : unexpected[0]
    if (thrown !== undefined) return { kind: 'threw', call: thrown.name, cause: thrown.outcome?.value }
    if (checkFailure !== null) return { kind: 'check', ...checkFailure }
    if (this.#options.check !== undefined) return null
    return this.#serial.some((serial) => listDifferences(serial.outcome, outcome).length === 0) ? null : { kind: 'outcome' }
  }

  /** With `check`, only errors are compared, and the other results need not be serializable. */
  #capture(execution: RaceExecution): RaceOutcome {
    return captureOutcome(execution, this.#options.check === undefined)
  }

  /** Runs an order once for each way in which keys can expire between its calls. `ttls` are the opportunities of the plain run. */
  async #runWithExpiries(order: readonly string[], ttls: readonly number[]): Promise<SerialOutcome[]> {
    const found: SerialOutcome[] = []
    const extend = (answers: readonly boolean[], all: readonly number[]): { answers: boolean[]; ttlMs: number }[] =>
      all.flatMap((ttlMs, at) =>
        at < answers.length ? [] : [{ answers: [...answers, ...Array(at - answers.length).fill(false), true], ttlMs }],
      )
    const queue = extend([], ttls)
    for (const [i, { answers, ttlMs }] of queue.entries()) {
      if (ttlMs >= this.expiryLimitMs) continue
      // An expiry whose serial outcome is unknown could be mistaken for a race.
      const next = i < maxExpiryRunsPerOrder ? await this.#runInOrder(order, answers) : null
      if (next === null || next.execution.stuck.length > 0 || next.execution.checkFailure !== null) this.expiryLimitMs = ttlMs
      else {
        found.push({ order, hasExpiry: true, outcome: this.#capture(next.execution) })
        queue.push(...extend(answers, next.ttls))
      }
    }
    return found
  }

  /** @param answers whether each key expires that could have expired since the previous call; no by default */
  async #runInOrder(
    order: readonly string[],
    answers: readonly boolean[],
    variesIds = false,
  ): Promise<{ readonly execution: RaceExecution; readonly ttls: readonly number[] }> {
    const ttls: number[] = []
    const positions = Object.keys(this.#options.calls).map((name) => order.indexOf(name))
    const strategy: SchedulingStrategy = {
      choose: (steps) => chooseSerially(steps, positions),
      decide: ({ ttlMs, isWithinCall }) => !isWithinCall && answers[ttls.push(ttlMs) - 1] === true,
    }
    return { execution: await this.#executor.execute(strategy, { variesIds, isSerial: true }), ttls }
  }
}

/**
 * Prefers the steps of calls that have started, then their timers, and only then starts the next call.
 * @param positions by call, its position in the order
 */
export function chooseSerially(steps: readonly StepChoice[], positions: readonly number[]): number {
  const ranks = steps.map(({ kind, call }) => (kind === 'start' ? 2 + (positions[call] as number) : kind === 'timer' ? 1 : 0))
  return ranks.indexOf(Math.min(...ranks))
}

function* permutations<T>(items: readonly T[]): Generator<T[]> {
  if (items.length === 0) yield []
  for (const [i, first] of items.entries()) for (const rest of permutations(items.toSpliced(i, 1))) yield [first, ...rest]
}
