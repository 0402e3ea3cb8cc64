/** Runs the user's `prepare` and `observe`. Their clients go through the relay, so they see the nodes' clock and not the claim. */
import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { Duplex } from 'node:stream'
import type { Redis } from 'ioredis'
import { badOption, thrownText } from '../../../core/errors.ts'
import { redact } from '../../../core/redact.ts'
import { redactCause } from '../../../core/redact-error.ts'
import { loadClient } from '../../redis/redis-server.ts'
import { awaitResponse } from '../../timeout.ts'
import type { RelayClient, RelaySession } from '../relay.ts'

/** The real time in which the connections of `prepare` must close once it has returned. */
const closeTimeoutMs = 5000

/** Serves real streams, one request at a time. */
export class StreamServer {
  /** The first error of the relay. The client gets only an error reply, which it may swallow. */
  #failure: unknown
  readonly #accept: (client: RelayClient) => RelaySession
  #idle: Promise<void> = Promise.resolve()

  constructor(accept: (client: RelayClient) => RelaySession) {
    this.#accept = accept
  }

  /**
   * Runs the user's code, whose clients this serves.
   * @param option begins the message of an error
   */
  async runOption<T>(option: string, body: () => Promise<T>): Promise<T> {
    const result = await body().catch((cause: unknown) => {
      throw this.#failure ?? Object.assign(badOption(redact(`${option}: ${thrownText(cause)}`)), { cause: redactCause(cause) })
    })
    if (this.#failure !== undefined) throw this.#failure
    return result
  }

  /** Calls `body` with the URL of a loopback port. */
  async listenDuring(body: (url: string) => Promise<void>): Promise<void> {
    const sockets: Socket[] = []
    const server = createServer({ noDelay: true }, (socket) => {
      sockets.push(socket)
      const receive = this.#open({ write: ({ bytes }) => socket.write(bytes), end: () => socket.end() })
      socket.on('data', receive).on('close', () => receive(undefined))
      socket.on('error', () => {})
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    try {
      await body(`redis://127.0.0.1:${(server.address() as AddressInfo).port}`)
      await awaitResponse(once(server.close(), 'close'), closeTimeoutMs).catch(() => {
        throw new Error('it has left a connection open; close its client before it returns')
      })
    } finally {
      server.close()
      for (const socket of sockets) socket.destroy()
      await this.#idle
    }
  }

  /** Returns an ioredis client that is connected in memory. */
  async createClient(): Promise<Redis> {
    const receive = this.#open({ write: ({ bytes }) => stream.push(bytes), end: () => {} })
    const stream = new Duplex({
      read: () => {},
      write: (chunk: Buffer, _encoding, done) => {
        receive(chunk)
        done()
      },
    })
    Object.assign(stream, { setNoDelay: () => {}, setKeepAlive: () => {} })
    class Connector {
      check = (): boolean => true
      connect = async (): Promise<Duplex> => stream
      disconnect = (): void => {}
    }
    const options = { Connector, lazyConnect: true, enableReadyCheck: false, disableClientInfo: true, protocol: 2 }
    const redis = new (await loadClient())(options as { protocol: 2 })
    await redis.connect()
    return redis
  }

  /** Runs work after all earlier work. */
  enqueue(work: () => Promise<void>, onFailure?: () => void): void {
    this.#idle = this.#idle.then(work).catch((error: unknown) => {
      this.#failure ??= error
      onFailure?.()
    })
  }

  /** Returns the function that takes a connection's bytes, and `undefined` at its end. */
  #open(client: RelayClient): (chunk: Buffer | undefined) => void {
    const session = this.#accept(client)
    const reject = (): void => client.write({ bytes: Buffer.from('-ERR refused\r\n'), describe: () => undefined })
    return (chunk) => {
      if (chunk === undefined) this.enqueue(() => session.close())
      else for (const request of session.split(chunk)) this.enqueue(() => session.execute(request), reject)
    }
  }
}
