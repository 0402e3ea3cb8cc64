/** Finds the connections of database clients among all sockets of the process, and hands each to its protocol. */

import { Socket } from 'node:net'
import { listCallerFiles } from '../../../runtime/caller-files.ts'
import type { Patches } from '../../../runtime/patches.ts'
import type { SearchCancellation } from '../../scheduler/cancellation.ts'
import { currentCall, currentContext } from '../../scheduler/context.ts'
import { hasRole } from '../../scheduler/libraries.ts'
import { controlledSockets } from '../../scheduler/real-io.ts'
import type { Run } from '../../scheduler/run.ts'
import type { AdapterEnvironment, AdapterSession, RaceAdapter } from '../adapter.ts'
import { connectsLazily } from '../http/mock-socket.ts'
import { Openings } from './openings.ts'
import type { WireAdapter, WireAddress, WireProtocol } from './protocol.ts'
import { type TapHost, TappedSocket } from './tapped-socket.ts'

/** Maps each socket to the address that it was told to connect to. A Unix socket does not reveal that later. */
const targets = new WeakMap<Socket, WireAddress>()

/** Returns an adapter for each protocol, and last the one for the sockets that they share. */
export function adaptProtocols(adapters: readonly WireAdapter[]): RaceAdapter[] {
  const protocols = new WeakMap<AdapterEnvironment, WireProtocol[]>()
  const register = (adapter: WireAdapter) => (environment: AdapterEnvironment) => {
    const protocol = adapter(environment)
    protocols.set(environment, [...(protocols.get(environment) ?? []), protocol])
    return protocol
  }
  return [...adapters.map(register), (environment) => new SocketLayer(environment, protocols.get(environment) ?? [])]
}

class SocketLayer implements AdapterSession, TapHost {
  readonly cancellation: SearchCancellation
  run: Run | undefined
  readonly #patches: Patches
  readonly #protocols: readonly WireProtocol[]
  readonly #taps: Map<Socket, TappedSocket> = new Map()
  readonly #ignored: WeakSet<Socket> = new WeakSet()
  readonly #openings: Openings = new Openings(() => this.run?.io.wake())
  readonly #write: Socket['write'] = Socket.prototype.write

  constructor({ patches, cancellation }: AdapterEnvironment, protocols: readonly WireProtocol[]) {
    this.cancellation = cancellation
    this.#patches = patches
    this.#protocols = protocols
    const layer = this
    patches.onRestore(() => {
      this.#openings.close()
      for (const tap of this.#taps.values()) tap.release()
    })
    patches.replace(Socket.prototype, 'write', (original) => {
      return function write(this: Socket, ...args: unknown[]): boolean {
        const [chunk, encoding] = args
        const toBytes = (): Buffer =>
          typeof chunk === 'string' ? Buffer.from(chunk, typeof encoding === 'string' ? (encoding as 'utf8') : 'utf8') : toBuffer(chunk)
        const tap = layer.#taps.get(this) ?? layer.#recognize(this, toBytes, write)
        if (tap === undefined || !this.writable) return Reflect.apply(original, this, args)
        tap.write(toBytes())
        const done = args.at(-1)
        if (typeof done === 'function') process.nextTick(done, null)
        return true
      }
    })
    patches.interpose(Socket.prototype, 'connect', (original) => {
      return function connect(this: Socket, ...args: unknown[]): Socket {
        const proceed = (): Socket => Reflect.apply(original, this, args)
        const callers = listCallerFiles(connect, 6)
        const target = parseTarget(args)
        if (target === undefined || callers.some((file) => hasRole(file, 'patchedClient'))) return proceed()
        targets.set(this, target)
        const isDatabase = callers.some((file) => hasRole(file, 'wireClient'))
        const call = currentCall()
        if (call !== undefined)
          return layer.#openings.connect(this, Object.values(target).join(':'), currentContext() ?? { call }, isDatabase, proceed)
        if (isDatabase) layer.#openings.expect(this)
        return proceed()
      }
    })
  }

  async beginRun(run: Run): Promise<void> {
    this.run = run
    run.io.holdWhenever(() => this.#openings.isBusy, 'a new connection')
    run.io.holdWhenever(() => [...this.#taps.values()].some(({ isBusy }) => isBusy), 'a request to a database')
  }

  async endRun(run: Run): Promise<void> {
    for (const tap of this.#taps.values()) tap.endRun(run)
  }

  write(socket: Socket, bytes: Buffer): void {
    if (socket.writable) Reflect.apply(this.#write, socket, [bytes])
  }

  expectTls(socket: Socket): void {
    this.#openings.expect(socket)
  }

  adopt(socket: Socket): TappedSocket {
    // The next exchange reports a lost connection.
    socket.on('error', () => {})
    // Unlike `resume`, a listener also tells a mock of sockets that the server may speak first.
    socket.on('data', () => {})
    return this.#tap(socket.setNoDelay())
  }

  #recognize(socket: Socket, toBytes: () => Buffer, write: (...args: never[]) => unknown): TappedSocket | undefined {
    if (this.#ignored.has(socket)) return undefined
    const bytes = controlledSockets.has(socket) || !isClient(socket) ? undefined : toBytes()
    if (bytes?.length === 0) return undefined
    const callers = bytes === undefined ? [] : listCallerFiles(write, 3)
    const isRelay = !connectsLazily(socket) && callers.some((file) => hasRole(file, 'socketMock'))
    if (isRelay) controlledSockets.add(socket)
    const isForeign =
      isRelay ||
      bytes === undefined ||
      /^[A-Z]+ \S+ HTTP\//.test(bytes.toString('latin1', 0, 8192)) ||
      callers.some((file) => hasRole(file, 'patchedClient'))
    if (isForeign) this.#ignored.add(socket)
    const protocol = isForeign ? undefined : this.#protocols.find((one) => one.recognize(bytes))
    this.#openings.settle(socket, isRelay || protocol !== undefined)
    if (protocol === undefined) return undefined
    const tap = this.#tap(socket)
    tap.attach(protocol.accept(tap))
    return tap
  }

  #tap(socket: Socket): TappedSocket {
    const { remoteAddress: host, remotePort: port } = socket
    const target = targets.get(socket) ?? targets.get(Reflect.get(socket, '_parent'))
    const tap = new TappedSocket(socket, host === undefined || port === undefined ? target : { host, port }, this)
    this.#taps.set(socket, tap)
    // A client may remove all listeners of a socket, or connect it again.
    this.#patches.replace(socket, 'emit', (emit) => (event: string | symbol, ...args: unknown[]) => {
      if (event === 'close' && socket.destroyed && this.#taps.delete(socket)) tap.release()
      return Reflect.apply(emit, socket, [event, ...args])
    })
    return tap
  }
}

/** Returns false for the sockets of servers, of the standard streams, and of proxies in this process. */
function isClient(socket: Socket): boolean {
  const { server, _isStdio, _readableState } = socket as { server?: unknown; _isStdio?: boolean; _readableState?: { pipes: unknown[] } }
  return !server && !_isStdio && !_readableState?.pipes.some((destination) => destination instanceof Socket)
}

function toBuffer(chunk: unknown): Buffer {
  return ArrayBuffer.isView(chunk) ? Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength) : Buffer.alloc(0)
}

/** Extracts the address from the arguments of a socket's `connect`. `net.connect` passes its normalized arguments as an array. */
export function parseTarget(args: readonly unknown[]): WireAddress | undefined {
  const [first, second] = args.flat()
  const positional =
    typeof first === 'string' && Number.isNaN(Number(first))
      ? { path: first }
      : { port: first, host: typeof second === 'string' ? second : undefined }
  const { path, host, port } = (typeof first === 'object' ? (first ?? {}) : positional) as Record<string, unknown>
  if (typeof path === 'string' && path !== '') return { path }
  return port === undefined ? undefined : { host: String(host ?? 'localhost'), port: Number(port) }
}
