/**
 * Runs the schedules that are likely to show a race which a partial systematic search would miss. Such a *sample* proves nothing about
 * other schedules, and so does not count against the budget of the systematic search.
 */
import type { SchedulingStrategy } from '../scheduler/types.ts'
import { SameTickStarts } from './same-tick-starts.ts'
import { chooseOldest, createRandomStrategy, replaceChoose } from './strategies.ts'

/** The calls to sample, and the limits on samples. */
export interface SamplePlan {
  /**
   * Runs a schedule, and returns the number of its steps that have read the date, or `null` if it must run again.
   * @param isSample whether the schedule is a sample, and not one of the systematic search
   */
  readonly attempt: (strategy: SchedulingStrategy, isSample: boolean) => Promise<{ readonly ticks: number } | null>
  /** Returns whether the search must end, because it has found a race or reached a limit. */
  readonly isOver: () => boolean
  /** The maximum number of samples of each kind, if that is less than its usual number. */
  readonly maxSamples: number
  readonly usesServers: boolean
  readonly areCallsSeparate: boolean
  /** Creates the strategy of the random sample with this index; `createRandomStrategy` by default. */
  readonly createSample?: (index: number) => SchedulingStrategy
}

/** The usual numbers of samples. A run in memory costs a small fraction of one with servers. */
const sampleCounts = {
  withServers: { random: 16, sameTick: 60 },
  inMemory: { random: 60, sameTick: 500 },
} as const
/** The budget of the starts that an estimated tick may have missed, relative to that of the likely ones. */
const guessFactor = 8
/** The number of random schedules if runs do not repeat. */
const randomSchedulesAfterDivergence = 100

/** The samples of one search. */
export class Sampler {
  readonly #plan: SamplePlan
  readonly #counts: Readonly<Record<'random' | 'sameTick', number>>
  readonly #starts: SameTickStarts
  /** The indexes of the calls that have a start step. `recover` has none. */
  readonly #calls: Set<number> = new Set()
  #randomRuns = 0
  #sameTickRuns = 0

  constructor(plan: SamplePlan) {
    this.#plan = plan
    this.#counts = sampleCounts[plan.usesServers ? 'withServers' : 'inMemory']
    this.#starts = new SameTickStarts(plan.usesServers)
  }

  /** Whether a start remains untried in a tick that wakes another call. */
  get hasUntriedWakeUps(): boolean {
    return this.#starts.hasUntriedWakeUps
  }

  /** Whether a start remains untried on a runtime that cannot measure ticks. */
  get hasUntriedGuesses(): boolean {
    return this.#starts.hasUntriedGuesses
  }

  /** Wraps a strategy, so that the sampler learns from its run. */
  watch(strategy: SchedulingStrategy): SchedulingStrategy {
    const counting = replaceChoose(strategy, (steps, isTimerNear) => {
      for (const { call, kind } of steps) if (kind === 'start') this.#calls.add(call)
      return strategy.choose(steps, isTimerNear)
    })
    return this.#plan.areCallsSeparate ? counting : this.#starts.watch(counting)
  }

  /** Lists the pairs of calls by their indexes. It lists none if there are only two calls. */
  listPairs(): (readonly number[])[] {
    const calls = [...this.#calls]
    return calls.length > 2 ? calls.flatMap((call, index) => calls.slice(0, index).map((earlier) => [earlier, call])) : []
  }

  /** Runs the calls in lockstep, at random, and with the starts within a tick that are known so far. */
  async runLikely(): Promise<void> {
    await this.#run(this.watch({ choose: chooseOldest }))
    await this.#runRandom(this.#counts.random)
    await this.runSameTickStarts(this.#plan.maxSamples)
  }

  /** Makes up for a systematic search whose runs did not repeat. Each such run has lost all the schedules below its prefix. */
  runAfterDivergence(): Promise<void> {
    return this.#runRandom(randomSchedulesAfterDivergence)
  }

  /** Starts calls within the ticks that the runs so far have shown, until the search has had `limit` such runs. */
  async runSameTickStarts(limit: number): Promise<void> {
    // Only this run starts more than two calls together.
    if (this.#sameTickRuns === 0 && this.#calls.size > 2 && !this.#plan.areCallsSeparate) {
      this.#sameTickRuns++
      await this.#run({ choose: chooseOldest, chooseOffset: ({ kind }) => (kind === 'start' ? 0 : undefined) })
    }
    for (const strategy of this.#starts.takeStrategies()) {
      if (this.#sameTickRuns >= Math.min(limit, this.#counts.sameTick) || this.#plan.isOver()) return
      this.#sameTickRuns++
      await this.#run(strategy)
    }
  }

  /** Starts calls at every further microtask that a tick could have, on a runtime that cannot measure ticks. */
  async runGuesses(limit: number): Promise<void> {
    let budget = guessFactor * Math.min(limit, this.#counts.sameTick)
    for (const strategy of this.#starts.takeGuesses()) {
      if (budget-- === 0 || this.#plan.isOver()) return
      await this.#run(strategy)
    }
  }

  async #runRandom(count: number): Promise<void> {
    const { maxSamples, createSample = createRandomStrategy } = this.#plan
    while (this.#randomRuns < Math.min(count, maxSamples)) await this.#run(this.watch(createSample(this.#randomRuns++)))
  }

  async #run(strategy: SchedulingStrategy): Promise<void> {
    if (!this.#plan.isOver()) await this.#plan.attempt(strategy, true)
  }
}
