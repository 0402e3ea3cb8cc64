/** Builds the adapter's own queries for each kind of server on what a client provides. */
import type { SideConnection, SqlClient, SqlMonitor, SqlSession } from './database.ts'
import { MysqlMonitor } from './mysql-monitor.ts'
import { MysqlSession } from './mysql-session.ts'
import { PostgresMonitor } from './postgres-monitor.ts'
import { PostgresSession } from './postgres-session.ts'
import type { SqlDialectName } from './statement.ts'

interface SqlDialect {
  readonly Session: new (client: SqlClient) => SqlSession
  readonly Monitor: new (connection: SideConnection) => SqlMonitor
  /** Configures a connection that only the adapter uses. */
  readonly monitorSettings: string
}

const dialects: Readonly<Record<SqlDialectName, SqlDialect>> = {
  postgres: { Session: PostgresSession, Monitor: PostgresMonitor, monitorSettings: "set lock_timeout = '10s'" },
  mysql: { Session: MysqlSession, Monitor: MysqlMonitor, monitorSettings: 'set autocommit = 1, lock_wait_timeout = 2' },
}

export function createSession(dialect: SqlDialectName, client: SqlClient): SqlSession {
  return new dialects[dialect].Session(client)
}

/** Returns a monitor that sees what one of the application's connections sees. */
export function borrowMonitor(dialect: SqlDialectName, session: SqlSession): SqlMonitor {
  return new dialects[dialect].Monitor({ query: session.queryAside, isBorrowed: true, close: async () => {} })
}

export async function openMonitor(dialect: SqlDialectName, client: SqlClient): Promise<SqlMonitor> {
  const { Monitor, monitorSettings } = dialects[dialect]
  const connection = await client.openSideConnection()
  try {
    if (!connection.isBorrowed) await connection.query(monitorSettings)
  } catch (error) {
    await connection.close()
    throw error
  }
  return new Monitor(connection)
}
