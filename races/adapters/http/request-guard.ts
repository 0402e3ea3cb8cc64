/**
 * Keeps a search, which repeats every request hundreds of times, from sending unsafe HTTP requests to public addresses.
 *
 * The guard works on real sockets, so it ignores what a mock answers, and sees what a mock passes through. It learns a socket's method and
 * its addresses in either order, and destroys the socket as soon as it knows both. A new socket is then still unconnected, because Node
 * connects only in the tick after `connect`, or after the event `lookup`. The guard covers the whole process, since pools and queues send
 * requests outside the context of their callers.
 *
 * A proxy resolves names itself, so the host of a request through one is judged by its name, just before the request is written. So is that of a
 * request through the `fetch` of Bun or Deno, which has no socket.
 */
import type { ClientRequest } from 'node:http'
import { type ClientHttp2Session, connect as connectHttp2 } from 'node:http2'
import { isIP, Server, Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { badOption, type UserError } from '../../../core/errors.ts'
import { getOrMake } from '../../../core/get-or-make.ts'
import { probeHost } from '../../../runtime/host.ts'
import type { Patches } from '../../../runtime/patches.ts'
import { guardFetch } from '../../../runtime/unreported-io.ts'
import { parseTarget } from '../wire/socket-layer.ts'
import { findRequestPrototype, listenToUndici } from './clients.ts'
import { connectsLazily, isMockSocket } from './mock-socket.ts'
import { isPublicAddress, isPublicName } from './public-address.ts'
import { isSafeMethod } from './request-effect.ts'

/** The remote addresses of a client's socket, and the unsafe method that it will carry. */
interface Destination {
  /** The method of an unsafe request that is about to use the socket. */
  method?: string
  /** The addresses to which the socket may connect. */
  readonly addresses: string[]
  port?: number
  /** The target of a `CONNECT` that the socket has carried, as a URL. */
  tunnel?: string
}

interface UndiciRequest {
  readonly method: string
  readonly origin: string | URL
}

/** Captures the method and the target at the start of an HTTP/1 request. */
const requestLine = /^([A-Z-]+) (\S+) HTTP\/1\.[01]\r\n/
/** The number of bytes of a write in which its request line must end. */
const maxRequestLineLength = 65_536

export class RequestGuard {
  /** The entries of `accept` that name a host to which an unsafe request has gone. */
  readonly usedEntries: Set<string> = new Set()
  readonly #accept: readonly string[]
  readonly #destinations: WeakMap<Socket, Destination> = new WeakMap()
  /** The method of the request for which undici is connecting in this tick, if it is unsafe. */
  #undiciMethod: string | undefined
  #refusal: UserError | undefined

  /** @param accept the option `accept`. Only a string names a host, since a pattern for findings could match one by accident. */
  constructor(accept: readonly (string | RegExp)[] = []) {
    this.#accept = accept.filter((entry) => typeof entry === 'string')
  }

  /** Installs the guard until `patches` is restored. It must precede the adapters, which identify clients by the frames above their patches. */
  install(patches: Patches): void {
    this.#watchSockets(patches)
    const guard = this
    patches.replace(findRequestPrototype(), 'onSocket', (original) => {
      return function onSocket(this: ClientRequest, ...args: [Socket]): void {
        original.apply(this, args)
        if (args[0] instanceof Socket) guard.#noteMethod(args[0], this.method)
      }
    })
    // Bun and Deno have no sockets behind their `fetch` and their HTTP/2 sessions.
    if (probeHost().hasAsyncHooks) {
      this.#watchUndici(patches)
      this.#watchHttp2(patches)
    } else guardFetch(patches, ([input, init]) => this.#inspectFetch(input, Object(init).method))
  }

  /** @throws UserError `bad-option` if a request has been refused, which the application may have hidden by catching the error */
  throwIfRefused(): void {
    if (this.#refusal !== undefined) throw this.#refusal
  }

  #watchSockets(patches: Patches): void {
    const guard = this
    patches.interpose(Socket.prototype, 'connect', (original) => {
      return function connect(this: Socket, ...args: unknown[]): Socket {
        guard.#noteConnect(this, args)
        return Reflect.apply(original, this, args)
      }
    })
    // This shows the requests on open connections, and those that a mock relays.
    patches.replace(Socket.prototype, 'write', (original) => {
      return function write(this: Socket, ...args: unknown[]): boolean {
        const [, method, target = ''] = findRequestLine(args[0]) ?? []
        if (method === 'CONNECT') guard.#findDestination(this).tunnel = `http://${target}`
        else if (method !== undefined) guard.#noteRequest(this, method, target)
        return Reflect.apply(original, this, args)
      }
    })
  }

  /** Watches the requests of undici, which writes them only once it has connected. */
  #watchUndici(patches: Patches): void {
    const unsent = new Set<UndiciRequest>()
    listenToUndici<{ request: UndiciRequest }>(patches, 'request:create', ({ request }) => {
      if (!isSafeMethod(request.method)) unsent.add(request)
    })
    for (const name of ['client:sendHeaders', 'request:error'])
      listenToUndici<{ request: UndiciRequest }>(patches, name, ({ request }) => unsent.delete(request))
    listenToUndici<{ connectParams: Pick<URL, 'protocol' | 'host'> }>(patches, 'client:beforeConnect', ({ connectParams }) => {
      const wanted = `${connectParams.protocol}//${connectParams.host}`
      this.#undiciMethod = [...unsent].find(({ origin }) => String(origin).replace(/\/$/, '') === wanted)?.method
      queueMicrotask(() => {
        this.#undiciMethod = undefined
      })
    })
  }

  #watchHttp2(patches: Patches): void {
    const guard = this
    patches.replace(findSessionPrototype(), 'request', (original) => {
      return function request(this: ClientHttp2Session, ...args: Parameters<ClientHttp2Session['request']>) {
        const [headers] = args
        const method = Array.isArray(headers) ? headers[headers.indexOf(':method') + 1] : headers?.[':method']
        // A session exposes its socket through a proxy that forbids `destroy`, but binds other methods to the socket itself.
        const socket = this.socket?.valueOf()
        const isOpen = socket instanceof Socket && !socket.destroyed
        if (isOpen && /^[a-z-]+$/i.test(String(method ?? ''))) guard.#noteRequest(socket, String(method), '')
        if (isOpen && socket.destroyed) guard.throwIfRefused()
        return original.apply(this, args)
      }
    })
  }

  #noteConnect(socket: Socket, args: readonly unknown[]): void {
    const target = parseTarget(args)
    if (target === undefined || !('host' in target)) return
    const destination = this.#findDestination(socket)
    destination.addresses.splice(0, Number.POSITIVE_INFINITY, ...(isIP(target.host) ? [target.host] : []))
    destination.port = Number(target.port)
    if (this.#undiciMethod !== undefined) destination.method = this.#undiciMethod
    this.#undiciMethod = undefined
    // The caller of `connect` goes on to use the socket's handle, so the socket must outlast this call.
    process.nextTick(() => this.#inspect(socket))
  }

  /** Inspects a request that is about to be written, and the host to which a proxy would forward it. */
  #noteRequest(socket: Socket, method: string, target: string): void {
    this.#noteMethod(socket, method)
    if (isSafeMethod(method) || socket.destroyed || isMockSocket(socket) || connectsLazily(socket)) return
    // TLS in a tunnel wraps the socket to the proxy, and also names the host if the tunnel is older than the search.
    const { _parent: carrier, servername } = socket as { _parent?: Socket | null; servername?: unknown }
    const { tunnel = carrier && servername ? `http://${servername}` : '', port } = this.#findDestination(carrier ?? socket)
    const url = [tunnel, target].find((one) => /^https?:/i.test(one) && URL.canParse(one))
    if (url === undefined || isOwnPort((carrier ?? socket).remotePort ?? port)) return
    const refusal = this.#inspectName(url, method, ' through a proxy')
    if (refusal !== undefined) socket.on('error', () => {}).destroy(refusal)
  }

  #inspectFetch(input: unknown, givenMethod: string | undefined): UserError | undefined {
    const request = input instanceof Request ? input : { url: String(input), method: 'GET' }
    const method = (givenMethod ?? request.method).toUpperCase()
    return isSafeMethod(method) || !URL.canParse(request.url) ? undefined : this.#inspectName(request.url, method, '')
  }

  /** Returns the refusal of an unsafe request whose addresses are unknown, if its host may be public. */
  #inspectName(url: string, method: string, route: string): UserError | undefined {
    const host = new URL(url).hostname.replace(/^\[(.*)\]$/, '$1')
    if (this.#isAccepted(host) || !(isIP(host) ? isPublicAddress(host) : isPublicName(host))) return undefined
    return this.#refuse(method, host, `${route}, because that may be a public host`)
  }

  #noteMethod(socket: Socket, method: string): void {
    if (isSafeMethod(method)) return
    this.#findDestination(socket).method = method
    this.#inspect(socket)
  }

  #findDestination(socket: Socket): Destination {
    return getOrMake(this.#destinations, socket, () => {
      const addresses: string[] = []
      socket.on('lookup', (error, address) => {
        if (!error && isIP(address)) addresses.push(address)
        this.#inspect(socket)
      })
      // A socket that wraps another, as one for TLS may, reveals its address only now.
      socket.prependListener('connect', () => this.#inspect(socket))
      return { addresses }
    })
  }

  /** Destroys a socket if it is known to carry an unsafe request to a public address that `accept` does not allow. */
  #inspect(socket: Socket): void {
    const { method, addresses } = this.#findDestination(socket)
    // A mock passes requests through a second socket.
    if (method === undefined || socket.destroyed || isMockSocket(socket) || connectsLazily(socket)) return
    const known = socket.remoteAddress === undefined ? addresses : [socket.remoteAddress]
    const address = known.find(isPublicAddress)
    const host: string = (Reflect.get(socket, '_host') || address || known[0] || '').toLowerCase()
    if (this.#isAccepted(host) || address === undefined) return
    const reason = `${host === address ? '' : ` (${address})`}, because that is a public address`
    socket.on('error', () => {}).destroy(this.#refuse(method, host, reason))
  }

  #isAccepted(host: string): boolean {
    const entry = this.#accept.find((one) => one.toLowerCase().replace(/^\[(.*)\]$/, '$1') === host)
    if (entry !== undefined) this.usedEntries.add(entry)
    return entry !== undefined
  }

  #refuse(method: string, host: string, reason: string): UserError {
    const error = badOption(
      `the search refused to send a ${method} request to ${host}${reason} and every request is repeated hundreds of times; mock the service, or allow it with accept: ['${host}']`,
    )
    this.#refusal ??= error
    return error
  }
}

/** Returns whether a server of this process listens on a port. Such a proxy is a mock, and the guard sees any request that it makes. */
function isOwnPort(port: number | undefined): boolean {
  const handles: unknown[] = Reflect.get(process, '_getActiveHandles')?.() ?? []
  return port !== undefined && handles.some((handle) => handle instanceof Server && Object(handle.address()).port === port)
}

/** Matches the line of the HTTP/1 request with which the chunk of a write begins, if any. */
function findRequestLine(chunk: unknown): RegExpExecArray | null {
  if (typeof chunk === 'string') return requestLine.exec(chunk)
  if (!Buffer.isBuffer(chunk) || !/^[A-Z]{2}/.test(chunk.toString('latin1', 0, 2))) return null
  return requestLine.exec(chunk.toString('latin1', 0, maxRequestLineLength))
}

let sessionPrototype: ClientHttp2Session | undefined

/** Returns the prototype of HTTP/2 client sessions. Node does not export it, so this creates a session on a stream that leads nowhere. */
function findSessionPrototype(): ClientHttp2Session {
  if (sessionPrototype !== undefined) return sessionPrototype
  const createConnection = (): Duplex => new Duplex({ read: () => {}, write: (_chunk, _encoding, done) => done() })
  const session = connectHttp2('http://localhost', { createConnection }).on('error', () => {})
  session.destroy()
  sessionPrototype = Object.getPrototypeOf(session) as ClientHttp2Session
  return sessionPrototype
}
