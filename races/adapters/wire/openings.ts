/**
 * Watches sockets from `connect` until their protocol is known. A run waits for them meanwhile, since they may belong to a database. Those
 * that do not are then reported as uncontrolled.
 */

import type { Socket } from 'node:net'
import { startRealTimer } from '../../../core/timers.ts'
import { type CallContext, runInContext, runOutside } from '../../scheduler/context.ts'

/** The real time for which a run waits for the first write to a socket. */
const firstWriteTimeoutMs = { database: 10_000, unknown: 1000 }

export class Openings {
  /** Maps each socket whose first write the run is waiting for to a function that ends the wait. */
  readonly #pending: Map<Socket, (isRecognized: boolean) => void> = new Map()
  /** The addresses that have turned out not to be databases. */
  readonly #strangers: Set<string> = new Set()
  readonly #wake: () => void

  constructor(wake: () => void) {
    this.#wake = wake
  }

  get isBusy(): boolean {
    return this.#pending.size > 0
  }

  /** Waits for the socket of a database client. */
  expect(socket: Socket): void {
    this.#watch(socket, firstWriteTimeoutMs.database, () => {})
  }

  /**
   * Calls `connect` for a call, and defers the report of its I/O.
   * @param isDatabase whether the caller is known to be a database client
   */
  connect<T>(socket: Socket, address: string, context: CallContext, isDatabase: boolean, connect: () => T): T {
    if (!isDatabase && this.#strangers.has(address)) return connect()
    const { call, onRealIo } = context
    this.#watch(socket, firstWriteTimeoutMs[isDatabase ? 'database' : 'unknown'], () => {
      this.#strangers.add(address)
      if (onRealIo !== undefined) return onRealIo()
      call.run.addUncontrolled(
        socket.remoteFamily === undefined && address.includes('/') ? 'a new Unix socket connection' : 'a new TCP connection',
      )
      call.run.expectUnknownIo()
    })
    // The socket's callbacks inherit the context, and their I/O must be reported again.
    const get = (): CallContext['onRealIo'] => (socket.connecting && this.#pending.has(socket) ? () => {} : onRealIo)
    return runInContext(Object.defineProperty({ call }, 'onRealIo', { get }), connect)
  }

  /** Ends the wait for a socket, and for the one that it encrypts. */
  settle(socket: Socket, isRecognized: boolean): void {
    for (const one of [socket, Reflect.get(socket, '_parent') as Socket]) this.#pending.get(one)?.(isRecognized)
  }

  close(): void {
    for (const finish of [...this.#pending.values()]) finish(true)
  }

  #watch(socket: Socket, timeoutMs: number, report: () => void): void {
    const giveUp = (): void => finish(false)
    const stopTimer = runOutside(() => startRealTimer(timeoutMs, giveUp))
    const finish = (isRecognized: boolean): void => {
      stopTimer()
      socket.off('close', giveUp)
      this.#pending.delete(socket)
      if (!isRecognized) report()
      this.#wake()
    }
    this.#pending.get(socket)?.(true)
    this.#pending.set(socket, finish)
    socket.on('close', giveUp)
  }
}
