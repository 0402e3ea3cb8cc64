/**
 * Lets a statement outside a transaction take time. On a real server it reads its snapshot first and commits later, so two of them can miss
 * each other's rows, as two `INSERT ... WHERE NOT EXISTS` do. The relay therefore runs it in a transaction of its own, and holds back the
 * commit and the reply. A query that is a whole transaction, from `BEGIN` to `COMMIT`, loses its last statement instead.
 */
import { encodeMessage, type PostgresMessage } from '../../wire/postgres-messages.ts'
import { createQuery, type Exchange } from './link.ts'
import type { MessageBatch } from './requests.ts'

export class SlowCommit {
  /** The messages to send in place of the batch's. */
  readonly messages: readonly PostgresMessage[]
  /** Whether the relay must open the transaction, which the client then knows nothing of. */
  readonly isImplicit: boolean
  /** The query that follows the batch, and tells whether it has written. */
  readonly probe: Exchange = createQuery('select where txid_current_if_assigned() is not null')
  /** Whether the batch has ended, so that the commit has been sent or waits for its timer. */
  isHeld = false
  /** The statement that ends the transaction, once it has been sent. */
  ending: Exchange | undefined

  /** Returns `undefined` if a transaction would change what the batch does, or if the batch only reads. */
  static plan(batch: MessageBatch): SlowCommit | undefined {
    const head = batch.messages[0]?.type === 'Q' ? batch.executed[0]?.statement.uncommitted : undefined
    if (head !== undefined) return new SlowCommit([encodeMessage('Q', `${head}\0`)], false)
    const fits = !batch.mentions(({ fitsTransaction }) => !fitsTransaction) && batch.mentions(({ mayWrite }) => mayWrite)
    return fits ? new SlowCommit(batch.messages, true) : undefined
  }

  private constructor(messages: readonly PostgresMessage[], isImplicit: boolean) {
    this.messages = messages
    this.isImplicit = isImplicit
  }

  get hasWritten(): boolean {
    return this.probe.reply.some(({ type }) => type === 'D')
  }

  /** Returns the reply that the batch would have got by itself. */
  completeReply(reply: readonly PostgresMessage[]): readonly PostgresMessage[] {
    if (this.ending === undefined) return reply
    return [...reply.slice(0, -1), ...this.ending.reply.filter(({ type }) => type !== 'C' || !this.isImplicit)]
  }
}
