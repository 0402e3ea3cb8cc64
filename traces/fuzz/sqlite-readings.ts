/** Notices the statements that read SQLite's real clock. PGlite, node:sqlite and better-sqlite3 read the virtual date, and need no such care. */
import { clip } from '../../core/text/text.ts'
import type { AdapterEnvironment, AdapterSession } from '../../races/adapters/adapter.ts'
import { ChangedTables, type SyncSqliteConnection } from '../../races/adapters/sqlite/changed-tables.ts'
import { SqliteClock } from '../../races/adapters/sqlite/sqlite-clock.ts'
import { adaptSynchronousClients } from '../../races/adapters/sqlite/synchronous-clients.ts'
import { currentCall } from '../../races/scheduler/context.ts'
import type { Run } from '../../races/scheduler/run.ts'
import type { AnyFunction } from '../../runtime/patches.ts'

/** A reading of a real clock, and whether the code may depend on it even if the run passes. */
export interface ClockReading {
  /** A clause that says what reads the clock. */
  readonly cause: string
  readonly compares: boolean
}

type Sqlite3Module = Record<'Database' | 'Statement', { readonly prototype: Record<string, AnyFunction> }>

/** Calls `onReading` for each such statement that a run executes after virtual time has passed. */
export function watchSqliteClock(environment: AdapterEnvironment, onReading: (reading: ClockReading) => void): AdapterSession {
  const clock = new (class extends SqliteClock {
    override checkSync(run: Run, connection: SyncSqliteConnection | undefined, sql: string | undefined): void {
      if (run.nowMs === 0 || sql === undefined) return
      const uses = this.inspectSync(run, connection, sql)
      if (!uses.reads) return
      onReading({
        cause: `this statement reads SQLite's real clock: ${clip(sql.replace(/\s+/g, ' ').trim(), 120)}`,
        compares: uses.compares,
      })
    }
  })()
  const watch = (original: AnyFunction): AnyFunction =>
    function execute(this: { readonly sql?: string }, ...args: never[]): unknown {
      const run = currentCall()?.run
      if (run !== undefined) clock.checkSync(run, undefined, this.sql ?? String(args[0]))
      return original.apply(this, args)
    }
  environment.onModule<Sqlite3Module>('sqlite3', ({ Database, Statement }) => {
    // The other methods of a database create a statement.
    environment.patches.replace(Database.prototype, 'exec', watch)
    for (const name of ['run', 'get', 'all', 'each']) environment.patches.replace(Statement.prototype, name, watch)
  })
  return adaptSynchronousClients(environment, new ChangedTables(), clock)
}
