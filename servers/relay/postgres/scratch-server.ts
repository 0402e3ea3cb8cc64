/**
 * A check's use of a PostgreSQL server, and the ownership of what it creates there.
 *
 * The *owner* is the check's administrative connection, whose `application_name` begins the names of its databases and is the comment of
 * its roles. Whatever has no live owner is dropped: by the check as it ends, by its reaper if it is killed, or else by the next check.
 */
import { randomBytes } from 'node:crypto'
import { createRequire } from 'node:module'
import type { Client } from 'pg'
import { badOption, thrownText } from '../../../core/errors.ts'
import { redact, redactUrl } from '../../../core/redact.ts'
import { ProcessReaper } from '../../../io/reaper.ts'
import { connect, postgresPrograms, postgresRemedy, startPostgres } from '../../postgres/postgres-server.ts'
import { parsePostgresUrl } from '../../postgres/postgres-url.ts'
import { requireInstalled } from '../../require-installed.ts'
import { ServerSandbox } from '../../server-sandbox.ts'
import { createLossError } from '../relay.ts'
import { script as dropScript } from './drop-databases.embedded.ts'
import type { DropRequest } from './drop-databases.program.ts'
import type { PortableClient } from './portable-client.ts'
import { PrepareThread } from './prepare-thread.ts'
import { quoteLiteral, rewriteSql, timeoutNames } from './rewrite.ts'
import { executeListed, type RoleOwner, RoleTurn, roleUseLock } from './role-turn.ts'

const minServerVersion = 120_000
const privateRemedy = "write server: 'postgres' for a private server"
/** The relay finds deadlocks and ends timeouts in virtual time. The other settings make plans and statistics repeatable, and commits quick. */
const scratchSettings: readonly (readonly [name: string, value: string])[] = [
  ['deadlock_timeout', '24d'],
  ['timezone', 'GMT'],
  ['synchronous_commit', 'off'],
  ['track_counts', 'off'],
  ['jit', 'off'],
  ['max_parallel_workers_per_gather', '0'],
  ...timeoutNames.flatMap((name) => [[name, '0'] as const, [`counterpoint.${name}`, '0'] as const]),
]
/** The URLs on which a check of this process may create roles. A check with two databases on one server must not wait for itself. */
const roleTurns = new Set<string>()
const timeoutsQuery = `select set_config(name, '0', false) from pg_settings where name in (${timeoutNames.map(quoteLiteral)})`
const isOwnerDead = 'owner not in (select application_name from pg_stat_activity where application_name is not null)'

export class ScratchServer {
  /** The name of the owner. */
  readonly name: string = `counterpoint_${randomBytes(8).toString('hex')}`
  admin!: Client
  version = 0
  readonly #context: string
  readonly #givenUrl: string | undefined
  /** The steps of `close`, last first. */
  readonly #cleanups: (() => unknown)[] = []
  readonly #clients: Set<Client> = new Set()
  #reaper: ProcessReaper | undefined
  #url = ''
  #portable!: PortableClient
  #thread: PrepareThread | undefined

  constructor(context: string, url: string | undefined) {
    this.#context = context
    this.#givenUrl = url
  }

  /** Whether the backends are processes of this machine that the check may signal. */
  get isPrivate(): boolean {
    return this.#givenUrl === undefined
  }

  /**
   * Connects to the server or starts one, and drops what dead checks have left. `close` must follow, even if this throws.
   * @throws UserError `bad-option`
   */
  async open(): Promise<void> {
    this.#url = this.#givenUrl ?? (await this.#startPrivateServer())
    this.#cleanups.unshift(() => this.#reaper?.end())
    const { config } = parsePostgresUrl(this.#url)
    const admin = await connect(config).catch((error: unknown) => {
      throw this.fail('server', `cannot connect to ${redactUrl(this.#url)}: ${thrownText(error)}; correct the URL, or ${privateRemedy}`)
    })
    this.admin = admin
    const ssl = admin.ssl ? config.ssl || config.fallbackSsl : false
    const clientPath = createRequire(import.meta.url).resolve('pg')
    this.#portable = { clientPath, config: { ...config, ssl }, skipsHostName: 'checkServerIdentity' in Object(ssl) }
    this.#cleanups.unshift(() => admin.end())
    const facts = "select current_setting('server_version_num')::int as version, current_setting('is_superuser') = 'on' as is_superuser"
    const [{ version, is_superuser: isSuperuser }] = (await admin.query(facts)).rows
    if (!isSuperuser)
      throw this.fail(
        'server',
        `${admin.user} is not a superuser, which it takes to replace now() in a scratch database; give a superuser's URL, or ${privateRemedy}`,
      )
    if (version < minServerVersion) throw this.fail('server', `PostgreSQL before version 12 is not supported; ${privateRemedy}`)
    this.version = version
    if (this.isPrivate) return
    await admin.query(`${timeoutsQuery}; set application_name = '${this.name}'`)
    this.#dropLater()
    await executeListed(admin, listDropQueries(isOwnerDead))
  }

  /** @param isWatched whether a relay watches the sessions, and so finds their deadlocks */
  async createDatabase(database: string, template: string, isWatched: boolean): Promise<void> {
    await this.admin.query(`create database ${database} template ${template}`)
    const { rows } = await this.admin.query<{ name: string }>('select lower(name) "name" from pg_settings')
    const known = scratchSettings.slice(isWatched ? 0 : 1).filter(([name]) => name.includes('.') || rows.some((row) => row.name === name))
    await this.admin.query(
      known.map(([name, value]) => `alter role session_user in database ${database} set ${name} = '${value}'`).join(';'),
    )
  }

  /** Opens a connection, which `close` ends unless `disconnect` has. */
  async connect(database: string): Promise<Client> {
    const url = this.#url
      .replace(/^(\w+:\/\/(?:[^?]*@)?[^/?]*)[^?]*/, `$1/${database}`)
      .replace(/(?<=[?&](?:dbname|database)=)[^&]*/g, database)
    const client = await connect(parsePostgresUrl(url).config).catch((error: NodeJS.ErrnoException) => {
      throw error.code === '53300'
        ? this.fail('server', `${error.message}; raise max_connections, or make the nodes' pools smaller`)
        : error
    })
    this.#clients.add(client)
    if (client.database !== database)
      throw this.fail('server', 'its database cannot be replaced; write it as postgres://USER:PASSWORD@HOST/DATABASE')
    return client
  }

  /** Ends all connections to a database. */
  disconnect(database?: string): void {
    for (const client of this.#clients) {
      if (database !== undefined && client.database !== database) continue
      client.connection.stream.destroy()
      this.#clients.delete(client)
    }
  }

  /** Stops a backend of a private server, and returns the function that lets it go on. If this process dies meanwhile, so does the backend. */
  suspend(pid: number): () => void {
    this.#reaper ??= new ProcessReaper()
    this.#reaper.register('process', pid)
    process.kill(pid, 'SIGSTOP')
    return () => {
      process.kill(pid, 'SIGCONT')
      this.#reaper?.release('process', pid)
    }
  }

  /**
   * Runs SQL in a database, and takes the ownership of the roles that it creates.
   * @param signal ends the wait for a turn to create them
   */
  async prepareWithSql(client: Client, sql: string, signal: AbortSignal | undefined): Promise<void> {
    const turn = new RoleTurn(this.#describeOwner(), async () => this.admin)
    await this.#useRoles(turn, signal, () => turn.admit(sql).then(() => client.query(rewriteSql(sql))))
  }

  /**
   * Does the same for a function that gets the URL of a database. Its connections stay open until `hangUp`.
   * @returns the statements that it has sent
   */
  async prepareWithUrl(database: string, prepare: (url: string) => Promise<void>, signal: AbortSignal | undefined): Promise<string[]> {
    const { host, port } = this.admin
    const thread = new PrepareThread({ client: this.#portable, host, port, timeoutsQuery, owner: this.#describeOwner() })
    this.#thread = thread
    this.#cleanups.push(() => thread.close())
    const url = this.#formatUrl(await thread.call('listen', database), database)
    await this.#useRoles({ abort: () => void thread.call('abort'), adopt: () => thread.call('adopt') }, signal, () => prepare(url))
    return thread.call('listStatements')
  }

  async hangUp(): Promise<void> {
    await this.#thread?.call('hangUp')
  }

  /** @throws UserError `bad-option` if the server has gone away */
  async requireAlive(): Promise<void> {
    await this.admin?.query('select').catch(() => {
      throw createLossError(this.#context, this.#givenUrl)
    })
  }

  async close(): Promise<void> {
    this.disconnect()
    await this.hangUp().catch(() => {})
    const errors: unknown[] = []
    for (const cleanup of this.#cleanups.splice(0))
      try {
        await cleanup()
      } catch (error) {
        errors.push(error)
      }
    if (errors.length > 0) throw this.fail('server', `cannot drop the databases ${this.name}_…: ${thrownText(errors[0])}`)
  }

  fail(option: string, problem: string): Error {
    return badOption(redact(`${this.#context}.${option}: ${problem}`))
  }

  async #startPrivateServer(): Promise<string> {
    const programs = requireInstalled(postgresPrograms(), postgresRemedy)
    const sandbox = new ServerSandbox('postgres')
    this.#cleanups.unshift(() => sandbox.close())
    const { port } = await startPostgres(sandbox, programs, ['max_connections=300', 'wal_level=minimal', 'max_wal_senders=0'])
    return `postgres://postgres@127.0.0.1:${port}/postgres?sslmode=disable`
  }

  /** Returns the URL of a database behind a port of this machine that needs no TLS. */
  #formatUrl(port: number, database: string): string {
    const { user = '', password } = this.admin
    const login = [user, ...(password ? [password] : [])].map(encodeURIComponent).join(':')
    const options = /[?&]options=[^&]*/.exec(this.#url)?.[0].replace('?', '&') ?? ''
    return `postgres://${login}@127.0.0.1:${port}/${database}?sslmode=disable${options}`
  }

  #describeOwner(): RoleOwner {
    return { name: this.name, needsTurn: !this.isPrivate && !roleTurns.has(this.#url), reclaimQueries: listDropQueries(isOwnerDead) }
  }

  async #useRoles(turn: Pick<RoleTurn, 'abort' | 'adopt'>, signal: AbortSignal | undefined, work: () => Promise<unknown>): Promise<void> {
    const abort = (): void => turn.abort()
    signal?.addEventListener('abort', abort)
    if (signal?.aborted) abort()
    try {
      await work()
    } finally {
      signal?.removeEventListener('abort', abort)
      if ((await turn.adopt()) && !roleTurns.has(this.#url)) {
        roleTurns.add(this.#url)
        this.#cleanups.push(() => roleTurns.delete(this.#url))
      }
    }
  }

  /** Makes `close` drop what the check owns, or else a reaper. If the server is lost by then, the next check does it. */
  #dropLater(): void {
    // A role outlives its owner if another check still uses it.
    const queries = listDropQueries(`(owner = '${this.name}' or ${isOwnerDead})`)
    const request: DropRequest = { ...this.#portable, queries }
    this.#reaper = new ProcessReaper()
    const release = this.#reaper.registerScript(dropScript, request)
    const isAlive = (): Promise<boolean> =>
      this.requireAlive().then(
        () => true,
        () => false,
      )
    this.#cleanups.unshift(async () => {
      if (!(await isAlive())) return
      await executeListed(this.admin, queries)
      await this.#thread?.call('drop', queries.at(-1))
      release()
    })
  }
}

/**
 * Returns the queries that list the statements which drop the databases and roles of some owners. The first ends their sessions, including
 * a `CREATE DATABASE` that is under way. The last drops the roles, unless another connection has a turn with them.
 * @param condition on the column `owner`
 */
function listDropQueries(condition: string): string[] {
  const select = (columns: string, from: string, name: string): string =>
    `select ${columns} from ${from}, substring(${name} from '^(counterpoint_[0-9a-f]{16})(?:_template|_[0-9]+)?$') owner where owner is not null and ${condition}`
  const sessions = `${select('pid', 'pg_stat_activity', "case when datname ~ '^counterpoint_' then datname else application_name end")} and pid <> pg_backend_pid()`
  const ending = `do $$ begin while (select count(pg_terminate_backend(pid)) from (${sessions}) s) > 0 loop perform pg_sleep(0.002), pg_stat_clear_snapshot(); end loop; end $$`
  const dropRole = `begin if pg_try_advisory_xact_lock(${roleUseLock}) then drop role if exists %I; end if; end`
  return [
    `select ${quoteLiteral(ending)} as statement`,
    select("format('drop database if exists %I', datname) as statement", 'pg_database', 'datname'),
    select(`format('do %L', format(${quoteLiteral(dropRole)}, rolname)) as statement`, 'pg_roles', "shobj_description(oid, 'pg_authid')"),
  ]
}
