/** Small applications that each have a race and a fix. The tests and the benchmark run them. */
import pg from 'pg'
import type { RaceCalls, RaceOptions } from '../../../api/races.ts'

export type ProgramVariant = 'racy' | 'fixed'
export type ProgramServer = 'postgres' | 'mariadb' | 'redis' | 'mongodb'
export type ProgramUrls = Readonly<Record<ProgramServer, string>>
export type ProgramOptions = RaceOptions<unknown, RaceCalls<unknown>>

/** A program with open connections and empty tables. */
export interface OpenProgram {
  readonly options: ProgramOptions
  close(): Promise<unknown>
}

export interface RaceProgram {
  readonly name: string
  readonly servers: readonly ProgramServer[]
  /** Matches the report of the program's race, and no report of an unrelated failure. */
  readonly symptom: RegExp
  /** Whether the test is about exactly these calls, so that the corpus cannot repeat one of them. */
  readonly hasFixedCallers?: boolean
  open(variant: ProgramVariant, urls: ProgramUrls): Promise<OpenProgram>
}

/** Type-checks the options against each other, and then erases the application's type. */
export function defineOptions<App, Calls extends RaceCalls<App>>(options: RaceOptions<App, Calls>): ProgramOptions {
  return options as unknown as ProgramOptions
}

/** Recreates a schema with the given tables, and returns a pool that uses it. */
export async function createSchema(url: string, schema: string, tables: string): Promise<pg.Pool> {
  const pool = new pg.Pool({ connectionString: url, options: `-c search_path=${schema}` })
  await pool.query(`drop schema if exists ${schema} cascade; create schema ${schema}; ${tables}`)
  return pool
}
