/**
 * Schedules the local client of `@libsql/client`. Its statements run synchronously, so none can wait for the lock of another call: it
 * fails with `SQLITE_BUSY`, as it does in production.
 */

import { pathToFileURL } from 'node:url'
import { getOrMake } from '../../../core/get-or-make.ts'
import { currentCall } from '../../scheduler/context.ts'
import { refuseIfFenced } from '../../scheduler/fence.ts'
import type { RunCall } from '../../scheduler/run.ts'
import { describeRowCount, describeValue } from '../../scheduler/step-facts.ts'
import type { StepResult } from '../../scheduler/types.ts'
import type { AdapterEnvironment, AdapterSession } from '../adapter.ts'
import type { ClockShift } from '../sql/statement-clock.ts'
import { recordStatement } from '../test-transaction.ts'
import type { ChangedTables, SqliteConnection, SqliteRow } from './changed-tables.ts'
import type { SqliteClock } from './sqlite-clock.ts'
import { scheduleStatement } from './statements.ts'

type LibsqlStatement = string | { readonly sql: string; readonly args?: unknown } | readonly [sql: string, args?: unknown]

interface LibsqlResult {
  readonly columns?: readonly string[]
  readonly rows: SqliteRow[]
  readonly rowsAffected: number
}

/** A client or a transaction. */
interface LibsqlHandle {
  readonly closed: boolean
  execute(sql: string): Promise<LibsqlResult>
  close(): void
}

type LibsqlMethods = Record<string, (this: LibsqlHandle, ...args: unknown[]) => Promise<unknown>>

interface LibsqlModule {
  readonly Sqlite3Client: { readonly prototype: LibsqlMethods }
  readonly Sqlite3Transaction: { readonly prototype: LibsqlMethods }
  createClient(config: { readonly url: string }): LibsqlHandle
}

const methodNames = ['execute', 'batch', 'migrate', 'executeMultiple', 'transaction', 'commit', 'rollback']

export function adaptLibsql({ patches, onModule }: AdapterEnvironment, tables: ChangedTables, clock: SqliteClock): AdapterSession {
  const readers = new WeakMap<LibsqlHandle, SqliteConnection>()
  /** The transactions that calls have begun in this run. */
  const transactions = new Map<LibsqlHandle, RunCall>()

  function patchModule(libsql: LibsqlModule): void {
    for (const { prototype } of [libsql.Sqlite3Client, libsql.Sqlite3Transaction])
      for (const name of methodNames.filter((one) => one in prototype))
        patches.replace(prototype, name, (original) => {
          return function method(...args) {
            const [first, ...rest] = args
            const perform = async (shift: ClockShift | undefined): Promise<unknown> =>
              original?.apply(this, shift === undefined || name === 'transaction' ? args : [shiftArgument(first, shift), ...rest])
            const call = currentCall()
            if (call === undefined)
              return (
                (name !== 'rollback' && refuseIfFenced()) ||
                perform(first == null ? undefined : clock.prepareDirect(readers.get(this), describeCall(name, args).sql))
              )
            const reader = getOrMake(readers, this, () => createReader(libsql, this))
            const send = async (_sql: unknown, _control: unknown, shift: ClockShift | undefined): Promise<unknown> => {
              recordStatement(call, this, prototype === libsql.Sqlite3Transaction.prototype && !transactions.has(this))
              const result = await perform(shift)
              if (name !== 'transaction') return result
              readers.set(result as LibsqlHandle, reader)
              transactions.set(result as LibsqlHandle, call)
              return result
            }
            // A client has a pool, so only the statements of one call keep their order.
            return scheduleStatement(call, tables, clock, { ...describeCall(name, args), reader, send, describe, connection: call })
          }
        })
  }
  onModule('@libsql/client', patchModule, 'lib-cjs/sqlite3.js')
  onModule('@libsql/client', patchModule, { import: 'lib-esm/sqlite3.js' })

  const rollBack = async (only?: RunCall): Promise<void> => {
    for (const [transaction, call] of transactions) if ((only ?? call) === call && transactions.delete(transaction)) transaction.close()
  }
  return { endAttempt: rollBack, endRun: () => rollBack() }
}

function createReader(libsql: LibsqlModule, handle: LibsqlHandle): SqliteConnection {
  return {
    query: async (sql) => (await handle.execute(sql)).rows,
    isOpen: () => !handle.closed,
    reopen: (file, use) => {
      const client = libsql.createClient({ url: pathToFileURL(file).href })
      return use(createReader(libsql, client)).finally(() => client.close())
    },
  }
}

/** Rewrites the statement or the batch that a method gets. */
function shiftArgument(given: unknown, { rewrite }: ClockShift): unknown {
  const shift = (one: LibsqlStatement): LibsqlStatement =>
    typeof one === 'string' ? rewrite(one) : 'sql' in one ? { ...one, sql: rewrite(one.sql) } : [rewrite(one[0]), one[1]]
  return Array.isArray(given) ? given.map(shift) : shift(given as LibsqlStatement)
}

/** Returns the SQL and the parameters that a call of a method stands for. */
function describeCall(name: string, [first, second]: readonly unknown[]): { readonly sql: string; readonly parameters: unknown[] } {
  if (name === 'transaction') return { sql: `begin ${first ?? 'write'}`, parameters: [] }
  if (name === 'commit' || name === 'rollback') return { sql: name, parameters: [] }
  const given = (Array.isArray(first) ? first : [typeof first === 'string' ? [first, second] : first]) as LibsqlStatement[]
  const statements = given.map((one) => (typeof one === 'string' ? [one] : 'sql' in one ? [one.sql, one.args] : one))
  return {
    sql: statements.map(([sql]) => sql).join('; '),
    parameters: statements.map(([, args]) => args),
  }
}

function describe(results: unknown): StepResult {
  const { columns, rows, rowsAffected } = Object([results].flat().at(-1)) as LibsqlResult
  return columns === undefined ? {} : columns.length > 0 ? describeValue(rows) : describeRowCount(rowsAffected)
}
