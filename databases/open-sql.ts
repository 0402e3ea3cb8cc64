/** Opens a scratch schema on PostgreSQL, MariaDB or MySQL. */
import type { IsolationLevel } from '../properties/index.ts'
import { innodbScratchSchema, queryServerInfo, snapshotLevels } from '../servers/innodb/innodb-scratch-schema.ts'
import * as innodb from '../servers/innodb/innodb-server.ts'
import { innodbSessions } from '../servers/innodb/innodb-sessions.ts'
import { parseInnodbUrl } from '../servers/innodb/innodb-url.ts'
import { postgresScratchSchema } from '../servers/postgres/postgres-scratch-schema.ts'
import * as postgres from '../servers/postgres/postgres-server.ts'
import { PostgresSessions } from '../servers/postgres/postgres-sessions.ts'
import { parsePostgresUrl } from '../servers/postgres/postgres-url.ts'
import { requireInstalled } from '../servers/require-installed.ts'
import { type DatabaseServer, ServerSandbox } from '../servers/server-sandbox.ts'
import type { ScratchSchema } from '../servers/sql/scratch-schema.ts'
import type { SqlSessions } from '../servers/sql/sql-sessions.ts'
import { privateTimeoutMs, targetTimeoutMs } from '../servers/timeout.ts'
import { withVersion } from '../servers/versions.ts'
import { withClient } from './clients.ts'
import { createKeyNamer, type DatabaseConnection, type DatabaseSetup, type ScratchDatabase } from './database.ts'

/** Maps each SQL isolation level to the guarantee that PostgreSQL documents for it. PostgreSQL runs read uncommitted as read committed. */
const postgresPromises: Readonly<Record<string, IsolationLevel>> = {
  'read committed': 'read-committed',
  'repeatable read': 'snapshot-isolation',
  serializable: 'serializable',
}

/** The lock timeout. It ends a wait that the server does not recognize as a deadlock, before the client's own timeout does. */
const lockTimeoutMs = 5000

export async function openPostgres(setup: DatabaseSetup): Promise<ScratchDatabase> {
  const { url, replica, name, defer } = setup
  const start = (sandbox: ServerSandbox): Promise<DatabaseServer> =>
    postgres.startPostgres(sandbox, requireInstalled(postgres.postgresPrograms(), postgres.postgresRemedy))
  const [primary, standby] = [url, replica].map((one) => (one === undefined ? undefined : parsePostgresUrl(one)))
  const own = primary === undefined ? await startPrivate('postgres', start, setup) : undefined
  const open = (): ReturnType<typeof postgres.connect> => (own ? postgres.connectTo(own.port) : postgres.connect(primary?.config ?? {}))
  const scratch = await postgresScratchSchema(open, name, own !== undefined)
  const { schema, sessions } = await prepare(scratch, () => findWritableSchema(open), setup)
  const standbySessions = standby && (await PostgresSessions.start(() => postgres.connect(standby.config), { timeoutMs: targetTimeoutMs }))
  if (standbySessions !== undefined) {
    defer(() => standbySessions.close())
    await replicateTable(sessions, schema.tables.item)
  }
  return {
    ...describeSchema(schema, () => sessions.connect(), postgresPromises),
    warnings: [primary, standby].flatMap((one) => one?.warnings ?? []),
    connectReplica: standbySessions && (() => standbySessions.connect()),
    crash: own?.crash,
  }
}

export async function openInnodb(product: 'mariadb' | 'mysql', setup: DatabaseSetup): Promise<ScratchDatabase> {
  const { url, replica, name, defer } = setup
  const findPrograms = (): innodb.InnodbPrograms =>
    product === 'mariadb'
      ? requireInstalled(innodb.mariadbPrograms(), innodb.mariadbRemedy)
      : requireInstalled(innodb.mysqlPrograms(), innodb.mysqlRemedy)
  const [primary, standby] = [url, replica].map((one) => (one === undefined ? undefined : parseInnodbUrl(one)))
  const own =
    primary === undefined ? await startPrivate(product, (sandbox) => innodb.startInnodb(sandbox, findPrograms()), setup) : undefined
  const sessionOptions = { detectsWaits: false }
  const openSessions = (): Promise<SqlSessions> =>
    innodbSessions(
      () => (own ? innodb.connectTo(own) : innodb.connect(primary?.config ?? {})),
      own ? privateTimeoutMs : targetTimeoutMs,
      sessionOptions,
    )
  const server = await queryServerInfo(openSessions)
  const scratch = innodbScratchSchema(openSessions, withVersion(server.product, server.version), name)
  const { schema, sessions } = await prepare(scratch, async () => quoteDatabase(primary?.config.database), setup)
  const standbySessions = standby && (await innodbSessions(() => innodb.connect(standby.config), targetTimeoutMs, sessionOptions))
  if (standbySessions !== undefined) defer(() => standbySessions.close())
  // At repeatable read, writes see rows that are newer than the snapshot, so the level guarantees no more than read committed does.
  const promises: Readonly<Record<string, IsolationLevel>> = {
    'read uncommitted': 'read-uncommitted',
    'read committed': 'read-committed',
    ...(server.detects === null
      ? { 'repeatable read': 'read-committed' }
      : { [snapshotLevels.OFF]: 'read-committed', [snapshotLevels.ON]: 'snapshot-isolation' }),
    serializable: 'serializable',
  }
  return {
    ...describeSchema(schema, () => connectWithAutocommit(sessions), promises),
    warnings: [primary, standby].flatMap((one) => one?.warnings ?? []),
    connectReplica: standbySessions && (() => connectWithAutocommit(standbySessions)),
    crash: own?.crash,
  }
}

async function startPrivate(
  product: string,
  start: (sandbox: ServerSandbox) => Promise<DatabaseServer>,
  { defer }: DatabaseSetup,
): Promise<{ readonly port: number; readonly crash: () => Promise<void> }> {
  const sandbox = new ServerSandbox(product)
  defer(() => sandbox.close())
  const { port, server } = await start(sandbox)
  return { port, crash: () => sandbox.restart(server) }
}

interface PreparedSchema {
  readonly schema: ScratchSchema
  readonly sessions: SqlSessions
}

/** The codes with which PostgreSQL and InnoDB refuse to create a schema for lack of a privilege. */
const accessDeniedCodes: readonly unknown[] = ['42501', 'ER_DBACCESS_DENIED_ERROR']

/** Creates the tables in a new schema or, if the user may not create one, in the schema that `findParent` returns. */
async function prepare(schema: ScratchSchema, findParent: () => Promise<string>, setup: DatabaseSetup): Promise<PreparedSchema> {
  try {
    return await createTables(schema, setup)
  } catch (error) {
    if (!accessDeniedCodes.includes((error as NodeJS.ErrnoException).code)) throw error
    return createTables(schema.placeIn(await findParent()), setup)
  }
}

async function createTables(schema: ScratchSchema, { name, defer }: DatabaseSetup): Promise<PreparedSchema> {
  defer(() => schema.remove())
  const sessions = await schema.prepare()
  defer(() => sessions.close())
  await sessions.query(`alter table ${schema.tables.item} add column list varchar(2000) not null default ''`)
  await sessions.query(`create index ${name}_by_value on ${schema.tables.rows} (v)`)
  return { schema, sessions }
}

/** Returns the quoted name of a PostgreSQL schema in which the user may create tables. Those on the search path come first. */
async function findWritableSchema(open: () => ReturnType<typeof postgres.connect>): Promise<string> {
  const sessions = await PostgresSessions.start(open, { timeoutMs: targetTimeoutMs })
  try {
    const [row] = await sessions.query(`
      select quote_ident(nspname) from pg_catalog.pg_namespace
      where has_schema_privilege(oid, 'create') and has_schema_privilege(oid, 'usage') and nspname !~ '^pg_'
      order by array_position(current_schemas(false), nspname), nspname limit 1`)
    if (row === undefined)
      throw new Error('the user may not create tables in any schema; run: GRANT USAGE, CREATE ON SCHEMA public TO the user')
    return String(row[0])
  } finally {
    await sessions.close()
  }
}

function quoteDatabase(database: string | undefined): string {
  if (!database)
    throw new Error('the user may not create a database; name one in which it may create tables, as in mysql://USER@HOST/DATABASE')
  return `\`${database.replaceAll('`', '``')}\``
}

/**
 * Makes an unlogged table reach the standbys. Throws if it would also reach logical subscribers, which stop at a table that they lack.
 * The table must be empty, so that they have received nothing by then.
 */
async function replicateTable(sessions: SqlSessions, table: string): Promise<void> {
  await sessions.query(`alter table ${table} set logged`)
  const published = await sessions.query("select pubname, format('%I.%I', schemaname, tablename) from pg_catalog.pg_publication_tables")
  const [publication] = published.find(([, name]) => name === table) ?? []
  if (publication !== undefined)
    throw new Error(`the publication ${publication} would send table ${table} to its subscribers; use another database, or no replica`)
}

/**
 * Opens a connection with autocommit, at read committed. Under a server's default of read uncommitted, a final read could see a
 * disconnected transaction that is still rolling back.
 */
async function connectWithAutocommit(sessions: SqlSessions): Promise<DatabaseConnection> {
  const connection = await sessions.connect()
  const outcome = await connection.run('set autocommit = 1; set session transaction isolation level read committed')
  if (outcome.kind !== 'error') return connection
  await connection.close()
  throw new Error(`cannot configure a connection: ${outcome.message}`)
}

function describeSchema(
  { dialect, tables }: ScratchSchema,
  connect: ScratchDatabase['connect'],
  promises: Readonly<Record<string, IsolationLevel>>,
): Omit<ScratchDatabase, 'warnings'> {
  const nameKeys = createKeyNamer()
  return {
    name: dialect.name,
    sql: {
      tables,
      promises,
      upsert: (key, element) =>
        `insert into ${tables.item} (k, v, list) values ('${key}', 0, ',${element}') ` +
        `${dialect.onConflict} list = concat(${tables.item}.list, ',${element}')`,
    },
    connect,
    statements: {
      begin: (level) => dialect.begin({ level, lockTimeoutMs }, tables),
      end: dialect.end,
      append: (key, element) => `update ${tables.item} set list = concat(list, ',${element}') where k = '${key}'`,
      readLists: (keys) => `select list from ${tables.item} where k in ('${keys.join("', '")}') order by k`,
      write: (key, value) => `update ${tables.item} set v = ${value} where k = '${key}'`,
      read: (key) => `select v from ${tables.item} where k = '${key}'`,
    },
    createKeys: async (count) => {
      const keys = nameKeys(count)
      const rows = keys.map((key) => `('${key}', 0)`).join(', ')
      await withClient(0, connect, (client) => client.send(`insert into ${tables.item} (k, v) values ${rows}`))
      return keys
    },
  }
}
