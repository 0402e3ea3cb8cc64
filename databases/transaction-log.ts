/** Runs transactions, and records both their history and their statements. */
import type { Json } from '../core/json.ts'
import { type RecordedTransaction, type TransactionRecorder, transactionRecorder } from '../histories/recording/transaction-recorder.ts'
import type { History, Value } from '../properties/index.ts'
import { type DatabaseClient, StatementError } from './clients.ts'
import type { DatabaseStatements } from './database.ts'

/**
 * The way in which a client ends a transaction. The last two drop the connection: one instead of sending the commit, and the other without
 * waiting for the commit's reply.
 */
export type TransactionEnding = 'commit' | 'rollback' | 'disconnect' | 'commit and disconnect'

export type TransactionBody = (recorded: RecordedTransaction, send: (statement: string) => Promise<Json>) => Promise<TransactionEnding>

interface LoggedStatement {
  /** The number of transactions that began earlier. */
  readonly ordinal: number
  readonly text: string
}

export class TransactionLog {
  /** A promise that resolves when the killed server is back, or `undefined` before the kill. Once it exists, a connection may fail. */
  recovery: Promise<void> | undefined
  readonly #statements: DatabaseStatements
  readonly #level: string
  readonly #recorder: TransactionRecorder = transactionRecorder()
  /** The statements of all transactions, in the order of their replies. */
  readonly #logged: LoggedStatement[] = []
  #count = 0
  /** The number of transactions that the server has begun, and that their clients have not yet asked to end. */
  #openCount = 0
  #overlapCount = 0

  constructor(statements: DatabaseStatements, level: string) {
    this.#statements = statements
    this.#level = level
  }

  get history(): History<Value> {
    return this.#recorder.history
  }

  /** The number of transactions that the server began while another was open. Waiting in the queue of a pooler does not count. */
  get overlapCount(): number {
    return this.#overlapCount
  }

  /**
   * Runs `body` in a transaction, and records its statements and outcome.
   * @throws Error if a statement fails for a reason other than a transaction conflict or the crash of the server
   */
  async transact(client: DatabaseClient, body: TransactionBody): Promise<void> {
    const { begin, end } = this.#statements
    const [recorded, log] = this.#begin(client)
    const send = (statement: string, shown?: string): Promise<Json> => sendAndLog(client, statement, log, shown)
    let mayHaveCommitted = false
    try {
      await send(begin(this.#level), 'begin')
      if (this.#openCount > 0) this.#overlapCount++
      this.#openCount++
      const ending = await body(recorded, send).finally(() => this.#openCount--)
      mayHaveCommitted = ending.startsWith('commit')
      if (ending === 'commit' || ending === 'rollback') await send(end(ending, this.#level), ending)
      else {
        await client.disconnect(mayHaveCommitted ? end('commit', this.#level) : undefined)
        log(ending)
      }
      recorded[ending === 'commit' ? 'commit' : mayHaveCommitted ? 'unknown' : 'abort']()
    } catch (error) {
      const isConflict = error instanceof StatementError && error.isConflict && this.recovery === undefined
      if (!isConflict && this.recovery === undefined) throw error
      // Reconnecting for every conflict would be slow. After a crash, the connection cannot roll back.
      await (isConflict ? send(end('rollback', this.#level), 'rollback') : client.disconnect())
      recorded[mayHaveCommitted && !isConflict ? 'unknown' : 'abort']()
      await this.recovery
    }
  }

  /** Runs one statement as a transaction of its own, which must succeed. */
  async query(client: DatabaseClient, statement: string, record: (recorded: RecordedTransaction, reply: Json) => void): Promise<void> {
    const [recorded, log] = this.#begin(client)
    record(recorded, await sendAndLog(client, statement, log))
    recorded.commit()
  }

  /**
   * Returns the logged statements of the labelled transactions, each preceded by its label.
   * @param labels the names of transactions, by the index of their invocation in the history
   */
  listStatements(labels: ReadonlyMap<number, string>): string[] {
    const invocations = this.history.filter(({ type }) => type === 'invoke')
    return this.#logged.flatMap(({ ordinal, text }) => {
      const label = labels.get(invocations[ordinal]?.index ?? -1)
      return label === undefined ? [] : [`${label}  ${text}`]
    })
  }

  #begin({ id }: DatabaseClient): readonly [RecordedTransaction, log: (text: string) => void] {
    const ordinal = this.#count++
    return [this.#recorder.begin(id), (text) => void this.#logged.push({ ordinal, text })]
  }
}

/**
 * Runs a statement, and logs it with its result or error.
 * @param shown replaces a statement that also changes settings, and whose reply means nothing
 */
async function sendAndLog(client: DatabaseClient, statement: string, log: (text: string) => void, shown?: string): Promise<Json> {
  try {
    const reply = await client.send(statement)
    log(shown ?? (/^(select|MGET) /.test(statement) ? `${statement} → ${JSON.stringify(reply)}` : statement))
    return reply
  } catch (error) {
    log(`${shown ?? statement} → ${(error as Error).message}`)
    throw error
  }
}
