/**
 * A TCP proxy on the loopback interface that controls the link between two nodes. Traffic in each direction can be passed, held or dropped.
 * Cutting the link resets its connections and refuses new ones. The proxy works on byte streams, so holding delays all later data in order,
 * not individual messages.
 */
import { connect, createServer, type Server, type Socket } from 'node:net'

/** A direction of traffic on a link. `there` is from the connecting node to the target, and `back` is the reverse. */
export type LinkDirection = 'there' | 'back'
export type LinkMode = 'pass' | 'hold' | 'drop'

interface Connection {
  readonly sockets: Readonly<Record<LinkDirection, Socket>>
  readonly held: Readonly<Record<LinkDirection, Buffer[]>>
}

export class Link {
  /** The number of bytes passed so far in each direction. `held` counts those currently buffered. */
  readonly passed: Record<LinkDirection, number> = { there: 0, back: 0 }
  readonly held: Record<LinkDirection, number> = { there: 0, back: 0 }
  readonly #target: number
  readonly #modes: Record<LinkDirection, LinkMode> = { there: 'pass', back: 'pass' }
  readonly #connections = new Set<Connection>()
  readonly #server: Server
  #isCut = false

  /** @param target The port to forward connections to. */
  constructor(target: number) {
    this.#target = target
    this.#server = createServer((from) => this.#accept(from))
  }

  /** Starts listening and returns the port to use in place of the target's. */
  listen(port = 0): Promise<number> {
    return new Promise((resolve, reject) => {
      this.#server.once('error', reject)
      this.#server.listen(port, '127.0.0.1', () => {
        const address = this.#server.address()
        resolve(typeof address === 'object' && address !== null ? address.port : port)
      })
    })
  }

  /** Sets the mode of one direction. Switching to `pass` flushes held data, and switching to `drop` discards it. */
  set(direction: LinkDirection, mode: LinkMode): void {
    this.#modes[direction] = mode
    if (mode === 'hold') return
    for (const { sockets, held } of this.#connections) {
      for (const chunk of held[direction].splice(0)) if (mode === 'pass') this.#pass(sockets, direction, chunk)
    }
    this.held[direction] = 0
  }

  cut(): void {
    this.#isCut = true
    for (const { sockets } of this.#connections) for (const socket of Object.values(sockets)) reset(socket)
    this.#connections.clear()
    this.held.there = this.held.back = 0
  }

  heal(): void {
    this.#isCut = false
  }

  close(): Promise<void> {
    this.cut()
    return new Promise((resolve) => this.#server.close(() => resolve()))
  }

  #accept(from: Socket): void {
    if (this.#isCut) {
      from.resetAndDestroy()
      return
    }
    const to = connect(this.#target, '127.0.0.1')
    const connection: Connection = { sockets: { there: to, back: from }, held: { there: [], back: [] } }
    this.#connections.add(connection)
    for (const [socket, direction] of [
      [from, 'there'],
      [to, 'back'],
    ] as const) {
      socket.setNoDelay(true)
      socket.on('data', (chunk) => this.#receive(connection, direction, chunk))
      for (const end of ['error', 'close'] as const)
        socket.on(end, () => {
          this.#connections.delete(connection)
          from.destroy()
          to.destroy()
        })
    }
  }

  #receive({ sockets, held }: Connection, direction: LinkDirection, chunk: Buffer): void {
    const mode = this.#modes[direction]
    if (mode === 'pass') this.#pass(sockets, direction, chunk)
    if (mode !== 'hold') return
    held[direction].push(chunk)
    this.held[direction] += chunk.length
  }

  #pass(sockets: Connection['sockets'], direction: LinkDirection, chunk: Buffer): void {
    this.passed[direction] += chunk.length
    sockets[direction].write(chunk)
  }
}

/** Resets a connection. A socket that is already shutting down is destroyed instead, because resetting it would leak a Node handle. */
function reset(socket: Socket): void {
  if (socket.writableEnded) socket.destroy()
  else socket.resetAndDestroy()
}
