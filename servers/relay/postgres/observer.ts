/** Runs the user's query `observe`, whose rows are the state that properties see. */
import type { Client, CustomTypesConfig, QueryResult } from 'pg'
import { badOption, thrownText } from '../../../core/errors.ts'
import { parseLosslessJson } from '../../../core/lossless-json.ts'
import { quoteLiteral, readsClock, replaceClockKeywords } from './rewrite.ts'
import { formatClockSetting, isUserSchema } from './virtual-catalog.ts'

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
  readonly #context: string
  readonly #sql: string
  readonly #settings: readonly (readonly [name: string, value: string])[]
  /** It is unknown until the query has succeeded, because the nodes may create the views that it reads. */
  #readsClock: boolean | undefined
  #client: Client | undefined
  #rows: unknown[] = []
  #dateMs = 0
  /** The error of the latest query, as long as none has succeeded, and `null` afterwards. */
  #error: unknown

  /** @param settings those of the database */
  constructor(context: string, sql: string, settings: readonly (readonly [name: string, value: string])[]) {
    this.#settings = settings
    this.#context = context
    this.#sql = sql
  }

  /** Must be called whenever the database has been created. */
  async connect(client: Client): Promise<void> {
    this.#client = client
    // The server is quiet during a query, so a lock that it meets would never be released.
    const settings = [...this.#settings, ['statement_timeout', '0'], ['lock_timeout', '5'], ['default_transaction_read_only', 'on']]
    await this.#client.query(`select ${settings.map((setting) => `real_set_config(${setting.map(quoteLiteral)}, false)`)}`)
  }

  isStaleAt(dateMs: number): boolean {
    return this.isStale || (this.#readsClock === true && dateMs !== this.#dateMs)
  }

  /**
   * @param nowUs the time that the query sees, which is later than that of every statement so far
   * @param opening the first statements of its transaction
   */
  async read(dateMs: number, nowUs: number, opening: string): Promise<unknown[]> {
    const client = this.#client as Client
    // A count is more useful as a number than as node-postgres's string.
    const types = {
      getTypeParser: (type: number) => (type === int8Type ? parseLosslessJson : client.getTypeParser(type)),
    } as CustomTypesConfig
    if (!this.isStaleAt(dateMs)) return this.#rows
    this.#dateMs = dateMs
    this.isStale = this.isBlocked = false
    try {
      const results = await client.query({
        text: `${opening}; ${formatClockSetting(nowUs, nowUs)}; ${replaceClockKeywords(this.#sql)}`,
        types,
      })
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

  /** The error to report if the query has never found its tables. */
  get failure(): Error | undefined {
    return this.#error ? this.#explain(this.#error) : undefined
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
