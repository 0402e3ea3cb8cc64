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

export const syncMessage: PostgresMessage = encodeMessage('S', '')

/** Returns an exchange that ends when the server is ready for the next query. */
export function createExchange(...sent: PostgresMessage[]): Exchange {
  return { sent, isLast: (type) => type === 'Z', reply: [] }
}

export function createQuery(sql: string): Exchange {
  return createExchange(encodeMessage('Q', `${sql}\0`))
}

export class ServerLink {
  readonly pid: number
  /** The messages that answer nothing: notifications, and the error with which the server ends a connection. */
  readonly unsolicited: PostgresMessage[] = []
  /** The state of the transaction: `I` without one, `T` in one, and `E` in one that has failed. */
  status = 'I'
  isLost = false
  readonly #socket: Duplex
  readonly #unread: WireBuffer = new WireBuffer()
  /** The exchanges whose replies have yet to end, oldest first. */
  #pending: Exchange[] = []
  readonly #onIdle: () => void

  /** @param onIdle is called whenever the link stops being busy */
  constructor(client: Client, onIdle: () => void) {
    this.pid = Reflect.get(client, 'processID')
    this.#onIdle = onIdle
    this.#socket = client.connection.stream
    this.#socket.removeAllListeners('data')
    this.#socket.on('data', (chunk: Buffer) => this.#receive(chunk))
    this.#socket.on('close', () => {
      this.isLost = true
      this.#pending = []
      onIdle()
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
    for (const message of splitMessages(this.#unread.bytes)) {
      this.#unread.take(message.bytes.length)
      const [exchange] = this.#pending
      if (message.type === 'Z') this.status = message.bytes.toString('latin1', 5)
      if (exchange === undefined || message.type === 'A') this.unsolicited.push(message)
      else {
        exchange.reply.push(message)
        if (exchange.isLast(message.type)) this.#pending.shift()
      }
    }
    if (!this.isBusy) this.#onIdle()
  }
}
