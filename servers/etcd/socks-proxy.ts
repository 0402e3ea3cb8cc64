/**
 * A minimal SOCKS 5 proxy (RFC 1928) on the loopback interface. All members of an etcd cluster must use the same peer addresses, so the
 * destination port does not identify the sender. Giving each member its own proxy allows every pair to be routed through a separate link.
 */
import { connect, createServer, type Server, type Socket } from 'node:net'

export class SocksProxy {
  readonly #server: Server
  readonly #sockets = new Set<Socket>()

  /** @param route Maps the requested port to the loopback port to connect to. */
  constructor(route: (port: number) => number) {
    this.#server = createServer((client) => this.#handshake(client, route))
  }

  /** Starts listening on a free port and returns it. */
  listen(): Promise<number> {
    return new Promise((resolve, reject) => {
      this.#server.once('error', reject)
      this.#server.listen(0, '127.0.0.1', () => {
        const address = this.#server.address()
        resolve(typeof address === 'object' && address !== null ? address.port : 0)
      })
    })
  }

  close(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy()
    return new Promise((resolve) => this.#server.close(() => resolve()))
  }

  /** Performs the handshake. Supports only unauthenticated CONNECT requests for IPv4 addresses. */
  #handshake(client: Socket, route: (port: number) => number): void {
    this.#track(client)
    client.setNoDelay(true)
    client.once('data', () => {
      client.write(Buffer.from([5, 0]))
      client.once('data', (request) => {
        if (request[1] !== connectCommand || request[3] !== ipv4AddressType) {
          client.destroy()
          return
        }
        const target = connect(route(request.readUInt16BE(8)), '127.0.0.1')
        this.#track(target)
        target.setNoDelay(true)
        client.write(Buffer.from([5, 0, 0, 1, 0, 0, 0, 0, 0, 0]))
        client.pipe(target)
        target.pipe(client)
        client.once('close', () => target.destroy())
        target.once('close', () => client.destroy())
      })
    })
  }

  #track(socket: Socket): void {
    this.#sockets.add(socket)
    socket.once('close', () => this.#sockets.delete(socket))
    // Ignore errors; a `close` event always follows.
    socket.on('error', () => {})
  }
}

const connectCommand = 1
const ipv4AddressType = 1
