/**
 * A lock in ZooKeeper: an ephemeral node that is deleted when its owner's session ends. Its creation zxid is the fencing token. The
 * protected resource is a separate client that stores the last accepted token in another node.
 */

import { withVersion } from '../../../servers/versions.ts'
import { ZookeeperConnection, ZookeeperError } from '../../../servers/zookeeper/zookeeper-connection.ts'
import { queryServerState } from '../../../servers/zookeeper/zookeeper-ensemble.ts'
import { LockConfig, type LockOptions, type LockService, type StoredLock, serverIndexFor } from '../../replay/locks/lock-service.ts'

export class ZookeeperLock implements LockService {
  readonly #ports: readonly number[]
  readonly #folder: string
  readonly #config: LockConfig
  readonly #connections = new Map<string, ZookeeperConnection>()
  /** Clients whose sessions have been expired. */
  readonly #expiredClients = new Set<string>()
  #version = ''

  /**
   * @param ports The servers' client ports. Actors are assigned to them round-robin.
   * @param options `root` must be the path of a nonexistent node, followed by a slash.
   */
  constructor(ports: readonly number[], options: LockOptions) {
    this.#ports = ports
    this.#folder = options.root.slice(0, -1)
    this.#config = new LockConfig(options)
  }

  get name(): string {
    return this.#config.name(withVersion('ZooKeeper', this.#version))
  }

  async ready(): Promise<void> {
    this.#version = (await queryServerState(this.#ports[0] ?? 0)).version
    const resource = await this.#connectionOf('resource')
    await resource.create(this.#folder, '')
    await resource.create(this.#config.resource, initialToken)
  }

  async acquire(client: string): Promise<number | null> {
    const connection = await this.#connectionOf(client)
    try {
      await connection.create(this.#config.lock, client, { isEphemeral: true })
    } catch (error) {
      if (error instanceof ZookeeperError && error.code === 'NODEEXISTS') return null
      throw error
    }
    return (await connection.stat(this.#config.lock))?.created ?? null
  }

  async release(client: string, token: number): Promise<boolean> {
    const connection = await this.#connectionOf(client)
    await this.#catchUp(connection)
    const isOwn = (await connection.stat(this.#config.lock))?.created === token
    if (isOwn) await connection.remove(this.#config.lock)
    return isOwn
  }

  /** Extends the client's session, as any request does, and returns whether the client still holds the lock. */
  async renew(client: string, token: number): Promise<boolean> {
    return (await (await this.#connectionOf(client)).stat(this.#config.lock))?.created === token
  }

  /** Simulates session expiry by taking over the client's session from another connection and closing it. */
  async expire(client: string): Promise<void> {
    const { session } = await this.#connectionOf(client)
    const taker = await ZookeeperConnection.open(this.#portOf('resource'), session)
    await taker.closeSession()
    this.#expiredClients.add(client)
  }

  async use(_client: string, token: number): Promise<string | null> {
    const resource = await this.#connectionOf('resource')
    const { data, stat } = await resource.get(this.#config.resource)
    const seen = Number(data)
    if (this.#config.isFenced && token < seen)
      return `the lock was created at zxid ${token}, but a holder with zxid ${seen} has since used the resource`
    await resource.set(this.#config.resource, String(token), stat.version)
    return null
  }

  async observe(): Promise<StoredLock> {
    const resource = await this.#connectionOf('resource')
    await this.#catchUp(resource)
    const holder = (await resource.stat(this.#config.lock)) === null ? null : (await resource.get(this.#config.lock)).data
    const { data } = await resource.get(this.#config.resource)
    return { holder, acted: data === initialToken ? null : Number(data) }
  }

  /** Resets the lock and the resource. Sessions that have not expired are reused. */
  async clear(): Promise<void> {
    for (const client of this.#expiredClients) {
      this.#connections.get(client)?.drop()
      this.#connections.delete(client)
    }
    this.#expiredClients.clear()
    const resource = await this.#connectionOf('resource')
    await this.#catchUp(resource)
    if ((await resource.stat(this.#config.lock)) !== null) await resource.remove(this.#config.lock)
    await resource.set(this.#config.resource, initialToken)
  }

  async remove(): Promise<void> {
    const connections = [...this.#connections.values()]
    if (connections.length === 0) return
    this.#connections.clear()
    if (!this.#config.keepsData) {
      const janitor = await ZookeeperConnection.open(this.#portOf('resource'))
      for (const path of [this.#config.lock, this.#config.resource, this.#folder])
        if ((await janitor.stat(path)) !== null) await janitor.remove(path)
      await janitor.closeSession()
    }
    for (const connection of connections) connection.drop()
  }

  /**
   * Brings a connection's server up to date with a write. `sync` is not enough: a follower may have replied to a write that the leader has
   * not yet applied, and `sync` on the leader does not wait for it.
   */
  #catchUp(connection: ZookeeperConnection): Promise<void> {
    return connection.set(this.#folder, '')
  }

  async #connectionOf(actor: string): Promise<ZookeeperConnection> {
    const existing = this.#connections.get(actor)
    if (existing !== undefined) return existing
    const opened = await ZookeeperConnection.open(this.#portOf(actor))
    this.#connections.set(actor, opened)
    return opened
  }

  /** Assigns clients to servers round-robin, starting at server 1. The resource uses server 0. */
  #portOf(actor: string): number {
    return this.#ports[serverIndexFor(actor, this.#ports.length, 1)] ?? 0
  }
}

const initialToken = '0'
