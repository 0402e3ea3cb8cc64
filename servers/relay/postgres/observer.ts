/** Runs the user's query `observe`, whose rows are the state that properties see. */
import type { Client, CustomTypesConfig, QueryResult } from 'pg'
import { badOption, thrownText } from '../../../core/errors.ts'
import { parseLosslessJson } from '../../../core/lossless-json.ts'
import type { ScratchDatabase } from './scratch-database.ts'
import { quoteLiteral, readsClock, replaceClockKeywords } from './statements.ts'
import { formatClockSetting, isUserSchema, relayName } from './virtual-catalog.ts'

const int8Type = 20
/** The SQLSTATEs of a missing table, schema and column. The nodes may still create those. */
const missingCodes: readonly string[] = ['42P01', '3F000', '42703']
const lockTimeoutCode = '55P03'
/** Lists the views and the functions of the user's, any of which may read the clock. */
const storedNamesQuery = `select lower(name) "name" from pg_namespace n join (select relname, relnamespace from pg_class where relkind = 'v'
  union all select proname, pronamespace from pg_proc where probin is null and prokind = 'f') stored (name, space) on space = n.oid where ${isUserSchema}`

export class PostgresObserver {
  /** Whether anything may have been committed since the last query. */
  isStale = true
  /** Whether a lock has kept the last query from reading. */
  isBlocked = false
  readonly #database: ScratchDatabase
  readonly #context: string
  readonly #sql: string
  /** It is unknown until the query has succeeded, because the nodes may create the views that it reads. */
  #readsClock: boolean | undefined
  #client: Client | undefined
  #rows: unknown[] = []
  #dateMs = 0
  /** The error of the latest query, as long as none has succeeded, and `null` afterwards. */
  #error: unknown

  constructor(database: ScratchDatabase, context: string, sql: string) {
    this.#database = database
    this.#context = context
    this.#sql = sql
  }

  /** Must be called whenever the database has been created. */
  async connect(): Promise<void> {
    this.#client = await this.#database.connect()
    // The server is quiet during a query, so a lock that it meets would never be released.
    const settings = [
      ...this.#database.settings,
      ['application_name', relayName],
      ['statement_timeout', '0'],
      ['lock_timeout', '5'],
      ['default_transaction_read_only', 'on'],
    ]
    await this.#client.query(`select ${settings.map((setting) => `set_config(${setting.map(quoteLiteral)}, false)`)}`)
  }

  isStaleAt(dateMs: number): boolean {
    return this.isStale || (this.#readsClock === true && dateMs !== this.#dateMs)
  }

  /** @param nowUs the time that the query sees, which is later than that of every statement so far */
  async read(dateMs: number, nowUs: number): Promise<unknown[]> {
    const client = this.#client as Client
    // A count is more useful as a number than as node-postgres's string.
    const types = {
      getTypeParser: (type: number) => (type === int8Type ? parseLosslessJson : client.getTypeParser(type)),
    } as CustomTypesConfig
    this.#dateMs = dateMs
    this.isStale = this.isBlocked = false
    try {
      const results = await client.query({ text: `${formatClockSetting(nowUs, nowUs)}; ${replaceClockKeywords(this.#sql)}`, types })
      this.#rows = ([results].flat().at(-1) as QueryResult).rows
      this.#error = null
      this.#readsClock ??= await this.#mayReadClock(client)
    } catch (error) {
      const { code = '' } = error as NodeJS.ErrnoException
      this.isBlocked = code === lockTimeoutCode
      if (this.isBlocked) return this.#rows
      if (!missingCodes.includes(code)) throw this.#explain(error)
      this.#rows = []
      if (this.#error !== null) this.#error = error
    }
    return this.#rows
  }

  /** @throws UserError `bad-option` if the query has never found its tables */
  requireSuccess(): void {
    if (this.#error) throw this.#explain(this.#error)
  }

  async #mayReadClock(client: Client): Promise<boolean> {
    const { rows } = await client.query<{ name: string }>(storedNamesQuery)
    const words = new Set(this.#sql.toLowerCase().match(/\w+/g))
    return readsClock(this.#sql) || rows.some(({ name }) => words.has(name))
  }

  #explain(error: unknown): Error {
    return badOption(`${this.#context}.observe fails: ${thrownText(error)}; correct the query`)
  }
}
