/**
 * An adapter that runs Redlock one server at a time. A client requests the lock from each server with SET NX PX, and holds it while it has
 * grants from a majority. The scenario controls reply delays, expiry and crashes.
 */
import { getOrMake } from '../../../core/get-or-make.ts'
import { type Adapter, type Capability, done, type OperationResult, type RealStep, type StepResult } from '../adapter.ts'
import { serverName } from '../locks/election-plan.ts'
import { RedisClients } from './redis-clients.ts'
import { leaseMs } from './redis-lock.ts'
import type { RedisServer } from './redis-server.ts'

export interface RedlockOptions {
  readonly level: string
  /** The lock's key on every server. */
  readonly key: string
}

/** Extends the lock if the caller owns it. */
const extendScript = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('pexpire', KEYS[1], ARGV[2]) end return 0"

/** A client's view of the servers. */
interface ClientGrants {
  /** Whether each server granted the latest request. The reply may not have been delivered yet. */
  readonly replies: Map<number, boolean>
  /** The servers whose grants the client has received and still considers valid. */
  readonly grants: Set<number>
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

  /** Restarts crashed servers and deletes the lock. */
  async reset(): Promise<boolean> {
    for (const server of this.#down) {
      await this.#servers[server]?.restart()
      this.#clients.disconnectFrom(server)
    }
    this.#down.clear()
    this.#grantsByClient.clear()
    for (const server of this.#servers.keys()) await (await this.#clients.of('monitor', server)).commandOrThrow('DEL', this.#options.key)
    return true
  }

  async teardown(): Promise<void> {
    for (const server of this.#servers.keys()) {
      const connection = await this.#clients.of('monitor', server).catch(() => null)
      await connection?.command('DEL', this.#options.key)
    }
    this.#clients.close()
  }

  async #execute(step: RealStep): Promise<OperationResult> {
    switch (step.kind) {
      case 'operation':
        return this.#request(step.actor, this.#numberOf(step.node ?? ''))
      case 'deliver': {
        const server = this.#numberOf(step.from)
        const { replies: said, grants: counted } = this.#grantsOf(step.to)
        if (said.get(server) === true) counted.add(server)
        return { kind: 'ok', value: counted.size }
      }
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

  #grantsOf(client: string): ClientGrants {
    return getOrMake(this.#grantsByClient, client, () => ({ replies: new Map(), grants: new Set() }))
  }

  #numberOf(name: string): number {
    const number = this.#servers.findIndex((_, i) => serverName(i) === name)
    if (number < 0) throw new Error(`unknown server "${name}"`)
    return number
  }
}
