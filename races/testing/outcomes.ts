/** Helpers for tests that expect a race. */
import { RaceError } from '../report.ts'

/** @throws the error of a search that finds no race, or one that shows its result */
export async function raceOf(search: Promise<unknown>): Promise<RaceError> {
  const error = await search.catch((thrown: unknown) => thrown)
  if (error instanceof RaceError) return error
  throw error instanceof Error ? error : new Error(`no race: ${JSON.stringify(error)}`)
}
