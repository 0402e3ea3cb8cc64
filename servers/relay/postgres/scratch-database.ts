/**
 * The databases of one check. `prepare` fills a template, and the runs use a copy of it. Between runs, only the rows are restored, unless a
 * run has changed the schema. Tables are truncated for that, since the order of their rows would otherwise depend on earlier runs.
 */
import { randomBytes } from 'node:crypto'
import { createRequire } from 'node:module'
import type { Client } from 'pg'
import { badOption, thrownText } from '../../../core/errors.ts'
import { redact, redactUrl } from '../../../core/redact.ts'
import { redactCause } from '../../../core/redact-error.ts'
import { ProcessReaper } from '../../../io/reaper.ts'
import { connect, type PostgresConfig, postgresPrograms, postgresRemedy, startPostgres } from '../../postgres/postgres-server.ts'
import { parsePostgresUrl } from '../../postgres/postgres-url.ts'
import { requireInstalled } from '../../require-installed.ts'
import { ServerSandbox } from '../../server-sandbox.ts'
import type { RelayOptions } from '../relay.ts'
import { script as dropScript } from './drop-databases.embedded.ts'
import type { DropRequest } from './drop-databases.program.ts'
import { quoteLiteral, replaceClockKeywords, timeoutNames } from './statements.ts'
import { isUserSchema, moveRealTimestamps, rewriteStoredCode, writeVirtualCatalog } from './virtual-catalog.ts'

export type PostgresRelayOptions = RelayOptions<string | ((url: string) => unknown), string>

const minServerVersion = 120_000
/** The settings that a server reports to each client. */
const reportedSettings =
  'server_version server_encoding client_encoding DateStyle IntervalStyle TimeZone integer_datetimes standard_conforming_strings is_superuser'

interface StoredTable {
  readonly name: string
  /** The statement that restores the table's rows, or `null` if it has none. */
  readonly refill: string | null
}

export class ScratchDatabase {
  /** The values that every session is told at its login, by name. */
  readonly parameters: Map<string, string> = new Map()
  /** The settings that `prepare` has given the database. A copy does not inherit them, so each session applies them. */
  readonly settings: Map<string, string> = new Map()
  readonly #options: PostgresRelayOptions
  readonly #name: string = `counterpoint_${randomBytes(8).toString('hex')}`
  readonly #template: string = `${this.#name}_template`
  /** The steps of `close`, last first. */
  readonly #cleanups: (() => Promise<unknown>)[] = []
  readonly #clients: Set<Client> = new Set()
  #url = ''
  #admin!: Client
  #version = 0
  #tables: readonly StoredTable[] = []
  #resetSequences = ''

  constructor(options: PostgresRelayOptions) {
    this.#options = options
  }

  /**
   * Creates and prepares the databases. `close` must follow, even if this throws.
   * @throws UserError `bad-option`
   */
  async open(): Promise<void> {
    this.#url = this.#options.url ?? (await this.#startPrivateServer())
    await this.#connectAdmin()
    await this.#create(this.#template, 'template0')
    const client = await this.connect(this.#template)
    await client.query(writeVirtualCatalog(this.#options.preparedAtMs, this.#version))
    await this.#prepare(client)
    await this.#saveRows(client)
    await this.restoreRows(client)
    await this.disconnect(client)
    await this.#create(this.#name, this.#template).catch((error: NodeJS.ErrnoException) => {
      throw error.code === '55006'
        ? this.#fail('prepare', 'it has left a connection open; close its client or pool before it returns')
        : error
    })
  }

  /** Opens a connection, which `close` and `recreate` end. */
  async connect(database: string = this.#name): Promise<Client> {
    const client = await connect(parsePostgresUrl(this.#formatUrl(database)).config).catch((error: NodeJS.ErrnoException) => {
      throw error.code === '53300'
        ? this.#fail('server', `${error.message}; raise max_connections, or make the nodes' pools smaller`)
        : error
    })
    this.#clients.add(client)
    if (client.database !== database)
      throw this.#fail('server', 'its database cannot be replaced; write it as postgres://USER:PASSWORD@HOST/DATABASE')
    return client
  }

  async disconnect(client: Client): Promise<void> {
    this.#clients.delete(client)
    await client.end()
  }

  /** Restores the rows and the sequences, and returns false instead if the schema has changed. No session may hold a lock. */
  async restoreRows(client: Client): Promise<boolean> {
    const names = `array[${this.#tables.map(({ name }) => quoteLiteral(name))}]::text[]`
    const { rows } = await client.query<{ changes: string | null; used: boolean[] }>(
      `select pg_sequence_last_value('counterpoint.schema_changes') as changes, array(select pg_relation_size(to_regclass(name)) > 0 from unnest(${names}) as name) as used`,
    )
    const [{ changes, used }] = rows as [(typeof rows)[number]]
    if (changes !== null) return false
    const stale = this.#tables.filter(({ refill }, i) => refill !== null || used[i])
    const truncate = stale.length === 0 ? '' : `truncate ${stale.map(({ name }) => `only ${name}`)} cascade;`
    // As a replica, the session fires no triggers and checks no foreign keys.
    await client.query(
      `set local session_replication_role = replica; ${truncate} ${stale.map(({ refill }) => refill).join('')} ${this.#resetSequences}`,
    )
    return true
  }

  /** Ends all connections, and replaces the database with a new copy of the template. */
  async recreate(): Promise<void> {
    this.#destroyClients()
    await this.#admin.query(`drop database ${this.#name}`)
    await this.#create(this.#name, this.#template)
  }

  async close(): Promise<void> {
    this.#destroyClients()
    const errors: unknown[] = []
    for (const cleanup of this.#cleanups.splice(0)) await cleanup().catch((error: unknown) => errors.push(error))
    if (errors.length > 0) throw this.#fail('server', `cannot drop ${this.#name} and ${this.#template}: ${thrownText(errors[0])}`)
  }

  #destroyClients(): void {
    for (const client of this.#clients) client.connection.stream.destroy()
    this.#clients.clear()
  }

  async #startPrivateServer(): Promise<string> {
    const programs = requireInstalled(postgresPrograms(), postgresRemedy)
    const sandbox = new ServerSandbox('postgres')
    this.#cleanups.unshift(() => sandbox.close())
    const { port } = await startPostgres(sandbox, programs, ['max_connections=300', 'wal_level=minimal', 'max_wal_senders=0'])
    return `postgres://postgres@127.0.0.1:${port}/postgres?sslmode=disable`
  }

  async #connectAdmin(): Promise<void> {
    const { config } = parsePostgresUrl(this.#url)
    const privateRemedy = "write server: 'postgres' for a private server"
    const admin = await connect(config).catch((error: unknown) => {
      throw this.#fail('server', `cannot connect to ${redactUrl(this.#url)}: ${thrownText(error)}; correct the URL, or ${privateRemedy}`)
    })
    this.#admin = admin
    this.#cleanups.unshift(() => admin.end())
    const [{ version, is_superuser: isSuperuser }] = (
      await admin.query(
        "select current_setting('server_version_num')::int as version, current_setting('is_superuser') = 'on' as is_superuser",
      )
    ).rows
    if (!isSuperuser)
      throw this.#fail(
        'server',
        `${admin.user} is not a superuser, which it takes to replace now() in a scratch database; give a superuser's URL, or ${privateRemedy}`,
      )
    if (version < minServerVersion) throw this.#fail('server', `PostgreSQL before version 12 is not supported; ${privateRemedy}`)
    this.#version = version
    if (this.#options.url === undefined) return
    await admin.query(`set statement_timeout = 0; set application_name = '${this.#name}'`)
    this.#dropLater(config)
  }

  /** Makes `close` drop the databases, or else a reaper if this process dies. That first ends a `CREATE DATABASE` which is under way. */
  #dropLater(config: PostgresConfig): void {
    const databases = [this.#name, this.#template]
    const ours = `pg_stat_activity where pid <> pg_backend_pid() and (datname in (${databases.map(quoteLiteral)}) or application_name = '${this.#name}')`
    const statements = [
      `do $$ begin while (select count(pg_terminate_backend(pid)) from ${ours}) > 0 loop perform pg_sleep(0.002), pg_stat_clear_snapshot(); end loop; end $$`,
      ...databases.map((name) => `drop database if exists ${name}`),
    ]
    const ssl = this.#admin.ssl ? config.ssl || config.fallbackSsl : false
    const request: DropRequest = {
      clientPath: createRequire(import.meta.url).resolve('pg'),
      config: { ...config, ssl },
      skipsHostName: 'checkServerIdentity' in Object(ssl),
      statements,
    }
    const reaper = new ProcessReaper()
    const release = reaper.registerScript(dropScript, request)
    const drop = async (): Promise<void> => {
      for (const statement of statements) await this.#admin.query(statement)
      release()
    }
    this.#cleanups.unshift(drop, () => reaper.end())
  }

  /** The relay finds deadlocks and ends timeouts in virtual time. The other settings make plans and statistics repeatable, and commits quick. */
  async #create(database: string, template: string): Promise<void> {
    await this.#admin.query(`create database ${database} template ${template}`)
    const settings = [
      ...[
        "deadlock_timeout = '24d'",
        "timezone = 'GMT'",
        'synchronous_commit = off',
        'track_counts = off',
        'jit = off',
        'max_parallel_workers_per_gather = 0',
      ],
      ...timeoutNames.map((name) => `${name} = 0`),
    ]
    const { rows } = await this.#admin.query<{ name: string }>('select lower(name) "name" from pg_settings')
    const known = settings.filter((setting) => rows.some(({ name }) => setting.startsWith(`${name} `)))
    // No relay watches the sessions of `prepare`.
    const own = database === this.#template ? known.slice(1) : known
    await this.#admin.query(own.map((setting) => `alter role session_user in database ${database} set ${setting}`).join(';'))
  }

  async #prepare(client: Client): Promise<void> {
    const { prepare, runPrepare } = this.#options
    const [{ start }] = (await client.query('select real_now()::text "start"')).rows
    try {
      if (typeof prepare === 'string') await client.query(replaceClockKeywords(prepare))
      else if (prepare !== undefined) await runPrepare(() => prepare(this.#formatUrl(this.#template)))
    } catch (cause) {
      throw Object.assign(this.#fail('prepare', thrownText(cause)), { cause: redactCause(cause) })
    }
    await client.query('reset all; set search_path = pg_catalog; set session_replication_role = replica')
    await rewriteStoredCode(client)
    const column = await moveRealTimestamps(client, start)
    if (column !== undefined)
      throw this.#fail(
        'prepare',
        `${column} holds a time near the real date, but every run begins on 1 January 2024; compute it from now()`,
      )
    const own = `select unnest(setconfig) as setting from pg_db_role_setting join pg_database d on d.oid = setdatabase where datname = current_database() and setrole = 0`
    for (const { setting } of (await client.query<{ setting: string }>(own)).rows)
      this.settings.set(setting.slice(0, setting.indexOf('=')), setting.slice(setting.indexOf('=') + 1))
    const reported = `select name, current_setting(name) "value" from unnest(string_to_array('${reportedSettings}', ' ')) as name`
    for (const { name, value } of (await client.query(reported)).rows) this.parameters.set(name, value)
  }

  /** Copies the rows of each table into the schema `counterpoint`. Autovacuum is switched off, since statistics change plans. */
  async #saveRows(client: Client): Promise<void> {
    const { rows } = await client.query<{ name: string; columns: string | null }>(`
      select c.oid::regclass::text "name", (select string_agg(quote_ident(attname), ', ') from pg_attribute where attrelid = c.oid and attnum > 0 and not attisdropped and attgenerated = '') as columns
      from pg_class c join pg_namespace n on n.oid = relnamespace where relkind = 'r' and ${isUserSchema} order by c.oid`)
    const tables: StoredTable[] = []
    for (const [i, { name, columns }] of rows.entries()) {
      await client.query(`alter table ${name} set (autovacuum_enabled = off)`)
      const { rowCount } = await client.query(`create table counterpoint.rows_${i} as select ${columns ?? ''} from only ${name}`)
      tables.push({
        name,
        refill: rowCount ? `insert into ${name} (${columns}) overriding system value table counterpoint.rows_${i};` : null,
      })
    }
    this.#tables = tables
    await client.query("select setval('counterpoint.schema_changes', 1, false)")
    const sequences = await client.query<{ name: string }>(`select format('%I.%I', schemaname, sequencename) "name" from pg_sequences`)
    for (const { name } of sequences.rows) {
      const [{ last_value: value, is_called: isCalled }] = (await client.query(`table ${name}`)).rows
      this.#resetSequences += `select setval(${quoteLiteral(name)}, ${value}, ${isCalled});`
    }
  }

  #formatUrl(database: string): string {
    return this.#url.replace(/^(\w+:\/\/(?:[^?]*@)?[^/?]*)[^?]*/, `$1/${database}`).replace(/(?<=[?&](?:dbname|database)=)[^&]*/g, database)
  }

  #fail(option: string, problem: string): Error {
    return badOption(redact(`${this.#options.context}.${option}: ${problem}`))
  }
}
