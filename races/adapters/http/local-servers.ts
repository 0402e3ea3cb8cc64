/** Finds the server's end of a connection within this process, and runs its handlers in the call that sent the request. */
import type { EventEmitter } from 'node:events'
import { IncomingMessage, ServerResponse } from 'node:http'
import { Server, Socket } from 'node:net'
import { Server as TlsServer } from 'node:tls'
import type { Patches } from '../../../runtime/patches.ts'
import { type CallContext, runInContext } from '../../scheduler/context.ts'
import { bindEvents } from './bind-events.ts'

/** The key of every connection over a Unix socket, whose ends have no addresses. */
const unixKey = 'unix'

export class LocalServers {
  /** The sockets that servers have accepted and that are not yet paired with a client, by the key of their connection. */
  readonly #accepted: Map<string, Socket> = new Map()
  /** Maps each client socket to the server's end of the same connection. */
  readonly #peers: WeakMap<Socket, Socket> = new WeakMap()
  readonly #paired: WeakSet<Socket> = new WeakSet()

  /** @param findContext returns the context for the handler of a request that has arrived on an accepted socket, if the test sent it */
  constructor(patches: Patches, findContext: (socket: Socket) => CallContext | undefined) {
    const onEvent = (server: Server, event: unknown, first: unknown): CallContext | undefined => {
      if (event === (server instanceof TlsServer ? 'secureConnection' : 'connection') && first instanceof Socket) this.#add(first)
      // A keep-alive connection may predate the search, and a Unix socket can be recognized only by the request that is under way.
      else if (first instanceof IncomingMessage) this.#add(first.socket)
      const context = first instanceof IncomingMessage ? findContext(first.socket) : undefined
      this.#accepted.delete(unixKey)
      return context
    }
    patches.replace(Server.prototype as EventEmitter, 'emit', (original) => {
      return function emit(this: Server, event: string | symbol, ...args: unknown[]): boolean {
        const context = onEvent(this, event, args[0])
        if (context === undefined) return original.call(this, event, ...args)
        for (const arg of args) if (arg instanceof IncomingMessage || arg instanceof ServerResponse) bindEvents(arg, context)
        return runInContext(context, () => original.call(this, event, ...args))
      }
    })
  }

  /**
   * Returns the other end of a client's socket, if a server of this process is known to have accepted it.
   * @param isUnderWay whether the client has sent a request that has no response yet
   */
  findPeer(client: Socket, isUnderWay: boolean): Socket | undefined {
    if (this.#peers.has(client) || client.connecting || client.destroyed) return this.#peers.get(client)
    const key = keyOf(client, 'client')
    const peer = key === unixKey && !isUnderWay ? undefined : this.#accepted.get(key)
    if (peer === undefined || peer.destroyed) return undefined
    this.#accepted.delete(key)
    this.#peers.set(client, peer)
    this.#paired.add(peer)
    return peer
  }

  forgetClosedSockets(): void {
    for (const [key, socket] of this.#accepted) if (socket.destroyed) this.#accepted.delete(key)
  }

  #add(socket: Socket): void {
    if (!this.#paired.has(socket)) this.#accepted.set(keyOf(socket, 'server'), socket)
  }
}

/** Returns the same key for both ends of a connection. A server that listens on IPv6 sees IPv4 addresses with a prefix. */
function keyOf(socket: Socket, end: 'client' | 'server'): string {
  // Unlike `localPort`, this follows a mock that passes the request through to a server.
  const local = socket.address()
  if (!('port' in local)) return unixKey
  const ends = [`${local.address} ${local.port}`, `${socket.remoteAddress} ${socket.remotePort}`]
  return (end === 'client' ? ends : ends.reverse()).join(' ').replaceAll('::ffff:', '')
}
