/** Schedules the package `sqlite3`, and so the SQLite dialects of Knex, Sequelize and TypeORM. */

import { type EventEmitter, once } from 'node:events'
import { currentCall, rawContext, runOutside } from '../../scheduler/context.ts'
import { refuseIfFenced } from '../../scheduler/fence.ts'
import { describeRowCount, describeValue } from '../../scheduler/step-facts.ts'
import type { StepResult } from '../../scheduler/types.ts'
import type { AdapterEnvironment, AdapterSession } from '../adapter.ts'
import type { ClockShift } from '../sql/statement-clock.ts'
import type { ChangedTables, SqliteConnection, SqliteRow } from './changed-tables.ts'
import { SqliteLockWaits } from './lock-waits.ts'
import type { SqliteClock } from './sqlite-clock.ts'
import { scheduleStatement } from './statements.ts'

type Callback = (this: unknown, error: unknown, ...results: unknown[]) => void

/** A database or a prepared statement. */
interface Sqlite3Handle extends EventEmitter {
  readonly sql?: string
  readonly open?: boolean
  all(sql: string, callback: Callback): void
  bind(...args: unknown[]): this
  close(callback: Callback): void
}

type Sqlite3Methods = Record<string, (this: Sqlite3Handle, ...args: unknown[]) => unknown>

interface Sqlite3Module {
  readonly Database: (new (file: string, mode: number) => Sqlite3Handle) & { readonly prototype: Sqlite3Methods }
  readonly Statement: (new (
    database: Sqlite3Handle,
    sql: string,
    callback: Callback,
  ) => Sqlite3Handle) & { readonly prototype: Sqlite3Methods }
  readonly OPEN_READONLY: number
}

/** The `this` and arguments of a callback. Each run of a statement overwrites `lastID` and `changes`, so a late reply has a copy. */
interface Sqlite3Reply {
  readonly receiver: object | undefined
  readonly results: unknown[]
  readonly counts: { readonly lastID?: number; readonly changes?: number }
}

const queries = ['run', 'get', 'all', 'each']
/** The methods that run no query, but must not overtake the queries before them. */
const upkeep = ['bind', 'reset', 'finalize', 'close']

export function adaptSqlite3({ patches, onModule }: AdapterEnvironment, tables: ChangedTables, clock: SqliteClock): AdapterSession {
  const locks = new SqliteLockWaits()
  /** Maps each `Database`, and each statement that was prepared during the search, to its connection. */
  const connections = new WeakMap<Sqlite3Handle, SqliteConnection>()
  /**
   * Maps each statement that could not be prepared to a function that returns its replacement. A statement is prepared at once, and so may
   * overtake the creation of its table. If that fails, its first operation prepares a replacement. If that fails too, its later operations
   * get `undefined`, and their callbacks are dropped as in the native code.
   */
  const replacements = new WeakMap<Sqlite3Handle, () => Promise<Sqlite3Handle | undefined>>()
  /** The most recently seen connection. It orders the statements whose own database is unknown. */
  let latest: SqliteConnection | undefined

  onModule<Sqlite3Module>('sqlite3', (sqlite3) => {
    const { Database, Statement } = sqlite3
    const findConnection = (handle: Sqlite3Handle): SqliteConnection | undefined => {
      if (handle instanceof Database && !connections.has(handle)) connections.set(handle, createConnection(sqlite3, handle))
      return connections.get(handle)
    }

    patches.replace(Database.prototype, 'prepare', (original) => {
      const prepareNow = (database: Sqlite3Handle, sql: string): Promise<Sqlite3Handle> =>
        new Promise((resolve, reject) => {
          const statement = new Statement(database, sql, (error) => (error ? reject(error) : resolve(statement)))
        })
      return function prepare(sql, ...args) {
        const replace = (): Promise<Sqlite3Handle> => {
          const replacement = prepareNow(this, String(sql))
          replacements.set(statement, () => replacement.catch(() => undefined))
          return replacement
        }
        const isScheduled = currentCall() !== undefined
        const statement = isScheduled
          ? new Statement(this, String(sql), (error) => error && replacements.set(statement, replace))
          : (original?.call(this, sql, ...args) as Sqlite3Handle)
        connections.set(statement, findConnection(this) as SqliteConnection)
        return isScheduled ? statement.bind(...args) : statement
      }
    })

    for (const { prototype } of [Database, Statement]) {
      const { all } = prototype
      for (const name of [...queries, ...upkeep, 'exec'].filter((one) => one in prototype))
        patches.replace(prototype, name, (original) => {
          return function method(...args) {
            const call = currentCall()
            const reader = findConnection(this)
            if (rawContext() !== undefined) latest = reader ?? latest
            const refusal = call === undefined && !upkeep.includes(name) ? refuseIfFenced() : undefined
            const text = this.sql === undefined && typeof args[0] === 'string' ? args[0] : undefined
            const shiftArguments = (list: unknown[], shift: ClockShift | undefined): unknown[] =>
              text === undefined || shift === undefined ? list : list.with(0, shift.rewrite(text))
            if (call === undefined && refusal === undefined)
              return original?.apply(this, shiftArguments(args, text === undefined ? undefined : clock.prepareDirect(reader, text)))

            const complete = name === 'each' && typeof args.at(-2) === 'function' ? takeCallback(args) : undefined
            const callback = takeCallback(args)
            // The application may reuse its arguments before the statement is sent.
            const copies = args.map((arg) => (Array.isArray(arg) ? [...arg] : arg?.constructor === Object ? { ...arg } : arg))
            const perform = async (shift: ClockShift | undefined): Promise<Sqlite3Reply> => {
              const target = replacements.has(this) ? await replacements.get(this)?.() : this
              if (target === undefined) return { receiver: undefined, results: [], counts: {} }
              return new Promise((resolve, reject) => {
                const receive: Callback = function (error, ...results) {
                  const { lastID, changes } = Object(this)
                  if (error) reject(error)
                  else resolve({ receiver: Object(this), results, counts: name === 'run' ? { lastID, changes } : {} })
                }
                const send = name === 'each' ? all : original
                send?.call(target, ...shiftArguments(copies, shift), receive)
              })
            }
            const deliver = ({ receiver, results, counts }: Sqlite3Reply): void => {
              if (receiver === undefined) return
              Object.assign(receiver, counts)
              const rows = name === 'each' ? (results[0] as unknown[]) : undefined
              for (const values of rows?.map((row) => [row]) ?? [results]) callback?.call(receiver, null, ...values)
              complete?.call(receiver, null, rows?.length)
            }
            const fail = (error: unknown): void => {
              if (callback !== undefined) callback.call(this, error)
              else if (call !== undefined && !call.hasCrashed) this.emit('error', error)
            }

            const connection = reader ?? latest
            const reply =
              call === undefined
                ? (refusal as Promise<never>)
                : scheduleStatement(call, tables, clock, {
                    sql: upkeep.includes(name) ? name : (this.sql ?? String(args[0])),
                    parameters: copies.slice(this.sql === undefined ? 1 : 0),
                    reader,
                    connection: connection ?? sqlite3,
                    locks,
                    fixedBy: this.sql === undefined ? undefined : 'a prepared statement of sqlite3',
                    send: (sql, control, shift) =>
                      connection === undefined ? perform(shift) : locks.execute(connection, sql, control, () => perform(shift)),
                    describe,
                  })
            // An error of a callback must be uncaught, as it is without the search.
            reply.then(
              (value) => process.nextTick(deliver, value),
              (error: unknown) => process.nextTick(fail, error),
            )
            return this
          }
        })
    }
  })

  return { endAttempt: (call) => locks.rollBack(call), endRun: () => locks.rollBack() }
}

function createConnection(sqlite3: Sqlite3Module, database: Sqlite3Handle): SqliteConnection {
  return {
    query: (sql) =>
      new Promise((resolve, reject) => {
        runOutside(() => database.all(sql, (error, rows) => (error ? reject(error) : resolve(rows as SqliteRow[]))))
      }),
    isOpen: () => database.open === true,
    reopen: async (file, use) => {
      const other = new sqlite3.Database(file, sqlite3.OPEN_READONLY)
      await once(other, 'open')
      return use(createConnection(sqlite3, other)).finally(() => new Promise((resolve) => other.close(resolve)))
    },
  }
}

/** Removes and returns the last argument if it is a function. */
function takeCallback(args: unknown[]): Callback | undefined {
  return typeof args.at(-1) === 'function' ? (args.pop() as Callback) : undefined
}

function describe({ results, counts: { changes } }: Sqlite3Reply): StepResult {
  return results.length > 0 ? describeValue(results[0]) : changes === undefined ? {} : describeRowCount(changes)
}
