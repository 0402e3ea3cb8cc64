/** Handles the readings of a saved clock function. Such a reading waits for the time that timers have skipped, or is a gap if that is too long. */
import { createGap, describeGap } from '../../core/gaps.ts'
import type { Patches } from '../../runtime/patches.ts'
import { lendDate, realDateNow, returnDate } from '../../runtime/real-time.ts'
import { watchRealClocks } from '../../runtime/saved-clocks.ts'
import { maxLeadMs } from './clock.ts'
import { currentContext } from './context.ts'
import type { Run } from './run.ts'

/** Breakpoints are slow, so they are removed if this many runs have skipped time without such a reading. */
const maxWatchedRuns = 8

interface Watch {
  readonly runs: Set<Run>
  stop: () => void
  hasReading: boolean
}

let watch: Watch | undefined

/** Lets `noteSkippedTime` watch the real clocks until `patches` is restored. */
export function watchSavedClocks(patches: Patches): void {
  watch = { runs: new Set(), stop: () => {}, hasReading: false }
  patches.onRestore(() => {
    watch?.stop()
    watch = undefined
    returnDate()
  })
}

/** Call it before each step of a run whose virtual time has advanced, and before the code that follows its calls. */
export function noteSkippedTime(run: Run): void {
  const { callClock, settings, nowMs } = run
  if ((settings.databaseClock ?? settings.onSavedClock) === undefined) return
  lendDate(callClock.mockedMs === undefined ? realDateNow() + nowMs : callClock.peekDate())
  if (watch === undefined || watch.hasReading || watch.runs.size > maxWatchedRuns) return
  if (watch.runs.size === 0) watch.stop = watchRealClocks(findAdvancedRun, noteReading)
  if (watch.runs.add(run).size > maxWatchedRuns) watch.stop()
}

function findAdvancedRun(): Run | undefined {
  const run = currentContext()?.call.run
  return run?.nowMs === 0 ? undefined : run
}

function noteReading(run: Run, clause: string): void {
  if (watch !== undefined) watch.hasReading = true
  if (run.settings.onSavedClock !== undefined) run.settings.onSavedClock(clause)
  else if (run.nowMs <= maxLeadMs) run.callClock.catchUpNow()
  else {
    const gap = createGap('real-clock', {
      cause: `Virtual time has passed, but ${clause}.`,
      remedy: 'Look the function up on each use, as in () => Date.now(), or import that module in setup.',
    })
    run.addGap(gap)
    if (run.settings.databaseClock !== undefined) run.settings.databaseClock.note ??= describeGap(gap)
  }
}
