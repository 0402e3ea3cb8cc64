/** Finds the server's end of a connection within this process, and runs its handlers in the call that sent the request. */
import type { EventEmitter } from 'node:events'
import { IncomingMessage, ServerResponse } from 'node:http'
import { Server, Socket } from 'node:net'
import { Server as TlsServer, TLSSocket } from 'node:tls'
import { type CallContext, runInContext } from '../../scheduler/context.ts'
import type { Patches } from '../../scheduler/patches.ts'
import { bindEvents } from './bind-events.ts'

export class LocalServers {
  /** The open sockets that servers have accepted, by the key of their connection. */
  readonly #accepted: Map<string, Socket> = new Map()
  /** The accepted ends of Unix sockets, which have no address, by the path of their server. They are paired in order of arrival. */
  readonly #unpaired: Map<string, Socket[]> = new Map()
  readonly #peers: WeakMap<Socket, Socket> = new WeakMap()

  /** @param findContext returns the context for the handler of a request that has arrived on an accepted socket, if a call sent it */
  constructor(patches: Patches, findContext: (socket: Socket) => CallContext | undefined) {
    // Keep-alive connections may predate the search, and Node has no public list of them.
    for (const handle of (process as unknown as { _getActiveHandles(): unknown[] })._getActiveHandles())
      if (handle instanceof Socket && 'server' in handle && handle.remotePort !== undefined) this.#add(handle)
    const onEvent = (server: Server, event: unknown, first: unknown): CallContext | undefined => {
      if (event === (server instanceof TlsServer ? 'secureConnection' : 'connection') && first instanceof Socket) this.#add(first, server)
      return first instanceof IncomingMessage ? findContext(first.socket) : undefined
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
   * Returns the other end of a client's socket, if a server of this process has accepted it.
   * @param path the path of a Unix socket
   */
  findPeer(client: Socket, path: string | undefined): Socket | undefined {
    if (!this.#peers.has(client) && !client.connecting && !client.destroyed) {
      const peer = path === undefined ? this.#accepted.get(keyOf(client, 'client')) : this.#unpaired.get(path)?.shift()
      if (peer !== undefined) this.#peers.set(client, peer)
    }
    return this.#peers.get(client)
  }

  /** Forgets the Unix sockets that were accepted between runs, so that the order of arrival identifies those of the next one. */
  resetUnixSockets(): void {
    this.#unpaired.clear()
  }

  #add(socket: Socket, server?: Server): void {
    const path = server?.address()
    if (typeof path === 'string') return void this.#unpaired.set(path, [...(this.#unpaired.get(path) ?? []), socket])
    const key = keyOf(socket, 'server')
    // The plain socket beneath a TLS socket has the same key, but counts encrypted bytes.
    if (this.#accepted.has(key) && !this.#accepted.get(key)?.destroyed && !(socket instanceof TLSSocket)) return
    this.#accepted.set(key, socket)
    socket.once('close', () => this.#accepted.get(key) === socket && this.#accepted.delete(key))
  }
}

/** Returns the same key for both ends of a TCP connection. A server that listens on IPv6 sees IPv4 addresses with a prefix. */
function keyOf(socket: Socket, end: 'client' | 'server'): string {
  const ends = [`${socket.localAddress} ${socket.localPort}`, `${socket.remoteAddress} ${socket.remotePort}`]
  return (end === 'client' ? ends : ends.reverse()).join(' ').replaceAll('::ffff:', '')
}
