/**
 * The clock that the statements of one search read. It is the server's own clock plus a *lead*: the time that timers have skipped, and the
 * distance of a mocked date. Adapters add the lead to each statement that they send, so the database itself is never changed.
 *
 * Some readings are out of an adapter's reach, such as those of a stored function. Comparing them with moved ones would invent failures.
 * The first such comparison therefore ends all moving, and the search starts again if its earlier runs had a lead.
 */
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
  /** The first caveat about the real clock, for the report of a failure that it may have caused. */
  note: string | undefined
  /** Whether the search has runs both with and without a lead, and so must start again. */
  isMixed = false
  /** The run that has begun last. */
  #run: ClockedRun | undefined
  #hasHadLead = false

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
    this.isMixed ||= this.isMovable && (this.#hasHadLead || this.takeLead() !== 0)
    this.obstacle ??= obstacle
    this.isMovable = false
    this.hasRealServer = true
  }

  /** Returns whether the run that has just ended stored times far ahead, and then went on with the real clock. */
  hasMisled({ callClock }: ClockedRun): boolean {
    return this.isMixed && callClock.hasMovedDatabase && !callClock.isNearRealTime
  }
}
