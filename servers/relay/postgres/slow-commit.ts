/**
 * Lets a request outside a transaction take time. On a real server it reads its snapshot first and commits later, so two of them can miss
 * each other's rows, as two `INSERT ... WHERE NOT EXISTS` do. The relay therefore holds back the commit and the reply, if the server says
 * that the request has written.
 *
 * In the extended protocol, the server commits when it gets the Sync, so the relay withholds only that. The request then does exactly what
 * it would do anyway, even if it is a procedure that commits or a statement that no transaction block allows. A simple query is sent in that
 * protocol too. One with several statements is a transaction block, and loses its `COMMIT` instead.
 */
import { encodeMessage, type PostgresMessage } from '../../wire/postgres-messages.ts'
import { createExchange, createFlushedExchange, createQuery, type Exchange, encodeExtendedQuery, syncMessage } from './link.ts'
import type { MessageBatch } from './requests.ts'

const probeQuery = 'select where pg_catalog.txid_current_if_assigned() is not null'
const probeMessages = [...encodeExtendedQuery(probeQuery).filter(({ type }) => type !== 'D'), encodeMessage('H', '')]

export class SlowCommit {
  /** The exchange that takes the place of the batch's. */
  readonly exchange: Exchange
  /** The query that follows it and tells whether it has written, unless that is part of `exchange`. */
  readonly probe: Exchange | undefined
  /** Whether the relay must open the transaction, which the client then knows nothing of. */
  readonly isImplicit: boolean
  /** Whether the batch has ended, so that the commit has been sent or waits for its timer. */
  isHeld = false
  /** The exchange that ends the transaction, once it has been sent. */
  ending: Exchange | undefined
  readonly #isQuery: boolean

  /**
   * Returns `undefined` if the batch may leave a transaction or a copy open.
   * @param messages those that the server gets for it
   */
  static plan(batch: MessageBatch, messages: readonly PostgresMessage[]): SlowCommit | undefined {
    const query = messages.length === 1 ? batch.executed[0]?.statement : undefined
    if (query?.uncommitted !== undefined) return new SlowCommit(createQuery(query.uncommitted), true, createQuery(probeQuery))
    if (batch.mentions(({ changesState }) => changesState) || (query === undefined && messages.at(-1)?.type !== 'S')) return undefined
    if (query?.isSingle === false)
      return query.rewritten.includes(';') ? new SlowCommit(createExchange(...messages), true, createQuery(probeQuery), true) : undefined
    const own = query === undefined ? messages.slice(0, -1) : encodeExtendedQuery(query.rewritten)
    return new SlowCommit(createFlushedExchange([...own, ...probeMessages]), query !== undefined)
  }

  private constructor(exchange: Exchange, isQuery: boolean, probe?: Exchange, isImplicit = false) {
    this.exchange = exchange
    this.#isQuery = isQuery
    this.probe = probe
    this.isImplicit = isImplicit
  }

  get hasWritten(): boolean {
    const { reply } = this.probe ?? this.exchange
    return reply.slice(this.probe === undefined ? this.#findProbeReply() : 0).some(({ type }) => type === 'D')
  }

  /** Returns the exchange that commits. The server rolls a failed transaction back instead. */
  createEnding(): Exchange {
    return this.probe === undefined ? createExchange(syncMessage) : createQuery('commit')
  }

  /** Returns the reply that the batch would have got by itself. */
  completeReply(): readonly PostgresMessage[] {
    const { reply } = this.exchange
    if (this.ending === undefined) return reply
    const end = this.ending.reply.filter(({ type }) => type !== 'C' || !this.isImplicit)
    const own = reply.slice(0, this.probe === undefined ? this.#findProbeReply() : -1)
    if (!this.#isQuery) return [...own, ...end]
    // The last statement of a query is completed only after its implicit commit.
    const isUnfinished = (this.isImplicit || this.probe === undefined) && own.at(-1)?.type === 'C' && end.some(({ type }) => type === 'E')
    return [...own.slice(0, isUnfinished ? -1 : undefined).filter(({ type }) => !'12n'.includes(type)), ...end]
  }

  /** Returns the index at which the reply to the probe begins. The server skips the probe after an error. */
  #findProbeReply(): number {
    const { reply } = this.exchange
    return reply.at(-1)?.type === 'E' ? reply.length : reply.findLastIndex(({ type }) => type === '1')
  }
}
