/**
 * A lock in etcd, modelled on its concurrency package: a key that is created only if absent and is bound to a lease. The key's create
 * revision is the fencing token. The protected resource is a second key, and a fenced write is a transaction that compares the lock's
 * create revision.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { clock } from '../../../core/clock.ts'
import { type EtcdClient, type EtcdEntry, EtcdError, etcdCodes } from '../../../servers/etcd/etcd-client.ts'
import { privateTimeoutMs, ResponseTimeoutError, targetTimeoutMs } from '../../../servers/timeout.ts'
import { withVersion } from '../../../servers/versions.ts'
import { LockConfig, type LockOptions, type LockService, type StoredLock, serverIndexFor } from '../../replay/locks/lock-service.ts'

/** The duration of a lease. It is longer than any run, so that leases expire only through an explicit step. */
const leaseSeconds = 3600

export class EtcdLock implements LockService {
  readonly #clients: readonly EtcdClient[]
  readonly #root: string
  readonly #config: LockConfig
  readonly #leases = new Map<number, string>()
  /** Every lease that this run was granted and has not revoked, including those whose lock request failed. */
  readonly #granted = new Set<string>()
  /** Whether a key may exist. If the server refused every write, it would refuse the deletion too. */
  #mayHaveKeys = false
  #version = ''

  /** @param clients One client per server. Actors are assigned to them round-robin. */
  constructor(clients: readonly EtcdClient[], options: LockOptions) {
    this.#clients = clients
    this.#root = options.root
    this.#config = new LockConfig(options)
  }

  get name(): string {
    return this.#config.name(withVersion('etcd', this.#version))
  }

  async ready(): Promise<void> {
    this.#version = (await this.#clientFor('').status()).version
  }

  async acquire(client: string): Promise<number | null> {
    const lease = await this.#clientFor(client).grantLease(leaseSeconds)
    this.#granted.add(lease)
    const hadKeys = this.#mayHaveKeys
    this.#mayHaveKeys = true
    const token = await this.#clientFor(client)
      .putIf({ key: this.#config.lock, createRevision: 0 }, { key: this.#config.lock, value: client, lease })
      .catch((error: unknown) => {
        if (error instanceof EtcdError && !isTransient(error)) this.#mayHaveKeys = hadKeys
        throw error
      })
    if (token === null) await this.#revoke(client, lease)
    else this.#leases.set(token, lease)
    return token
  }

  async release(client: string, token: number): Promise<boolean> {
    const held = await this.#read(client, this.#config.lock)
    const isOwn = held?.createRevision === token
    if (isOwn) await this.#endLease(client, token)
    return isOwn
  }

  async renew(client: string, token: number): Promise<boolean> {
    const lease = this.#leases.get(token)
    return lease !== undefined && this.#clientFor(client).renewLease(lease)
  }

  async expire(_client: string, token: number): Promise<void> {
    await this.#endLease('', token)
  }

  async use(client: string, token: number): Promise<string | null> {
    const act = { key: this.#config.resource, value: String(token) }
    if (!this.#config.isFenced) {
      await this.#clientFor(client).put(act.key, act.value)
      return null
    }
    const done = await this.#clientFor(client).putIf({ key: this.#config.lock, createRevision: token }, act)
    if (done !== null) return null
    const held = await this.#read(client, this.#config.lock)
    return `the lock's create revision is ${held?.createRevision ?? 'none'}, not ${token}`
  }

  async observe(): Promise<StoredLock> {
    const [held, acted] = [await this.#read('', this.#config.lock), await this.#read('', this.#config.resource)]
    return { holder: held?.value ?? null, acted: acted === null ? null : Number(acted.value) }
  }

  async clear(): Promise<void> {
    if (this.#mayHaveKeys) await this.#clientFor('').removePrefix(this.#root)
    this.#mayHaveKeys = false
    this.#leases.clear()
    for (const lease of this.#granted) await this.#revoke('', lease)
  }

  async remove(): Promise<void> {
    if (!this.#config.keepsData) await this.clear()
  }

  /** Reads a key, retrying the transient errors that occur during a leader change. */
  async #read(client: string, key: string): Promise<EtcdEntry | null> {
    // A run has several clients only in a private cluster.
    const deadline = clock.wall() + (this.#clients.length > 1 ? privateTimeoutMs : targetTimeoutMs)
    for (;;) {
      try {
        return await this.#clientFor(client).get(key)
      } catch (error) {
        if (!isTransient(error) || clock.wall() > deadline) throw error
        await sleep(10)
      }
    }
  }

  async #revoke(client: string, lease: string): Promise<void> {
    this.#granted.delete(lease)
    await this.#clientFor(client).revokeLease(lease)
  }

  /** Revokes the lease for a token, which deletes the lock key. */
  async #endLease(client: string, token: number): Promise<void> {
    const lease = this.#leases.get(token)
    this.#leases.delete(token)
    if (lease !== undefined) await this.#revoke(client, lease)
  }

  #clientFor(client: string): EtcdClient {
    return this.#clients[serverIndexFor(client, this.#clients.length)] as EtcdClient
  }
}

function isTransient(error: unknown): boolean {
  if (!(error instanceof EtcdError)) return error instanceof ResponseTimeoutError
  return error.code === etcdCodes.unavailable || /leader|timed out|deadline/.test(error.message)
}
