/**
 * Runs the requests of one session of a replica in the snapshot of the replica's position.
 *
 * Only a transaction at REPEATABLE READ can take a snapshot, and only once. So the relay opens one before each request outside a transaction,
 * and ends it afterwards, unless the request has sent `BEGIN`. If the client's transaction must see a newer position, the relay *renews* it:
 * it rolls it back, opens another, and repeats its requests there, which restores its settings and savepoints.
 */
import { decodeResults, encodeMessage, type PostgresMessage } from '../../wire/postgres-messages.ts'
import { createExchange, createQuery, type Exchange, type ServerLink, syncMessage } from './link.ts'
import type { PostgresNode } from './postgres-node.ts'
import { formatRefusal } from './replication-catalog.ts'
import type { MessageBatch } from './requests.ts'
import type { DatabaseCopy } from './scratch-database.ts'
import { serializableRefusal } from './standby-statements.ts'

const unloggedCheck = `${formatRefusal('0A000', 'cannot access temporary or unlogged relations during recovery')}
  from counterpoint.locks join pg_class on oid = relation where pid = real_pg_backend_pid() and relpersistence = 'u'`

interface OpenTransaction {
  position: number
  /** The exchange that has opened it, whose reply holds the session's default level of isolation. */
  opening: Exchange
  /** See `Statement.isolation`. */
  isolation?: string | undefined
  /** Whether the client has sent `BEGIN`. */
  isExplicit?: boolean
  /** Whether a real transaction would have taken a snapshot by now. */
  hasRead?: boolean
  /** The requests that a renewal repeats. It is `undefined` if that would not restore the transaction, as with an open cursor. */
  history: MessageBatch[] | undefined
}

export class StandbyTransaction {
  readonly #node: PostgresNode
  readonly #link: ServerLink
  readonly #copy: DatabaseCopy
  #open: OpenTransaction | undefined
  /** Whether the client had a transaction before the running batch. */
  #wasExplicit = false
  /** The query that fails if a standby would have refused the running batch. */
  #check: Exchange | undefined
  /** Whether the end of the relay's transaction has been sent together with the running batch. */
  #isEnding = false

  constructor(node: PostgresNode, link: ServerLink, copy: DatabaseCopy) {
    this.#node = node
    this.#link = link
    this.#copy = copy
  }

  /**
   * Returns the exchanges that must precede a batch, and those that must follow it.
   * @param isReady whether the batch before it has ended with a Sync or a Query
   * @param mayBeUnlogged whether the database may have an unlogged table
   */
  surround(batch: MessageBatch, isReady: boolean, mayBeUnlogged: boolean): [before: Exchange[], after: Exchange[]] {
    const runsQuery = batch.mentions(({ takesSnapshot }) => takesSnapshot)
    const before = isReady && this.#link.status !== 'E' ? this.#prepare(batch) : []
    this.#wasExplicit = this.#open?.isExplicit === true
    const isWhole = this.#open !== undefined && batch.messages.at(-1)?.type !== 'H'
    this.#check = isWhole && runsQuery && mayBeUnlogged ? createQuery(unloggedCheck) : undefined
    this.#isEnding = isWhole && !this.#wasExplicit && !batch.mentions(({ changesState }) => changesState)
    return [before, [...(this.#check ? [this.#check] : []), ...(this.#isEnding ? [createQuery('commit')] : [])]]
  }

  /**
   * Notes a batch that has ended, and ends the transaction if it is the relay's.
   * @param hasSlept whether the batch has called `pg_sleep`
   */
  follow(batch: MessageBatch, reply: readonly PostgresMessage[], hasSlept: boolean): void {
    const open = this.#open
    if (open === undefined) return
    const isReady = reply.at(-1)?.type === 'Z'
    const runsQuery = batch.mentions(({ takesSnapshot }) => takesSnapshot)
    open.isExplicit ||= reply.some(({ type, bytes }) => type === 'C' && /^(BEGIN|START)/.test(bytes.toString('latin1', 5)))
    open.isolation = batch.executed.findLast(({ statement }) => statement.isolation)?.statement.isolation ?? open.isolation
    open.hasRead ||= runsQuery
    if (hasSlept || !isRepeatable(batch) || reply.some(({ type }) => type === 's')) open.history = undefined
    if (this.#link.status === 'T') open.history?.push(batch)
    if (!isReady) return
    if (runsQuery && readIsolation(open) === 'serializable') {
      this.#check = createQuery(`set local counterpoint.replica = ${this.#node.number}; ${serializableRefusal}`)
      this.#link.send([this.#check])
    }
    if (!open.isExplicit && !this.#isEnding) this.#link.send([createQuery('commit')])
    if (!open.isExplicit || this.#link.status === 'I') this.#open = undefined
  }

  /**
   * Returns whether the running batch must be undone and run again, because a table was emptied or rewritten while it waited for its lock.
   * @param floor see `CommitLog.floor`
   */
  abandonIfOutdated(batch: MessageBatch, floor: number): boolean {
    const open = this.#open
    if (open === undefined || open.position >= floor || !isRenewable(open) || !isRepeatable(batch)) return false
    if (batch.mentions(({ changesState }) => changesState)) return false
    if (!open.isExplicit) this.#open = undefined
    return true
  }

  /** Returns the reply that the batch would have got from a standby. */
  completeReply(reply: readonly PostgresMessage[]): readonly PostgresMessage[] {
    if (reply.at(-1)?.type !== 'Z' && this.#wasExplicit) return reply
    const refusal = reply.some(({ type }) => type === 'E') ? undefined : this.#check?.reply.find(({ type }) => type === 'E')
    const shown = refusal === undefined ? reply : [...reply.filter(({ type }) => type === '1'), refusal, ...reply.slice(-1)]
    // The client's BEGIN finds the relay's transaction in progress.
    return shown
      .filter(({ type, bytes }) => this.#wasExplicit || type !== 'N' || !bytes.includes('\0C25001\0'))
      .map((message) => (message.type === 'Z' ? encodeMessage('Z', this.#link.status) : message))
  }

  #prepare(batch: MessageBatch): Exchange[] {
    const open = this.#open
    const { position } = this.#node
    const createOpening = (): Exchange => createQuery(`begin; show transaction_isolation; ${this.#node.formatOpening(this.#copy)}`)
    if (!batch.messages.some(({ type }) => 'QBF'.includes(type))) return []
    if (open === undefined) {
      if (batch.executed.length === 1 && batch.mentions(({ isEnd, resets }) => isEnd || resets === 'session')) return []
      this.#open = { position, opening: createOpening(), history: [] }
      return [this.#open.opening]
    }
    if (open.position === position || !isRenewable(open) || !batch.mentions(({ takesSnapshot }) => takesSnapshot)) return []
    Object.assign(open, { position, opening: createOpening() })
    return [createQuery('rollback'), open.opening, ...(open.history ?? []).flatMap(repeatBatch)]
  }
}

function readIsolation({ isolation, opening }: OpenTransaction): string {
  return isolation ?? String(Object.values(decodeResults(opening.reply)[1]?.rows?.[0] ?? {}))
}

function isRenewable(transaction: OpenTransaction): boolean {
  return transaction.history !== undefined && (!transaction.hasRead || readIsolation(transaction).startsWith('read'))
}

function isRepeatable(batch: MessageBatch): boolean {
  return batch.messages.at(-1)?.type !== 'H' && !batch.mentions(({ holdsResource }) => holdsResource)
}

function repeatBatch({ prepared, unnamedParse, messages }: MessageBatch): Exchange[] {
  const closes = prepared.map((name) => encodeMessage('C', `S${name}\0`))
  return [createExchange(...closes, ...(unnamedParse ? [unnamedParse] : []), syncMessage), createExchange(...messages)]
}
