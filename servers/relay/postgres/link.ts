/** A real connection to the scratch database. node-postgres logs in, and the link then takes over its socket. */
import type { Duplex } from 'node:stream'
import type { Client } from 'pg'
import { encodeMessage, type PostgresMessage, splitMessages } from '../../wire/postgres-messages.ts'
import { WireBuffer } from '../../wire/wire-buffer.ts'

/** Some messages for the server, and its reply so far. */
export interface Exchange {
  readonly sent: readonly PostgresMessage[]
  /** Returns whether a message of this type ends the reply. It sees each message once. */
  readonly isLast: (type: string) => boolean
  readonly reply: PostgresMessage[]
}

/** The types of the messages that end the reply to a Parse, a Bind, a Describe, an Execute or a Close. */
const answerTypes = '12TnCsI3'

export const syncMessage: PostgresMessage = encodeMessage('S', '')

/** Returns an exchange that ends when the server is ready for the next query. */
export function createExchange(...sent: PostgresMessage[]): Exchange {
  return { sent, isLast: (type) => type === 'Z', reply: [] }
}

/** Returns an exchange that ends in a Flush. Its reply ends with the answer to the last message, or with an error. */
export function createFlushedExchange(sent: readonly PostgresMessage[]): Exchange {
  let left = sent.filter(({ type }) => 'PBDEC'.includes(type)).length
  return { sent, reply: [], isLast: (type) => type === 'E' || (answerTypes.includes(type) && --left === 0) }
}

export function createQuery(sql: string): Exchange {
  return createExchange(encodeMessage('Q', `${sql}\0`))
}

/** Returns the messages of the extended protocol that do the work of a Query with one statement, up to the Sync. */
export function encodeExtendedQuery(sql: string): PostgresMessage[] {
  return [
    encodeMessage('P', `\0${sql}\0\0\0`),
    encodeMessage('B', Buffer.alloc(8)),
    encodeMessage('D', 'P\0'),
    encodeMessage('E', Buffer.alloc(5)),
  ]
}

export class ServerLink {
  readonly pid: number
  /** The messages that answer nothing: notifications, and the error with which the server ends a connection. */
  readonly unsolicited: PostgresMessage[] = []
  /** The state of the transaction: `I` without one, `T` in one, and `E` in one that has failed. */
  status = 'I'
  isLost = false
  /** The process ID by which the nodes know the link's latest session. */
  sessionPid = 0
  readonly #socket: Duplex
  readonly #unread: WireBuffer = new WireBuffer()
  /** The exchanges whose replies have yet to end, oldest first. */
  #pending: Exchange[] = []
  readonly #onProgress: () => void

  /** @param onProgress is called whenever the link stops being busy, or gets a notice */
  constructor(client: Client, onProgress: () => void) {
    this.pid = Reflect.get(client, 'processID')
    this.#onProgress = onProgress
    this.#socket = client.connection.stream
    this.#socket.removeAllListeners('data')
    this.#socket.on('data', (chunk: Buffer) => this.#receive(chunk))
    this.#socket.on('close', () => {
      this.isLost = true
      this.#pending = []
      onProgress()
    })
  }

  get isBusy(): boolean {
    return this.#pending.length > 0
  }

  /** Sends exchanges in one write. */
  send(exchanges: readonly Exchange[]): void {
    if (this.isLost) return
    this.#pending.push(...exchanges)
    this.#socket.write(Buffer.concat(exchanges.flatMap(({ sent }) => sent.map(({ bytes }) => bytes))))
  }

  #receive(chunk: Buffer): void {
    this.#unread.append(chunk)
    const messages = splitMessages(this.#unread.bytes)
    for (const message of messages) {
      this.#unread.take(message.bytes.length)
      const [exchange] = this.#pending
      if (message.type === 'Z') this.status = message.bytes.toString('latin1', 5)
      if (exchange === undefined || message.type === 'A') this.unsolicited.push(message)
      else {
        exchange.reply.push(message)
        if (exchange.isLast(message.type)) this.#pending.shift()
      }
    }
    if (!this.isBusy || messages.some(({ type }) => type === 'N')) this.#onProgress()
  }
}
