/**
 * Divides the runs of a campaign into batches, and combines their outcomes.
 *
 * A campaign has three stages: one batch for each seed measures the time scales and surveys the requests, further batches make the other runs, and a last job judges
 * the merged coverage. A run does not depend on the batch that contains it, so batches can be sized by the speed of the workers. The ending
 * of a seed is that of its earliest batch, and is final once all batches before that one have finished.
 *
 * A violation is shrunk by a job of its own, so that the campaign has it even if shrinking never finishes.
 */
import { randomUUID } from 'node:crypto'
import { type BatchCoverage, mergeCoverage } from '../../cluster/coverage.ts'
import { calibration, type ScaleMeasurements } from '../../cluster/engine/time-scales.ts'
import type { ClusterResult } from '../../cluster/options.ts'
import type { Surveys } from '../../cluster/trials/trials.ts'
import { clock } from '../../core/clock.ts'
import { clamp } from '../../core/collections.ts'
import { badOption } from '../../core/errors.ts'
import { plural } from '../../core/text/quantities.ts'
import type { JobRunner } from '../jobs/job-runner.ts'
import type { BatchReport, CampaignJob, CampaignOutcome, CampaignViolation, SearchEnding } from './job.ts'

export type CampaignRunner = JobRunner<CampaignJob, CampaignOutcome>

export interface CampaignPlan {
  readonly seeds: readonly number[]
  /** The number of runs for each seed. This and `timeMs` may be infinite. */
  readonly runs: number
  readonly timeMs: number
  readonly failFast: boolean
  readonly needsHtml: boolean
  /** The sentences to add to the summary of a pass. */
  readonly notes: readonly string[]
  readonly accept: readonly string[]
  readonly signal: AbortSignal
  onProgress(runs: number): void
  /** Receives each violation that is the earliest of its seed so far, and again once it is shrunk. */
  onViolation(violation: CampaignViolation): void
}

interface SeedSearch {
  readonly seed: number
  /** The index of the first run that has not been handed out. */
  next: number
  scales?: ScaleMeasurements | undefined
  surveys?: Surveys | undefined
  /** The earliest ending so far, with the first index of its batch. */
  ending?: SearchEnding & { readonly first: number }
}

/** Batches are long enough to hide the cost of a job, and become shorter towards the time limit. */
const batchMs = { min: 250, max: 2000 } as const

export class Campaign {
  /** The earliest violation of each seed. It outlasts a restart, which may not have the time to find it again. */
  readonly violations: Map<number, CampaignViolation> = new Map()
  coverage: BatchCoverage | undefined
  pass: ClusterResult | undefined
  /** The reason why a job could not be run. */
  failure: string | undefined
  readonly #id: string = randomUUID()
  readonly #plan: CampaignPlan
  readonly #runner: CampaignRunner
  readonly #deadline: number
  #searches: readonly SeedSearch[] = []
  #mode: Pick<CampaignJob, 'isExact' | 'statefulPackage'> = { isExact: false, statefulPackage: undefined }
  /** The totals of the batches that have passed, from which the speed is estimated. */
  #timed = { runs: 0, ms: 0 }
  /** The final ending of a seed that also ends the other seeds. */
  #ending: SearchEnding | undefined

  constructor(plan: CampaignPlan, runner: CampaignRunner) {
    this.#plan = plan
    this.#runner = runner
    this.#deadline = clock.now() + plan.timeMs
  }

  /**
   * Runs the campaign, and leaves its findings in the public members, even if it throws.
   * @throws UserError if `checkCluster` would reject the test, or the queue is unavailable
   */
  async run(): Promise<void> {
    this.#searches = this.#plan.seeds.map((seed) => ({ seed, next: 0 }))
    for (const jobs of [this.#listFirstBatches(), this.#listLaterBatches(), this.#listConclusion()]) {
      await this.#runStage(jobs)
      if (this.#ending !== undefined || this.failure !== undefined || this.#plan.signal.aborted) break
    }
    // The search may have ended before its violations were shrunk.
    if (this.violations.size > 0 && this.failure === undefined && !this.#plan.signal.aborted) await this.#runStage([])
    if (this.#ending === undefined || 'violation' in this.#ending) return
    if ('error' in this.#ending) throw badOption(this.#ending.error)
    this.#mode = { isExact: true, statefulPackage: this.#ending.statefulPackage }
    this.#timed = { runs: 0, ms: 0 }
    this.#ending = this.coverage = undefined
    await this.run()
  }

  *#listFirstBatches(): Generator<CampaignJob> {
    for (const search of this.#searches) {
      yield this.#takeBatch(search, calibration.runs)
      if (clock.now() >= this.#deadline) return
    }
  }

  *#listLaterBatches(): Generator<CampaignJob> {
    while (this.#searches.some((search) => this.#hasRunsLeft(search)))
      for (const search of this.#searches) {
        if (!this.#hasRunsLeft(search)) continue
        const leftMs = this.#deadline - clock.now()
        if (leftMs <= 0) return
        const { runs, ms } = this.#timed
        // An estimate from few runs is poor, so a batch has at most as many runs as have been timed.
        yield this.#takeBatch(search, clamp(Math.round((clamp(leftMs / 3, batchMs.min, batchMs.max) * runs) / ms), 1, runs))
      }
  }

  *#listConclusion(): Generator<CampaignJob> {
    const { coverage } = this
    if (this.violations.size > 0 || coverage === undefined) return
    const { runs } = this.#plan
    const notes = [...coverage.notes, ...this.#plan.notes]
    const unstarted = this.#searches.filter(({ next }) => next === 0).length
    if (unstarted > 0) notes.push(`The time limit left ${plural(unstarted, 'seed')} without a run.`)
    if (Number.isFinite(runs) && this.#searches.some(({ next }) => next < runs))
      notes.push(`The time limit ended the check after ${plural(coverage.sample.runs, 'run')}.`)
    yield { ...this.#takeBatch(this.#searches[0] as SeedSearch, 0), total: { ...coverage, notes } }
  }

  #hasRunsLeft({ ending, next }: SeedSearch): boolean {
    return ending === undefined && next < this.#plan.runs
  }

  #takeBatch(search: SeedSearch, size: number): CampaignJob {
    const first = search.next
    search.next = Math.min(first + size, this.#plan.runs)
    return this.#createJob(search, first, search.next)
  }

  #createJob({ seed, scales, surveys }: Pick<SeedSearch, 'seed' | 'scales' | 'surveys'>, first: number, end: number): CampaignJob {
    const { needsHtml, accept } = this.#plan
    return { campaignId: this.#id, seed, first, end, scales, surveys, ...this.#mode, needsHtml, accept }
  }

  /** Yields the batches, and before each the jobs that shrink new violations. */
  *#addShrinking(batches: Iterable<CampaignJob>): Generator<CampaignJob> {
    const handedOut = new Set<CampaignViolation>()
    const rest = batches[Symbol.iterator]()
    for (;;) {
      for (const violation of this.violations.values()) {
        const { runs, failingPlan, shrinkingError } = violation
        if (failingPlan === undefined || shrinkingError !== undefined || handedOut.has(violation)) continue
        handedOut.add(violation)
        yield { ...this.#createJob(violation, runs - 1, runs), failingPlan }
      }
      const next = rest.next()
      if (next.done) return
      yield next.value
    }
  }

  async #runStage(batches: Iterable<CampaignJob>): Promise<void> {
    const jobs = this.#addShrinking(batches)
    const pending = new Map<number, CampaignJob>()
    function* trackJobs(): Generator<CampaignJob> {
      let index = 0
      for (const job of jobs) {
        pending.set(index++, job)
        yield job
      }
    }
    const hasEnded = ({ seed, ending }: SeedSearch): boolean =>
      ending !== undefined && ![...pending.values()].some((job) => job.seed === seed && job.first < ending.first)
    const stop = new AbortController()
    await this.#runner.run(trackJobs(), AbortSignal.any([this.#plan.signal, stop.signal]), (index, outcome) => {
      const job = pending.get(index) as CampaignJob
      const search = this.#searches.find(({ seed }) => seed === job.seed) as SeedSearch
      pending.delete(index)
      if (job.failingPlan !== undefined) return this.#recordShrinking(job, outcome)
      if (search.ending !== undefined && search.ending.first < job.first) return
      if ('failed' in outcome) this.failure ??= outcome.failed
      else this.#record(search, job, outcome)
      if (hasEnded(search) && (this.#plan.failFast || !('violation' in (search.ending ?? {})))) this.#ending ??= search.ending
      if (this.#ending !== undefined || this.failure !== undefined || this.#searches.every(hasEnded)) stop.abort()
    })
  }

  /** Replaces a violation with its shrunk form. If shrinking has failed, the violation stays as it is, and the other seeds go on. */
  #recordShrinking({ seed, failingPlan }: CampaignJob, outcome: CampaignOutcome): void {
    const found = this.violations.get(seed)
    if (found === undefined || found.failingPlan !== failingPlan) return
    const ending = 'failed' in outcome ? { error: outcome.failed } : (outcome.ending as SearchEnding)
    if ('violation' in ending) {
      this.violations.set(seed, ending.violation)
      this.#plan.onViolation(ending.violation)
    } else this.violations.set(seed, { ...found, shrinkingError: 'error' in ending ? ending.error : 'the run did not fail again' })
  }

  #record(search: SeedSearch, { first, end }: CampaignJob, { coverage, scales, surveys, elapsedMs, ending, pass }: BatchReport): void {
    search.scales ??= scales
    // The summary counts the trials of one survey, so the other seeds make only random runs.
    if (search === this.#searches[0]) search.surveys ??= surveys
    this.pass = pass
    if (elapsedMs !== undefined) this.#timed = { runs: this.#timed.runs + end - first, ms: this.#timed.ms + elapsedMs }
    if (coverage !== undefined) {
      this.coverage = this.coverage === undefined ? coverage : mergeCoverage(this.coverage, coverage)
      this.#plan.onProgress(this.coverage.sample.runs)
    }
    if (ending === undefined) return
    // One worker would have stopped at this error, and never have reached a later violation.
    if ('error' in ending && search.ending !== undefined) this.violations.delete(search.seed)
    search.ending = { ...ending, first }
    if (!('violation' in ending)) return
    this.violations.set(search.seed, ending.violation)
    this.#plan.onViolation(ending.violation)
  }
}
