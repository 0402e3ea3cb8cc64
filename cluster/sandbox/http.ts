/** Keeps the process-wide state of `node:http` out of the runs: its global agent, its cached date and its parsers. */
import http from 'node:http'
import type { Socket } from 'node:net'
import { getOrMake } from '../../core/get-or-make.ts'
import type { Patches } from '../../runtime/patches.ts'
import type { Incarnation } from '../engine/simulator.ts'
import { simulateMethods } from './context.ts'

const agents = new WeakMap<Incarnation, http.Agent>()

interface ResponseInternals extends http.ServerResponse {
  /** The status line and the headers, as `_storeHeader` has formatted them. */
  _header: string
  _storeHeader(...args: unknown[]): void
}

interface HttpSocket extends Socket {
  parser?: { remove?(): void; close?(): void } | null
}

export function simulateHttp(patches: Patches): void {
  simulateMethods(patches, http.globalAgent, {
    addRequest(node, request: object, ...args: unknown[]) {
      const agent = getOrMake(agents, node, () => new http.Agent({ keepAlive: true }))
      Reflect.apply(Reflect.get(agent, 'addRequest'), agent, [Object.assign(request, { agent }), ...args])
    },
  })
  const prototype = http.ServerResponse.prototype as ResponseInternals
  const storeHeader = prototype._storeHeader
  simulateMethods(patches, prototype, {
    _storeHeader(node, ...args: unknown[]) {
      const { sendDate } = this
      this.sendDate = false
      try {
        storeHeader.apply(this, args)
      } finally {
        this.sendDate = sendDate
      }
      if (sendDate && !/\r\ndate:/i.test(this._header))
        this._header = this._header.replace(/\r\n(Connection:|\r\n)/, `\r\nDate: ${new Date(node.dateMs).toUTCString()}$&`)
    },
  })
}

/** Frees the native parser of a socket that is still open when its run is over. It would keep the whole run in memory. */
export function releaseParser(socket: HttpSocket): void {
  if (!socket.parser) return
  socket.parser.remove?.()
  socket.parser.close?.()
  socket.parser = null
}
