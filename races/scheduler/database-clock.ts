/**
 * The clock that the statements of one search read. It is the server's own clock plus a *lead*: the time that timers have skipped, and the
 * distance of a mocked date. Adapters add the lead to each statement that they send, so the database itself is never changed.
 *
 * Some readings are out of an adapter's reach, such as those of a stored function. Comparing them with moved ones would invent failures.
 * The first such comparison therefore ends all moving, and the search starts again if its earlier runs had a lead.
 */
import { describeGap, type Gap } from '../../core/gaps.ts'
import type { DatabaseClockMode, RaceClock } from './clock.ts'

interface ClockedRun {
  readonly callClock: RaceClock
  readonly databaseLeadMs: number
}

export class DatabaseClock implements DatabaseClockMode {
  isMovable = true
  hasRealServer = false
  /** What has ended the moving, as a noun phrase. */
  obstacle: string | undefined
  /** The first gap of any run that is due to the real clock. It may also explain a failure. */
  gap: Gap | undefined
  /** The run that has begun last. */
  #run: ClockedRun | undefined
  #hasHadLead = false
  /** Whether the search has runs both with and without a lead. */
  #isMixed = false

  /** Calls `search`, and calls it again if the clock has stopped moving midway. */
  async repeatIfMixed<T>(search: () => Promise<T>): Promise<T> {
    const result = search()
    await result.catch(() => {})
    if (!this.#isMixed) return result
    this.#isMixed = false
    return search()
  }

  /** @throws Error if the search must start again; see `repeatIfMixed` */
  beginRun(run: ClockedRun): void {
    if (this.#isMixed) throw new Error("checkRaces: the database's clock has stopped following virtual time")
    this.#run = run
  }

  /** Returns the lead for a statement that is sent now, by a call or by a function such as `setup` or `check`. */
  takeLead(): number {
    const leadMs = this.isMovable ? (this.#run?.databaseLeadMs ?? 0) : 0
    this.#hasHadLead ||= leadMs !== 0
    return leadMs
  }

  /** Records that a statement has got a lead. */
  noteMoved(): void {
    if (this.#run !== undefined) this.#run.callClock.hasMovedDatabase = true
  }

  /** Leaves every database with its real clock from now on. */
  stop(obstacle: string): void {
    this.#isMixed ||= this.isMovable && this.#hasHadLead
    this.obstacle ??= obstacle
    this.isMovable = false
    this.hasRealServer = true
  }

  /** Returns the note for a failure that the real clock may have caused. */
  listNotes(): string[] {
    return this.gap === undefined ? [] : [describeGap(this.gap)]
  }
}
