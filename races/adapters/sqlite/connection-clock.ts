/**
 * Makes a connection of node:sqlite or better-sqlite3 read the date of the code that uses it. SQLite cannot restore a built-in function,
 * so the replacements stay, and read the real time outside a search.
 */
import { memoize } from '../../../core/collections.ts'
import { getOrMake } from '../../../core/get-or-make.ts'
import { realDateNow } from '../../../runtime/real-time.ts'
import { dateFunctionNames, type FunctionOwner, replaceDateFunctions } from '../../../runtime/sqlite-dates.ts'
import { rawContext, runOutside } from '../../scheduler/context.ts'
import type { SyncSqliteConnection } from './changed-tables.ts'

interface Calculation {
  get(...args: readonly unknown[]): object
  setReadBigInts?(isEnabled: boolean): unknown
  safeIntegers?(isEnabled: boolean): unknown
}

export interface StatementExecution {
  /** The date that the statement has read from a replaced clock, if it has. */
  dateMs?: number
}

type CalculatorClass = new (file: string) => { prepare(sql: string): unknown }

/** The function that marks a connection whose clock is replaced. A connection that is opened again loses them all. */
const marker = 'counterpoint_clock'
/** The function that prepares statements on each client's connection with the built-in functions. */
const calculators = new WeakMap<CalculatorClass, (sql: string) => Calculation>()
/** The execution of the statement that is running. */
let running: StatementExecution | undefined

/** Replaces a connection's clock if the client and the application allow that, and returns whether it is replaced. */
export function replaceClock(Client: CalculatorClass, database: Partial<FunctionOwner>, connection: SyncSqliteConnection): boolean {
  if (database.function === undefined) return false
  try {
    const defined = connection.querySync('pragma function_list').flatMap(({ name, builtin }) => (Number(builtin) ? [] : String(name)))
    if (defined.includes(marker)) return true
    // Without trust, triggers and views must not call the functions of an application.
    const isTrusted = Number(Object.values(connection.querySync('pragma trusted_schema')[0] ?? {})[0]) === 1
    if (!isTrusted || defined.some((name) => dateFunctionNames.includes(name))) return false
    const callBuiltin = (name: string, args: readonly unknown[]): unknown =>
      runOutside(() => Object.values(findCalculator(Client)(`select ${name}(${args.map(() => '?').join()})`).get(...args))[0])
    replaceDateFunctions(database as FunctionOwner, { readDateMs, callBuiltin })
    database.function(marker, {}, () => null)
    return true
  } catch {
    // libsql has only a stub of the method, and SQLite refuses while a statement of the connection is being iterated.
    return false
  }
}

/** Runs a statement, within which the clock stands still, as SQLite's own does. */
export function runStatement<T>(execution: StatementExecution, send: () => T): T {
  const outer = running
  running = execution
  try {
    return send()
  } finally {
    running = outer
  }
}

function readDateMs(): number {
  const run = rawContext()?.call.run
  const read = (): number =>
    run === undefined ? realDateNow() : run.phase === 'running' ? run.callClock.scaleDate(run.callClock.readDate()) : Date.now()
  if (running === undefined) return read()
  running.dateMs ??= read()
  return running.dateMs
}

function findCalculator(Client: CalculatorClass): (sql: string) => Calculation {
  return getOrMake(calculators, Client, () => {
    const database = new Client(':memory:')
    return memoize((sql: string): Calculation => {
      const statement = database.prepare(sql) as Calculation
      ;(statement.setReadBigInts ?? statement.safeIntegers)?.call(statement, true)
      return statement
    })
  })
}
