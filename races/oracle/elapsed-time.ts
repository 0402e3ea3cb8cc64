/**
 * Finds the numbers that are computed from elapsed time, such as a duration, a countdown or the level of a token bucket.
 *
 * The experiment repeats a run with another *time scale*: the factor by which the time that its code reads passes faster. Timers fire as
 * before. A number is *timed* if it is constant at the scale 0, which stops the clock, and takes two further values at other scales. One
 * further value would not do, since a count can depend on the mere order of two readings.
 *
 * A timed number differs between schedules without any race, so it matches any number. It is compared between runs with a stopped clock
 * instead, in which a lost update of a token bucket still shows.
 */
import type { RaceOutcome } from './outcome.ts'
import type { RaceOutcomePattern } from './outcome-pattern.ts'

/** Repeats a run with a time scale. It resolves to `undefined` if the run fails, as one may that waits for a deadline. */
export type ScaledRerun = (timeScale: number) => Promise<RaceOutcome | undefined>

/** The last scale turns a millisecond into several seconds, which reveals a countdown that is rounded to seconds. */
const timeScales = [1, 4, 16, 64, 256, 1024, 4096]
/** The runs with a stopped clock in which a number must be constant. A random one with few values often repeats by chance. */
const stoppedRuns = 6

/**
 * Returns the candidates that are timed.
 * @param pattern locates the paths in the outcomes
 * @param outcome a run at the usual speed. If it has the value of a stopped clock, time explains no difference, and no faster run follows.
 * @param random the paths that have varied with a stopped clock. They are skipped, and new ones are added.
 */
export async function findTimedPaths(
  candidates: readonly string[],
  pattern: RaceOutcomePattern,
  outcome: RaceOutcome,
  rerun: ScaledRerun,
  random: Set<string>,
): Promise<string[]> {
  const format = (path: string, run: RaceOutcome): string => String(pattern.readNumbers(path, run))
  const stopped = candidates.every((path) => random.has(path)) ? undefined : await rerun(0)
  if (stopped === undefined) return []
  let paths = candidates.filter((path) => !random.has(path) && format(path, stopped) !== format(path, outcome))
  for (let runs = 1; runs < stoppedRuns && paths.length > 0; runs++) {
    const again = await rerun(0)
    if (again === undefined) return []
    for (const path of paths) if (format(path, again) !== format(path, stopped)) random.add(path)
    paths = paths.filter((path) => !random.has(path))
  }
  const runs = [stopped]
  const isTimed = (path: string): boolean => {
    const complete = runs.filter((run) => pattern.readNumbers(path, run).length === pattern.readNumbers(path, outcome).length)
    return new Set(complete.map((run) => format(path, run))).size > 2
  }
  for (const timeScale of timeScales) {
    const faster = paths.every(isTimed) ? undefined : await rerun(timeScale)
    if (faster === undefined) break
    runs.push(faster)
  }
  return paths.filter(isTimed)
}
