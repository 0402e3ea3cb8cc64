/** Turns the commands of MongoDB's wire protocol into operations of a run. */

import { isDeepStrictEqual } from 'node:util'
import { thrownText } from '../../../core/errors.ts'
import { settlesWithin } from '../../../core/timers.ts'
import { cleanupTimeoutMs, type SearchCancellation } from '../../scheduler/cancellation.ts'
import { runOutside } from '../../scheduler/context.ts'
import { InjectedFault } from '../../scheduler/faults.ts'
import { countRefusal, createEndedError } from '../../scheduler/fence.ts'
import { conflicts, type Footprint } from '../../scheduler/footprint.ts'
import { type OperationControl, scheduleOperation } from '../../scheduler/operation.ts'
import { noteRealComparison, noteRealReading } from '../../scheduler/real-clock.ts'
import type { LockMonitor, Run, RunCall, ServerOperation } from '../../scheduler/run.ts'
import type { AdapterEnvironment, IdTracking } from '../adapter.ts'
import type { Wire, WireHandler, WireProtocol, WireRequest } from '../wire/protocol.ts'
import { ChangedDocuments } from './changed-documents.ts'
import {
  canTear,
  copyEnvelope,
  describeCommand,
  describeReply,
  findError,
  formatCommand,
  isTailing,
  type MongoCommand,
  parseCommand,
} from './commands.ts'
import { isAtomicWrite, performInSteps } from './divided-writes.ts'
import {
  decodeMessage,
  encodeMessage,
  expectsReply,
  isRequest,
  type MongoDocument,
  measureMessage,
  opCodes,
  pick,
  readOpCode,
  runCommand,
} from './messages.ts'
import { ReplicationWaits } from './replication-waits.ts'
import { type MongoRequest, MongoTransactions } from './transactions.ts'

const allResources = 'mongodb/'
const tailingIo = 'a MongoDB change stream or tailable cursor'
const atomicScan =
  'A MongoDB query ran as one step, but the server lets writes get between the documents that it scans; read by _id or in a transaction.'
/**
 * The MongoDB error codes that the adapter sends to clients. Drivers retry after `hostUnreachable` as they do after a network error, and
 * never after `unknown`.
 */
const errorCodes = { hostUnreachable: 6, unknown: 8 }

export function adaptMongodb({ cancellation }: AdapterEnvironment): WireProtocol {
  return new MongoProtocol(cancellation)
}

interface ScheduledCommand {
  readonly call: RunCall
  readonly command: MongoCommand
  readonly access: MongoRequest['access']
  /** Whether parts of a write ran as one step, although other commands could get between them on a real server. */
  isUndivided?: boolean
  /** Whether the reply may combine documents from different moments; see `canTear`. */
  canTear?: boolean
  /** The number of documents that the command may have changed. */
  changedCount: number
}

class MongoProtocol implements WireProtocol, LockMonitor {
  readonly recognize: (bytes: Buffer) => boolean = isRequest
  readonly #cancellation: SearchCancellation
  /** Caches whether each collection may be a view. The key is the name that footprints use for the collection. */
  readonly #views: Map<string, boolean> = new Map()
  /** Maps the ID of each cursor that the run's operations have opened to the `collection` of its command. None of them waits for writes. */
  readonly #cursors: Map<unknown, string | undefined> = new Map()
  /** Maps each command that the run is performing to its connection. */
  readonly #running: Map<Promise<unknown>, Wire> = new Map()
  readonly #replication: ReplicationWaits = new ReplicationWaits()
  #scheduled: ScheduledCommand[] = []
  #transactions: MongoTransactions = new MongoTransactions()
  /** The number of unanswered requests that may be waiting for a write. */
  #tailingCount = 0
  /** Tracks the documents that the run changes. It is `undefined` if the search takes no snapshots. */
  #changes: ChangedDocuments | undefined

  constructor(cancellation: SearchCancellation) {
    this.#cancellation = cancellation
  }

  accept(wire: Wire): WireHandler {
    return { measureRequest: measureMessage, answer: (request) => this.#answer(wire, request), encodeError }
  }

  async beginRun(run: Run, ids: IdTracking | undefined): Promise<void> {
    this.#changes = ids && new ChangedDocuments()
    this.#transactions = new MongoTransactions()
    this.#cursors.clear()
    this.#scheduled = []
    run.on('end', () => this.#tailingCount > 0 && run.addUncontrolled(tailingIo))
  }

  async areAllBlocked(operations: readonly ServerOperation[]): Promise<boolean> {
    return operations.every((operation) => this.#transactions.isWaiting(operation) || this.#replication.isWaiting(operation))
  }

  endAttempt(call: RunCall): Promise<void> {
    return this.#transactions.abort((owner) => owner === call)
  }

  async endRun(run: Run): Promise<void> {
    if (this.#transactions.listOpen().some(({ call }) => call !== undefined) && run.phase === 'finished')
      run.addNote('A call left a transaction open, which was rolled back.')
    this.#replication.abort()
    if (this.#running.size > 0) await settlesWithin(Promise.allSettled(this.#running.keys()), cleanupTimeoutMs)
    for (const wire of this.#running.values()) wire.close()
    await this.#transactions.abort(() => true)
    const footprintOf = ({ used, written }: MongoRequest['access']): Footprint => ({ reads: this.#resolveViews(used), writes: written })
    for (const { call, command, access, isUndivided, canTear } of this.#scheduled) {
      // Insertions commute unless they violate a unique index.
      const isAffectedBy = (other: ScheduledCommand): boolean =>
        other.call !== call &&
        conflicts(footprintOf(access), footprintOf(other.access)) &&
        !(command.name === 'insert' && other.command.name === 'insert' && run.serverErrors.length === 0)
      if (isUndivided && canGetBetween(command, this.#scheduled.filter(isAffectedBy)))
        run.addUncontrolled(`the parts of a MongoDB ${command.name} of several documents`)
      if (!canTear) continue
      // A single insertion could as well come before or after the scan. An update can move a document within the index that it uses.
      const rivals = this.#scheduled.filter((other) => other.changedCount > 0 && isAffectedBy(other))
      if (rivals.length > 1 || rivals.some((other) => other.command.name !== 'insert' || other.changedCount > 1))
        run.addAssumption(atomicScan)
    }
  }

  async snapshot(run: Run): Promise<Record<string, unknown>> {
    if (this.#transactions.listOpen().some(({ written }) => written.size > 0))
      run.addUnseen('the writes in a MongoDB transaction that began before the calls')
    return (await this.#changes?.snapshot((what) => run.addUnseen(what))) ?? {}
  }

  async #answer(wire: Wire, request: WireRequest): Promise<Buffer> {
    const { bytes, call } = request
    const measure = expectsReply(bytes) ? measureMessage : null
    // Only a handshake still uses `OP_QUERY`.
    if (readOpCode(bytes) === opCodes.query) return request.pass(measure)
    const command = readOpCode(bytes) === opCodes.message ? parseCommand(decodeMessage(bytes)) : undefined
    // A monitor's `hello` is answered whenever the server's state changes.
    if (command?.kind === 'session') return request.pass('maxAwaitTimeMS' in command.body ? null : measure)
    if (call !== undefined && call.run.phase !== 'running' && command?.name !== 'abortTransaction')
      return countRefusal(call.run) ? Promise.reject(createEndedError()) : new Promise(() => {})
    if (command === undefined) {
      call?.run.addUnknownIo('compressed MongoDB messages')
      // Whether there will be a reply is unknown. One that is not due is delivered at once.
      return request.pass(null)
    }
    if (isTailing(command) || (command.name === 'getMore' && !this.#cursors.has(command.body['getMore']))) {
      call?.run.addUnknownIo(tailingIo)
      this.#tailingCount++
      return request.pass(measure, true).finally(() => this.#tailingCount--)
    }
    // Mongoose creates collections and indexes in the background, and how far it gets during `setup` depends on real time.
    if (call?.run.phase !== 'running' || (call.index < 0 && command.name.startsWith('create')))
      return this.#cancellation.track(request.pass(measure))
    // A `getMore` names one collection, but continues a command that may read others too.
    const resolved = command.name === 'getMore' ? { ...command, collection: this.#cursors.get(command.body['getMore']) } : command
    return this.#schedule(call, request, { wire, bytes, command: resolved, access: listAccesses(resolved) })
  }

  #schedule(call: RunCall, { forward }: WireRequest, request: MongoRequest): Promise<Buffer> {
    const { wire, bytes, command, access } = request
    const scheduled: ScheduledCommand = {
      call,
      command,
      access,
      changedCount: 0,
    }
    this.#scheduled.push(scheduled)
    const footprint = (): Footprint => this.#computeFootprint(request)
    const send = async ({ operation, pause }: OperationControl): Promise<Buffer> => {
      await noteClock(call.run, bytes.includes('$$NOW') || bytes.includes('$currentDate') ? formatCommand(command) : '')
      return performInSteps(request, {
        reportUndivided: () => {
          scheduled.isUndivided = true
        },
        perform: (message) => {
          const part = message === bytes ? request : { ...request, bytes: message, command: parseCommand(decodeMessage(message)) }
          return this.#transactions.sendWhenFree(operation, part, () =>
            this.#track(wire, this.#replication.watch(operation, part, this.#perform(scheduled, forward, part))),
          )
        },
        pause: (result, nextText) => {
          Object.assign(operation.entry, result)
          return pause(nextText, footprint, describeCommand(command))
        },
      })
    }
    this.#checkForView(call.run, request)
    // A driver has one request per connection, so naming the connection would only order the calls that happen to reuse it.
    return scheduleOperation(call, {
      readsRealClock: true,
      text: () => formatCommand(command),
      request: () => describeCommand(command),
      footprint,
      send,
      describe: (reply) => (reply.length === 0 ? {} : describeReply(decodeMessage(reply))),
      locks: this,
      isRelease: command.name === 'abortTransaction',
      canLoseReply: () => expectsReply(bytes) && this.#transactions.find(command) === undefined,
    })
  }

  /** Sends a request, records its effects, and resolves to its reply, which is empty if the write is unacknowledged. */
  async #perform(scheduled: ScheduledCommand, forward: WireRequest['forward'], request: MongoRequest): Promise<Buffer> {
    const { call } = scheduled
    const { run } = call
    const { wire, bytes, command } = request
    let replyBytes: Buffer = Buffer.alloc(0)
    let reply: MongoDocument = {}
    const exchange = async (): Promise<MongoDocument> => {
      if (run.phase !== 'running') throw createEndedError()
      replyBytes = await forward(expectsReply(bytes) ? measureMessage : null, bytes)
      // The server performs a connection's commands in order, so a ping shows that an unacknowledged write has ended.
      reply = expectsReply(bytes) ? decodeMessage(replyBytes) : await runCommand(wire, { ping: 1, ...copyEnvelope(command) })
      return reply
    }
    await (this.#changes?.track(wire, command, exchange) ?? exchange())
    this.#cursors.set(pick(reply, 'cursor', 'id'), command.collection)
    scheduled.canTear = canTear(command, reply)
    if (command.writes.length > 0) scheduled.changedCount += Number(reply['n'] ?? pick(reply, 'lastErrorObject', 'n') ?? Infinity)
    const error = findError(reply)
    if (error !== undefined) run.addServerError(String(error['errmsg']))
    await this.#transactions.record(call, request, reply)
    return replyBytes
  }

  /** Makes the end of the run, and of an aborted search, wait for a command. */
  #track(wire: Wire, reply: Promise<Buffer>): Promise<Buffer> {
    const result = this.#cancellation.track(reply).finally(() => this.#running.delete(result))
    this.#running.set(result, wire)
    return result
  }

  #computeFootprint({ command, access: { used, written } }: MongoRequest): Footprint {
    // The end of a transaction lets waiting commands run within the same step.
    if (this.#transactions.hasWaiters || command.kind === 'unknown') return { reads: [], writes: [allResources] }
    // A transaction's first command fixes its view of all collections, and any of its commands can fail and so end it.
    const reads = command.body['startTransaction'] === true ? [allResources] : this.#resolveViews(used)
    return { reads, writes: [...written, ...(this.#transactions.find(command)?.written ?? [])] }
  }

  /** Returns the resources that a read of some collections depends on. A view can read any collection. */
  #resolveViews(names: readonly string[]): readonly string[] {
    return names.some((name) => this.#views.get(name)) ? [allResources] : names
  }

  /** Finds out, before the next step, whether a command reads other collections through a view. */
  #checkForView(run: Run, { wire, command, access }: MongoRequest): void {
    const [name = ''] = access.used
    if (command.collection === undefined || (command.kind !== 'read' && command.name !== 'aggregate') || this.#views.has(name)) return
    const options = { filter: { name: command.collection }, nameOnly: true, authorizedCollections: true }
    const check = async (): Promise<void> => {
      const reply = await runCommand(wire, { listCollections: 1, ...options, ...copyEnvelope(command) })
      this.#views.set(name, reply['ok'] === 0 || pick(reply, 'cursor', 'firstBatch', '0', 'type') === 'view')
    }
    void run.io.holdUntil(runOutside(check), 'a request to MongoDB')
  }
}

/**
 * Returns whether the commands of other calls can show anything new between the documents that a write changes in one step. A single
 * command on one document could as well come before or after them. One with the same filter meets the write at its first documents too.
 */
function canGetBetween({ name, writes }: MongoCommand, rivals: readonly ScheduledCommand[]): boolean {
  if (writes.length > 1 || !/^(update|delete)$/.test(name)) return rivals.length > 0
  const others = rivals.filter(({ command }) => !isDeepStrictEqual(command.writes, writes))
  const usesOneDocument = ({ command, canTear, changedCount }: ScheduledCommand): boolean =>
    command.kind === 'read' ? !canTear : isAtomicWrite(command) && changedCount <= 1
  return others.length > 1 || !others.every(usesOneDocument)
}

function listAccesses({ kind, database, collection, writes }: MongoCommand): MongoRequest['access'] {
  const own = collection === undefined ? allResources : `${allResources}${database}/${collection}/`
  const written = writes.map((write) => `${allResources}${write.database}/${write.collection}/`)
  return { used: kind === 'end' ? [] : [own], written: kind === 'schema' ? [own] : written }
}

function encodeError(error: unknown, { bytes }: WireRequest): Buffer {
  if (!expectsReply(bytes)) return Buffer.alloc(0)
  const isLost = error instanceof InjectedFault && error.code !== undefined
  // With a transaction number, the server recognizes the retry of a write.
  const errorLabels = isLost && 'txnNumber' in decodeMessage(bytes) ? ['RetryableWriteError'] : []
  return encodeMessage({ ok: 0, errmsg: thrownText(error), code: errorCodes[isLost ? 'hostUnreachable' : 'unknown'], errorLabels }, bytes)
}

/** Matches a command that filters by the server's clock or computes with it. One that only stores a reading does not match. */
const comparesWithClock = /\$(gte?|lte?|add|subtract|dateAdd|dateSubtract|dateDiff)\b[^\]}]*\$\$NOW/

/** Records that a command runs on a server whose clock no adapter can move. */
async function noteClock(run: Run, text: string): Promise<void> {
  const isCompared = comparesWithClock.test(text)
  if (run.settings.databaseClock !== undefined) run.settings.databaseClock.hasRealServer = true
  if (isCompared) noteRealComparison(run, text, undefined)
  await noteRealReading(run, text || undefined, isCompared)
}
