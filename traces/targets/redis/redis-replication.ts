/**
 * Redis replication. A write is an RPUSH, which is visible immediately. If replica acknowledgements are required, it is followed by WAIT
 * without a timeout, which returns when enough replicas have acknowledged or a step unblocks it.
 */
import type { Json } from '../../../checker/index.ts'
import type { CompletedOperation, OperationResult } from '../../../servers/operation-result.ts'
import { RedisConnection, RedisServer } from '../../../servers/redis/redis-server.ts'
import type { ServerSandbox } from '../../../servers/server-sandbox.ts'
import { waitOrThrow } from '../../../servers/wait.ts'
import {
  emptyLogValue,
  type ReplicatedServer,
  type ReplicationSettings,
  type ReplicationSystem,
} from '../../replay/replication/replicated-server.ts'
import { tooFewReplicasCode } from '../../replay/replication/replication-plan.ts'

const key = 'log'
const nonceKey = 'nonce'

/** A write whose result depends on when and where the script runs. */
const nondeterministicWrite =
  "redis.call('SET', KEYS[2], table.concat(redis.call('TIME'), '.')) return redis.call('RPUSH', KEYS[1], ARGV[1])"

export class RedisReplication implements ReplicationSystem {
  readonly canDemote = true
  readonly #sandbox: ServerSandbox
  readonly #program: string
  readonly #settings: ReplicationSettings
  #product = 'Redis'

  constructor(sandbox: ServerSandbox, program: string, settings: ReplicationSettings) {
    this.#sandbox = sandbox
    this.#program = program
    this.#settings = settings
  }

  get name(): string {
    return this.#product
  }

  async start(name: string, follows: number | null): Promise<ReplicatedServer> {
    const redis = await RedisServer.start(this.#sandbox, this.#program)
    const monitor = await RedisConnection.open(redis.address)
    this.#product = await monitor.product()
    const server = new ReplicatedRedis(name, redis, monitor, this.#settings)
    if (follows !== null) await server.follow(follows)
    return server
  }
}

/** A WAIT command in progress. `outcome` is null until it returns. */
interface PendingWait {
  outcome: OperationResult | null
  readonly ended: Promise<OperationResult>
}

interface Session {
  readonly connection: RedisConnection
  readonly id: number
  waiting: PendingWait | null
}

class ReplicatedRedis implements ReplicatedServer {
  readonly name: string
  readonly positions = new Map<number, number>()
  readonly #redis: RedisServer
  readonly #settings: ReplicationSettings
  readonly #sessions = new Map<string, Session>()
  #monitor: RedisConnection
  #isUp = true

  constructor(name: string, redis: RedisServer, monitor: RedisConnection, settings: ReplicationSettings) {
    this.name = name
    this.#redis = redis
    this.#monitor = monitor
    this.#settings = settings
  }

  get port(): number {
    return this.#redis.port
  }

  get isUp(): boolean {
    return this.#isUp
  }

  async role(): Promise<'primary' | 'replica'> {
    return (await this.#info('role')) === 'master' ? 'primary' : 'replica'
  }

  async write(actor: string, id: number): Promise<OperationResult> {
    const session = await this.#session(actor)
    if (session === null) return notConnected
    const { connection } = session
    const written = this.#settings.isNondeterministic
      ? await connection.command('EVAL', nondeterministicWrite, 2, key, nonceKey, id)
      : await connection.command('RPUSH', key, id)
    if (written.kind !== 'ok') return written
    this.positions.set(id, Number(await this.#info('master_repl_offset')))
    return this.#waitForAcks(session, null)
  }

  /**
   * Reads the latest value. If reads wait for replicas, the read also writes a counter, because WAIT covers only the connection's own
   * writes, and this write follows the value that was read.
   */
  async read(actor: string): Promise<OperationResult> {
    const session = await this.#session(actor)
    if (session === null) return notConnected
    const last = `redis.call('LINDEX', KEYS[1], -1)`
    const { readsWait } = this.#settings
    const found = readsWait
      ? await session.connection.command('EVAL', `redis.call('INCR', KEYS[2]) return ${last}`, 2, key, 'reads')
      : await session.connection.command('LINDEX', key, -1)
    if (found.kind !== 'ok') return found
    const value = found.value === null ? emptyLogValue : Number(found.value)
    return readsWait ? this.#waitForAcks(session, value) : { kind: 'ok', value }
  }

  async answer(actor: string): Promise<OperationResult> {
    const session = this.#sessions.get(actor)
    if (session === undefined) throw new Error(`${actor} has no pending operation at ${this.name}`)
    return this.#settle(session)
  }

  async giveUp(actor: string): Promise<OperationResult> {
    const session = this.#sessions.get(actor)
    if (session?.waiting == null) throw new Error(`${actor} has no pending operation at ${this.name}`)
    await this.#monitor.commandOrThrow('CLIENT', 'UNBLOCK', session.id, 'TIMEOUT')
    const outcome = await session.waiting.ended
    session.waiting = null
    return outcome
  }

  async log(): Promise<readonly number[]> {
    return ((await this.#monitor.commandOrThrow('LRANGE', key, 0, -1)) as string[]).map(Number)
  }

  async nonce(): Promise<string | null> {
    return (await this.#monitor.commandOrThrow('GET', nonceKey)) as string | null
  }

  async receivedPosition(): Promise<number> {
    return Number(await this.#info('slave_repl_offset'))
  }

  ackPosition(): Promise<number> {
    return this.receivedPosition()
  }

  positionAckedBy({ port }: ReplicatedServer): Promise<number> {
    return acknowledgedBy(this.#monitor, port)
  }

  /** Does nothing, because Redis applies writes as it receives them. */
  async execute(): Promise<void> {}

  async promote(): Promise<void> {
    await this.#monitor.commandOrThrow('REPLICAOF', 'NO', 'ONE')
  }

  async follow(port: number): Promise<readonly CompletedOperation[]> {
    await this.#restartIfDown()
    await this.#monitor.commandOrThrow('REPLICAOF', '127.0.0.1', port)
    const primary = await RedisConnection.open({ host: '127.0.0.1', port })
    try {
      await waitOrThrow(`${this.name} to connect to its primary`, async () => (await this.#info('master_link_status')) === 'up')
      // After the initial sync, the primary streams nothing until the replica has acknowledged it. Write a marker and wait for that to
      // arrive.
      await primary.commandOrThrow('SET', 'followed by', this.name)
      const end = Number((await infoOf(primary))('master_repl_offset'))
      await waitOrThrow(`${this.name} to catch up with its primary`, async () => {
        // WAIT makes replicas acknowledge immediately instead of once a second. 9 is more than the number of replicas.
        await primary.commandOrThrow('WAIT', 9, 1)
        return (await this.receivedPosition()) >= end && (await acknowledgedBy(primary, this.port)) >= end
      })
    } finally {
      primary.close()
    }
    return this.#closeSessions()
  }

  async crash(): Promise<readonly CompletedOperation[]> {
    // In the model, a stopped server keeps its disk. Without the snapshot it would rejoin empty, with nothing to discard.
    if (this.#isUp) await this.#monitor.commandOrThrow('SAVE')
    this.#isUp = false
    await this.#redis.crash()
    return this.#closeSessions()
  }

  async clear(): Promise<void> {
    await this.#restartIfDown()
    for (const { connection } of this.#sessions.values()) connection.close()
    this.#sessions.clear()
    this.positions.clear()
    await this.promote()
    await this.#monitor.commandOrThrow('FLUSHALL')
  }

  async close(): Promise<void> {
    for (const { connection } of this.#sessions.values()) connection.close()
    this.#sessions.clear()
    this.#monitor.close()
    await this.#redis.crash()
  }

  /** Restarts the server if it has crashed. */
  async #restartIfDown(): Promise<void> {
    if (this.#isUp) return
    await this.#redis.restart()
    this.#isUp = true
    this.#monitor = await RedisConnection.open(this.#redis.address)
  }

  /** Issues WAIT if acknowledgements are required. The operation yields `value` if it succeeds. */
  async #waitForAcks(session: Session, value: Json): Promise<OperationResult> {
    const { acks, ignoresTooFew } = this.#settings
    if (acks === 0) return { kind: 'ok', value }
    const ended = session.connection.command('WAIT', acks, 0).then((outcome): OperationResult => {
      // The write has been applied regardless of how WAIT ends.
      if (outcome.kind === 'error') return { ...outcome, definite: false }
      if (outcome.kind !== 'ok') return outcome
      const isEnough = Number(outcome.value) >= acks || ignoresTooFew
      const message = `${outcome.value} of ${acks} replicas have acknowledged`
      return isEnough ? { kind: 'ok', value } : { kind: 'error', code: tooFewReplicasCode, message, definite: false }
    })
    const waiting: PendingWait = { outcome: null, ended }
    session.waiting = waiting
    void ended.then((outcome) => {
      waiting.outcome = outcome
    })
    return this.#settle(session)
  }

  /** Polls until WAIT returns or the server reports the client as blocked. */
  async #settle(session: Session): Promise<OperationResult> {
    const { waiting } = session
    if (waiting === null) throw new Error(`no WAIT is pending at ${this.name}`)
    for (;;) {
      const client = String(await this.#monitor.commandOrThrow('CLIENT', 'LIST', 'ID', session.id))
      if (waiting.outcome !== null) {
        session.waiting = null
        return waiting.outcome
      }
      if (/ flags=\w*b/.test(client)) return { kind: 'blocked', on: `WAIT ${this.#settings.acks} 0` }
    }
  }

  /** Collects the outcomes of pending WAITs after a crash or role change has ended them, and closes all sessions. */
  async #closeSessions(): Promise<readonly CompletedOperation[]> {
    const completed: CompletedOperation[] = []
    for (const [actor, { waiting }] of this.#sessions) {
      if (waiting !== null) completed.push({ actor, outcome: await waiting.ended })
    }
    for (const { connection } of this.#sessions.values()) connection.close()
    this.#sessions.clear()
    return completed
  }

  /** Returns an actor's session, opening it on first use. Returns null if there is none and the server is down. */
  async #session(actor: string): Promise<Session | null> {
    const existing = this.#sessions.get(actor)
    if (existing !== undefined) return existing
    if (!this.#isUp) return null
    const connection = await RedisConnection.open(this.#redis.address)
    const session: Session = { connection, id: Number(await connection.commandOrThrow('CLIENT', 'ID')), waiting: null }
    this.#sessions.set(actor, session)
    return session
  }

  async #info(name: string): Promise<string> {
    return (await infoOf(this.#monitor))(name)
  }
}

async function infoOf(connection: RedisConnection): Promise<(name: string) => string> {
  const text = String(await connection.commandOrThrow('INFO', 'replication'))
  return (name) => new RegExp(`^${name}:(\\S+)`, 'm').exec(text)?.[1] ?? ''
}

/**
 * Returns the offset that the replica on `port` has acknowledged to the primary. Returns 0 during its initial sync, when it does not count
 * for WAIT.
 */
async function acknowledgedBy(primary: RedisConnection, port: number): Promise<number> {
  const replica = new RegExp(`^slave\\d+:.*port=${port},state=online,offset=(\\d+)`, 'm')
  return Number(replica.exec(String(await primary.commandOrThrow('INFO', 'replication')))?.[1] ?? 0)
}

const notConnected: OperationResult = { kind: 'error', code: 'not connected', message: 'the server is down', definite: true }
