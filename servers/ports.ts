/** Reserves loopback ports for private servers. */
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
 * The range of ports to pick from. It is below the ephemeral ports, which the OS could assign to another socket before the server starts.
 */
const [portsFrom, portsTo] = [20_000, 32_000] as const

/**
 * Reserves a free TCP port. The port looks free while its server is starting or has crashed, so the UDP port with the same number is held
 * as a lock. The lock is visible to other Counterpoint processes and is released when this process exits.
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
