/** Plans the scripts and functions of one node. The server has only their wrapped forms (see `virtual-script.ts`). */
import { RandomStream } from '../../../core/random-stream.ts'
import { decodeMessage, encodeValue, type RespValue, splitElements } from '../../wire/resp.ts'
import { type ClaimedDatabase, digestScript } from './claimed-database.ts'
import { encodeError, isError, ok, type Plan, planReply, toText } from './plan.ts'
import type { RedisRelayRequest } from './requests.ts'
import type { RedisSession, ServerState } from './session.ts'
import { TimeReadings } from './time-readings.ts'
import { commandScript, type ScriptEffects, type ScriptInput, writeFunctionScript } from './virtual-script.ts'

/** The functions by their names. A change replaces the map, so that earlier positions keep theirs. */
export type Functions = ReadonlyMap<string, { readonly library: string; readonly script: string; readonly isReadOnly: boolean }>

/** The node on which scripts run. */
export interface ScriptHost {
  readonly server: ServerState
  readonly nowMs: number
  /** Only a primary gets the commands that set them. */
  functions: Functions
  listAwaitedKeys(): string[]
  /** Returns the subscriptions in the order in which a message reaches them. */
  listSubscriptions(): (readonly [kind: string, name: string, session: RedisSession])[]
  /** Returns the number of replicas that have a session's latest write. */
  countReplicas(session: RedisSession): number
  noteEffects(session: RedisSession | undefined, effects: ScriptEffects): void
  run(plan: Plan, version: number): Promise<Buffer>
  /** Returns the error for a command that cannot be simulated. */
  refuse(session: RedisSession | undefined, what: string): Error
}

/** Gets NOSCRIPT in the server's own words. */
const unknownScript: Plan = { request: encodeValue(['evalsha', '0'.repeat(40), '0']), words: [], finish: (reply) => reply }
const tooManyKeys = planReply(encodeError("ERR Number of keys can't be greater than number of args"))

/** It lasts for one run. */
export class ScriptPlanner {
  readonly readings: TimeReadings
  readonly #host: ScriptHost
  readonly #database: ClaimedDatabase
  readonly #seed: number
  readonly #random: RandomStream

  constructor(host: ScriptHost, database: ClaimedDatabase, seed: number) {
    this.readings = new TimeReadings(database.versionLines)
    this.#host = host
    this.#database = database
    this.#seed = seed
    this.#random = new RandomStream(seed)
  }

  /** Returns `undefined` unless the command runs or loads a script or a function. */
  plan(session: RedisSession, request: RedisRelayRequest): Promise<Plan> | undefined {
    const { name, args } = request
    if (name.startsWith('eval')) return this.#planEval(session, request)
    if (name.startsWith('fcall')) return this.#planCall(session, request)
    if (name === 'function') return this.#changeFunctions(session, args).then(planReply)
    const isLoad = name === 'script' && /^load$/i.test(args[0] ?? '') && args.length === 2
    return isLoad ? this.#load(session, args[1] as string).then(planReply) : undefined
  }

  /** Plans a plain command that must be translated. */
  planCommand(session: RedisSession, words: readonly string[]): Promise<Plan> {
    return this.#planScript(session, commandScript, ['0', ...words], false)
  }

  /**
   * Executes a command of the relay's own, and returns its reply in RESP 2.
   * @param args are the number of keys, the keys and the command
   */
  async perform(args: readonly string[]): Promise<Buffer> {
    return this.#host.run(await this.#planScript(undefined, commandScript, args, false), 2)
  }

  /** Returns whether a command runs code that has flags, but not `no-writes`. A replica rejects it without running it. */
  declaresWrites(request: RedisRelayRequest): boolean {
    if (request.name.startsWith('fcall')) return this.#host.functions.get(request.args[0] ?? '')?.isReadOnly === false
    return /^#!(?!.*\bno-writes\b)/.test(this.#findSource(request) ?? '')
  }

  #findSource({ args: [first = ''], source }: RedisRelayRequest): string | undefined {
    return source === first || this.#host.server.scripts.has(first.toLowerCase()) ? source : undefined
  }

  async #planEval(session: RedisSession, request: RedisRelayRequest): Promise<Plan> {
    const source = this.#findSource(request)
    if (source === undefined) return unknownScript
    if (source === request.args[0]) await this.#load(session, source)
    return this.#planScript(session, source, request.args.slice(1), request.name.endsWith('_ro'))
  }

  /** Adds a script to the cache, and returns its digest, or the error with which it does not compile. */
  async #load(session: RedisSession, source: string): Promise<RespValue> {
    const wrapped = await this.#database.compile(source)
    if (typeof wrapped !== 'string') return wrapped
    const digest = digestScript(source)
    if (session.owner !== 'observe') this.#host.server.scripts.set(digest, source)
    return digest
  }

  /**
   * @param session is `undefined` for the relay's own scripts
   * @param args begin with the number of keys
   */
  async #planScript(session: RedisSession | undefined, source: string, args: readonly string[], isReadOnly: boolean): Promise<Plan> {
    const digest = await this.#database.compile(source)
    if (typeof digest !== 'string') return planReply(digest)
    if (Number(args[0]) >= args.length) return tooManyKeys
    const host = this.#host
    const isObserver = session?.owner === 'observe'
    const subscriptions = isObserver ? [] : host.listSubscriptions()
    const { isReplica } = host.server.status
    const input: ScriptInput = {
      now: host.nowMs,
      micros: isObserver ? [0, 0] : this.readings.plan(host.nowMs),
      order: session?.owner === 'node' ? `${this.#seed} ` : undefined,
      // How often keys are swept or observed does not change the random numbers of a run.
      seed: session === undefined || isObserver ? 1 : 1 + Math.floor(this.#random.next() * (2 ** 31 - 2)),
      awaited: Object.fromEntries(host.listAwaitedKeys().map((key) => [key, true])),
      subscriptions: subscriptions.map(([kind, name]) => [kind, name]),
      // The server itself rejects the writes of a script that is read-only, as one with flags is on a replica.
      onWrite: isObserver ? 'refuse' : isReplica && !isReadOnly && !source.startsWith('#!') ? 'reject' : undefined,
      replicas: isReplica || session === undefined ? undefined : host.countReplicas(session),
    }
    const finish = (reply: Buffer): Buffer => {
      if (isError(reply) && reply.includes('NOSCRIPT')) throw this.#database.createFlushError()
      if (isError(reply)) return reply
      const [result, encoded] = splitElements(reply) as [Buffer, Buffer]
      const effects = decodeMessage(encoded) as ScriptEffects
      const [, , messages, , micros, [refused, unownedKey]] = effects
      if (unownedKey !== undefined) throw this.#database.createConflictError(unownedKey)
      if (refused !== undefined) throw host.refuse(session, String(refused))
      if (!isObserver) this.readings.record(input.now, micros)
      host.noteEffects(session, effects)
      for (const [index, channel, content] of messages) {
        const [kind, name, subscriber] = subscriptions[index] as (typeof subscriptions)[number]
        const pattern = kind === 'psubscribe' ? [name] : []
        subscriber.write(subscriber.encodePush([kind.replace('subscribe', 'message'), ...pattern, toText(channel), toText(content)]))
      }
      return result
    }
    const request = encodeValue([isReadOnly ? 'evalsha_ro' : 'evalsha', digest, ...args, JSON.stringify(input)])
    return { request, written: isReadOnly || isObserver ? undefined : [], finish }
  }

  /** Libraries are server-wide, so a function runs as a script that evaluates its library first. */
  async #planCall(session: RedisSession, { name, args: [first = '', ...rest] }: RedisRelayRequest): Promise<Plan> {
    const called = this.#host.functions.get(first)
    if (called === undefined) return planReply(encodeError('ERR Function not found'))
    if (Number(rest[0]) >= rest.length) return tooManyKeys
    if (name === 'fcall_ro' && !called.isReadOnly)
      return planReply(encodeError('ERR Can not execute a script with write flag using *_ro command.'))
    return this.#planScript(session, called.script, [...rest, first], called.isReadOnly)
  }

  /** Executes FUNCTION, and returns its reply. */
  async #changeFunctions(session: RedisSession, [first = '', ...rest]: readonly string[]): Promise<RespValue> {
    const host = this.#host
    const [action, last = ''] = [first.toUpperCase(), rest.at(-1)]
    if (!/^(LOAD|DELETE|FLUSH)$/.test(action) || session.owner === 'observe') throw host.refuse(session, `FUNCTION ${action}`)
    const library = action === 'LOAD' ? /^#!lua +name=(\w+)/i.exec(last)?.[1] : last
    if (library === undefined) return encodeError('ERR Missing library metadata')
    const kept = new Map([...host.functions].filter(([, one]) => action !== 'FLUSH' && one.library !== library))
    const exists = kept.size < host.functions.size
    if (action === 'DELETE' && !exists) return encodeError('ERR Library not found')
    if (action === 'LOAD') {
      if (exists && rest.length === 1) return encodeError(`ERR Library '${library}' already exists`)
      const script = writeFunctionScript(last)
      const reply = await host.run(await this.#planScript(session, script, ['0'], true), 2)
      if (isError(reply)) return reply
      if (splitElements(reply).length === 0) return encodeError('ERR No functions registered')
      for (const [word, flags] of decodeMessage(reply) as [Buffer, Buffer[]][]) {
        if (kept.has(String(word))) return encodeError(`ERR Function ${word} already exists`)
        kept.set(String(word), { library, script, isReadOnly: flags.map(String).includes('no-writes') })
      }
    }
    host.functions = kept
    return action === 'LOAD' ? library : ok
  }
}
