/** Runs an HTTP server on a free loopback port. */
import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'

export async function listen(listener: RequestListener): Promise<{ readonly url: string; close(): Promise<unknown> }> {
  const server = createServer(listener).listen(0, '127.0.0.1')
  await once(server, 'listening')
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    close() {
      server.close().closeAllConnections()
      return once(server, 'close')
    },
  }
}
