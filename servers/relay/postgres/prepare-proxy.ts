/** Lets `prepare` reach the server through a port of its own, so that its SQL is rewritten like that of the nodes. The server checks the login. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'
import { pipeline } from 'node:stream/promises'
import { type ConnectionOptions, connect as connectTls } from 'node:tls'
import { encodeMessage, requestCodes, splitMessages } from '../../wire/postgres-messages.ts'
import { WireBuffer } from '../../wire/wire-buffer.ts'
import { readLogin, readSql, replaceSql } from './requests.ts'

/** The address at which the server has accepted a connection. */
interface ServerAddress {
  readonly host: string
  readonly port: number
  readonly ssl: boolean | ConnectionOptions | undefined
}

export class PrepareProxy {
  readonly #address: ServerAddress
  readonly #database: string
  readonly #rewrite: (sql: string) => Promise<string>
  readonly #server: Server = createServer({ noDelay: true }, (socket) => void this.#serve(socket).catch(() => socket.destroy()))
  readonly #sockets: Set<Socket> = new Set()

  /** @param database the only database whose statements are rewritten */
  constructor(address: ServerAddress, database: string, rewrite: (sql: string) => Promise<string>) {
    this.#address = address
    this.#database = database
    this.#rewrite = rewrite
  }

  /** Returns the port, which is on the loopback interface. `close` must follow. */
  async listen(): Promise<number> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening')
    return (this.#server.address() as AddressInfo).port
  }

  close(): void {
    this.#server.close()
    for (const socket of this.#sockets) socket.destroy()
  }

  async #serve(client: Socket): Promise<void> {
    this.#sockets.add(client.on('error', () => {}))
    const server = await this.#connect()
    this.#sockets.add(server)
    await Promise.all([pipeline(this.#readRequests(client), server), pipeline(readReplies(server), client)])
  }

  async *#readRequests(client: Socket): AsyncGenerator<Buffer> {
    const unread = new WireBuffer()
    let database: string | undefined
    for await (const chunk of client) {
      unread.append(chunk)
      while (database === undefined && unread.bytes.length >= 8 && unread.bytes.length >= unread.bytes.readUInt32BE()) {
        const opening = unread.take(Math.max(8, unread.bytes.readUInt32BE()))
        const code = opening.readUInt32BE(4)
        if (code === requestCodes.tls || code === requestCodes.gss) client.write('N')
        else {
          database = readLogin(opening).database
          yield opening
        }
      }
      for (const message of database === undefined ? [] : splitMessages(unread.bytes)) {
        unread.take(message.bytes.length)
        const sql = database === this.#database ? readSql(message) : undefined
        yield (sql === undefined ? message : replaceSql(message, await this.#rewrite(sql))).bytes
      }
    }
  }

  async #connect(): Promise<Socket> {
    const { host, port, ssl } = this.#address
    const socket = host.startsWith('/') ? connect(`${host}/.s.PGSQL.${port}`) : connect({ host, port, noDelay: true })
    await once(socket, 'connect')
    if (!ssl) return socket
    const request = Buffer.alloc(8)
    request.writeUInt32BE(requestCodes.tls, request.writeUInt32BE(8))
    socket.write(request)
    await once(socket, 'data')
    return connectTls({ host, ...Object(ssl), socket })
  }
}

/** A client without TLS refuses a server that offers to bind the login to a TLS connection, so that offer is removed. */
async function* readReplies(server: Socket): AsyncGenerator<Buffer> {
  let isFirst = true
  for await (const chunk of server) {
    const offersBinding = isFirst && chunk.includes('SCRAM-SHA-256-PLUS')
    isFirst = false
    yield offersBinding ? encodeMessage('R', '\0\0\0\x0aSCRAM-SHA-256\0\0').bytes : chunk
  }
}
