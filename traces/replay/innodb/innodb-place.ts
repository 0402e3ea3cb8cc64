/** A database of its own on a server of MariaDB or MySQL, whose engine is InnoDB. */
import { type SqlPlace, sqlPlace } from '../sql/sql-place.ts'
import type { SqlSessions } from '../sql/sql-sessions.ts'
import { plainEnd } from './innodb-sessions.ts'

/**
 * A setting of MariaDB by which repeatable read refuses to write over what has been committed since the snapshot was taken. It is on by
 * default from 11.6.2 on.
 */
const detection = 'innodb_snapshot_isolation'

/** The levels that set it. */
export const snapshotLevels: Readonly<Record<'ON' | 'OFF', string>> = {
  ON: `repeatable read with ${detection}`,
  OFF: `repeatable read without ${detection}`,
}

/** A statement that has waited for too long ends its transaction. A server has that from its start, or not at all. */
export const rollbackLevel = 'repeatable read with innodb_rollback_on_timeout'

/** What a private server is started with for a level. */
export function startOptions(level: string): readonly string[] {
  return level === rollbackLevel ? ['--innodb-rollback-on-timeout=ON'] : []
}

/** Who answers, by its own word. */
export interface InnodbServer {
  readonly product: 'MariaDB' | 'MySQL'
  readonly version: string
  /** Whether new sessions detect writes over newer values; null where there is no such setting. */
  readonly detects: keyof typeof snapshotLevels | null
}

export async function serverAt(connect: () => Promise<SqlSessions>): Promise<InnodbServer> {
  const sessions = await connect()
  try {
    const first = async (statement: string): Promise<readonly string[] | undefined> => (await sessions.ask(statement))[0]?.map(String)
    const [version = ''] = (await first('select version()')) ?? []
    const [, detects = null] = (await first(`show variables like '${detection}'`)) ?? []
    const [number = ''] = version.split('-')
    return { product: version.includes('MariaDB') ? 'MariaDB' : 'MySQL', version: number, detects: detects as InnodbServer['detects'] }
  } finally {
    await sessions.close()
  }
}

/**
 * @param name of the server, for headings
 * @param database must not exist yet
 */
export function innodbPlace(connect: () => Promise<SqlSessions>, name: string, database: string): SqlPlace {
  return sqlPlace({
    dialect: {
      name,
      // InnoDB has no SET LOCAL. Each setting is sent in one request with the start of the transaction, and undone in one with its end.
      begin: ({ level, lockTimeoutMs }, { item }) =>
        [
          `set innodb_lock_wait_timeout = ${lockTimeoutMs === 0 ? longLockTimeoutSeconds : lockTimeoutMs / 1000}${assignDetection(level)}`,
          `set transaction isolation level ${isolationOf(level)}`,
          'start transaction',
          // The first read takes the snapshot.
          `select 1 from ${item} where k = 'none'`,
          'select connection_id()',
        ].join('; '),
      end: (action, level) => `${action} ${plainEnd}; set innodb_lock_wait_timeout = default${assignDetection(level, 'default')}`,
      // Only stored programs have cursors.
      fetch: (table, key) => `select v from ${table} where k = '${key}'`,
      update: (table, key, value) =>
        `update ${table} set was = v, v = ${value} where k = '${key}'; select was from ${table} where k = '${key}'`,
      createTable: (table, columns) => `create table ${table} (${columns}) engine = InnoDB`,
    },
    kind: 'database',
    name: database,
    connect,
    // Depending on sql_mode, a server substitutes another engine with only a warning.
    verify: async (sessions) => {
      const engines = await sessions.ask(`select engine from information_schema.tables where table_schema = '${database}'`)
      const other = engines.flat().find((engine) => engine !== 'InnoDB')
      if (other !== undefined) throw new Error(`the server created the tables with the engine ${other}, but a replay needs InnoDB`)
    },
  })
}

/** Longer than any run. InnoDB has no value for "no limit" that both products accept. */
const longLockTimeoutSeconds = 3600

function isolationOf(level: string): string {
  return level.replace(/ with(out)? .*/, '')
}

/** A further assignment for SET, if the level fixes the setting. */
function assignDetection(level: string, value?: string): string {
  const setting = Object.entries(snapshotLevels).find(([, one]) => one === level)?.[0]
  return setting === undefined ? '' : `, ${detection} = ${value ?? setting}`
}
