/** A real connection to Redis. ioredis logs in, and the link then takes over its socket. No command blocks on it. */
import type { Duplex } from 'node:stream'
import type { RedisConnection } from '../../redis/redis-server.ts'
import { encodeValue, measureMessage } from '../../wire/resp.ts'
import { WireBuffer } from '../../wire/wire-buffer.ts'

export class RedisLink {
  readonly #socket: Duplex
  readonly #unread: WireBuffer = new WireBuffer()
  /** The calls of `send` that have yet to resolve, oldest first, with the number of replies that each still awaits. */
  readonly #pending: { count: number; resolve(reply: Buffer): void; reject(error: Error): void }[] = []
  readonly #loss: Error
  #version = 2

  /** @param loss the error with which requests fail once the connection has closed */
  constructor(connection: RedisConnection, loss: Error) {
    this.#loss = loss
    this.#socket = connection.takeSocket()
    this.#socket.on('data', (chunk: Buffer) => this.#receive(chunk))
    this.#socket.on('close', () => {
      for (const { reject } of this.#pending.splice(0)) reject(loss)
    })
  }

  /** Sends requests in one write, and returns the reply to the last one in the given version of RESP. */
  send(requests: readonly Buffer[], version: number = this.#version): Promise<Buffer> {
    if (this.#socket.destroyed) return Promise.reject(this.#loss)
    const all = version === this.#version ? requests : [encodeValue(['hello', String(version)]), ...requests]
    this.#version = version
    this.#socket.write(all.length === 1 ? all[0] : Buffer.concat(all))
    return new Promise((resolve, reject) => this.#pending.push({ count: all.length, resolve, reject }))
  }

  close(): void {
    this.#socket.destroy()
  }

  #receive(chunk: Buffer): void {
    this.#unread.append(chunk)
    for (let length = measureMessage(this.#unread.bytes); length > 0; length = measureMessage(this.#unread.bytes)) {
      const reply = this.#unread.take(length)
      const [call] = this.#pending
      if (call !== undefined && --call.count === 0) this.#pending.shift()?.resolve(reply)
    }
  }
}
