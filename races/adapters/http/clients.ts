/** Notices the requests of `node:http` and of undici, which implements `fetch`, and the sockets on which they are sent. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type { EventEmitter } from 'node:events'
import { Agent, ClientRequest, type IncomingMessage } from 'node:http'
import { Socket } from 'node:net'
import { probeHost } from '../../../runtime/host.ts'
import type { Patches } from '../../../runtime/patches.ts'
import { type CallContext, currentContext, runInContext, runOutside } from '../../scheduler/context.ts'
import { bindEvents } from './bind-events.ts'
import type { HttpExchange } from './exchange.ts'
import { unknownMockRequests } from './mock-socket.ts'
import { virtualizeTimeout } from './request-timeout.ts'

/** Begins an exchange for a request that the running code is creating, unless the request must run directly. */
type ExchangeFactory = () => HttpExchange | undefined

/** Returns a listener for the socket of a request that the running code is creating and that runs directly, if that socket matters. */
type DirectRequestWatcher = () => ((socket: Socket) => void) | undefined

interface UndiciMessage {
  readonly request: { readonly method: string; body: unknown }
  readonly socket: Socket
}

export function watchHttpClients(patches: Patches, begin: ExchangeFactory, watchDirect: DirectRequestWatcher): void {
  watchNodeClient(patches, begin, watchDirect)
  // Bun imitates the channels of undici, but has no sockets behind them.
  if (probeHost().hasAsyncHooks) watchUndici(patches, begin, watchDirect)
}

/**
 * Begins an exchange for each request of `node:http`. It patches prototypes, because libraries keep their own references to `http.request`.
 */
function watchNodeClient(patches: Patches, begin: ExchangeFactory, watchDirect: DirectRequestWatcher): void {
  const exchanges = new WeakMap<ClientRequest, HttpExchange | undefined>()
  const track = (request: ClientRequest): HttpExchange | undefined => {
    if (exchanges.has(request)) return exchanges.get(request)
    const exchange = begin()
    exchanges.set(request, exchange)
    if (exchange === undefined) {
      const onSocket = watchDirect()
      if (onSocket !== undefined) request.prependOnceListener('socket', onSocket)
      return undefined
    }
    bindEvents(request, exchange.context)
    virtualizeTimeout(request, exchange.context)
    request.prependListener('response', (response: IncomingMessage) => bindEvents(response, exchange.context))
    // The application need not expect the error with which the end of a run closes its request.
    exchange.onCancel = () => request.on('error', () => {})
    return exchange
  }
  patches.interpose(Agent.prototype as Agent & { addRequest(request: ClientRequest, options: object): void }, 'addRequest', (original) => {
    return function addRequest(this: Agent, request: ClientRequest, options: object): void {
      if (track(request) === undefined) original.call(this, request, options)
      // The agent's connections outlive the call, and the exchange waits for them itself. The timeout is now virtual.
      else runOutside(() => original.call(this, request, { ...options, timeout: undefined }))
    }
  })
  const prototype = findRequestPrototype()
  patches.replace(prototype, 'onSocket', (original) => {
    return function onSocket(this: ClientRequest, ...args: [Socket]): void {
      track(this)?.attach(args[0])
      original.apply(this, args)
    }
  })
  // nock 13 uses neither an agent nor `onSocket`, and emits the events of a request itself.
  patches.replace(prototype as EventEmitter, 'emit', (original) => {
    return function emit(this: ClientRequest, event: string | symbol, ...args: unknown[]): boolean {
      const context = event === 'socket' && !exchanges.has(this) ? currentContext() : undefined
      // A function that the user has marked is one operation.
      if (context?.onRealIo === undefined) context?.call.run.addUncontrolled(unknownMockRequests)
      return original.call(this, event, ...args)
    }
  })
}

/** Returns the prototype of Node's own requests. nock replaces the exported class with a subclass, which `http.request` does not use. */
export function findRequestPrototype(): ClientRequest {
  let { prototype } = ClientRequest
  while (!Object.hasOwn(prototype, 'onSocket')) prototype = Object.getPrototypeOf(prototype)
  return prototype
}

/** Subscribes to a diagnostics channel of undici until `patches` is restored. */
export function listenToUndici<Message>(patches: Patches, name: string, listener: (message: Message) => void): void {
  subscribe(`undici:${name}`, listener as (message: unknown) => void)
  patches.onRestore(() => unsubscribe(`undici:${name}`, listener as (message: unknown) => void))
}

/**
 * Begins an exchange for each request of undici. It uses diagnostics channels, which work for every copy of undici and every saved
 * reference to `fetch`.
 */
function watchUndici(patches: Patches, begin: ExchangeFactory, watchDirect: DirectRequestWatcher): void {
  const exchanges = new WeakMap<object, HttpExchange>()
  const socketListeners = new WeakMap<object, ReturnType<DirectRequestWatcher>>()
  const listen = (name: string, listener: (message: UndiciMessage) => void): void => listenToUndici(patches, name, listener)
  listen('request:create', ({ request }) => {
    // A tunnel through a proxy is part of the connection for which another exchange waits.
    const exchange = request.method === 'CONNECT' ? undefined : begin()
    socketListeners.set(request, exchange === undefined ? watchDirect() : (socket) => exchange.attach(socket))
    if (exchange === undefined) return
    exchanges.set(request, exchange)
    exchange.awaitsSocket = true
    bindGenerator(request.body, exchange.context)
  })
  listen('client:sendHeaders', ({ request, socket }) => socketListeners.get(request)?.(socket))
  listen('request:error', ({ request }) => exchanges.get(request)?.attach(undefined))

  // Undici connects in the tick in which it announces that. Its connections outlive the call, like those of an agent.
  let isUndiciConnecting = false
  listen('client:beforeConnect', () => {
    isUndiciConnecting = true
    queueMicrotask(() => {
      isUndiciConnecting = false
    })
  })
  patches.interpose(Socket.prototype, 'connect', (original) => {
    return function connect(this: Socket, ...args: unknown[]): Socket {
      const proceed = (): Socket => Reflect.apply(original, this, args)
      if (!isUndiciConnecting) return proceed()
      isUndiciConnecting = false
      return runOutside(proceed)
    }
  })
}

/**
 * Makes the generator of a request body run in the context of the call that sent the request. `fetch` passes a body as a generator, which
 * pulls from the application's stream in the context of the connection.
 */
function bindGenerator(body: unknown, context: CallContext): void {
  const generator = body as Partial<AsyncGenerator> | null
  const next = generator?.next?.bind(generator)
  if (generator !== null && next !== undefined) generator.next = () => runInContext(context, next)
}
