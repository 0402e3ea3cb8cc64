/**
 * A lock in etcd as its concurrency package takes it: a key that is created if it is not there, bound to a lease. The revision at which it
 * was created is the token of its holder. The resource is another key: a fenced act is a transaction that compares that revision.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { clock } from '../../../core/clock.ts'
import { type LockOptions, LockPlace, type LockService, type StoredLock, turnOf } from '../locks/lock-service.ts'
import { privateTimeoutMs, ResponseTimeoutError, targetTimeoutMs } from '../servers/timeout.ts'
import { withVersion } from '../versions.ts'
import { type EtcdClient, type EtcdEntry, EtcdError, etcdCodes } from './etcd-client.ts'

/** In seconds; longer than any run: a lease ends by a step. */
const leaseSeconds = 3600

export class EtcdLock implements LockService {
  readonly #clients: readonly EtcdClient[]
  readonly #root: string
  readonly #place: LockPlace
  readonly #leases = new Map<number, string>()
  /** Every lease that this run was granted and has not revoked, including those whose lock request failed. */
  readonly #granted = new Set<string>()
  /** Whether a key may exist. If the server refused every write, it would refuse the deletion too. */
  #mayHaveKeys = false
  #version = ''

  /** @param clients those of the servers that clients ask in turn */
  constructor(clients: readonly EtcdClient[], options: LockOptions) {
    this.#clients = clients
    this.#root = options.root
    this.#place = new LockPlace(options)
  }

  get name(): string {
    return this.#place.name(withVersion('etcd', this.#version))
  }

  async ready(): Promise<void> {
    this.#version = (await this.#at('').status()).version
  }

  async acquire(client: string): Promise<number | null> {
    const lease = await this.#at(client).grantLease(leaseSeconds)
    this.#granted.add(lease)
    const hadKeys = this.#mayHaveKeys
    this.#mayHaveKeys = true
    const token = await this.#at(client)
      .putIf({ key: this.#place.lock, createRevision: 0 }, { key: this.#place.lock, value: client, lease })
      .catch((error: unknown) => {
        if (error instanceof EtcdError && !isTransient(error)) this.#mayHaveKeys = hadKeys
        throw error
      })
    if (token === null) await this.#revoke(client, lease)
    else this.#leases.set(token, lease)
    return token
  }

  async release(client: string, token: number): Promise<boolean> {
    const held = await this.#read(client, this.#place.lock)
    const isOwn = held?.createRevision === token
    if (isOwn) await this.#end(client, token)
    return isOwn
  }

  async expire(_client: string, token: number): Promise<void> {
    await this.#end('', token)
  }

  async use(client: string, token: number): Promise<string | null> {
    const act = { key: this.#place.resource, value: String(token) }
    if (!this.#place.isFenced) {
      await this.#at(client).put(act.key, act.value)
      return null
    }
    const done = await this.#at(client).putIf({ key: this.#place.lock, createRevision: token }, act)
    if (done !== null) return null
    const held = await this.#read(client, this.#place.lock)
    return `the lock was created at revision ${held?.createRevision ?? 'none'}, and not at ${token}`
  }

  async observe(): Promise<StoredLock> {
    const [held, acted] = [await this.#read('', this.#place.lock), await this.#read('', this.#place.resource)]
    return { holder: held?.value ?? null, acted: acted === null ? null : Number(acted.value) }
  }

  async clear(): Promise<void> {
    if (this.#mayHaveKeys) await this.#at('').removePrefix(this.#root)
    this.#mayHaveKeys = false
    this.#leases.clear()
    for (const lease of this.#granted) await this.#revoke('', lease)
  }

  async remove(): Promise<void> {
    if (!this.#place.isKept) await this.clear()
  }

  /** A read fails while the leader changes, and is safe to retry. */
  async #read(client: string, key: string): Promise<EtcdEntry | null> {
    // A run has several clients only in a private cluster.
    const deadline = clock.wall() + (this.#clients.length > 1 ? privateTimeoutMs : targetTimeoutMs)
    for (;;) {
      try {
        return await this.#at(client).get(key)
      } catch (error) {
        if (!isTransient(error) || clock.wall() > deadline) throw error
        await sleep(10)
      }
    }
  }

  async #revoke(client: string, lease: string): Promise<void> {
    this.#granted.delete(lease)
    await this.#at(client).revokeLease(lease)
  }

  /** A lease takes its keys with it. */
  async #end(client: string, token: number): Promise<void> {
    const lease = this.#leases.get(token)
    this.#leases.delete(token)
    if (lease !== undefined) await this.#revoke(client, lease)
  }

  #at(client: string): EtcdClient {
    return this.#clients[turnOf(client, this.#clients.length)] as EtcdClient
  }
}

function isTransient(error: unknown): boolean {
  if (!(error instanceof EtcdError)) return error instanceof ResponseTimeoutError
  return error.code === etcdCodes.unavailable || /leader|timed out|deadline/.test(error.message)
}
