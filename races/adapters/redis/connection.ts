/** Performs the commands of one of the application's connections, as operations of a run or directly. */
import { formatValue } from '../../format-value.ts'
import type { SearchCancellation } from '../../scheduler/cancellation.ts'
import { createEndedError } from '../../scheduler/fence.ts'
import { everything, type Footprint } from '../../scheduler/footprint.ts'
import { type OperationControl, scheduleOperation } from '../../scheduler/operation.ts'
import type { RunCall, ServerOperation } from '../../scheduler/run.ts'
import {
  canAccessAnyKey,
  canPublish,
  decodeReply,
  encodeKey,
  findTimeout,
  formatRequest,
  isReadOnlyCommand,
  isScript,
  type RedisRequest,
  usesRealClock,
} from './commands.ts'
import type { RawRedisConnection, RedisDatabase } from './database.ts'
import type { RunKeyspace, TrackedKey } from './keyspace.ts'
import { unwrapReply, wrapInClock } from './scripts.ts'

export const pubSubIo = 'Redis pub/sub messages'

export class ScheduledRedisConnection {
  readonly #raw: RawRedisConnection
  readonly #findDatabase: () => RedisDatabase
  readonly #cancellation: SearchCancellation
  /** The commands since MULTI, or `null` outside a transaction. */
  #queued: { readonly request: RedisRequest; readonly readReply: (reply: unknown) => unknown }[] | null = null
  #watched: RedisRequest[] = []

  /** @param findDatabase returns the database that the connection has selected */
  constructor(raw: RawRedisConnection, findDatabase: () => RedisDatabase, cancellation: SearchCancellation) {
    this.#cancellation = cancellation
    this.#raw = raw
    this.#findDatabase = findDatabase
  }

  /**
   * Schedules a command or a pipeline, and resolves to the replies. Other connections can get between the commands of a pipeline, so each
   * command or transaction is a step.
   * @param requests may grow until the current tick ends
   */
  schedule(call: RunCall, keyspace: RunKeyspace, requests: readonly RedisRequest[]): Promise<unknown[]> {
    const format = (step: readonly RedisRequest[]): string => step.map(formatRequest).join('; ')
    const describe = (replies: unknown[]): string => {
      const reply = decodeReply(replies.at(-1))
      return replies.at(-1) instanceof Error || reply === 'OK' ? String(reply) : formatValue(reply)
    }
    const send = async ({ operation, pause }: OperationControl): Promise<unknown[]> => {
      const replies: unknown[] = []
      for (const step of splitIntoSteps(requests)) {
        if (replies.length > 0) {
          operation.entry.result = describe(replies)
          await pause(format(step), () => this.#computeFootprint(keyspace, step))
        }
        replies.push(...(await this.#cancellation.track(this.#performStep(operation, keyspace, step))))
      }
      return replies
    }
    const first = (): RedisRequest[] => splitIntoSteps(requests)[0] as RedisRequest[]
    return scheduleOperation(call, {
      text: () => format(first()),
      footprint: () => this.#computeFootprint(keyspace, first()),
      send,
      describe,
      connection: this,
      locks: this.#findDatabase(),
    })
  }

  /**
   * Sends a command in this tick, with the virtual clock of a run. Resolves to the reply, which is an `Error` if the command failed.
   * @param source `other` is any code that is neither `setup` nor a call, such as `check`
   */
  async send(request: RedisRequest, keyspace: RunKeyspace, source: 'setup' | 'call' | 'other'): Promise<unknown> {
    const { name } = request
    const { nowMs } = keyspace.run
    const database = this.#findDatabase()
    const wrapped = wrapInClock(request, () => keyspace.readClock(database, request.keys, source !== 'other'))
    const canPark = /^(copy|rename(nx)?)$/.test(name) || (wrapped !== null && source !== 'other' && !isReadOnlyCommand(request))
    const confirm = canPark ? keyspace.expectParking(database, request.keys) : undefined
    const readReply = (value: unknown): unknown => {
      confirm?.()
      if (wrapped === null) return value
      const { reply, accesses } = unwrapReply(value)
      if (source !== 'other') keyspace.recordAccesses(database, accesses, source === 'setup', nowMs)
      return reply
    }
    const queued = this.#queued
    if (name === 'exec' || name === 'discard') [this.#queued, this.#watched] = [null, []]
    else if (name === 'multi') this.#queued ??= []
    else if (name === 'watch') this.#watched.push(request)
    else if (queued !== null) queued.push({ request, readReply })
    else if (name === 'unwatch') this.#watched = []

    // The application may follow EVAL with EVALSHA after the search, and the server has seen only the wrapped script.
    if (source !== 'other' && wrapped !== null && isScript(request)) database.loadScript(String(request.args[0]))
    const reply = await this.#raw.send((wrapped ?? request).name, (wrapped ?? request).args)
    if (queued === null) return readReply(reply)
    if (name !== 'exec' && name !== 'discard') return reply
    const replies = queued.map((command, i) => command.readReply(Array.isArray(reply) ? reply[i] : null))
    return Array.isArray(reply) ? [...replies, ...reply.slice(replies.length)] : reply
  }

  /** Discards the transaction and the watches that the calls have left open. */
  async reset(): Promise<void> {
    const name = this.#queued !== null ? 'discard' : this.#watched.length > 0 ? 'unwatch' : null
    this.#queued = null
    this.#watched = []
    if (name !== null) await this.#raw.send(name, [])
  }

  /** Returns the commands that a step executes or depends on. */
  #expand(step: readonly RedisRequest[]): readonly RedisRequest[] {
    if (!step.some(({ name }) => name === 'exec')) return step
    return [...this.#watched, ...(this.#queued ?? []).map(({ request }) => request), ...step]
  }

  /** Returns the keys of some commands, each with whether they may write it. */
  #listKeys(keyspace: RunKeyspace, requests: readonly RedisRequest[]): Map<TrackedKey, boolean> {
    const database = this.#findDatabase()
    const keys = new Map<TrackedKey, boolean>()
    for (const request of requests) {
      // Some scripts take keys as plain arguments.
      const undeclared = isScript(request) ? request.args.slice(2).map(encodeKey) : []
      for (const name of [...request.keys, ...undeclared.filter((arg) => keyspace.hasTtl(database, arg))]) {
        const key = keyspace.track(database, name)
        keys.set(key, keys.get(key) || !isReadOnlyCommand(request))
      }
    }
    return keys
  }

  #computeFootprint(keyspace: RunKeyspace, step: readonly RedisRequest[]): Footprint {
    const { resource, serverResource, waiters } = this.#findDatabase()
    const requests = this.#expand(step)
    const keys = [...this.#listKeys(keyspace, requests)]
    // An early expiry advances the clock, which any step may read.
    if (keys.some(([key]) => keyspace.canExpireEarly(key))) return everything
    // A write can wake a blocked command, which then accesses its own keys within the same step.
    if (waiters.size > 0 || requests.some((request) => canAccessAnyKey(request) || findTimeout(request) !== null))
      return { reads: [], writes: [serverResource] }
    const [reads, writes]: [string[], string[]] = [[], []]
    for (const [{ name }, isWritten] of keys) (isWritten ? writes : reads).push(`${resource}${name}/`)
    return { reads, writes }
  }

  async #performStep(operation: ServerOperation, keyspace: RunKeyspace, step: readonly RedisRequest[]): Promise<unknown[]> {
    const { call } = operation
    const { run } = call
    const requests = this.#expand(step)
    const keys = this.#listKeys(keyspace, requests)
    await keyspace.expireDueKeys()
    for (const key of keys.keys()) {
      const text = await keyspace.offerEarlyExpiry(key, call)
      if (text !== null) run.log.splice(run.log.lastIndexOf(operation.entry), 0, { call: call.name, text })
    }
    await Promise.all([...keys].map(([key, isWritten]) => isWritten && keyspace.saveInitialValue(key)))

    if (run.isFenced) throw createEndedError()
    const [first] = step as [RedisRequest]
    const timeout = this.#queued === null ? findTimeout(first) : null
    if (timeout !== null) return [await this.#sendBlocking(operation, first, timeout)]
    const send = (): Promise<unknown[]> => Promise.all(step.map((request) => this.send(request, keyspace, 'call')))
    const opaque = requests.find(usesRealClock)
    const replies = await (opaque === undefined ? send() : keyspace.withRealTtls([...keys.keys()], send))

    if (opaque !== undefined && !String(replies.at(-1)).includes('NOSCRIPT')) {
      run.uncontrolled.add(`the expiry of keys in Redis ${opaque.name.toUpperCase()}`)
      if (opaque.name.startsWith('evalsha'))
        run.notes.add('A Redis script ran with the real clock, because it was loaded before the search began; load it in setup.')
    }
    if (requests.some(canPublish) && (await this.#findDatabase().hasSubscribers())) {
      run.uncontrolled.add(pubSubIo)
      run.mayAwaitUnknownIo = true
    }
    if (requests.some(({ name }) => /^(flushdb|flushall|swapdb)$/.test(name)))
      run.notes.add('A call replaced a whole Redis database, but only the keys that the calls named were compared.')
    return replies
  }

  /** Sends a blocking command without its timeout, and unblocks it when a virtual timer fires. */
  async #sendBlocking(operation: ServerOperation, request: RedisRequest, timeout: { index: number; ms: number }): Promise<unknown> {
    const { call } = operation
    const { run } = call
    const database = this.#findDatabase()
    const reply = await this.#raw.send('client', ['id'])
    if (reply instanceof Error) return reply
    if (run.isFenced) throw createEndedError()
    const id = String(reply)
    const timer =
      timeout.ms > 0 &&
      run.addStep(call, {
        kind: 'timer',
        dueMs: run.nowMs + timeout.ms,
        isOptional: () => call === run.background,
        footprint: () => everything,
        fire: () => {
          run.record(call, `${request.name.toUpperCase()} times out, at ${run.nowMs} ms`)
          void run.holdUntil(database.send('client', 'unblock', id), 'CLIENT UNBLOCK')
        },
      })
    database.waiters.set(operation, id)
    try {
      return await this.#raw.send(request.name, request.args.with(timeout.index, '0'))
    } finally {
      database.waiters.delete(operation)
      if (timer) run.removeStep(timer)
    }
  }
}

/** Groups the commands from MULTI to EXEC, and leaves every other command by itself. */
function splitIntoSteps(requests: readonly RedisRequest[]): RedisRequest[][] {
  const steps: RedisRequest[][] = []
  let isInTransaction = false
  for (const request of requests) {
    if (isInTransaction) steps.at(-1)?.push(request)
    else steps.push([request])
    if (/^(multi|exec|discard)$/.test(request.name)) isInTransaction = request.name === 'multi'
  }
  return steps
}
