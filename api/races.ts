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

import { throwRedacted } from '../core/redact-error.ts'
import { requireReplaceable, writeOutputFile } from '../io/output-file.ts'
import { searchForRaces } from '../races/check-races.ts'
import type { RaceOperationsOptions, RaceOperationsResult } from '../races/operations/options.ts'
import type { GivenRaceOptions, RaceCalls, RaceOptions, RaceSearchResult } from '../races/options.ts'
import type { RaceTimeline } from '../races/report.ts'
import { listCallerFiles } from '../runtime/caller-files.ts'

export { controlled } from '../races/adapters/controlled.ts'
export { type ArgumentSource, abortSignal, type SuppliedArgument, uniqueNumber } from '../races/operations/arguments.ts'
export { advanceClock, criticalSection, fallible } from '../races/operations/helpers.ts'
export type { RaceOperations, RaceOperationsOptions, RaceOperationsResult } from '../races/operations/options.ts'
export type { RaceCalls, RaceOptions, RaceResults, RaceSearchResult } from '../races/options.ts'
export { RaceError } from '../races/report.ts'

/**
 * Generates concurrent scenarios from an object's operations, and runs each under many schedules. Resolves if a sequential order that
 * respects real time explains the results of every run.
 * @throws RaceError with each finding that `accept` does not list
 * @throws Error if the search has a gap that `accept` does not list
 * @example
 * await checkRaces({
 *   setup: () => new Cache({ load: fallible(async (key: string) => `row ${key}`) }),
 *   operations: { get: [['a', 'b'], (cache, key) => cache.get(key)], clear: (cache) => cache.clear() },
 * })
 */
export function checkRaces<App, const Entries>(options: RaceOperationsOptions<App, Entries>): Promise<RaceOperationsResult>
/**
 * Runs the calls concurrently under many schedules of their queries, commands, requests and timers. Resolves if none shows a race.
 * @throws RaceError with the failing schedule and its `replay` string
 * @throws Error if the search has a gap that `accept` does not list
 * @example
 * await checkRaces({
 *   signal: testContext.signal,
 *   setup: async () => { await resetTables(); return createApp() },
 *   calls: { restock: (app) => app.adjust('mug', 5), sell: (app) => app.adjust('mug', -1) },
 * })
 */
export function checkRaces<App, Calls extends RaceCalls<App>>(options: RaceOptions<App, Calls>): Promise<RaceSearchResult>
export async function checkRaces(options: object): Promise<RaceSearchResult> {
  const html = (options as GivenRaceOptions | undefined)?.html
  if (typeof html === 'string') requireReplaceable(html, 'report', `checkRaces: html ${html}`)
  return searchForRaces(options as GivenRaceOptions, listCallerFiles(checkRaces, 1), saveHtml).catch(throwRedacted)
}

/**
 * Makes the triggers, views, functions and defaults of a disposable PostgreSQL database follow the virtual time of `checkRaces`. It replaces
 * `now()` and its kin in that database for good; outside a search they return the real time. Call it after the migrations, and again after
 * further ones.
 * @param url a superuser's URL that names the database
 * @throws UserError `bad-option` if it cannot connect, or cannot replace the functions. Nothing is changed then.
 * @example
 * await migrate(url)
 * await installVirtualClock(url)
 */
export async function installVirtualClock(url: string): Promise<void> {
  const { installPostgresClock } = await import('../races/adapters/sql/install-clock.ts')
  await installPostgresClock(url).catch(throwRedacted)
}

/** Loads the report page on demand, since most searches do not need it. */
async function saveHtml(path: string, timelines: readonly RaceTimeline[]): Promise<void> {
  const [{ raceReport }, { reportHtml }] = await Promise.all([
    import('../reports/html/race-report.ts'),
    import('../reports/html/report.ts'),
  ])
  writeOutputFile(path, reportHtml(raceReport(timelines)))
}
