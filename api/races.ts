/**
 * Finds race conditions in unmodified application code. `checkRaces` controls the clients of databases and other servers, and `controlled`
 * adds any other asynchronous function.
 *
 * @example
 * import { checkRaces, controlled } from 'counterpoint/races'
 *
 * const read = controlled(async (row: { stock: number }) => row.stock, 'read')
 * const sell = async (row: { stock: number }) => { row.stock = (await read(row)) - 1 }
 * // Rejects with a RaceError, because both calls can read 2.
 * await checkRaces({ setup: () => ({ stock: 2 }), calls: { a: sell, b: sell }, check: (row) => row.stock === 0 })
 * @module
 */
import { mkdir, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { searchForRaces } from '../races/check-races.ts'
import type { GivenRaceOptions, RaceCalls, RaceOptions, RaceSearchResult } from '../races/options.ts'
import type { RaceReport } from '../races/report.ts'
import { listCallerFiles } from '../runtime/caller-files.ts'

export { controlled } from '../races/adapters/controlled.ts'
export type { RaceCalls, RaceOptions, RaceResults, RaceSearchResult } from '../races/options.ts'
export { RaceError } from '../races/report.ts'

/**
 * Runs the calls concurrently under many schedules of their queries, commands, requests and timers. Resolves if none shows a race.
 * @throws RaceError with the failing schedule and its `replay` string
 * @example
 * await checkRaces({
 *   signal: testContext.signal,
 *   setup: async () => { await resetTables(); return createApp() },
 *   calls: { restock: (app) => app.adjust('mug', 5), sell: (app) => app.adjust('mug', -1) },
 * })
 */
export function checkRaces<App, Calls extends RaceCalls<App>>(options: RaceOptions<App, Calls>): Promise<RaceSearchResult> {
  return searchForRaces(options as unknown as GivenRaceOptions, listCallerFiles(checkRaces, 1), saveHtml)
}

/** Loads the report page on demand, since most searches do not need it. */
async function saveHtml(path: string, report: RaceReport): Promise<void> {
  const [{ raceReport }, { reportHtml }] = await Promise.all([
    import('../reports/html/race-report.ts'),
    import('../reports/html/report.ts'),
  ])
  await mkdir(dirname(path), { recursive: true })
  await writeFile(path, reportHtml(raceReport(report)))
}
