/** Adapts the sockets of `@mswjs/interceptors`, through which nock and msw answer the requests of `node:http`. */
import type { EventEmitter } from 'node:events'
import type { Socket } from 'node:net'
import type { Patches } from '../../../runtime/patches.ts'
import { runInContext, runOutside } from '../../scheduler/context.ts'
import type { RunCall } from '../../scheduler/run.ts'

/** Names the requests of an unsupported mock in the list of uncontrolled I/O. */
export const unknownMockRequests = 'HTTP requests that a mock of node:http answers'

/** The socket of nock 14 and msw 2. */
export interface MockSocket extends Socket {
  /** Runs the mock's handlers. */
  onRequest(event: unknown): void
  /** Opens `originalSocket`, and relays the request and its response. */
  passthrough(): void
  readonly originalSocket?: Socket
}

interface MockObserver {
  /** Receives each part of the request. None reaches the mock until a `flush` is called. */
  onWrite(bytes: Buffer, flush: () => void): void
  /** Called if the mock leaves the request to a real server. */
  onPassthrough(real: Socket): void
}

export function isMockSocket(socket: Socket): socket is MockSocket {
  return 'passthrough' in socket && 'onRequest' in socket
}

/** Whether nock 15 or msw 3 has patched a real socket. It then behaves like one to a server, but connects only after its first write. */
export function connectsLazily(socket: Socket): boolean {
  return Object.hasOwn(socket, '_writeGeneric')
}

/**
 * Sends the first word of a held-back request to the mock of a socket that connects lazily (see `connectsLazily`). The mock takes a silent
 * client for one of another protocol, and would connect it to the real host, even if real connections are disabled.
 */
export function announceRequest(patches: Patches, socket: Socket, method: string): void {
  const writeEvent = 'internal:write'
  const prefix = Buffer.from(`${method} `)
  let state: 'silent' | 'announced' | 'sent' = 'silent'
  const emit: EventEmitter['emit'] = socket.emit.bind(socket)
  patches.replace(socket as EventEmitter, 'emit', () => (event, ...args) => {
    if (event !== writeEvent) return emit(event, ...args)
    const seenLength = state === 'announced' ? prefix.length : 0
    state = 'sent'
    return emit(event, toBytes(args[0], args[1]).subarray(seenLength))
  })
  const announce = (): void => {
    if (state !== 'silent') return
    if (runOutside(() => emit(writeEvent, prefix))) state = 'announced'
    else socket.once('newListener', () => process.nextTick(announce))
  }
  announce()
}

export function watchMockSocket(patches: Patches, socket: MockSocket, call: RunCall, observer: MockObserver): void {
  // The handlers run like a controlled function: their timers are virtual, and the run waits for the real ones of nock.
  const context = { call, onRealIo: () => call.run.addUnknownIo('the real I/O of an HTTP mock') }
  patches.replace(socket, 'onRequest', (original) => (event) => runInContext(context, () => original.call(socket, event)))

  // The mock overrides `write`, and so lacks the queue of a stream.
  const queued: unknown[][] = []
  patches.replace(socket, 'write', (original) => (chunk: string | Uint8Array, ...rest: unknown[]) => {
    queued.push([chunk, ...rest])
    observer.onWrite(toBytes(chunk, rest[0]), () => {
      for (const args of queued.splice(0)) if (!socket.destroyed) runOutside(() => Reflect.apply(original, socket, args))
    })
    return true
  })

  patches.replace(socket, 'passthrough', (original) => () => {
    runOutside(() => original.call(socket))
    if (socket.originalSocket !== undefined) observer.onPassthrough(socket.originalSocket)
  })
}

/** Converts a chunk and its encoding, as passed to a stream's `write` or `push`, to bytes. */
export function toBytes(chunk: string | Uint8Array, encoding: unknown): Buffer {
  if (typeof chunk === 'string') return Buffer.from(chunk, typeof encoding === 'string' ? (encoding as BufferEncoding) : 'utf8')
  return Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength)
}
