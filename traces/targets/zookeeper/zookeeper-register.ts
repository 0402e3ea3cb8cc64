/**
 * A register stored in a znode. Each server answers reads from its local state, which may be stale unless the client calls `sync` first.
 */
import type { Json } from '../../../checker/index.ts'
import type { LinkProxies } from '../../../servers/mesh.ts'
import { withVersion } from '../../../servers/versions.ts'
import { waitForCluster } from '../../../servers/wait.ts'
import { ZookeeperConnection, ZookeeperError } from '../../../servers/zookeeper/zookeeper-connection.ts'
import { queryServerState, type ZookeeperEnsemble } from '../../../servers/zookeeper/zookeeper-ensemble.ts'
import { decodeEntry, encodeEntry, RefusedError, type RegisterNodes } from '../../replay/registers/register-nodes.ts'

export type ZookeeperReads = 'as the server has it' | 'after sync'

export interface ZookeeperRegisterOptions {
  /** The path of a nonexistent node. */
  readonly path: string
  readonly reads: ZookeeperReads
  /** The clients. Each opens a session with every server in advance, because opening one requires a quorum. */
  readonly actors: readonly string[]
}

export class ZookeeperRegister implements RegisterNodes {
  readonly name: string
  readonly mesh: LinkProxies
  readonly #ensemble: ZookeeperEnsemble
  readonly #options: ZookeeperRegisterOptions
  readonly #connections = new Map<string, ZookeeperConnection>()
  #runs = 0

  constructor(ensemble: ZookeeperEnsemble, options: ZookeeperRegisterOptions) {
    this.name = `${withVersion('ZooKeeper', ensemble.version)}, reads ${options.reads}`
    this.mesh = ensemble.mesh
    this.#ensemble = ensemble
    this.#options = options
  }

  async renew(): Promise<void> {
    await this.close()
    this.#runs += 1
    await this.ready()
  }

  async ready(): Promise<void> {
    await this.#ensemble.ready()
    const { actors } = this.#options
    for (const actor of actors)
      for (const [server, port] of this.#ensemble.ports.entries())
        this.#connections.set(`${actor} ${server}`, await ZookeeperConnection.open(port))
    const [writer] = this.#connections.values()
    await writer?.create(this.#path, JSON.stringify(null))
    await this.#ensemble.ready()
  }

  async elect(server: number): Promise<void> {
    if (server !== 0) throw new Error('ZooKeeper chooses its own leader')
  }

  catchUp(server: number): Promise<void> {
    return this.#ensemble.catchUp(server)
  }

  /** Waits until an isolated follower stops serving, which it does as soon as it notices that the connection to its leader is closed. */
  async awaitIsolation(server: number): Promise<void> {
    if (server === 0) return
    const port = this.#ensemble.ports[server] ?? 0
    await waitForCluster(`server ${server} to stop serving`, async () => (await queryServerState(port)).mode === null)
  }

  rejoin(server: number): Promise<void> {
    return this.#ensemble.catchUp(server)
  }

  async write(actor: string, server: number, value: Json): Promise<void> {
    await mapRefusal(this.#connectionOf(actor, server).set(this.#path, encodeEntry(value)))
  }

  async read(actor: string, server: number): Promise<Json> {
    const connection = this.#connectionOf(actor, server)
    if (this.#options.reads === 'after sync') await mapRefusal(connection.sync(this.#path))
    return decodeEntry((await mapRefusal(connection.get(this.#path))).data)
  }

  /** Returns whether a read may have to wait. A server may queue a local read behind an uncommitted write. */
  canReadBlock(hasPendingOperations: boolean): boolean {
    return hasPendingOperations || this.#options.reads === 'after sync'
  }

  async probe(server: number): Promise<void> {
    await queryServerState(this.#ensemble.ports[server] ?? 0)
  }

  async close(): Promise<void> {
    for (const connection of this.#connections.values()) connection.drop()
    this.#connections.clear()
  }

  /**
   * The path of the znode that stores the register. Each run uses a new node, so that writes still in flight from an earlier run cannot
   * affect it.
   */
  get #path(): string {
    return this.#runs === 0 ? this.#options.path : `${this.#options.path}-${this.#runs}`
  }

  #connectionOf(actor: string, server: number): ZookeeperConnection {
    const found = this.#connections.get(`${actor} ${server}`)
    if (found === undefined) throw new Error(`${actor} has no session with server ${server}`)
    return found
  }
}

async function mapRefusal<T>(answer: Promise<T>): Promise<T> {
  try {
    return await answer
  } catch (error) {
    throw error instanceof ZookeeperError ? new RefusedError(error.code, error.message) : error
  }
}
