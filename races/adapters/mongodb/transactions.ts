/**
 * Tracks the open transactions of a run, and the commands that wait for them.
 *
 * The server makes a plain write wait by retrying it in real time, and only a privileged connection could see that. So such a write is
 * first tried in a transaction that is then aborted, where a conflict is an error. It is held back until that trial succeeds.
 */
import { createEndedError } from '../../scheduler/fence.ts'
import type { RunCall, ServerOperation } from '../../scheduler/run.ts'
import type { Wire } from '../wire/protocol.ts'
import { copyEnvelope, findError, type MongoCommand, omitDriverFields } from './commands.ts'
import { decodeMessage, loadBson, type MongoDocument, pick, pickAll, runCommand } from './messages.ts'

export interface MongoRequest {
  readonly wire: Wire
  readonly bytes: Buffer
  readonly command: MongoCommand
  /** The footprint names of the collections that the command uses, and of those that it writes. */
  readonly access: { readonly used: readonly string[]; readonly written: readonly string[] }
}

export interface MongoTransaction {
  /** The call that began the transaction, or `undefined` if it began before the calls and so is not ours to end. */
  readonly call: RunCall | undefined
  /** The footprint names of the collections that the transaction has used, and of those that it has written. */
  readonly used: Set<string>
  readonly written: Set<string>
  readonly abort: () => Promise<unknown>
}

interface Waiter {
  readonly mustWait: () => Promise<boolean>
  /** Performs the command and settles its promise. */
  readonly proceed: () => Promise<void>
  readonly reject: (error: Error) => void
}

const writeConflictCode = 112

export class MongoTransactions {
  /** The open transactions, keyed by session ID. */
  readonly #open: Map<string, MongoTransaction> = new Map()
  readonly #waiters: Map<ServerOperation, Waiter> = new Map()
  /** Maps a call whose last transaction failed with a write conflict to the transactions that may have caused that failure. */
  readonly #winners: Map<RunCall, readonly MongoTransaction[]> = new Map()

  get hasWaiters(): boolean {
    return this.#waiters.size > 0
  }

  /** Returns the open transaction to which a command belongs. */
  find(command: MongoCommand): MongoTransaction | undefined {
    return this.#open.get(findSession(command) ?? '')
  }

  listOpen(): MongoTransaction[] {
    return [...this.#open.values()]
  }

  /** Records the effect of a command, and then performs those that no longer have to wait. */
  async record(call: RunCall, { wire, command, access }: MongoRequest, reply: MongoDocument): Promise<void> {
    const session = findSession(command)
    if (session === undefined) return
    const { lsid, txnNumber, startTransaction } = command.body
    const transaction = (startTransaction ? undefined : this.#open.get(session)) ?? {
      call: startTransaction ? call : undefined,
      used: new Set<string>(),
      written: new Set<string>(),
      abort: () => abortTransaction(wire, command, { lsid, txnNumber }),
    }
    for (const name of access.used) transaction.used.add(name)
    for (const name of access.written) transaction.written.add(name)
    // The server aborts a transaction at its first error.
    const error = findError(reply)
    if (command.kind === 'end' || error !== undefined) this.#open.delete(session)
    else this.#open.set(session, transaction)
    if (error?.['code'] === writeConflictCode) this.#winners.set(call, this.#listHolders('written', access.written))
    await this.#wakeWaiters()
  }

  /** Calls `send` as soon as the command does not have to wait for a transaction. */
  async sendWhenFree<T>(operation: ServerOperation, request: MongoRequest, send: () => Promise<T>): Promise<T> {
    const mustWait = (): Promise<boolean> => this.#mustWait(operation.call, request)
    if (!(await mustWait())) return send()
    if (operation.call.run.phase !== 'running') throw createEndedError()
    return new Promise((resolve, reject) => this.#waiters.set(operation, { mustWait, reject, proceed: () => send().then(resolve, reject) }))
  }

  isWaiting(operation: ServerOperation): boolean {
    return this.#waiters.has(operation)
  }

  /** Fails the waiting commands of some calls, and aborts their transactions. */
  async abort(isEnded: (call: RunCall) => boolean): Promise<void> {
    for (const [operation, { reject }] of this.#waiters)
      if (isEnded(operation.call) && this.#waiters.delete(operation)) reject(createEndedError())
    for (const [session, { call, abort }] of this.#open)
      if (call !== undefined && isEnded(call) && this.#open.delete(session)) await abort()
    await this.#wakeWaiters()
  }

  async #wakeWaiters(): Promise<void> {
    for (const [operation, { mustWait, proceed }] of this.#waiters)
      if (!(await mustWait()) && this.#waiters.delete(operation)) await proceed()
  }

  async #mustWait(call: RunCall, request: MongoRequest): Promise<boolean> {
    const { command, access } = request
    if (command.body['startTransaction']) {
      // Drivers retry for two minutes, so the schedules in which the winner stands still would never end.
      const isFutile = this.#winners.get(call)?.some((winner) => this.listOpen().includes(winner)) ?? false
      if (isFutile) call.run.addNote('A MongoDB transaction that lost a write conflict was retried only after the winner had ended.')
      return isFutile
    }
    if (findSession(command) !== undefined) return false
    if (command.kind === 'schema') return this.#listHolders('used', access.written).length > 0
    if (command.name === 'aggregate') {
      // No transaction may contain `$merge` or `$out`, so there is no trial. The latter takes an exclusive lock.
      const isMerge = pickAll(command.body, 'pipeline').some((stage) => '$merge' in stage)
      const isHeld = this.#listHolders(isMerge ? 'written' : 'used', access.written).length > 0
      if (isHeld && isMerge) call.run.addNote('A MongoDB $merge waited for every transaction that had written to its collection.')
      return isHeld
    }
    return command.kind === 'write' && this.#listHolders('written', access.written).length > 0 && hasConflict(request)
  }

  #listHolders(kind: 'used' | 'written', names: readonly string[]): MongoTransaction[] {
    return this.listOpen().filter((transaction) => names.some((name) => transaction[kind].has(name)))
  }
}

async function hasConflict({ wire, command, bytes }: MongoRequest): Promise<boolean> {
  const trial = { lsid: { id: new (loadBson().UUID)() }, txnNumber: 1n }
  const fields = { ...omitDriverFields(decodeMessage(bytes, true)), ...copyEnvelope(command), ...trial }
  const reply = await runCommand(wire, { ...fields, startTransaction: true, autocommit: false })
  await abortTransaction(wire, command, trial)
  await runCommand(wire, { endSessions: [trial.lsid], ...copyEnvelope(command), $db: 'admin' })
  return findError(reply)?.['code'] === writeConflictCode
}

/** Returns the session ID of a command that is part of a transaction. */
function findSession({ body }: MongoCommand): string | undefined {
  return body['autocommit'] === false ? String(pick(body, 'lsid', 'id')) : undefined
}

/**
 * Aborts a transaction, and ignores errors. A driver that closes its connections also ends its sessions, so a failure leaves nothing
 * behind.
 */
function abortTransaction(wire: Wire, command: MongoCommand, transaction: MongoDocument): Promise<unknown> {
  return runCommand(wire, { abortTransaction: 1, ...transaction, autocommit: false, ...copyEnvelope(command), $db: 'admin' }).catch(
    () => {},
  )
}
