/**
 * Notices the requests that an in-process implementation has sent without awaiting them. It knows no protocol: a client's socket has a
 * request in flight from a write until it next receives data.
 */
import { Socket } from 'node:net'
import { startRealTimer } from '../../core/timers.ts'
import { type AnyFunction, Patches } from '../../runtime/patches.ts'
import { waitLimitMs } from '../../servers/wait-limit.ts'

/** Time is counted in ticks, of which a pause in a debugger uses only one. */
const tickMs = 5
/** The ticks without a request after which no further one is expected, as between the statements of a transaction. */
const quietTicks = 20
const maxWaitMs = 10_000

export class PendingRequests {
  /** The number of bytes that each socket had received when it last sent some. */
  readonly #sent: Map<Socket, number> = new Map()
  #patches: Patches | undefined

  /** Starts to watch all sockets, until `close`. It does nothing if it is watching already. */
  watch(): void {
    if (this.#patches !== undefined) return
    const [sent, patches] = [this.#sent, new Patches()]
    this.#patches = patches
    patches.replace(Socket.prototype as { write: AnyFunction }, 'write', (original) => {
      return function write(this: Socket & { readonly server?: unknown; readonly _isStdio?: boolean }, ...args: never[]): unknown {
        if (!this.server && !this._isStdio) sent.set(this, this.bytesRead)
        return original.apply(this, args)
      }
    })
  }

  /** Ignores the requests so far. */
  forget(): void {
    this.#sent.clear()
  }

  /**
   * Waits until no request or file operation is in flight. Resolves with the addresses that have not answered in all that time. A client
   * that polls without a pause uses up the time too, but gets answers.
   */
  async awaitReplies(): Promise<string[]> {
    const ages = new Map<Socket, { readonly bytesRead: number; readonly tick: number }>()
    const maxTicks = Math.min(maxWaitMs, waitLimitMs()) / tickMs
    for (let [tick, quiet] = [0, 0]; tick < maxTicks && quiet < quietTicks; tick++) {
      await new Promise<void>((resolve) => startRealTimer(tickMs, resolve))
      const waiting = [...this.#sent].filter(([socket, bytesRead]) => !socket.destroyed && socket.bytesRead === bytesRead)
      for (const [socket, bytesRead] of waiting) if (ages.get(socket)?.bytesRead !== bytesRead) ages.set(socket, { bytesRead, tick })
      const isBusy = waiting.length > 0 || process.getActiveResourcesInfo().some((type) => /Req|ConnectWrap/.test(type))
      quiet = isBusy ? 0 : quiet + 1
    }
    const overdue = [...ages].filter(
      ([socket, { bytesRead, tick }]) => !socket.destroyed && socket.bytesRead === bytesRead && tick < maxTicks / 4,
    )
    return [
      ...new Set(
        overdue.map(([{ remoteAddress, remotePort }]) => (remotePort === undefined ? 'a pipe' : `${remoteAddress}:${remotePort}`)),
      ),
    ]
  }

  close(): void {
    this.#patches?.restore()
    this.#patches = undefined
  }
}
