/**
 * Connects `fetch`, the global `WebSocket` and the `undici` package to the simulated sockets. They all send their requests through undici's
 * global dispatcher. The real one shares its connections and timers within the process, so nodes get one that uses `node:http`, with the
 * same time limits and errors.
 */
import http from 'node:http'
import https from 'node:https'
import type { Socket } from 'node:net'
import { stringify } from 'node:querystring'
import { types } from 'node:util'
import { runInThisContext } from 'node:vm'
import { getOrMake } from '../../core/get-or-make.ts'
import type { Patches } from '../../runtime/patches.ts'
import type { Incarnation } from '../engine/simulator.ts'
import { currentNode } from './context.ts'
import { recordWriter } from './http.ts'

/** Node's `fetch` reads this object, which under Jest is not that of the test. */
const realGlobal: typeof globalThis = runInThisContext('globalThis')
const dispatcherKeys = [Symbol.for('undici.globalDispatcher.1'), Symbol.for('undici.globalDispatcher.2')] as const
/** The defaults of undici. */
const limitsMs = { Connect: 10_000, Headers: 300_000, Body: 300_000 } as const
const agentOptions = { keepAlive: true, keepAliveMsecs: 60_000, timeout: 4000 } as const
const agents = new WeakMap<Incarnation, http.Agent>()

type Chunk = string | Uint8Array
type HeaderValue = string | string[] | undefined

interface DispatchOptions {
  readonly origin: string | URL
  readonly path: string
  readonly method: string
  readonly query?: Record<string, string>
  /** An array alternates between names and values. */
  readonly headers?: Record<string, HeaderValue> | string[] | Iterable<[string, HeaderValue]> | null
  readonly body?: Chunk | AsyncIterable<Chunk> | null
  readonly upgrade?: string
  readonly headersTimeout?: number
  readonly bodyTimeout?: number
}

interface Controller {
  rawHeaders: Buffer[]
  abort(reason?: Error): void
  pause(): void
  resume(): void
}

/** The receiver of a response, up to undici 7. */
interface LegacyHandler {
  onConnect(abort: Controller['abort']): void
  onHeaders(status: number, rawHeaders: Buffer[], resume: () => void, statusText: string): void
  onUpgrade(status: number, rawHeaders: Buffer[], socket: Socket): void
  onData(chunk: Buffer): void
  onComplete(rawTrailers: Buffer[]): void
  onError(error: Error): void
}

/** The receiver of a response, since undici 7. */
interface Handler {
  onRequestStart(controller: Controller): void
  onResponseStart?(controller: Controller, status: number, headers: object, statusText: string): void
  onRequestUpgrade?(controller: Controller, status: number, headers: object, socket: Socket): void
  onResponseData?(controller: Controller, chunk: Buffer): void
  onResponseEnd?(controller: Controller, trailers: object): void
  onResponseError?(controller: Controller, error: Error): void
}

/** Returns a function to call before each event, which keeps a node's `setGlobalDispatcher` from affecting the other nodes and runs. */
export function simulateFetch(patches: Patches): (node: Incarnation) => void {
  // Node loads undici on first use, which must not happen inside a node.
  void realGlobal.Response
  const fallback = Reflect.get(realGlobal, dispatcherKeys[0]) ?? {}
  const globals = [...new Set([realGlobal, globalThis])] as object[] as Record<symbol, object | undefined>[]
  const slots = globals.flatMap((global) =>
    dispatcherKeys.map((key) => {
      const original = global[key]
      const simulated = divertDispatcher(original ?? fallback)
      // The property is not configurable, so it can only be assigned.
      global[key] = simulated
      patches.onRestore(() => Reflect.set(global, key, original))
      return { global, key, simulated, byNode: new WeakMap<Incarnation, object | undefined>() }
    }),
  )
  let previous: Incarnation | undefined
  return (node) => {
    if (node === previous) return
    for (const { global, key, simulated, byNode } of slots) {
      const current = global[key]
      if (current !== simulated && previous !== undefined) byNode.set(previous, current)
      const next = byNode.get(node) ?? simulated
      if (next !== current) global[key] = next
    }
    previous = node
  }
}

/** Returns a dispatcher that is simulated for nodes, and `real` for any other code. */
function divertDispatcher(real: object): object {
  return new Proxy(real, {
    get(_, key): unknown {
      const node = currentNode()
      if (node !== undefined && key === 'dispatch')
        return (options: DispatchOptions, handler: Handler | LegacyHandler): boolean => {
          new Exchange(currentNode() ?? node, options, 'onRequestStart' in handler ? handler : adaptHandler(handler)).start()
          return true
        }
      const member = Reflect.get(real, key)
      return node === undefined && typeof member === 'function' && key !== 'constructor' ? member.bind(real) : member
    },
  })
}

function adaptHandler(legacy: LegacyHandler): Handler {
  return {
    onRequestStart: ({ abort }) => legacy.onConnect(abort),
    onResponseStart: ({ rawHeaders, resume }, status, _, statusText) => legacy.onHeaders(status, rawHeaders, resume, statusText),
    onRequestUpgrade: ({ rawHeaders }, status, _, socket) => legacy.onUpgrade(status, rawHeaders, socket),
    onResponseData: (_, chunk) => legacy.onData(chunk),
    onResponseEnd: () => legacy.onComplete([]),
    onResponseError: (_, error) => legacy.onError(error),
  }
}

/** One request and its response. */
class Exchange {
  readonly #node: Incarnation
  readonly #options: DispatchOptions
  readonly #handler: Handler
  readonly #controller: Controller = {
    rawHeaders: [],
    abort: (reason = createUndiciError('AbortError', 'UND_ERR_ABORTED', 'Request aborted')) => {
      // The garbage collector aborts unread responses, outside any node and at times that do not repeat.
      if (currentNode()?.simulator === this.#node.simulator) this.#fail(reason)
    },
    pause: () => {},
    resume: () => {},
  }
  #request: http.ClientRequest | undefined
  #cancelTimeout: (() => void) | undefined
  #isOver = false

  constructor(node: Incarnation, options: DispatchOptions, handler: Handler) {
    this.#node = node
    this.#options = options
    this.#handler = handler
  }

  start(): void {
    this.#handler.onRequestStart(this.#controller)
    if (!this.#isOver) this.#send().catch((error) => this.#fail(error))
  }

  async #send(): Promise<void> {
    const { origin, method, query, headers, body, upgrade, headersTimeout } = this.#options
    const url = new URL(origin)
    const path = query ? `${this.#options.path}?${stringify(query)}` : this.#options.path
    // The sandbox refuses the TLS connection by name.
    const request =
      url.protocol === 'https:'
        ? https.request(url, { agent: false })
        : http.request(url, { method, path, agent: getOrMake(agents, this.#node, () => new http.Agent(agentOptions)) })
    this.#request = request
    // A body is written only after the caller of `fetch` has left the stack.
    recordWriter(this.#node, request)
    request.on('error', (error) => this.#fail(translateError(error)))
    request.on('response', (response) => this.#receive(response))
    request.on('upgrade', (response, socket, head) => this.#upgrade(response, socket, head))
    request.on('socket', (socket) => {
      const awaitHeaders = (): void => this.#limit('Headers', headersTimeout)
      if (socket.connecting) socket.once('connect', awaitHeaders)
      else awaitHeaders()
    })
    this.#limit('Connect')
    for (const [name, value] of listHeaders(headers)) if (value !== undefined) request.setHeader(name, value)
    if (upgrade) request.setHeader('connection', 'upgrade').setHeader('upgrade', upgrade)
    if (!body || typeof body === 'string' || types.isUint8Array(body)) {
      request.end(body)
      return
    }
    if (!request.hasHeader('content-length')) request.setHeader('transfer-encoding', 'chunked')
    for await (const chunk of body) {
      if (request.destroyed) return
      request.write(chunk)
    }
    request.end()
  }

  #receive(response: http.IncomingMessage): void {
    const { statusCode = 0, statusMessage = '', headers } = response
    const { bodyTimeout } = this.#options
    this.#limit('Body', bodyTimeout)
    response.on('error', (error) => this.#fail(translateError(error)))
    response.on('data', (chunk: Buffer) => {
      this.#limit('Body', bodyTimeout)
      if (!this.#isOver) this.#handler.onResponseData?.(this.#controller, chunk)
    })
    response.on('end', () => {
      if (this.#finish()) this.#handler.onResponseEnd?.(this.#controller, response.trailers)
    })
    this.#controller.rawHeaders = encodeHeaders(response)
    this.#handler.onResponseStart?.(this.#controller, statusCode, headers, statusMessage)
  }

  #upgrade(response: http.IncomingMessage, socket: Socket, head: Buffer): void {
    this.#finish()
    socket.setTimeout(0)
    if (head.length > 0) socket.unshift(head)
    this.#controller.rawHeaders = encodeHeaders(response)
    this.#handler.onRequestUpgrade?.(this.#controller, response.statusCode ?? 0, response.headers, socket)
  }

  /** Replaces the current time limit with that of a phase. A limit of 0 is none. */
  #limit(phase: keyof typeof limitsMs, limitMs: number = limitsMs[phase]): void {
    this.#cancelTimeout?.()
    if (this.#isOver || !limitMs) return
    this.#cancelTimeout = this.#node.startSystemTimer(limitMs, `${phase.toLowerCase()} timeout of fetch`, () =>
      this.#fail(createUndiciError(`${phase}TimeoutError`, `UND_ERR_${phase.toUpperCase()}_TIMEOUT`, `${phase} Timeout Error`)),
    )
  }

  /** Ends the exchange, and returns false if it had ended already. */
  #finish(): boolean {
    if (this.#isOver) return false
    this.#isOver = true
    this.#cancelTimeout?.()
    return true
  }

  #fail(error: Error): void {
    if (!this.#finish()) return
    this.#request?.destroy()
    this.#handler.onResponseError?.(this.#controller, error)
  }
}

function listHeaders(headers: DispatchOptions['headers']): Iterable<[string, HeaderValue]> {
  if (!headers) return []
  if (Array.isArray(headers)) return headers.flatMap((name, i): [string, HeaderValue][] => (i % 2 === 0 ? [[name, headers[i + 1]]] : []))
  return Symbol.iterator in headers ? headers : Object.entries(headers)
}

function encodeHeaders({ rawHeaders }: http.IncomingMessage): Buffer[] {
  return rawHeaders.map((text) => Buffer.from(text, 'latin1'))
}

/** `node:http` reports an early end of the stream as a reset without a system call, for which undici has an error of its own. */
function translateError(error: NodeJS.ErrnoException): Error {
  const isEarlyEnd = error.code === 'ECONNRESET' && error.syscall === undefined
  return isEarlyEnd ? createUndiciError('SocketError', 'UND_ERR_SOCKET', 'other side closed') : error
}

/** The symbols make `instanceof` work with the classes of the `undici` package. */
function createUndiciError(name: string, code: string, message: string): Error {
  const brands = { [Symbol.for('undici.error.UND_ERR')]: true, [Symbol.for(`undici.error.${code}`)]: true }
  return Object.assign(new realGlobal.Error(message), { name, code }, brands)
}
