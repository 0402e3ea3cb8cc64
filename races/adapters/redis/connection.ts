/** Performs the commands of one of the application's connections, as operations of a run or directly. */

import { createGap } from '../../../core/gaps.ts'
import { findTimeout, formatRequest } from '../../../servers/redis/redis-commands.ts'
import type { SearchCancellation } from '../../scheduler/cancellation.ts'
import { createEndedError } from '../../scheduler/fence.ts'
import { everything, type Footprint } from '../../scheduler/footprint.ts'
import { type OperationControl, scheduleOperation } from '../../scheduler/operation.ts'
import type { PendingStep, Run, RunCall, ServerOperation } from '../../scheduler/run.ts'
import type { StepResult } from '../../scheduler/types.ts'
import { recordConnectionUse } from '../shared-connections.ts'
import { type BlockedCommand, type BlockedCommands, createAttempt } from './blocked-commands.ts'
import {
  canAccessAnyKey,
  changesAllKeys,
  describeCommands,
  describeReply,
  encodeKey,
  isPublish,
  isReadOnlyCommand,
  isRelease,
  isScript,
  listWrittenKeys,
  nameKey,
  type RedisRequest,
  usesIdleTime,
  usesRealClock,
} from './commands.ts'
import type { RawRedisConnection, RedisDatabase } from './database.ts'
import { formatQueue, type JobQueues } from './job-queues.ts'
import type { RunKeyspace, TrackedKey } from './keyspace.ts'
import { recordMessages } from './pub-sub.ts'
import { unwrapReply, wrapInClock } from './scripts.ts'

/** The part of a test that sent a command. `other` is any code that is neither `setup` nor a call, such as `check`. */
type CommandSource = 'setup' | 'call' | 'other'

/** The state that the connections of a search share. */
interface SharedState {
  readonly cancellation: SearchCancellation
  readonly blocked: BlockedCommands
  readonly queues: JobQueues
}

export class ScheduledRedisConnection {
  /** Returns the database that the connection has selected. */
  readonly findDatabase: () => RedisDatabase
  /** The call that last sent WATCH or MULTI. */
  transactionOwner: RunCall | undefined
  readonly #raw: RawRedisConnection
  readonly #shared: SharedState
  /** The commands since MULTI, or `null` outside a transaction. */
  #queued: { readonly request: RedisRequest; readonly readReply: (reply: unknown) => unknown }[] | null = null
  #watched: RedisRequest[] = []

  constructor(raw: RawRedisConnection, findDatabase: () => RedisDatabase, shared: SharedState) {
    this.#raw = raw
    this.findDatabase = findDatabase
    this.#shared = shared
  }

  /**
   * Schedules a command or a pipeline, and resolves to the replies. Other connections can get between the commands of a pipeline, so each
   * command or transaction is a step.
   * @param requests may grow until the current tick ends
   */
  schedule(call: RunCall, keyspace: RunKeyspace, requests: readonly RedisRequest[]): Promise<unknown[]> {
    const format = (step: readonly RedisRequest[]): string => step.map((request) => this.#format(request)).join('; ')
    const describe = (replies: unknown[]): StepResult => describeReply(requests[replies.length - 1] as RedisRequest, replies.at(-1))
    const send = async ({ operation, pause }: OperationControl): Promise<unknown[]> => {
      const replies: unknown[] = []
      for (const step of splitIntoSteps(requests)) {
        if (replies.length > 0) {
          Object.assign(operation.entry, describe(replies))
          await pause(format(step), () => this.#computeFootprint(keyspace, step), describeCommands(step))
        }
        replies.push(...(await this.#shared.cancellation.track(this.#performStep(operation, keyspace, step))))
      }
      return replies
    }
    const first = (): RedisRequest[] => splitIntoSteps(requests)[0] as RedisRequest[]
    return scheduleOperation(call, {
      text: () => format(first()),
      request: () => describeCommands(first()),
      footprint: () => this.#computeFootprint(keyspace, first()),
      send,
      describe,
      connection: this,
      locks: this.#shared.blocked,
      isRelease: requests.every(isRelease),
      canLoseReply: () => this.#queued === null,
    })
  }

  /**
   * Sends a command in this tick, with the virtual clock of a run, if any. Resolves to the reply, which is an `Error` if the command failed.
   */
  async send(request: RedisRequest, keyspace: RunKeyspace | undefined, source: CommandSource): Promise<unknown> {
    const { name } = request
    // The locks of a queue are renewed by real timers.
    const isTimed = keyspace !== undefined && this.#shared.queues.findQueue(request) === undefined
    const { sent, readReply } = isTimed
      ? this.#instrument(request, keyspace, source)
      : { sent: request, readReply: (reply: unknown) => reply }
    const queued = this.#queued
    if (name === 'exec' || name === 'discard') [this.#queued, this.#watched] = [null, []]
    else if (name === 'multi') this.#queued ??= []
    else if (name === 'watch') this.#watched.push(request)
    else if (queued !== null) queued.push({ request, readReply })
    else if (name === 'unwatch') this.#watched = []

    const reply = await this.#raw.send(sent.name, sent.args)
    if (queued === null) return readReply(reply)
    if (name !== 'exec' && name !== 'discard') return reply
    const replies = queued.map((command, i) => command.readReply(Array.isArray(reply) ? reply[i] : null))
    return Array.isArray(reply) ? [...replies, ...reply.slice(replies.length)] : reply
  }

  /** Returns the time for which a command can block, where 0 means forever, or `null` if it cannot. */
  findTimeoutMs(request: RedisRequest): number | null {
    return (this.#queued === null ? findTimeout(request)?.ms : null) ?? null
  }

  /** Returns a function that tries a blocking command, and resolves to its reply, or to `null` if the command would block. */
  createAttempt(request: RedisRequest): () => Promise<unknown> {
    const attempt = createAttempt(this.#raw, request)
    return async () => (this.#queued === null ? attempt() : null)
  }

  /** Lets a command block at the server. */
  release({ name, args }: RedisRequest): Promise<unknown> {
    return this.#raw.release?.() ?? this.#raw.send(name, args)
  }

  /** Discards the transaction and the watches that the calls have left open. */
  async reset(): Promise<void> {
    const name = this.#queued !== null ? 'discard' : this.#watched.length > 0 ? 'unwatch' : null
    this.#queued = null
    this.#watched = []
    if (name !== null) await this.#raw.send(name, [])
  }

  /** Returns the command to send in place of one that may use the clock, and a function that records its effects and converts its reply. */
  #instrument(
    request: RedisRequest,
    keyspace: RunKeyspace,
    source: CommandSource,
  ): { sent: RedisRequest; readReply: (reply: unknown) => unknown } {
    const { run, nowMs } = keyspace
    const database = this.findDatabase()
    const wrapped = wrapInClock(request, () => keyspace.readClock(database, request, source !== 'other'))
    const canPark = /^(copy|rename(nx)?)$/.test(request.name) || (wrapped !== null && source !== 'other' && !isReadOnlyCommand(request))
    const confirm = canPark ? keyspace.expectParking(database, request.keys) : undefined
    // The application may follow EVAL with EVALSHA after the search, and the server has seen only the wrapped script.
    if (source !== 'other' && wrapped !== null && isScript(request)) database.loadScript(String(request.args[0]))
    const readReply = (value: unknown): unknown => {
      confirm?.()
      // The reply is `null` if the command's transaction was discarded.
      if (source === 'call' && isPublish(request) && value !== null && !(value instanceof Error))
        recordMessages(run, [[request.args[0] ?? '', request.args[1] ?? '', value]], false)
      if (wrapped === null) {
        if (source !== 'other') keyspace.recordWrites(database, listWrittenKeys(request, value))
        return value
      }
      const { reply, accesses, messages, written, commands } = unwrapReply(value)
      if (source !== 'other') keyspace.recordWrites(database, written)
      if (source === 'call') recordIdleTimes(run, commands)
      if (source === 'call') recordMessages(run, messages, keyspace.isLockRelease(database, accesses))
      if (source !== 'other') keyspace.recordAccesses(database, accesses, source === 'setup', nowMs)
      return reply
    }
    return { sent: wrapped ?? request, readReply }
  }

  #format(request: RedisRequest): string {
    const prefix = this.#shared.queues.findQueue(request)
    return prefix === undefined || !isScript(request) ? formatRequest(request) : `a script of ${formatQueue(prefix)}`
  }

  /** Returns the commands that a step executes or depends on. */
  #expand(step: readonly RedisRequest[]): readonly RedisRequest[] {
    if (!step.some(({ name }) => name === 'exec')) return step
    return [...this.#watched, ...(this.#queued ?? []).map(({ request }) => request), ...step]
  }

  /** Returns the keys of some commands, each with whether they may write it. */
  #listKeys(keyspace: RunKeyspace, requests: readonly RedisRequest[]): Map<TrackedKey, boolean> {
    const database = this.findDatabase()
    const keys = new Map<TrackedKey, boolean>()
    for (const request of requests.filter((one) => !this.#isOnQueue(one))) {
      // Some scripts take keys as plain arguments.
      const undeclared = isScript(request) ? request.args.slice(2).map(encodeKey) : []
      for (const name of [...request.keys, ...undeclared.filter((arg) => keyspace.hasTtl(database, arg))]) {
        const key = keyspace.track(database, name)
        keys.set(key, keys.get(key) || !isReadOnlyCommand(request))
      }
    }
    return keys
  }

  #isOnQueue(request: RedisRequest): boolean {
    return this.#shared.queues.findQueue(request) !== undefined
  }

  #computeFootprint(keyspace: RunKeyspace, step: readonly RedisRequest[]): Footprint {
    const { resource, serverResource } = this.findDatabase()
    const requests = this.#expand(step)
    const keys = [...this.#listKeys(keyspace, requests)]
    // An early expiry advances the clock, which any step may read.
    if (keys.some(([key]) => keyspace.canExpireEarly(key))) return everything
    // A consumer runs its own code within the step that wakes it.
    if (keys.some(([{ hasConsumer }]) => hasConsumer) || requests.some((request) => this.#isOnQueue(request))) return everything
    // A write can wake a blocked command, which then accesses its own keys within the same step.
    if (this.#shared.blocked.hasOperations || requests.some((request) => canAccessAnyKey(request) || findTimeout(request) !== null))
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
    recordConnectionUse(run, this, 'Redis')
    await keyspace.expireDueKeys()
    for (const key of keys.keys()) {
      const text = await keyspace.offerEarlyExpiry(key, call)
      if (text !== null) run.recordBefore(operation.entry, call, text, { kind: 'earlyExpiry', key: nameKey(key.name) })
    }
    await Promise.all([...keys].map(([key, isWritten]) => isWritten && keyspace.saveInitialValue(key)))
    const database = this.findDatabase()
    for (const request of requests.filter((one) => canAccessAnyKey(one) && !isScript(one) && !isPublish(one)))
      for (const name of await database.listKeys(request)) await keyspace.saveInitialValue(keyspace.track(database, name))

    if (run.isFenced) throw createEndedError()
    recordIdleTimes(run, step)
    const [first] = step as [RedisRequest]
    const { blocked, queues } = this.#shared
    const timeoutMs = this.findTimeoutMs(first)
    if (timeoutMs !== null) return [await this.#sendBlocking(operation, first, timeoutMs)]
    if (step.some(({ name }) => name === 'watch' || name === 'multi')) this.transactionOwner = call
    const sendAll = (): Promise<unknown[]> => Promise.all(step.map((request) => this.send(request, keyspace, 'call')))
    const isOnQueue = requests.some((request) => this.#isOnQueue(request))
    const send = async (): Promise<unknown[]> => (isOnQueue ? (await queues.observe(database, sendAll))[0] : sendAll())
    const opaque = isOnQueue ? undefined : requests.find(usesRealClock)
    const written = [...keys].flatMap(([key, isWritten]) => (isWritten ? [key] : []))
    const replies = await keyspace.watchLeases(call, written, requests, () =>
      opaque === undefined ? send() : keyspace.withRealTtls([...keys.keys()], send),
    )
    if (!requests.every(isReadOnlyCommand)) await blocked.retry()

    if (opaque !== undefined && !String(replies.at(-1)).includes('NOSCRIPT')) recordRealClock(run, opaque)
    for (const { name } of requests.filter(changesAllKeys)) run.addUnseen(`the keys that only Redis ${name.toUpperCase()} has changed`)
    return replies
  }

  #sendBlocking(operation: ServerOperation, request: RedisRequest, timeoutMs: number): Promise<unknown> {
    const { call } = operation
    const { blocked } = this.#shared
    return new Promise((resolve) => {
      const settle = (reply: unknown): void => {
        if (timer) call.run.removeStep(timer)
        resolve(reply)
      }
      const command: BlockedCommand = { operation, timeoutMs, attempt: this.createAttempt(request), settle }
      const timer =
        timeoutMs > 0 &&
        addTimeout(
          call,
          request,
          timeoutMs,
          () => false,
          () => blocked.end(command, null),
        )
      void call.run.io.holdUntil(
        blocked.add(command).then(() => blocked.retry()),
        'a blocking Redis command',
      )
    })
  }
}

/** Records a gap for each command that uses an idle time, because neither a virtual wait nor a pause adds to it. */
export function recordIdleTimes(run: Run, commands: readonly Omit<RedisRequest, 'keys'>[]): void {
  for (const { name } of commands.filter(usesIdleTime)) {
    const cause = `Redis measures the idle times in ${name.toUpperCase()} by the real clock, so nothing became idle while the calls waited.`
    run.addGap(createGap('real-clock', { cause, remedy: 'Use a minimum idle time of 0 in the test.' }))
  }
}

/**
 * Records a command that has run with the real clock. The keys that it names get virtual times to live afterwards, so the two clocks differ
 * for it only after a wait. The fields of a hash never get one.
 */
function recordRealClock(run: Run, { name }: RedisRequest): void {
  const isPreloaded = name.startsWith('evalsha')
  const subject = isPreloaded ? 'A Redis script that was loaded before the search' : `Redis ${name.toUpperCase()}`
  const remedy = isPreloaded ? 'Load it in setup.' : 'Test with commands that set the time to live of a whole key.'
  if (name.startsWith('h') || run.trace.some(({ kind, call }) => kind === 'timer' && call >= 0))
    run.addGap(createGap('real-clock', { cause: `${subject} uses the real clock, which does not advance while the calls wait.`, remedy }))
  else run.addAssumption(`${subject} ran with the real clock.${isPreloaded ? ` ${remedy}` : ''}`)
}

/** Adds the virtual timer of a blocking command. */
export function addTimeout(
  call: RunCall,
  { name }: RedisRequest,
  ms: number,
  isOptional: () => boolean,
  end: () => Promise<void>,
): PendingStep {
  const { run } = call
  const fire = (): void => {
    run.record(call, `${name.toUpperCase()} times out, at ${run.nowMs} ms`)
    void run.io.holdUntil(end(), 'a blocking Redis command')
  }
  return run.addStep(call, { kind: 'timer', dueMs: run.nowMs + ms, isOptional, footprint: () => everything, fire })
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
