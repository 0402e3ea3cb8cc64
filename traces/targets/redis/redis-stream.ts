/**
 * A queue adapter backed by a Redis stream with a consumer group. An unacknowledged message stays pending, and another consumer can claim
 * it after a timeout. Processing a message appends it to a list of effects.
 */
import type { Json } from '../../../checker/index.ts'
import { done, type OperationResult, type StepResult } from '../../../servers/operation-result.ts'
import { RedisClients } from '../../../servers/redis/redis-clients.ts'
import type { RedisAddress } from '../../../servers/redis/redis-server.ts'
import { waitOrThrow } from '../../../servers/wait.ts'
import type { SystemFacts } from '../../document/recorded-run.ts'
import type { Adapter, Capability, RealStep } from '../../replay/adapter.ts'
import { duplicateCode, effectsFact, type QueueOperation, type SentMessage } from '../../replay/queues/check-queue.ts'

export const streamLevels = ['XACK', 'effect and XACK in one script'] as const

interface RedisStreamOptions {
  readonly level: (typeof streamLevels)[number]
  /** The prefix of all keys. */
  readonly root: string
  /** Whether to leave the keys on the server after the run. */
  readonly keep: boolean
}

interface ReceivedMessage {
  readonly entry: string
  readonly message: number
}

type Entries = readonly (readonly [entry: string, fields: readonly string[]])[]

const group = 'workers'
/** How long a message must be pending before another consumer may claim it, in milliseconds. */
const visibilityMs = 20

const alreadyAcknowledged: OperationResult = {
  kind: 'error',
  code: 'XACK',
  message: 'already acknowledged by another consumer',
  definite: true,
}

/** Acknowledges a message and applies its effect atomically, unless it was already acknowledged. */
const applyOnceScript = `if redis.call('XACK', KEYS[1], ARGV[1], ARGV[2]) == 0 then return 0 end
return redis.call('RPUSH', KEYS[2], ARGV[3])`

export class RedisStream implements Adapter {
  readonly capabilities: ReadonlySet<Capability> = new Set<Capability>(['operation', 'expire', 'crash'])
  readonly #clients: RedisClients
  readonly #options: RedisStreamOptions
  readonly #stream: string
  readonly #effects: string
  /** The latest message received by each consumer. */
  readonly #received = new Map<string, ReceivedMessage>()
  /** IDs of entries whose visibility timeout has expired. */
  #claimable: string[] = []
  /** Consumers that have crashed and must reread their pending entries. */
  readonly #restarted = new Set<string>()
  #product = 'Redis'

  constructor(server: RedisAddress, options: RedisStreamOptions) {
    this.#clients = new RedisClients([server])
    this.#options = options
    this.#stream = `${options.root}stream`
    this.#effects = `${options.root}effects`
  }

  get name(): string {
    return `${this.#product}, a stream, ${this.#options.level}`
  }

  async setup(): Promise<void> {
    this.#product = await (await this.#clients.of('monitor')).product()
    await this.#monitorCommand('XGROUP', 'CREATE', this.#stream, group, '0', 'MKSTREAM')
  }

  async step(step: RealStep): Promise<StepResult> {
    return { outcome: await this.#execute(step), completed: [] }
  }

  async observe(): Promise<SystemFacts> {
    return { [effectsFact]: ((await this.#monitorCommand('LRANGE', this.#effects, 0, -1)) as readonly string[]).map(Number) }
  }

  async reset(): Promise<boolean> {
    this.#received.clear()
    this.#restarted.clear()
    this.#claimable = []
    await this.#monitorCommand('DEL', this.#stream, this.#effects)
    await this.#monitorCommand('XGROUP', 'CREATE', this.#stream, group, '0', 'MKSTREAM')
    return true
  }

  async teardown(): Promise<void> {
    await this.#clients.closeAndDelete(this.#options.keep ? [] : [this.#stream, this.#effects])
  }

  async #execute(step: RealStep): Promise<OperationResult> {
    if (step.kind === 'expire') return this.#expire(step.what)
    if (step.kind === 'crash') {
      this.#received.delete(step.node)
      this.#restarted.add(step.node)
      return done
    }
    if (step.kind !== 'operation') throw new Error(`a stream does not support steps of kind ${step.kind}`)
    const operation = step.operation as QueueOperation
    if (operation === 'send') return this.#send(step.argument as unknown as SentMessage)
    return operation === 'receive' ? this.#receive(step.actor) : this.#finish(step.actor, operation)
  }

  /**
   * Appends a message. For deduplication, its number is the entry ID, since XADD rejects an ID that is not greater than all earlier ones.
   */
  async #send({ message, isNumbered }: SentMessage): Promise<OperationResult> {
    const producer = await this.#clients.of('producer')
    const outcome = await producer.command('XADD', this.#stream, isNumbered ? `${message}-0` : '*', 'message', message)
    if (outcome.kind === 'error' && outcome.message.includes('equal or smaller'))
      return { kind: 'error', code: duplicateCode, message: 'the message is already in the stream', definite: true }
    return outcome.kind === 'ok' ? done : outcome
  }

  /** Waits until a consumer's message has been pending long enough to be claimed. */
  async #expire(consumer: string): Promise<OperationResult> {
    const entry = this.#received.get(consumer)?.entry ?? ''
    const isPending = async (forMs: number): Promise<boolean> =>
      ((await this.#monitorCommand('XPENDING', this.#stream, group, 'IDLE', forMs, entry, entry, 1)) as readonly Json[]).length > 0
    if (!(await isPending(0))) return alreadyAcknowledged
    await waitOrThrow(`the message of ${consumer} to become claimable`, () => isPending(visibilityMs))
    this.#claimable.push(entry)
    return done
  }

  async #receive(consumer: string): Promise<OperationResult> {
    const found = (await this.#claim(consumer)) ?? (await this.#readPending(consumer)) ?? (await this.#read(consumer, '>'))
    if (found !== null) this.#received.set(consumer, found)
    return { kind: 'ok', value: found?.message ?? null }
  }

  async #claim(consumer: string): Promise<ReceivedMessage | null> {
    const late = this.#claimable.shift()
    if (late === undefined) return null
    return firstMessage((await this.#monitorCommand('XCLAIM', this.#stream, group, consumer, visibilityMs, late)) as Entries)
  }

  /** Returns a consumer's first unacknowledged message if it has just restarted after a crash, and otherwise null. */
  async #readPending(consumer: string): Promise<ReceivedMessage | null> {
    return this.#restarted.delete(consumer) ? this.#read(consumer, '0') : null
  }

  async #read(consumer: string, after: string): Promise<ReceivedMessage | null> {
    const found = await this.#monitorCommand('XREADGROUP', 'GROUP', group, consumer, 'COUNT', 1, 'STREAMS', this.#stream, after)
    const [[, entries] = ['', []]] = (found ?? []) as readonly (readonly [stream: string, entries: Entries])[]
    return firstMessage(entries)
  }

  async #finish(consumer: string, operation: 'work' | 'acknowledge' | 'finish'): Promise<OperationResult> {
    const held = this.#received.get(consumer)
    if (held === undefined) throw new Error(`${consumer} has not received a message`)
    const { entry, message } = held
    const isAtomic = this.#options.level === streamLevels[1]
    if (operation === 'work' && isAtomic)
      return { kind: 'error', code: 'NOACK', message: 'the effect is applied only together with XACK', definite: true }
    if (operation === 'finish' && isAtomic) {
      const count = await this.#monitorCommand('EVAL', applyOnceScript, 2, this.#stream, this.#effects, group, entry, message)
      if (count === 0) return alreadyAcknowledged
    } else {
      if (operation !== 'acknowledge') await this.#monitorCommand('RPUSH', this.#effects, message)
      if (operation !== 'work') await this.#monitorCommand('XACK', this.#stream, group, entry)
    }
    return { kind: 'ok', value: message }
  }

  async #monitorCommand(command: string, ...args: readonly (string | number)[]): Promise<Json> {
    return (await this.#clients.of('monitor')).commandOrThrow(command, ...args)
  }
}

function firstMessage([found]: Entries): ReceivedMessage | null {
  return found === undefined ? null : { entry: found[0], message: Number(found[1][1]) }
}
