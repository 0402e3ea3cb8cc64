/** A register stored in an etcd key. Reads are either linearizable, or serializable and served locally by the contacted member. */
import type { Json } from '../../../checker/index.ts'
import { type EtcdClient, EtcdError } from '../../../servers/etcd/etcd-client.ts'
import type { EtcdCluster } from '../../../servers/etcd/etcd-cluster.ts'
import type { LinkProxies } from '../../../servers/mesh.ts'
import { withVersion } from '../../../servers/versions.ts'
import { decodeEntry, encodeEntry, RefusedError, type RegisterNodes } from '../../replay/registers/register-nodes.ts'

export type EtcdReads = 'serializable' | 'linearizable'

export class EtcdRegister implements RegisterNodes {
  readonly name: string
  readonly mesh: LinkProxies
  readonly #cluster: EtcdCluster
  readonly #root: string
  #runs = 0
  readonly #reads: EtcdReads

  /** @param key An unused key prefix. */
  constructor(cluster: EtcdCluster, key: string, reads: EtcdReads) {
    this.name = `${withVersion('etcd', cluster.version)}, ${reads} reads`
    this.mesh = cluster.mesh
    this.#cluster = cluster
    this.#root = key
    this.#reads = reads
  }

  ready(): Promise<void> {
    return this.#cluster.ready()
  }

  renew(): Promise<void> {
    this.#runs += 1
    return this.#cluster.ready()
  }

  /** Returns a member's local value. This works even if the member is partitioned. */
  async applied(server: number): Promise<Json> {
    const found = await this.#client(server).get(this.#key, { serializable: true })
    return found === null ? null : decodeEntry(found.value)
  }

  elect(server: number): Promise<void> {
    return this.#cluster.elect(server)
  }

  catchUp(server: number): Promise<void> {
    return this.#cluster.catchUp(server)
  }

  rejoin(server: number): Promise<void> {
    return this.#cluster.rejoin(server)
  }

  async write(_actor: string, server: number, value: Json, signal: AbortSignal): Promise<void> {
    await mapRefusal(this.#client(server).put(this.#key, encodeEntry(value), signal))
  }

  async read(_actor: string, server: number, signal: AbortSignal): Promise<Json> {
    const found = await mapRefusal(this.#client(server).get(this.#key, { serializable: this.#reads === 'serializable', signal }))
    return found === null ? null : decodeEntry(found.value)
  }

  canReadBlock(): boolean {
    return this.#reads === 'linearizable'
  }

  async probe(server: number): Promise<void> {
    await this.#client(server).revision()
  }

  /** Does nothing, because actors have no dedicated connections. */
  async close(): Promise<void> {}

  /** The key that stores the register. Each run uses a new key, so that writes still in flight from an earlier run cannot affect it. */
  get #key(): string {
    return `${this.#root}/${this.#runs}`
  }

  #client(server: number): EtcdClient {
    return this.#cluster.clients[server] as EtcdClient
  }
}

/** Converts server errors to `RefusedError`. Timeouts are not converted, because the request may still take effect. */
async function mapRefusal<T>(answer: Promise<T>): Promise<T> {
  try {
    return await answer
  } catch (error) {
    const isRefusal = error instanceof EtcdError && !error.message.includes('timed out')
    throw isRefusal ? new RefusedError(String(error.code), error.message) : error
  }
}
