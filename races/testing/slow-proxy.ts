/** Tests that a client's timeout does not fire in a race search merely because its server is slow. */

import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { expect, onTestFinished } from 'vitest'
import { checkRaces } from '../../api/races.ts'
import { startRealTimer } from '../../core/timers.ts'

/** The timeout to give a client. */
export const shortTimeoutMs = 50

/**
 * Expects that `call` succeeds in a search, although its connections take twice `shortTimeoutMs`.
 * @param call connects to the URL, sends a request and disconnects
 */
export async function expectNoTimeout(serverUrl: string, call: (url: string) => Promise<unknown>): Promise<void> {
  const url = await startSlowProxy(serverUrl)
  const result = await checkRaces({
    setup: () => {},
    calls: { a: () => call(url), b: () => {} },
    check: (_, { a }) => expect(a).not.toBeInstanceOf(Error),
    schedules: 1,
  })
  expect(result.uncontrolled).toEqual([])
}

/** Returns the URL of a proxy on loopback that delays the first bytes of each connection. It closes when the test ends. */
async function startSlowProxy(serverUrl: string): Promise<string> {
  const url = new URL(serverUrl)
  const port = Number(url.port)
  const proxy = createServer((client) => {
    const upstream = connect(port, '127.0.0.1')
    client.on('error', () => upstream.destroy())
    upstream.on('error', () => client.destroy())
    startRealTimer(2 * shortTimeoutMs, () => client.pipe(upstream).pipe(client))
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void proxy.close())
  url.port = String((proxy.address() as AddressInfo).port)
  return url.href
}
