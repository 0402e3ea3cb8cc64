/**
 * The clock that the statements of one search read. It is the server's own clock plus a *lead*: the time that timers have skipped, and the
 * distance of a mocked date. Adapters add the lead to each statement that they send, so the database itself is never changed.
 *
 * Some readings are out of an adapter's reach, such as those of a stored function. Comparing them with moved ones would invent failures.
 * The first such comparison therefore ends all moving, and the search starts again if its earlier runs had a lead. If such a reading is
 * only stored or returned, an experiment shows whether it matters; see clock-experiment.ts.
 */
import { describeGap, type Gap } from '../../core/gaps.ts'
import type { DatabaseClockMode, RaceClock } from './clock.ts'

interface ClockedRun {
  readonly callClock: RaceClock
  readonly leadMs: number
  addGap(gap: Gap): void
}

export class DatabaseClock implements DatabaseClockMode {
  isMovable = true
  hasRealServer = false
  /** What has ended the moving, as a noun phrase. */
  obstacle: string | undefined
  /** The first caveat about the real clock, for the report of a failure that it may have caused. */
  note: string | undefined
  /** Whether the search has runs both with and without a lead, and so must start again. */
  isMixed = false
  /** Whether an experiment has ended the moving; see `stopForStoredTimes`. */
  hasStoredRealTimes = false
  /** The run that has begun last. */
  #run: ClockedRun | undefined
  #hasHadLead = false
  readonly #isGapAccepted: boolean
  /** The first gap of each run whose course a real clock may have changed. */
  readonly #gaps: WeakMap<ClockedRun, Gap> = new WeakMap()

  /** @param accept the search's option of that name */
  constructor(accept: readonly unknown[] = []) {
    this.#isGapAccepted = accept.includes('real-clock')
  }

  /** Calls `search`, and calls it again if the clock has stopped moving midway. */
  async repeatIfMixed<T>(search: () => Promise<T>): Promise<T> {
    const result = search()
    await result.catch(() => {})
    if (!this.isMixed) return result
    this.isMixed = false
    return search()
  }

  /** @throws Error if the search must start again; see `repeatIfMixed` */
  beginRun(run: ClockedRun): void {
    if (this.isMixed) throw new Error("checkRaces: the database's clock has stopped following virtual time")
    this.#run = run
  }

  /** Returns the lead for a statement that is sent now, by a call or by a function such as `setup` or `check`. */
  takeLead(): number {
    const leadMs = this.isMovable ? (this.#run?.leadMs ?? 0) : 0
    this.#hasHadLead ||= leadMs !== 0
    return leadMs
  }

  /** Like `takeLead`, for an embedded engine, whose clock follows the date even if that of the servers cannot. */
  takeEmbeddedLead(): number {
    return this.#run?.leadMs ?? 0
  }

  /** Records that a statement has got a lead. */
  noteMoved(): void {
    if (this.#run !== undefined) this.#run.callClock.hasMovedDatabase = true
  }

  /** Leaves every database with its real clock from now on. */
  stop(obstacle: string): void {
    this.isMixed ||= this.isMovable && (this.#hasHadLead || this.takeLead() !== 0)
    this.obstacle ??= obstacle
    this.isMovable = false
    this.hasRealServer = true
  }

  /** Like `stop`, because the calls depend on times that a database has stored. The search starts again even if no statement had a lead. */
  stopForStoredTimes(): void {
    this.stop('the times that the database itself stores')
    this.isMixed = this.hasStoredRealTimes = true
  }

  /** Records that a database's real clock may have changed the course of a run. */
  addGap(run: ClockedRun, gap: Gap): void {
    run.addGap(gap)
    if (!this.#gaps.has(run)) this.#gaps.set(run, gap)
    this.note ??= describeGap(gap)
  }

  /** Returns the gap that stands in place of a run's failure, because a real clock may have caused it. An accepted gap does not. */
  findDoubt(run: ClockedRun): Gap | undefined {
    return this.#isGapAccepted ? undefined : this.#gaps.get(run)
  }

  /** Returns whether a run has mixed times that are far ahead with the real clock, which the search keeps from now on. */
  hasMisled({ callClock }: ClockedRun): boolean {
    if (this.hasStoredRealTimes) return callClock.strayReadings.length > 0
    return this.isMixed && callClock.hasMovedDatabase && !callClock.isNearRealTime
  }
}
