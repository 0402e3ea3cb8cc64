/** The interface between the socket layer and a database protocol. */
import type { RunCall } from '../../scheduler/run.ts'
import type { AdapterEnvironment, AdapterSession } from '../adapter.ts'

/**
 * Returns the length of the first message in `bytes`, or 0 if it is incomplete. It is called again, with the same start, whenever more
 * bytes have arrived.
 */
export type Measure = (bytes: Buffer) => number

/** Creates the state of a protocol for one search. */
export type WireAdapter = (environment: AdapterEnvironment) => WireProtocol

export interface WireProtocol extends AdapterSession {
  /**
   * Returns whether a write of a client begins with a request of this protocol. The connection may be older than the search, so this
   * need not be its first request.
   */
  recognize(bytes: Buffer): boolean
  /** Takes over a connection, starting with the write that was recognized. */
  accept(wire: Wire): WireHandler
}

/** The state of a protocol for one connection. */
export interface WireHandler {
  readonly measureRequest: Measure
  /**
   * Resolves to the bytes that the client gets, which may be none. They are delivered in the order of the requests. It is called within
   * the client's write and in the context of `request.call`, so that `scheduleOperation` finds the source line.
   */
  answer(request: WireRequest): Promise<Buffer>
  /** Returns the reply to a request for which `answer` has rejected, or whose run has ended without an answer. */
  encodeError(error: unknown, request: WireRequest): Buffer
  /**
   * Like a `Measure`, for a message that the server sends unasked, which is delivered at once. Returns `undefined` if the bytes begin with
   * a reply. Without it, only the bytes that arrive while no reply is due are delivered at once.
   */
  measurePush?(bytes: Buffer): number | undefined
  /** Whether `answer` settles even if the run ends first. Otherwise the request then gets an error. */
  readonly answersAfterRun?: boolean
}

export interface WireRequest {
  readonly bytes: Buffer
  /**
   * The call that sent the request, or `undefined` if the request must not be scheduled, as in `setup` and `check`. If the call's run is
   * fenced or aborted, the request must be refused unless it only releases something.
   */
  readonly call: RunCall | undefined
  /**
   * Whether the client wrote this request while it handled the reply to an earlier request on which `claim` was called. `call` is then the
   * earlier request's, and may be wrong.
   */
  readonly followsReply: boolean
  /** Makes the client handle the reply in the context of a call. */
  claim(call: RunCall): void
  /**
   * Sends the request now, as the `send` of an operation does, and resolves to the reply.
   * @param measure `null` if the request has no reply
   * @param bytes replaces the request
   */
  forward(measure: Measure | null, bytes?: Buffer): Promise<Buffer>
  /**
   * Sends a request that is not a step, such as a handshake, after the earlier ones, and resolves to the reply.
   * @param mayBlock whether the server may delay the reply indefinitely. Otherwise runs wait for it.
   */
  pass(measure: Measure | null, mayBlock?: boolean): Promise<Buffer>
}

export type WireAddress = { readonly host: string; readonly port: number } | { readonly path: string }

/** A connection to a server. */
export interface Wire {
  /** Identifies the connection across searches. */
  readonly socket: object
  /** The server's address, or `undefined` for a Unix socket that was opened before the search. */
  readonly address: WireAddress | undefined
  readonly isEncrypted: boolean
  /** Whether the connection to the server has ended. */
  readonly isClosed: boolean
  /** Sends bytes of the adapter's own, and resolves to the reply, which the client does not see. Rejects if the connection ends. */
  exchange(bytes: Buffer, measure: Measure | null): Promise<Buffer>
  /** Gives bytes to the client at once. */
  deliver(bytes: Buffer): void
  /** Makes runs wait until the returned function is called or the connection ends. */
  hold(): () => void
  /** Makes runs wait until the client has started TLS on this connection. The encrypted connection is then recognized as a new one. */
  expectTls(): void
  /** Opens a further connection to the same address, with TLS if this one has it, for `exchange` only. */
  openSibling(): Wire
  /** Lets the client believe that the connection has ended, and keeps it for `exchange`, until `close` or the end of the search. */
  detach(): void
  close(): void
}
