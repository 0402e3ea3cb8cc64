/** A scratch schema in a PostgreSQL database. */
import type { Client } from 'pg'
import { type ScratchSchema, scratchSchema } from '../sql/scratch-schema.ts'
import { privateTimeoutMs, targetTimeoutMs } from '../timeout.ts'
import { withVersion } from '../versions.ts'
import { PostgresSessions } from './postgres-sessions.ts'

/**
 * Probes a PostgreSQL server and returns a handle for a scratch schema on it. Nothing is created until `prepare` is called.
 *
 * @param schema The name of a schema that does not exist yet.
 * @param isPrivate False for a server given with --target, which gets unlogged tables and a shorter timeout.
 */
export async function postgresScratchSchema(open: () => Promise<Client>, schema: string, isPrivate = true): Promise<ScratchSchema> {
  const connect = (): Promise<PostgresSessions> =>
    PostgresSessions.start(open, { timeoutMs: isPrivate ? privateTimeoutMs : targetTimeoutMs })
  return scratchSchema({
    dialect: {
      name: withVersion('PostgreSQL', await probeServer(await connect())),
      // Serializable transactions take predicate locks on whatever the query plan reads. Disabling sequential scans makes them lock rows,
      // as in the model, instead of the whole table. The SELECT takes the snapshot.
      begin: ({ level, lockTimeoutMs }) =>
        `begin isolation level ${level}; set local enable_seqscan = off; set local lock_timeout = ${lockTimeoutMs}; select pg_catalog.pg_backend_pid()`,
      end: (action) => action,
      fetch: (table, key, cursor) => `declare ${cursor} cursor for select v from ${table} where k = '${key}'; fetch 1 from ${cursor}`,
      update: (table, key, value) => `update ${table} set was = v, v = ${value} where k = '${key}' returning was`,
      onConflict: 'on conflict (k) do update set',
      // A logged table would join publications FOR ALL TABLES and stop their subscribers, which do not have it. A private server is killed
      // at the end, which would empty an unlogged table despite --keep.
      createTable: (table, columns) => `create ${isPrivate ? '' : 'unlogged '}table ${table} (${columns})`,
    },
    kind: 'schema',
    name: schema,
    connect,
  })
}

/** Returns the server's version and closes the sessions. Throws if a transaction cannot span several statements. */
async function probeServer(sessions: PostgresSessions): Promise<string> {
  try {
    const version = String((await sessions.query('show server_version'))[0]?.[0])
    const { outcome } = await sessions.run('probe', 'begin')
    if (outcome.kind === 'error')
      throw new Error(`cannot start a transaction: ${outcome.message}; connect directly, or through a pool in transaction or session mode`)
    await sessions.run('probe', 'rollback')
    return version.split(' ')[0] ?? ''
  } finally {
    await sessions.close()
  }
}
