/**
 * Notices the real clock functions that the application has saved before a search, as in `const now = Date.now`. No patch reaches them, so
 * a breakpoint reports their calls. Such a reading waits for the time that timers have skipped, or is a gap if that is too long.
 */
import { createGap, describeGap } from '../../core/gaps.ts'
import { isUserFile } from '../../core/package-folders.ts'
import { listCallSites, locateCaller } from '../../runtime/caller-files.ts'
import type { Patches } from '../../runtime/patches.ts'
import { realDateNow } from '../../runtime/real-time.ts'
import { watchCalls } from '../../runtime/watch-calls.ts'
import { maxLeadMs } from './clock.ts'
import { currentContext } from './context.ts'
import type { Run } from './run.ts'

const realClocks = [realDateNow, process.hrtime, process.hrtime.bigint, performance.now]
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
  })
}

/** Call it before each step of a run whose virtual time has advanced. */
export function noteSkippedTime(run: Run): void {
  if (watch === undefined || watch.hasReading || watch.runs.size > maxWatchedRuns) return
  if (watch.runs.size === 0) watch.stop = watchCalls(realClocks, noteReading)
  if (watch.runs.add(run).size > maxWatchedRuns) watch.stop()
}

function noteReading(): void {
  const run = currentContext()?.call.run
  if (run === undefined || run.nowMs === 0) return
  // The first frames are those of the breakpoint's condition and of the clock function. In a bundle, all others are in the scheduler's file.
  const caller = listCallSites(noteReading, 3)[2]?.getFileName() ?? ''
  if (!isUserFile(caller) || caller === listCallSites(listCallSites, 1)[0]?.getFileName()) return
  if (watch !== undefined) watch.hasReading = true
  if (run.settings.onSavedClock !== undefined) run.settings.onSavedClock(locateCaller())
  else if (run.nowMs <= maxLeadMs) run.callClock.catchUpNow()
  else {
    const gap = createGap('real-clock', {
      cause: `Virtual time has passed, but ${locateCaller()} reads the real time through a function that was saved before the search.`,
      remedy: 'Look the function up on each use, as in () => Date.now(), or import that module in setup.',
    })
    run.addGap(gap)
    if (run.settings.databaseClock !== undefined) run.settings.databaseClock.note ??= describeGap(gap)
  }
}
