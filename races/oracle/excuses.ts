/** Finds the reasons why a run that matches no serial outcome is no race all the same. The functions here replay runs, and record nothing. */
import type { RaceExecution } from '../executor.ts'
import type { FixtureScope } from './fixtures.ts'
import type { RaceOutcome } from './outcome.ts'
import type { RaceOutcomePattern } from './outcome-pattern.ts'

/** Runs the schedule again, and resolves to that run and whether it passes with the same steps. */
export type ScheduleRerun = () => Promise<[again: RaceExecution, hasPassed: boolean]>

/** The replays in which a schedule must use the wrong fixture to be a race. A fair choice of two does that once in 16 million times. */
const maxReplaysForFixtures = 24

/**
 * Returns the tables to which another process, such as a parallel test, has written, if a run fails only because of that. That is so if it
 * has a serial outcome apart from extra rows, and a replay passes in which every statement affects as many rows.
 * @param patterns the serial outcomes whose results the run has
 */
export async function findDisturbedTables(
  { run, outcome }: Pick<RaceExecution, 'run'> & { readonly outcome: RaceOutcome },
  patterns: readonly RaceOutcomePattern[],
  replay: ScheduleRerun,
  maxReplays: number,
): Promise<string[]> {
  const tables = patterns.flatMap((pattern) => pattern.listTablesWithExtraRows(outcome))
  const listCounts = ({ log }: RaceExecution['run']): string => String(log.map(({ rowCount }) => rowCount))
  for (let i = 0; tables.length > 0 && i < maxReplays; i++) {
    const [again, hasPassed] = await replay()
    if (hasPassed && listCounts(again.run) === listCounts(run)) return tables
  }
  return []
}

/**
 * Returns the fixtures that can still be told apart, if a run fails only because it uses others than the serial runs, although any will do.
 * That is so if a statement asks for whichever rows are not locked, or if a replay shows the choice to be by chance.
 * @param scope the widest scope with which the run passes, if there is one
 */
export async function findFreeChoice(
  { run }: RaceExecution,
  scope: FixtureScope | undefined,
  replay: ScheduleRerun,
): Promise<FixtureScope | undefined> {
  if (scope === undefined || run.log.some(({ request }) => request?.skipsLocked)) return scope
  for (let i = 0; i < maxReplaysForFixtures; i++) if ((await replay())[1]) return scope
  return undefined
}
