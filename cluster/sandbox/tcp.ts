/**
 * Simulates `node:net`, and with it `node:http`. Libraries get real `Socket` and `Server` objects, without handles.
 *
 * A connection is a reliable byte stream until it breaks. A partition or a delay holds its data back, and a drop resets it. After a crash,
 * the peer sees the stream end or a reset. Writes may arrive merged or split, as they do in TCP.
 */
import http from 'node:http'
import { type AddressInfo, Server, Socket } from 'node:net'
import { getOrMake } from '../../core/get-or-make.ts'
import type { Patches } from '../../runtime/patches.ts'
import type { OrderedChannel } from '../engine/network.ts'
import type { Incarnation } from '../engine/simulator.ts'
import { createSocketError, type PortBinding, PortTable, sourceAddress } from './addresses.ts'
import { simulateMethods } from './context.ts'
import { listenOnce } from './udp.ts'

/** Larger writes arrive in pieces. This is the usual maximum segment size on Ethernet. */
const segmentBytes = 1460
const ports = new PortTable<Server>()
const bindings = new WeakMap<Server, PortBinding<Server>>()
const idleTimers = new WeakMap<Socket, NodeJS.Timeout>()
const agents = new WeakMap<Incarnation, http.Agent>()

type WriteCallback = (error?: Error | null) => void

export function simulateTcp(patches: Patches): void {
  simulateMethods(patches, Server.prototype, {
    listen,
    address() {
      const binding = bindings.get(this)
      return binding?.socket ? { address: binding.host, family: 'IPv4', port: binding.port } : null
    },
    close(_, ...args: unknown[]) {
      listenOnce(this, 'close', args)
      const binding = bindings.get(this)
      if (binding !== undefined) binding.socket = null
      process.nextTick(() => this.emit('close'))
      return this
    },
  })
  simulateMethods(patches, Socket.prototype, {
    connect,
    setTimeout(_, timeout: number, ...args: unknown[]) {
      clearTimeout(idleTimers.get(this))
      if (timeout > 0 && !this.destroyed) {
        listenOnce(this, 'timeout', args)
        idleTimers.set(
          this,
          setTimeout(() => this.emit('timeout'), timeout),
        )
      }
      return Object.assign(this, { timeout })
    },
  })
  // The global agent would share its pooled connections between nodes and runs.
  simulateMethods(patches, http.globalAgent, {
    addRequest(node, request: object, ...args: unknown[]) {
      const agent = getOrMake(agents, node, () => new http.Agent({ keepAlive: true }))
      Reflect.apply(Reflect.get(agent, 'addRequest'), agent, [Object.assign(request, { agent }), ...args])
    },
  })
}

/** Reads the arguments of `listen` or `connect`. The path of a Unix socket is treated as a host with one port. */
function parseEndpoint([first, second]: readonly unknown[]): { readonly port: number; readonly host: string } {
  const isPath = typeof first === 'string' && Number.isNaN(Number(first))
  const options = typeof first === 'object' && first !== null ? first : isPath ? { path: first } : { port: first, host: second }
  const { port, host, path } = options as { readonly port?: unknown; readonly host?: unknown; readonly path?: string }
  return path ? { port: 1, host: path } : { port: Number(port ?? 0), host: typeof host === 'string' ? host : '' }
}

function listen(this: Server, node: Incarnation, ...args: unknown[]): Server {
  listenOnce(this, 'listening', args)
  const { port, host } = parseEndpoint(args)
  const binding = ports.bind(node, this, port, host)
  if (binding === null) process.nextTick(() => this.emit('error', createSocketError('listen', 'EADDRINUSE', `${host}:${port}`)))
  else {
    bindings.set(this, binding)
    Object.defineProperty(this, 'listening', { get: () => binding.socket !== null, configurable: true })
    process.nextTick(() => this.emit('listening'))
  }
  return this
}

function connect(this: Socket, node: Incarnation, ...given: unknown[]): Socket {
  // `net.connect` passes its normalized arguments as one array.
  const args = given.flat()
  listenOnce(this, 'connect', args)
  const { port, host } = parseEndpoint(args)
  const target = { address: host || '127.0.0.1', family: 'IPv4', port }
  const source = sourceAddress(ports.bind(node, null) as PortBinding<Server>, target.address)
  // Like the real method, this revives a closed socket.
  if (this.destroyed) Reflect.apply(Reflect.get(this, '_undestroy'), this, [])
  const client = new ConnectionEnd(Object.assign(this, { connecting: true, write: Socket.prototype.write }), node, source, target)
  const refuse = (): void => client.abort('connect', 'ECONNREFUSED')
  const accept = (receiver: Incarnation): void => {
    const server = ports.find(receiver, port)
    if (server === null) {
      refuse()
      return
    }
    const socket = Object.assign(new Socket({ allowHalfOpen: Reflect.get(server, 'allowHalfOpen') }), { server })
    new ConnectionEnd(socket, receiver, target, source).accept(client)
    server.emit('connection', socket)
  }
  node.schedule(0, `connects to port ${port}`, () => {
    const [to] = ports.route(node, port, target.address)
    if (to === undefined) refuse()
    else node.simulator.transmit({ from: node.id, to, content: 'SYN', channel: client.channel, deliver: accept, lose: refuse })
  })
  return this
}

/** One end of a connection. It implements the stream methods of its socket. */
class ConnectionEnd {
  readonly channel: OrderedChannel = { lastArrivalMs: 0, retransmits: true }
  readonly #socket: Socket
  readonly #node: Incarnation
  readonly #remote: AddressInfo
  #peer: ConnectionEnd | null = null
  /** The write or shutdown that waits for the handshake. A stream has at most one in progress. */
  #waiting: (() => void) | null = null
  /** The data of the last segment, which later writes of the same event may join. */
  #segment: { readonly event: number; readonly chunks: Buffer[] } | null = null
  #isClosed = false
  #hasSentFin = false

  constructor(socket: Socket, node: Incarnation, local: AddressInfo, remote: AddressInfo) {
    this.#socket = socket
    this.#node = node
    this.#remote = remote
    Object.assign(socket, {
      _read: () => {},
      _writev: null,
      _write: (chunk: string, encoding: BufferEncoding, done: WriteCallback) =>
        this.#whenConnected(() => this.#write(Buffer.from(chunk, encoding)), done),
      _final: (done: WriteCallback) => this.#whenConnected(() => this.#sendFin(), done),
      _destroy: (error: Error | null, done: WriteCallback) => this.#destroy(error, done),
      _getsockname: () => local,
      _getpeername: () => remote,
      ref: () => socket,
      unref: () => socket,
      resetAndDestroy: () => socket.destroy(),
    })
    Object.defineProperty(socket, 'pending', { get: () => this.#peer === null, configurable: true })
    node.onStop(() => {
      if (!this.#isClosed && node.random.chance(0.5)) this.#sendReset()
      else this.#sendFin()
      this.#isClosed = true
    })
  }

  /** Completes the handshake as the server. */
  accept(client: ConnectionEnd): void {
    this.#peer = client
    this.#transmit('SYN-ACK', () => {
      client.#peer = this
      Object.assign(client.#socket, { connecting: false })
      client.#waiting?.()
      client.#socket.emit('connect')
      client.#socket.emit('ready')
    })
  }

  /** Breaks this end at once, so that no later data arrives, and tells its node in an event of its own. */
  abort(syscall: string, code: string): void {
    if (this.#isClosed) return
    this.#isClosed = true
    const { address, port } = this.#remote
    this.#node.schedule(1, `socket fails with ${code}`, () => this.#socket.destroy(createSocketError(syscall, code, `${address}:${port}`)))
  }

  #whenConnected(act: () => void, done: WriteCallback): void {
    this.#waiting = () => {
      this.#waiting = null
      if (!this.#isClosed && this.#node.beginEffect()) act()
      done()
    }
    if (this.#peer !== null) this.#waiting()
  }

  #write(bytes: Buffer): void {
    idleTimers.get(this.#socket)?.refresh()
    const event = this.#node.simulator.eventCount
    if (this.#segment?.event === event && this.#node.random.chance(0.5)) {
      this.#segment.chunks.push(bytes)
      // The data arrives with the earlier segment, but still appears in the log.
      this.#transmit(bytes, () => {})
      return
    }
    for (let at = 0; at < bytes.length; at += segmentBytes) {
      const chunks = [bytes.subarray(at, at + segmentBytes)]
      this.#segment = { event, chunks }
      this.#transmit(chunks[0], (peer) => {
        idleTimers.get(peer.#socket)?.refresh()
        peer.#socket.push(Buffer.concat(chunks))
      })
    }
  }

  #sendFin(): void {
    if (this.#hasSentFin || this.#isClosed) return
    this.#hasSentFin = true
    this.#transmit('FIN', (peer) => {
      peer.#socket.push(null)
      peer.#socket.read(0)
    })
  }

  #sendReset(): void {
    this.#transmit('RST', (peer) => peer.abort('read', 'ECONNRESET'))
  }

  #destroy(error: Error | null, done: WriteCallback): void {
    clearTimeout(idleTimers.get(this.#socket))
    this.#sendFin()
    this.#isClosed = true
    Object.assign(this.#socket, { connecting: false })
    done(error)
    this.#node.schedule(0, 'socket closes', () => this.#socket.emit('close', Boolean(error)))
  }

  #transmit(content: unknown, receive: (peer: ConnectionEnd) => void): void {
    const peer = this.#peer
    if (peer === null) return
    const reset = (): void => {
      for (const end of [this, peer]) end.abort('read', 'ECONNRESET')
    }
    const deliver = (): void => {
      if (!peer.#isClosed) receive(peer)
      else if (content !== 'FIN' && content !== 'RST') {
        // The reset follows whatever the peer sent before it closed.
        peer.#peer = this
        peer.#sendReset()
      }
    }
    this.#node.simulator.transmit({ from: this.#node.id, to: peer.#node.id, content, channel: this.channel, deliver, lose: reset })
  }
}
