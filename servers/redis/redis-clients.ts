/** A pool of Redis connections, with one for each pair of client and server. */
import type { OperationError } from '../operation-result.ts'
import { type RedisAddress, RedisConnection } from './redis-server.ts'

export class RedisClients {
  readonly #addresses: readonly RedisAddress[]
  readonly #connections = new Map<string, RedisConnection>()

  constructor(addresses: readonly RedisAddress[]) {
    this.#addresses = addresses
  }

  get servers(): number {
    return this.#addresses.length
  }

  /** Returns a client's connection to the server at the given index, opening it on first use. */
  async of(client: string, server = 0): Promise<RedisConnection> {
    const key = `${server} ${client}`
    const existing = this.#connections.get(key)
    if (existing !== undefined) return existing
    const address = this.#addresses[server]
    if (address === undefined) throw new Error(`unknown server ${server}`)
    const opened = await RedisConnection.open(address)
    this.#connections.set(key, opened)
    return opened
  }

  /** Closes all connections to a server, so that clients reconnect after it restarts. */
  disconnectFrom(server: number): void {
    for (const [key, connection] of this.#connections) {
      if (!key.startsWith(`${server} `)) continue
      connection.close()
      this.#connections.delete(key)
    }
  }

  /**
   * Closes all connections, then deletes the keys over a new one, because the run may have lost the others.
   * @throws if the keys may remain on a server given with --target. A private server's data is deleted with its folder.
   */
  async closeAndDelete(keys: readonly string[]): Promise<void> {
    const wasUsed = this.#connections.size > 0
    this.close()
    if (!wasUsed || keys.length === 0) return
    for (const address of this.#addresses)
      await deleteKeys(address, keys).catch((error: unknown) => ('url' in address ? Promise.reject(error) : null))
  }

  close(): void {
    for (const connection of this.#connections.values()) connection.close()
    this.#connections.clear()
  }
}

async function deleteKeys(address: RedisAddress, keys: readonly string[]): Promise<void> {
  const connection = await RedisConnection.open(address)
  try {
    const deleted = await connection.command('DEL', ...keys)
    if (deleted.kind !== 'error') return
    // A server that refused every write, or every access to these keys, also refuses DEL, but holds nothing of this run.
    const found = await connection.command('EXISTS', ...keys)
    const isClean = found.kind === 'ok' ? found.value === 0 : found.kind === 'error' && isKeyRefused(found)
    if (!isClean) throw new Error(`DEL: ${deleted.message}`)
  } finally {
    connection.close()
  }
}

/** Returns whether an error means that the keys belong to another node of a cluster, or that an ACL excludes them. */
function isKeyRefused({ code, message }: OperationError): boolean {
  return code === 'MOVED' || code === 'CLUSTERDOWN' || (code === 'NOPERM' && /\bkeys?\b/.test(message))
}
