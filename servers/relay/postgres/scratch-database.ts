/**
 * The databases of one check. `prepare` fills a template, and each name that the nodes use gets a copy of it. Between runs, only the rows are
 * restored, unless a run has changed the schema.
 */
import type { Client } from 'pg'
import { thrownText } from '../../../core/errors.ts'
import { getOrMake } from '../../../core/get-or-make.ts'
import { redactCause } from '../../../core/redact-error.ts'
import type { RelayOptions } from '../relay.ts'
import { gatesScript } from './gates.ts'
import { relaySettings } from './hidden-triggers.ts'
import { ServerLink } from './link.ts'
import { emptyUnloggedScript } from './lost-rows.ts'
import { PostgresObserver } from './observer.ts'
import { findRealTime, moveRealTimestamps } from './real-times.ts'
import { watchCommitsScript, writeReplicationCatalog } from './replication-catalog.ts'
import { quoteLiteral } from './rewrite.ts'
import { restoreRowsQuery, saveRowsScript } from './saved-rows.ts'
import { ScratchServer } from './scratch-server.ts'
import { Snapshots } from './snapshots.ts'
import { analyzeStatement, type Statement } from './statements.ts'
import { rewriteStoredCode, sleepLockKey, writeVirtualCatalog } from './virtual-catalog.ts'

export type PostgresRelayOptions = RelayOptions<string | ((url: string) => unknown), string>

/** The settings that a server reports to each client. */
const reportedSettings =
  'server_version server_encoding client_encoding DateStyle IntervalStyle TimeZone integer_datetimes standard_conforming_strings is_superuser'
/** The settings that it also reports since version 14. */
const newerReportedSettings = ['default_transaction_read_only', 'in_hot_standby']

/** The identity of a session. */
export interface LoginRole {
  /** The name of the login if a role has it, and otherwise that of the server's superuser. */
  readonly name: string
  readonly canLogIn: boolean
  /** The settings of the database and the role, which a copy does not inherit. A later one takes precedence. */
  readonly settings: readonly (readonly [name: string, value: string])[]
}

export class ScratchDatabases {
  readonly server: ScratchServer
  /** The values that every session is told at its login, by name. */
  readonly parameters: Map<string, string> = new Map()
  /** The copies in the order of their creation. The first exists before any node has named it. */
  readonly copies: DatabaseCopy[] = []
  /** Whether any SQL so far has these properties of a `Statement`. Stored code may then have them in any request. */
  readonly mentions = { sessions: false, timeouts: false, positions: false, unlogged: false }
  /** Whether the relay counts commits and keeps their snapshots. */
  readonly keepsLog: boolean
  readonly #options: PostgresRelayOptions
  readonly #template: string
  readonly #copiesByName: Map<string, DatabaseCopy> = new Map()
  readonly #roles: Map<string, Promise<LoginRole>> = new Map()

  constructor(options: PostgresRelayOptions) {
    this.#options = options
    this.keepsLog = options.replicas.length > 0 || options.losesUnsyncedWrites
    this.server = new ScratchServer(options.context, options.url)
    this.#template = `${this.server.name}_template`
  }

  /** The copies that the nodes use in this run. Until one has logged in, the first stands for all. */
  get usedCopies(): readonly DatabaseCopy[] {
    const used = this.copies.length === 1 ? this.copies : this.copies.filter(({ isUsed }) => isUsed)
    return used.length > 0 ? used : this.copies.slice(0, 1)
  }

  /**
   * Creates and prepares the databases. `close` must follow, even if this throws.
   * @throws UserError `bad-option`
   */
  async open(): Promise<void> {
    const { server } = this
    await server.open()
    await server.createDatabase(this.#template, 'template0', false)
    const client = await server.connect(this.#template)
    await client.query(writeVirtualCatalog(this.#options.preparedAtMs, server.version))
    const hosts = this.#options.replicas.map(({ host }) => host)
    await client.query(writeReplicationCatalog(this.keepsLog ? hosts : undefined, server.version))
    await this.#prepare(client)
    await client.query(relaySettings)
    if (this.keepsLog) await client.query(watchCommitsScript)
    if (!server.isPrivate) await client.query(gatesScript)
    await client.query(saveRowsScript)
    await client.query(restoreRowsQuery)
    await client.end()
    await this.#addCopy().catch((error: NodeJS.ErrnoException) => {
      throw error.code === '55006'
        ? server.fail('prepare', 'it has left a connection open; close its client or pool before it returns')
        : error
    })
    await server.hangUp()
  }

  /** Returns the copy that a name stands for. */
  async findCopy(name: string): Promise<DatabaseCopy> {
    const copy = this.#copiesByName.get(name) ?? this.copies[this.#copiesByName.size] ?? (await this.#addCopy())
    this.#copiesByName.set(name, copy)
    copy.alias = name
    copy.isUsed = true
    return copy
  }

  findRole(name: string): Promise<LoginRole> {
    return getOrMake(this.#roles, name, async () => {
      // The superuser's settings in the template are the check's own.
      const { rows } = await this.server.admin.query<{ name: string; login: boolean; settings: string[] }>(
        `select rolname "name", rolcanlogin login, array(select setting from pg_db_role_setting, unnest(setconfig) setting
          where case when setdatabase = 0 then setrole = r.oid and rolname = $1
            else setdatabase = (select oid from pg_database where datname = $2) and (setrole = 0 or setrole = r.oid and rolname <> session_user) end
          order by setrole <> 0, setdatabase <> 0) settings
        from pg_roles r where rolname in ($1, session_user) order by rolname = $1 desc`,
        [name, this.#template],
      )
      const [role] = rows as [(typeof rows)[number]]
      const settings = role.settings.map((setting) => setting.split(/=(.*)/s, 2) as [string, string])
      return { name: role.name, canLogIn: role.login, settings }
    })
  }

  noteStatement({ mentionsSessions, storesTimeout, mentionsPositions, mentionsUnlogged }: Statement): void {
    this.mentions.positions ||= mentionsPositions
    this.mentions.unlogged ||= mentionsUnlogged
    this.mentions.sessions ||= mentionsSessions
    this.mentions.timeouts ||= storesTimeout
  }

  close(): Promise<void> {
    return this.server.close()
  }

  async #addCopy(): Promise<DatabaseCopy> {
    const { settings } = await this.findRole('')
    const observers = [this.#options, ...this.#options.replicas].map(({ context, observe }) => {
      if (observe === undefined) return undefined
      this.mentions.positions ||= analyzeStatement(observe).mentionsPositions
      return new PostgresObserver(context, observe, settings)
    })
    const copy = new DatabaseCopy(this.server, `${this.server.name}_${this.copies.length}`, this.#template, observers, this.keepsLog)
    await copy.create()
    this.copies.push(copy)
    return copy
  }

  async #prepare(client: Client): Promise<void> {
    const { server } = this
    const { prepare, runPrepare, signal } = this.#options
    const [{ start }] = (await client.query('select real_now()::text "start"')).rows
    try {
      if (typeof prepare === 'string') await server.prepareWithSql(client, prepare, signal)
      const sent =
        typeof prepare === 'function'
          ? await server.prepareWithUrl(this.#template, (url) => runPrepare(() => prepare(url)), signal)
          : [prepare ?? '']
      for (const sql of sent) this.noteStatement(analyzeStatement(sql))
    } catch (cause) {
      await server.requireAlive()
      throw Object.assign(server.fail('prepare', thrownText(cause)), { cause: redactCause(cause) })
    }
    await client.query('reset session authorization; reset all; set search_path = pg_catalog; set session_replication_role = replica')
    await rewriteStoredCode(client)
    await moveRealTimestamps(client, start)
    const column = await findRealTime(client, start, '2 days')
    if (column !== undefined)
      throw server.fail(
        'prepare',
        `${column} holds a time near the real date, but every run begins on 1 January 2024; compute it from now()`,
      )
    const reported = `select name, current_setting(name) "value" from unnest(string_to_array(${quoteLiteral(reportedSettings)}, ' ')) as name`
    for (const { name, value } of (await client.query(reported)).rows) this.parameters.set(name, value)
    for (const name of server.version >= 140_000 ? newerReportedSettings : []) this.parameters.set(name, 'off')
  }
}

/** A database of the runs, with the relay's connections to it. */
export class DatabaseCopy {
  /** The observer of each node that has one, by `PostgresNode.number`. */
  readonly observers: readonly (PostgresObserver | undefined)[]
  /** The name by which the nodes know it. */
  alias = ''
  /** Whether a node has logged in to it in this run. */
  isUsed = false
  /** The connections for the nodes' sessions, oldest first. A backend takes long to start and to fill its caches, so they are reused. */
  links: ServerLink[] = []
  /** The relay's own connection, which holds the locks on which sessions sleep. */
  control!: Client
  snapshots!: Snapshots
  readonly #server: ScratchServer
  readonly #name: string
  readonly #template: string
  readonly #keepsLog: boolean
  #hasCrashed = false

  constructor(server: ScratchServer, name: string, template: string, observers: DatabaseCopy['observers'], keepsLog: boolean) {
    this.#server = server
    this.#name = name
    this.#template = template
    this.observers = observers
    this.#keepsLog = keepsLog
  }

  get controlPid(): number {
    return Reflect.get(this.control, 'processID')
  }

  async create(): Promise<void> {
    await this.#server.createDatabase(this.#name, this.#template, true)
    // The log needs the level that the nodes choose, and their default.
    if (this.#keepsLog) await this.#server.admin.query(`alter role session_user in database ${this.#name} set synchronous_commit = on`)
    this.links = []
    this.snapshots = new Snapshots(() => this.#server.connect(this.#name))
    this.control = await this.#server.connect(this.#name)
    await this.control.query(relaySettings)
    for (const observer of this.observers) await observer?.connect(await this.#server.connect(this.#name))
  }

  /** Restores the data of the template. No session may hold a lock. */
  async reset(): Promise<void> {
    const wasUsed = this.isUsed || this.#hasCrashed
    this.isUsed = this.#hasCrashed = false
    if (!wasUsed || (await this.control.query(restoreRowsQuery)).rows[0].restored) return
    this.#server.disconnect(this.#name)
    await this.#server.admin.query(`drop database ${this.#name}`)
    await this.create()
  }

  async emptyUnlogged(): Promise<void> {
    this.#hasCrashed = true
    await this.control.query(emptyUnloggedScript)
  }

  /** @param onProgress see `ServerLink` */
  async addLink(onProgress: () => void): Promise<ServerLink> {
    const link = new ServerLink(await this.#server.connect(this.#name), onProgress)
    await this.control.query(`select pg_advisory_lock(${sleepLockKey}, ${link.pid})`)
    this.links.push(link)
    return link
  }
}
