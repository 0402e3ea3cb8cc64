/**
 * Serves the connections of one simulated Redis, be it a primary or a replica.
 *
 * The server stores the data and runs the commands on keys and the scripts. Whatever is server-wide, or would let the server act by itself,
 * lives in the relay: connections, blocked commands, subscriptions, the script cache, functions and the moments at which keys expire. The
 * server is therefore quiet as soon as it has replied, and a request usually takes one round trip.
 */
import type { Redis } from 'ioredis'
import { badOption } from '../../../core/errors.ts'
import { redact } from '../../../core/redact.ts'
import { findTimeout } from '../../redis/redis-commands.ts'
import { decodeMessage, encodeValue, type RespValue, retypeArray, splitElements } from '../../wire/resp.ts'
import type { RelayClient, RelayClock, RelayNode, RelayRequest, RelaySession } from '../relay.ts'
import type { ClaimedDatabase } from './claimed-database.ts'
import type { RedisLink } from './link.ts'
import { type Batch, encodeError, isError, isNull, ok, type Plan, planReply } from './plan.ts'
import type { ReplicationMember, ReplicationStatus } from './replication-status.ts'
import { type RedisRelayRequest, RedisRequestSplitter } from './requests.ts'
import { type Functions, type ScriptHost, ScriptPlanner } from './scripts.ts'
import { RedisSession, type ServerState } from './session.ts'
import { StreamServer } from './user-code.ts'
import { needsScript, readOnlyError, type ScriptEffects, waitOnReplicaError } from './virtual-script.ts'

export interface NodeOptions {
  readonly context: string
  readonly host: string
  readonly observe: ((redis: Redis) => unknown) | undefined
}

/** A blocked command. */
interface Waiter {
  readonly request: RedisRelayRequest
  /** A command that has the same effect, but does not block. WAIT has none. */
  readonly attempt?: RedisRelayRequest
  /** The keys whose change may let it proceed. */
  readonly keys: readonly string[]
  readonly cancelTimer: (() => void) | undefined
}

const unwatch = encodeValue(['unwatch'])

export abstract class RedisNode implements RelayNode, ReplicationMember, ScriptHost {
  abstract readonly position: number
  abstract readonly status: ReplicationStatus
  abstract functions: Functions
  readonly host: string
  isRunning = false
  server!: ServerState
  /** The value of `notify-keyspace-events` with which each life begins. */
  configuredEvents: string | undefined
  protected readonly database: ClaimedDatabase
  /** The blocked sessions, in the order in which they blocked and are served. */
  protected readonly waiters: Map<RedisSession, Waiter> = new Map()
  protected clock!: RelayClock
  protected scripts: ScriptPlanner
  readonly #options: NodeOptions
  /** The real connections that watch no keys. */
  readonly #spareLinks: RedisLink[] = []
  #lastId = 0
  #mayWake = false
  #observer: { readonly streams: StreamServer; readonly client: Redis } | undefined
  #isStale = true
  /** The date until which the passing of time leaves the latest observation as it is. */
  #freshUntilMs = Number.POSITIVE_INFINITY
  /** While `observe` runs, the date that it sees. */
  #observedMs: number | undefined

  constructor(options: NodeOptions, database: ClaimedDatabase) {
    this.host = options.host
    this.database = database
    this.scripts = new ScriptPlanner(this, database, 0)
    this.#options = options
  }

  /**
   * It must precede every other method.
   * @param clock serves until the first `start`
   */
  async open(clock: RelayClock): Promise<void> {
    this.clock = clock
    this.server = {
      sessions: new Set(),
      scripts: new Map(),
      events: undefined,
      versionLines: this.database.versionLines,
      status: this.status,
    }
    if (this.#options.observe === undefined) return
    const streams = new StreamServer((client) => this.accept(client, 'observe'))
    this.#observer = { streams, client: await streams.createClient() }
  }

  async reset(seed: number): Promise<void> {
    await this.stop()
    this.scripts = new ScriptPlanner(this, this.database, seed)
    this.#isStale = true
  }

  async start(clock: RelayClock): Promise<void> {
    await this.stop()
    this.clock = clock
    this.isRunning = true
  }

  /** The timers end with the node's life. */
  async stop(): Promise<void> {
    this.isRunning = false
    this.waiters.clear()
    for (const session of this.server.sessions) await this.#closeSession(session)
    this.server.scripts.clear()
    this.server.events = this.configuredEvents
    this.#lastId = 0
  }

  accept(client: RelayClient, owner: RedisSession['owner'] = 'node'): RelaySession<RedisRelayRequest> {
    const session = new RedisSession(++this.#lastId, owner, client, this.server)
    const splitter = new RedisRequestSplitter(this.server.scripts)
    if (owner !== 'observe') this.server.sessions.add(session)
    const execute = async (request: RedisRelayRequest): Promise<void> => {
      if (this.waiters.has(session)) return void session.queue.push(request)
      await this.expire()
      await this.#execute(session, request)
      await this.settle()
    }
    return { split: (bytes) => splitter.split(bytes), execute, close: () => this.#closeSession(session) }
  }

  isObservationStale(dateMs: number): boolean {
    return this.#observer !== undefined && (this.#isStale || Math.floor(dateMs) > this.#freshUntilMs)
  }

  async observe(dateMs: number): Promise<unknown> {
    const { streams, client } = this.#observer as { streams: StreamServer; client: Redis }
    this.#observedMs = dateMs
    await this.expire()
    this.#isStale = false
    this.#freshUntilMs = Number.POSITIVE_INFINITY
    const state = await streams.runOption(`${this.#options.context}.observe`, async () => this.#options.observe?.(client))
    this.#observedMs = undefined
    return state
  }

  get nowMs(): number {
    return Math.floor(this.#observedMs ?? this.clock.dateMs)
  }

  listAwaitedKeys(): string[] {
    return [...this.waiters.values()].flatMap(({ keys }) => keys)
  }

  /** Returns the subscriptions in the order in which a message reaches them: channels, then patterns. */
  listSubscriptions(): (readonly [kind: string, name: string, session: RedisSession])[] {
    const found: [string, string, RedisSession][] = []
    for (const kind of ['subscribe', 'ssubscribe', 'psubscribe'])
      for (const session of this.server.sessions) for (const name of session.subscriptions[kind] ?? []) found.push([kind, name, session])
    return found
  }

  countReplicas(session: RedisSession): number {
    return this.status.countReplicas(session.owner === 'prepare' ? undefined : session.position)
  }

  /** Notes that the data has changed, in keys that are among `words`. */
  noteWrite(words: readonly string[]): void {
    this.#isStale = true
    for (const { keys } of this.waiters.values()) this.#mayWake ||= keys.some((key) => words.includes(key))
  }

  noteEffects(_session: RedisSession | undefined, [writes]: ScriptEffects): void {
    this.#isStale ||= writes > 0
    this.#mayWake ||= writes > 1
  }

  run(plan: Plan, version: number): Promise<Buffer> {
    return this.send({ plans: [plan], isTransaction: false, link: this.database.link, version })
  }

  refuse(session: RedisSession | undefined, what: string, remedy = 'remove it from this test'): Error {
    const { context } = this.#options
    if (session?.owner === 'observe') return badOption(`${context}.observe sent ${what}; it may only read keys`)
    const sender = session?.owner === 'prepare' ? '.prepare' : ': a node'
    return badOption(redact(`${context}${sender} sent ${what}, which cannot be simulated in one Redis database; ${remedy}`))
  }

  /** Executes a batch on the node's data, and returns its reply. */
  protected abstract send(batch: Batch): Promise<Buffer>

  /** Called after each request, and after each attempt to serve a blocked one. */
  protected commit(_session: RedisSession, _request: RelayRequest): void {}

  /** Called before the data is used at a new date. */
  protected async expire(): Promise<void> {}

  protected get isObserving(): boolean {
    return this.#observedMs !== undefined
  }

  /** Notes that the data may change by itself after a date. */
  protected limitObservation(dateMs: number): void {
    this.#freshUntilMs = Math.min(this.#freshUntilMs, dateMs)
  }

  /** Continues after an event other than a request. */
  protected async resume(): Promise<void> {
    await this.expire()
    await this.settle()
  }

  /** Serves the blocked commands that can proceed, and then the requests behind them. */
  protected async settle(): Promise<void> {
    for (;;) {
      while (this.#mayWake) {
        this.#mayWake = false
        for (const [session, { request, attempt }] of this.waiters) {
          if (attempt === undefined) continue
          const reply = await this.#poll(session, attempt)
          this.commit(session, request)
          // A key of another type wakes only the readers of a group.
          const isOtherType = isError(reply) && reply.includes('WRONGTYPE') && attempt.name !== 'xreadgroup'
          if (!isNull(reply) && !isOtherType) this.unblock(session, reply)
        }
      }
      const ready = this.#findReady()
      if (ready === undefined) return
      await this.#execute(ready, ready.queue.shift() as RedisRelayRequest)
    }
  }

  protected unblock(session: RedisSession, reply: RespValue): void {
    const waiter = this.waiters.get(session)
    this.waiters.delete(session)
    waiter?.cancelTimer?.()
    if (waiter !== undefined) session.write(reply, waiter.request)
  }

  async #closeSession(session: RedisSession): Promise<void> {
    session.hasEnded = true
    this.server.sessions.delete(session)
    this.waiters.get(session)?.cancelTimer?.()
    this.waiters.delete(session)
    await this.#unwatch(session)
  }

  async #unwatch(session: RedisSession): Promise<void> {
    const link = session.watch?.link
    if (link === undefined) return
    session.watch = undefined
    await link.send([unwatch])
    this.#spareLinks.push(link)
  }

  #findReady(): RedisSession | undefined {
    for (const session of this.server.sessions) if (session.queue.length > 0 && !this.waiters.has(session)) return session
    return undefined
  }

  async #execute(session: RedisSession, request: RedisRelayRequest): Promise<void> {
    if (session.hasEnded) return
    this.scripts.readings.beginRequest()
    const reply = await this.#answer(session, request)
    this.commit(session, request)
    if (reply !== undefined) session.write(reply, request)
    if (request.name === 'quit' && session.owner !== 'observe') session.end()
  }

  /** Returns `undefined` if the command blocks. */
  async #answer(session: RedisSession, request: RedisRelayRequest): Promise<RespValue | undefined> {
    const { name } = request
    const { transaction } = session
    const rejection = this.#findRejection(session, request)
    if (rejection !== undefined) {
      if (transaction !== undefined) transaction.isAborted = true
      return encodeError(rejection)
    }
    switch (name) {
      case 'quit':
        return ok
      case 'multi':
        session.transaction ??= { requests: [], isAborted: false }
        return transaction === undefined ? ok : encodeError('ERR MULTI calls can not be nested')
      case 'watch':
        if (transaction !== undefined) return encodeError('ERR WATCH inside MULTI is not allowed')
        if (this.status.isReplica) throw this.refuse(session, 'WATCH to a replica', 'send the transaction to the primary')
        session.watch ??= { link: this.#spareLinks.pop() ?? (await this.database.connect()), keys: [], isBroken: false }
        session.watch.keys.push(...request.args)
        return session.watch.link.send([request.bytes])
      case 'exec':
      case 'discard':
      case 'reset': {
        if (transaction === undefined && name !== 'reset') return encodeError(`ERR ${name.toUpperCase()} without MULTI`)
        session.transaction = undefined
        let reply = name === 'reset' ? session.answer(request) : ok
        if (name === 'exec' && transaction?.isAborted) reply = encodeError('EXECABORT Transaction discarded because of previous errors.')
        else if (name === 'exec' && session.watch?.isBroken) reply = encodeNullArray(session)
        else if (name === 'exec') reply = await this.#transact(session, transaction?.requests ?? [], session.watch?.link)
        await this.#unwatch(session)
        return reply
      }
    }
    if (transaction !== undefined) {
      transaction.requests.push(request)
      return Buffer.from('+QUEUED\r\n')
    }
    if (name === 'unwatch') await this.#unwatch(session)
    if (name === 'wait') return this.#wait(session, request)
    const timeout = findTimeout(request)
    return timeout === null ? this.#attempt(session, request) : this.#block(session, request, timeout.ms)
  }

  /** Returns the error with which the server would reject a command without executing or queueing it. */
  #findRejection(session: RedisSession, request: RedisRelayRequest): string | undefined {
    const { name, args } = request
    if (name === '') throw this.refuse(session, 'bytes that are not a RESP array', 'connect to redis://, without TLS')
    if (name === 'sentinel') throw this.refuse(session, 'SENTINEL', 'connect to the database by its name')
    const facts = this.database.commands.get(name)
    if (facts === undefined)
      return `ERR unknown command '${name}', with args beginning with: ${args.map((arg) => `'${arg.slice(0, 128)}' `).join('')}`
    const full = facts.subcommands.size > 0 && args.length > 0 ? `${name}|${args[0]?.toLowerCase()}` : name
    const arity = full === name ? facts.arity : facts.subcommands.get(full)
    if (arity === undefined) return `ERR unknown subcommand '${args[0]}'. Try ${name.toUpperCase()} HELP.`
    if (arity > 0 ? args.length + 1 !== arity : args.length + 1 < -arity) return `ERR wrong number of arguments for '${full}' command`
    if (this.status.isReplica && (this.database.writeCommands.has(full) || this.scripts.declaresWrites(request))) return readOnlyError
    if (!session.isSubscriber || /^([ps]?(un)?subscribe|ping|quit|reset)$/.test(name)) return undefined
    return `ERR Can't execute '${full}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context`
  }

  /** Executes one command without blocking. A pop or WAIT does not block in a transaction. */
  async #attempt(session: RedisSession, request: RedisRelayRequest): Promise<Buffer> {
    if (/^(b[lrz]|wait$)/.test(request.name)) return splitElements(await this.#transact(session, [request]))[0] as Buffer
    return this.run(await this.#plan(session, request), session.version)
  }

  /** Attempts a blocking command. One that finds nothing has changed nothing. */
  async #poll(session: RedisSession, request: RedisRelayRequest): Promise<Buffer> {
    const [mayWake, isStale] = [this.#mayWake, this.#isStale]
    const reply = await this.#attempt(session, request)
    if (isNull(reply)) [this.#mayWake, this.#isStale] = [mayWake, isStale]
    return reply
  }

  async #transact(session: RedisSession, requests: readonly RedisRelayRequest[], link: RedisLink = this.database.link): Promise<Buffer> {
    const plans: Plan[] = []
    for (const request of requests) plans.push(await this.#plan(session, request))
    return this.send({ plans, isTransaction: true, link, version: session.version })
  }

  /** Executes a command that may block, and returns its reply unless it does. */
  async #block(session: RedisSession, request: RedisRelayRequest, timeoutMs: number): Promise<Buffer | undefined> {
    if (session.owner === 'observe') throw this.refuse(session, request.name.toUpperCase())
    const reply = await this.#poll(session, request)
    if (!isNull(reply)) return reply
    const keys = listBlockingKeys(request)
    const args = [...request.args]
    // XREAD waits for the entries after those that exist now.
    const count = request.name === 'xread' ? keys.length : 0
    for (let i = args.length - count; i < args.length; i++) {
      if (args[i] !== '$' && args[i] !== '+') continue
      const words = ['xinfo', 'stream', args[i - count] as string]
      const info = decodeMessage(await this.run({ request: encodeValue(words), words, finish: (bytes) => bytes }, session.version))
      args[i] = Array.isArray(info) ? String(info[info.findIndex((word) => String(word) === 'last-generated-id') + 1]) : '0-0'
    }
    const cancelTimer = this.#startTimeout(session, request, timeoutMs, () => encodeNullArray(session))
    this.waiters.set(session, { request, attempt: { ...request, args }, keys, cancelTimer })
    return undefined
  }

  /** Executes WAIT, and returns its reply unless it blocks. */
  async #wait(session: RedisSession, request: RedisRelayRequest): Promise<Buffer | undefined> {
    const [wanted = 0, timeoutMs = 0] = request.args.map(Number)
    const reply = await this.#attempt(session, request)
    if (isError(reply) || this.countReplicas(session) >= wanted) return reply
    if (session.owner === 'observe') throw this.refuse(session, 'WAIT')
    const cancelTimer = this.#startTimeout(session, request, timeoutMs, () => this.countReplicas(session))
    this.waiters.set(session, { request, keys: [], cancelTimer })
    return undefined
  }

  #startTimeout(session: RedisSession, { name }: RedisRelayRequest, timeoutMs: number, reply: () => RespValue): Waiter['cancelTimer'] {
    if (timeoutMs === 0) return undefined
    return this.clock.startTimer(timeoutMs, `of ${name.toUpperCase()}`, () => {
      this.unblock(session, reply())
      return this.resume()
    })
  }

  async #plan(session: RedisSession, request: RedisRelayRequest): Promise<Plan> {
    const { name } = request
    const block = name.startsWith('xread') ? findTimeout(request) : null
    const args = block === null ? request.args : request.args.toSpliced(block.index - 1, 2)
    const access = this.database.commands.get(name)?.access
    if (access !== 'none' || /^(eval|fcall)/.test(name)) this.#useDatabase(session)
    if (session.owner === 'observe' && /^(time|h?p?ttl|xpending|xinfo|info|role|eval.*|fcall.*)$/.test(name))
      this.limitObservation(this.nowMs)
    if (name === 'wait') {
      if (this.status.isReplica) return planReply(encodeError(waitOnReplicaError))
      // The server checks the arguments.
      return { request: request.bytes, finish: (reply) => (isError(reply) ? reply : this.countReplicas(session)) }
    }
    const script = this.scripts.plan(session, request)
    if (script !== undefined) return script
    // The patterns of SORT name further keys.
    const words = access === 'read' && !name.startsWith('sort') ? args : undefined
    if (needsScript(name, args)) {
      const plan = await this.scripts.planCommand(session, [name, ...args])
      const written = access === 'read' ? undefined : plan.written
      return { ...plan, words, written, finish: (reply) => restoreType(session, request, plan.finish(reply) as Buffer) }
    }
    if (access === 'none' && !/^(xinfo|command|readonly|readwrite)$/.test(name))
      return { finish: () => this.#answerLocally(session, request) }
    if (access === 'write' && session.owner === 'observe') throw this.refuse(session, name.toUpperCase())
    const written = access === 'write' ? await this.database.listKeys(name, args) : undefined
    const finish = (reply: Buffer): Buffer => {
      if (access === 'write' && !(isNull(reply) && name.includes('pop')) && !isError(reply)) this.noteWrite(args)
      return reply
    }
    return { request: name === 'xread' ? encodeValue([name, ...args]) : request.bytes, words, written, finish }
  }

  #answerLocally(session: RedisSession, request: RedisRelayRequest): RespValue {
    const { name, args } = request
    const reply = session.answer(request)
    const words = [name, ...args.slice(0, /^(client|config|script|cluster|acl|memory|info)$/.test(name) ? 1 : 0)].join(' ').toUpperCase()
    if (reply === undefined) throw this.refuse(session, name === 'config' ? `${words} ${args[1]}` : words)
    if (name !== 'config' && !/^p?subscribe$/.test(name)) return reply
    const announcesOnlyExpiry = /^[KEx]*$/.test(this.server.events ?? 'A')
    const [, channel] = this.listSubscriptions().find(([, one]) => /^__key(?!event@.*__:expired$)/.test(one)) ?? []
    if (channel === undefined || announcesOnlyExpiry) return reply
    throw this.refuse(session, `a subscription to ${channel}`, 'only expiry is announced, so subscribe to __keyevent@0__:expired')
  }

  /** Nodes may select any number, but two numbers would share their keys. */
  #useDatabase(session: RedisSession): void {
    if (session.owner !== 'node') return
    this.database.selected ??= session.database
    if (this.database.selected !== session.database)
      throw this.refuse(
        session,
        `commands to the databases ${this.database.selected} and ${session.database}`,
        'give each a server of its own in programs',
      )
  }
}

function listBlockingKeys({ name, args }: RedisRelayRequest): readonly string[] {
  if (name.endsWith('mpop')) return args.slice(2, 2 + Number(args[1]))
  if (!name.startsWith('xread')) return args.slice(0, name === 'blmove' || name === 'brpoplpush' ? 1 : -1)
  const start = 1 + args.findIndex((arg, i) => /^streams$/i.test(arg) && (name === 'xread' || i > 2))
  return args.slice(start, (start + args.length) / 2)
}

function encodeNullArray({ version }: RedisSession): Buffer {
  return Buffer.from(version === 2 ? '*-1\r\n' : '_\r\n')
}

/** Gives the reply of a translated command the type that it has lost in Lua. */
function restoreType(session: RedisSession, { name, args }: RedisRelayRequest, reply: Buffer): Buffer {
  const { version } = session
  if (name === 'xreadgroup' && isNull(reply)) return encodeNullArray(session)
  if (version === 2 || isError(reply)) return reply
  if (/^s(members|inter|union|diff|pop)$/.test(name)) return retypeArray(reply, '~', version)
  if (name === 'hgetall') return retypeArray(reply, '%', version)
  if (name === 'xreadgroup') return retypeArray(encodeValue(splitElements(reply).flatMap(splitElements)), '%', version)
  if (name === 'xinfo') return encodeValue(splitElements(reply).map((row) => retypeArray(row, '%', version)))
  if (!/^[hz]rand/.test(name) || args.length < 3) return reply
  const items = splitElements(reply)
  const toValue = (item: Buffer): Buffer => (name === 'hrandfield' ? item : Buffer.from(`,${decodeMessage(item)}\r\n`))
  return encodeValue(items.flatMap((item, i) => (i % 2 === 0 ? [[item, toValue(items[i + 1] as Buffer)]] : [])))
}
