/** Records the statements that read a database's real clock, because they could get no lead; see database-clock.ts. */
import { createGap, type Gap } from '../../core/gaps.ts'
import { clip } from '../../core/text/text.ts'
import type { Run } from './run.ts'

const omittedWaits = "The waits of polling workers did not advance the database's clock, so no lease or delay ended through them."

/**
 * Records that a call's statement compares with a real clock, which is a gap if the application's clock is far from it.
 * @param obstacle what keeps the clock real, as a noun phrase
 */
export function noteRealComparison(run: Run, statement: string, obstacle: string | undefined): void {
  const { callClock } = run
  const { databaseClock } = run.settings
  if (databaseClock?.isMixed || run.settings.dateOffsetMs !== undefined) return
  if (callClock.hasOmittedWaits) {
    run.addAssumption(omittedWaits)
    if (databaseClock !== undefined && callClock.isNearRealTime) databaseClock.note ??= omittedWaits
  }
  if (callClock.isNearRealTime) return
  const gap = createClockGap(
    run,
    statement,
    `depends on the database's real clock${obstacle === undefined ? '' : `, because of ${obstacle}`}`,
  )
  if (databaseClock === undefined) run.addGap(gap)
  else databaseClock.addGap(run, gap)
}

/** @param predicate what the statement does with the real clock */
export function createClockGap({ callClock }: Run, statement: string, predicate: string): Gap {
  const isMocked = callClock.mockOffsetMs !== undefined
  return createGap('real-clock', {
    cause: `${isMocked ? 'The test has mocked Date' : 'Virtual time has passed'}, but this statement ${predicate}: ${clip(statement.replace(/\s+/g, ' ').trim(), 120)}.`,
    remedy: `On a disposable PostgreSQL database, call installVirtualClock(url) after the migrations. Otherwise ${isMocked ? 'restore Date for this test, or ' : ''}pass the application's date to the statement.`,
  })
}

/**
 * Records that a call's statement may read a real clock, and lets that clock catch up if it is near and the order of its readings matters.
 * @param statement its text, unless it is known to store and return no reading
 * @param isCompared whether the statement compares with the clock
 */
export async function noteRealReading(run: Run, statement: string | undefined, isCompared: boolean): Promise<void> {
  const { callClock, settings } = run
  if (!callClock.isNearRealTime) {
    if (settings.databaseClock?.isMixed) return
    callClock.hasStrayReading ||= callClock.ticks > 0 || callClock.mockOffsetMs !== undefined
    if (statement !== undefined) callClock.strayReadings.push({ statement, skippedMs: callClock.skippedMs })
  } else if (isCompared || (settings.databaseClock?.isMovable && statement !== undefined)) await callClock.catchUp()
}
