import type { AdapterEnvironment, AdapterSession } from '../adapter.ts'
import { ChangedTables } from './changed-tables.ts'
import { adaptLibsql } from './libsql.ts'
import { adaptSqlite3 } from './node-sqlite3.ts'
import { PgliteSession } from './pglite.ts'
import { SqliteClock } from './sqlite-clock.ts'
import { adaptSynchronousClients } from './synchronous-clients.ts'

/** Adapts the embedded databases. Their clients share one snapshot, since they can use the same file. */
export function sqliteAdapter(environment: AdapterEnvironment): AdapterSession {
  const tables = new ChangedTables()
  const clock = new SqliteClock()
  const pglite = new PgliteSession(environment, tables)
  const clients: AdapterSession[] = [
    adaptSqlite3(environment, tables, clock),
    adaptLibsql(environment, tables, clock),
    adaptSynchronousClients(environment, tables, clock),
    pglite,
  ]
  return {
    beginRun: async (run, ids) => {
      tables.beginRun()
      await Promise.all(clients.map((client) => client.beginRun?.(run, ids)))
    },
    restore: async () => void (await Promise.all(clients.map((client) => client.restore?.()))),
    endAttempt: async (call) => void (await Promise.all(clients.map((client) => client.endAttempt?.(call)))),
    endRun: async (run) => {
      await Promise.all(clients.map((client) => client.endRun?.(run)))
      if (run.settings.isFirstUse) await tables.snapshot(run)
    },
    snapshot: (run) => tables.snapshot(run),
  }
}
