/**
 * A lock in Consul: a key that a session acquires. The key's `LockIndex` counts its holders, and forms the sequencer together with the key
 * and the session. The protected resource is a second key, and a fenced write is a transaction that checks the sequencer's session.
 *
 * Source: https://developer.hashicorp.com/consul/docs/automate/session
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { ConsulServer } from '../../../servers/consul/consul-server.ts'
import { withVersion } from '../../../servers/versions.ts'
import { LockConfig, LockFailure, type LockOptions, type LockService, type StoredLock } from '../../replay/locks/lock-service.ts'

export interface LockDelay {
  readonly seconds: number
  /** Whether `expire` returns only after the delay has passed. */
  readonly isAwaited: boolean
}

interface Entry {
  readonly LockIndex: number
  readonly Session?: string
  /** The stored value, as Base64-encoded JSON. */
  readonly Value: string
}

/** The lifetime of a session. It is longer than any run, so that sessions end only through an explicit step. */
const sessionTtl = '1h'

/** The extra time to wait after a lock delay, because Node's timers may fire slightly early. */
const timerMarginMs = 20

export class ConsulLock implements LockService {
  readonly #server: ConsulServer
  readonly #options: LockOptions
  readonly #delay: LockDelay
  /** The session of each holder, by lock index. */
  readonly #sessions = new Map<number, string>()
  #config: LockConfig
  #runs = 0
  #version = ''

  constructor(server: ConsulServer, options: LockOptions, delay: LockDelay) {
    this.#server = server
    this.#options = options
    this.#delay = delay
    this.#config = new LockConfig(options)
  }

  get name(): string {
    const { seconds } = this.#delay
    return `${this.#config.name(withVersion('Consul', this.#version))}${seconds > 0 ? ` of ${seconds} s` : ''}`
  }

  async ready(): Promise<void> {
    this.#version = (await this.#server.request<{ Config: { Version: string } }>('GET', 'agent/self'))?.Config.Version ?? ''
  }

  async acquire(client: string): Promise<number | null> {
    const settings = { Name: client, TTL: sessionTtl, LockDelay: `${this.#delay.seconds}s` }
    const session = await this.#server.request<{ ID: string }>('PUT', 'session/create', settings)
    const isAcquired = await this.#server.request<boolean>('PUT', `kv/${this.#config.lock}?acquire=${session?.ID}`, client)
    const lock = await this.#read(this.#config.lock)
    // Consul gives no reason for a refusal, but only a lock delay makes it refuse a lock that has no holder.
    if (lock?.Session === undefined) throw new LockFailure({ kind: 'blocked', on: 'the lock delay' })
    if (!isAcquired) return null
    this.#sessions.set(lock.LockIndex, lock.Session)
    return lock.LockIndex
  }

  async release(client: string, token: number): Promise<boolean> {
    return (await this.#server.request('PUT', `kv/${this.#config.lock}?release=${this.#sessions.get(token)}`, client)) === true
  }

  async renew(_client: string, token: number): Promise<boolean> {
    return (await this.#server.request('PUT', `session/renew/${this.#sessions.get(token)}`)) !== null
  }

  /** Expires a lease by destroying its session. As when the TTL ends, Consul frees the lock and starts the lock delay. */
  async expire(_client: string, token: number): Promise<void> {
    await this.#server.request('PUT', `session/destroy/${this.#sessions.get(token)}`)
    if (this.#delay.isAwaited) await sleep(this.#delay.seconds * 1000 + timerMarginMs)
  }

  async use(_client: string, token: number): Promise<string | null> {
    const { lock, resource, isFenced } = this.#config
    const check = { KV: { Verb: 'check-session', Key: lock, Session: this.#sessions.get(token) ?? '' } }
    const write = { KV: { Verb: 'set', Key: resource, Value: btoa(String(token)) } }
    const result = await this.#server.request<{ Errors: { What: string }[] | null }>('PUT', 'txn', isFenced ? [check, write] : [write])
    const [error] = result?.Errors ?? []
    if (error === undefined) return null
    if (!error.What.includes('failed session check')) throw new Error(`Consul: ${error.What}`)
    return `the session of sequencer ${token} no longer holds the lock`
  }

  async observe(): Promise<StoredLock> {
    const [lock, resource] = [await this.#read(this.#config.lock), await this.#read(this.#config.resource)]
    return {
      holder: lock?.Session === undefined ? null : (JSON.parse(atob(lock.Value)) as string),
      acted: resource === null ? null : Number(atob(resource.Value)),
    }
  }

  /** Switches to new keys, because a lock delay outlives the deletion of its key. */
  async clear(): Promise<void> {
    this.#runs += 1
    this.#config = new LockConfig({ ...this.#options, root: `${this.#options.root}${this.#runs}/` })
    this.#sessions.clear()
  }

  /** Does nothing, because the private server keeps its data in memory. */
  async remove(): Promise<void> {}

  async #read(key: string): Promise<Entry | null> {
    return (await this.#server.request<readonly Entry[]>('GET', `kv/${key}`))?.[0] ?? null
  }
}
