/** Ports of the loopback interface for private servers. */
import { randomInt } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer } from 'node:net'

export interface ReservedPort {
  readonly port: number
  release(): void
}

const host = '127.0.0.1'

/**
 * Below the ports that systems give to outgoing connections and to whoever asks for any: between the choice and the start of a server, one of
 * those could take it.
 */
const [portsFrom, portsTo] = [20_000, 32_000] as const

/**
 * A TCP port that nobody listens on. It looks free while its server starts, or is down after a crash, so the UDP port of the same number is held
 * as a lock: other processes that reserve ports see it, and it ends with this process.
 */
export async function reservePort(): Promise<ReservedPort> {
  for (;;) {
    const port = randomInt(portsFrom, portsTo)
    const lock = createSocket('udp4').unref()
    try {
      await once(lock.bind(port, host), 'listening')
      const probe = createServer()
      await once(probe.listen(port, host), 'listening')
      await once(probe.close(), 'close')
      return { port, release: () => void lock.close() }
    } catch (error) {
      lock.close()
      const { code } = error as NodeJS.ErrnoException
      if (code !== 'EADDRINUSE') throw error
    }
  }
}
