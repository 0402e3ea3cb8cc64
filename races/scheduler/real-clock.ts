/** Records the statements that read a database's real clock, because they could get no lead; see database-clock.ts. */
import { createGap, describeGap } from '../../core/gaps.ts'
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
  if (databaseClock?.isMixed) return
  if (callClock.hasOmittedWaits) {
    run.addAssumption(omittedWaits)
    if (databaseClock !== undefined && callClock.isNearRealTime) databaseClock.note ??= omittedWaits
  }
  if (callClock.isNearRealTime) return
  const isMocked = callClock.mockOffsetMs !== undefined
  const gap = createGap('real-clock', {
    cause: `${isMocked ? 'The test has mocked Date' : 'Virtual time has passed'}, but this statement depends on the database's real clock${obstacle === undefined ? '' : `, because of ${obstacle}`}: ${clip(statement.replace(/\s+/g, ' ').trim(), 120)}.`,
    remedy: isMocked
      ? "Restore Date for this test, or pass the application's date to the statement."
      : "Test it with checkCluster, where the clock of PostgreSQL is virtual throughout, or pass the application's date to the statement.",
  })
  run.addGap(gap)
  if (databaseClock !== undefined) databaseClock.note ??= describeGap(gap)
}

/**
 * Records that a call's statement may read a real clock, and lets that clock catch up if it is near and the order of its readings matters.
 * @param isCompared whether the statement compares with the clock
 */
export async function noteRealReading({ callClock, settings }: Run, isCompared: boolean): Promise<void> {
  if (settings.databaseClock?.isMixed && !callClock.isNearRealTime) return
  const hasOtherReadings = callClock.ticks > 0 || callClock.hasMovedDatabase
  if (!callClock.isNearRealTime) callClock.hasStrayReading ||= callClock.ticks > 0 || callClock.mockOffsetMs !== undefined
  else if (isCompared || (hasOtherReadings && callClock.databaseLeadMs > 0)) await callClock.catchUp()
}
