/**
 * An adapter that runs Redlock one server at a time. A client requests the lock from each server with SET NX PX, and holds it while it has
 * grants from a majority. The scenario controls reply delays, expiry and crashes.
 *
 * The lock elects the master of a database, which is a key on server 0. A client loads the key when it gains a majority, serves reads from
 * that copy and writes through it.
 */
import type { Json } from '../../../checker/index.ts'
import { getOrMake } from '../../../core/get-or-make.ts'
import { done, type OperationResult, type StepResult } from '../../../servers/operation-result.ts'
import { RedisClients } from '../../../servers/redis/redis-clients.ts'
import type { RedisServer } from '../../../servers/redis/redis-server.ts'
import type { Adapter, Capability, RealStep } from '../../replay/adapter.ts'
import { serverName } from '../../replay/locks/election-plan.ts'
import type { ReadResult } from '../../replay/registers/register-adapter.ts'
import { extendScript, leaseMs } from './redis-lock.ts'

export interface RedlockOptions {
  readonly level: string
  /** The lock's key on every server. */
  readonly key: string
  /** Whether a master reads the lock from the servers before it serves a request. */
  readonly checksLock?: boolean
}

/** A client's view of the servers. */
interface ClientGrants {
  /** Whether each server granted the latest request. The reply may not have been delivered yet. */
  readonly replies: Map<number, boolean>
  /** The servers whose grants the client has received and still considers valid. */
  readonly grants: Set<number>
  /** The client's copy of the database. Undefined until it first holds a majority. */
  copy?: Json
}

export class Redlock implements Adapter {
  readonly capabilities: ReadonlySet<Capability> = new Set<Capability>(['operation', 'deliver', 'timer', 'expire', 'crash', 'restart'])
  readonly #servers: readonly RedisServer[]
  readonly #options: RedlockOptions
  readonly #clients: RedisClients
  readonly #down = new Set<number>()
  readonly #grantsByClient = new Map<string, ClientGrants>()
  #product = 'Redis'

  constructor(servers: readonly RedisServer[], options: RedlockOptions) {
    this.#servers = servers
    this.#options = options
    this.#clients = new RedisClients(servers.map(({ address }) => address))
  }

  get name(): string {
    return `Redlock over ${this.#servers.length} servers of ${this.#product}, ${this.#options.level}`
  }

  async setup(): Promise<void> {
    this.#product = await (await this.#clients.of('monitor')).product()
  }

  async step(step: RealStep): Promise<StepResult> {
    return { outcome: await this.#execute(step), completed: [] }
  }

  /** Restarts crashed servers and deletes the lock and the database. */
  async reset(): Promise<boolean> {
    for (const server of this.#down) {
      await this.#servers[server]?.restart()
      this.#clients.disconnectFrom(server)
    }
    this.#down.clear()
    this.#grantsByClient.clear()
    for (const server of this.#servers.keys())
      await (await this.#clients.of('monitor', server)).commandOrThrow('DEL', this.#options.key, this.#databaseKey)
    return true
  }

  async teardown(): Promise<void> {
    for (const server of this.#servers.keys()) {
      const connection = await this.#clients.of('monitor', server).catch(() => null)
      await connection?.command('DEL', this.#options.key, this.#databaseKey)
    }
    this.#clients.close()
  }

  async #execute(step: RealStep): Promise<OperationResult> {
    switch (step.kind) {
      case 'operation':
        if (step.operation === 'ask') return this.#request(step.actor, this.#numberOf(step.node ?? ''))
        return this.#serve(step.node ?? '', step.operation, step.argument)
      case 'deliver':
        return this.#receiveReply(step.to, this.#numberOf(step.from))
      case 'timer': {
        const { grants: counted } = this.#grantsOf(step.node)
        counted.delete(this.#numberOf(step.timer))
        return { kind: 'ok', value: counted.size }
      }
      case 'expire':
        await (await this.#clients.of('monitor', this.#numberOf(step.what))).commandOrThrow('PEXPIRE', this.#options.key, 0)
        return done
      case 'crash':
        await this.#servers[this.#numberOf(step.node)]?.crash()
        this.#down.add(this.#numberOf(step.node))
        return done
      case 'restart': {
        const server = this.#numberOf(step.node)
        await this.#servers[server]?.restart()
        this.#clients.disconnectFrom(server)
        this.#down.delete(server)
        return done
      }
      default:
        throw new Error(`Redlock does not support steps of kind ${step.kind}`)
    }
  }

  /** Acquires or extends the lock on one server. The outcome's value is true if it was granted. */
  async #request(client: string, server: number): Promise<OperationResult> {
    const { key } = this.#options
    const connection = await this.#clients.of(client, server)
    const set = await connection.command('SET', key, client, 'NX', 'PX', leaseMs)
    if (set.kind !== 'ok') return set
    const isGranted = set.value === 'OK' || (await connection.commandOrThrow('EVAL', extendScript, 1, key, client, leaseMs)) === 1
    this.#grantsOf(client).replies.set(server, isGranted)
    return { kind: 'ok', value: isGranted }
  }

  /** Counts a server's grant, and loads the database if that completes a majority. The outcome's value is the number of grants. */
  async #receiveReply(client: string, server: number): Promise<OperationResult> {
    const view = this.#grantsOf(client)
    const wasMaster = this.#isMajority(view.grants.size)
    if (view.replies.get(server) === true) view.grants.add(server)
    if (!wasMaster && this.#isMajority(view.grants.size)) {
      const stored = await (await this.#clients.of(client)).commandOrThrow('GET', this.#databaseKey)
      view.copy = stored === null ? null : (JSON.parse(String(stored)) as Json)
    }
    return { kind: 'ok', value: view.grants.size }
  }

  async #serve(master: string, operation: string, value: Json): Promise<OperationResult> {
    const view = this.#grantsOf(master)
    if (view.copy === undefined || (this.#options.checksLock && !(await this.#holdsLock(master))))
      return { kind: 'error', code: 'NOTMASTER', message: `${master} does not hold the lock on a majority of servers`, definite: true }
    if (operation === 'read') return { kind: 'ok', value: { read: view.copy } satisfies ReadResult }
    const written = await (await this.#clients.of(master)).command('SET', this.#databaseKey, JSON.stringify(value))
    if (written.kind !== 'ok') return written
    view.copy = value
    return done
  }

  async #holdsLock(client: string): Promise<boolean> {
    const running = [...this.#servers.keys()].filter((server) => !this.#down.has(server))
    const owners = await Promise.all(
      running.map(async (server) => (await this.#clients.of(client, server)).commandOrThrow('GET', this.#options.key)),
    )
    return this.#isMajority(owners.filter((owner) => owner === client).length)
  }

  #isMajority(servers: number): boolean {
    return 2 * servers > this.#servers.length
  }

  get #databaseKey(): string {
    return `${this.#options.key}:database`
  }

  #grantsOf(client: string): ClientGrants {
    return getOrMake(this.#grantsByClient, client, () => ({ replies: new Map(), grants: new Set() }))
  }

  #numberOf(name: string): number {
    const number = this.#servers.findIndex((_, i) => serverName(i) === name)
    if (number < 0) throw new Error(`unknown server "${name}"`)
    return number
  }
}
