/**
 * An adapter for cache-aside on memcached. A second key stands in for the database. With leases, the first reader to miss receives the CAS
 * token of a placeholder item and may fill only that item. Other readers get an error while the lease is outstanding.
 */

import { MemcachedConnection, type MetaReply } from '../../../servers/memcached/memcached.ts'
import { done, type OperationResult, type StepResult } from '../../../servers/operation-result.ts'
import { withVersion } from '../../../servers/versions.ts'
import type { SystemFacts } from '../../document/recorded-run.ts'
import type { Adapter, Capability, RealStep } from '../../replay/adapter.ts'
import { type CacheOperation, cacheFact, databaseFact } from '../../replay/caches/cache-plan.ts'

/** The TTL of a placeholder item. */
const leaseSeconds = 3600

export class MemcachedCache implements Adapter {
  readonly capabilities: ReadonlySet<Capability> = new Set<Capability>(['operation'])
  readonly #port: number
  readonly #hasLeases: boolean
  /** The CAS token of each reader that holds a lease. */
  readonly #leases = new Map<string, string>()
  #connection: MemcachedConnection | null = null
  #product = 'memcached'

  constructor(port: number, hasLeases: boolean) {
    this.#port = port
    this.#hasLeases = hasLeases
  }

  get name(): string {
    return `${this.#product}, ${this.#hasLeases ? 'leases' : 'no leases'}`
  }

  async setup(): Promise<void> {
    this.#connection = await MemcachedConnection.open(this.#port)
    const { flags } = await this.#command('version')
    this.#product = withVersion('memcached', flags[0] ?? '')
    await this.reset()
  }

  async step(step: RealStep): Promise<StepResult> {
    if (step.kind !== 'operation') throw new Error(`a cache does not support steps of kind ${step.kind}`)
    return { outcome: await this.#operate(step.actor, step.operation as CacheOperation, step.argument as number), completed: [] }
  }

  async observe(): Promise<SystemFacts> {
    return {
      [cacheFact]: valueOf(await this.#command(`mg ${cacheFact} v`)),
      [databaseFact]: valueOf(await this.#command(`mg ${databaseFact} v`)),
    }
  }

  async reset(): Promise<boolean> {
    this.#leases.clear()
    await this.#command(`md ${cacheFact}`)
    await this.#set(databaseFact, 0)
    return true
  }

  async teardown(): Promise<void> {
    this.#connection?.close()
    this.#connection = null
  }

  async #operate(client: string, operation: CacheOperation, value: number): Promise<OperationResult> {
    switch (operation) {
      case 'look':
        return this.#look(client)
      case 'ask':
        return { kind: 'ok', value: { read: valueOf(await this.#command(`mg ${databaseFact} v`)) } }
      case 'fill':
        return this.#fill(client, value)
      case 'write':
        return this.#set(databaseFact, value)
      case 'delete':
        await this.#command(`md ${cacheFact}`)
        return done
      case 'set':
        return this.#set(cacheFact, value)
    }
  }

  async #look(client: string): Promise<OperationResult> {
    const reply = await this.#command(`mg ${cacheFact} v c${this.#hasLeases ? ` N${leaseSeconds}` : ''}`)
    if (reply.flags.includes('W')) this.#leases.set(client, reply.flags.find((flag) => flag.startsWith('c'))?.slice(1) ?? '')
    else if (reply.flags.includes('Z')) return { kind: 'error', code: 'Z', message: 'another reader holds the lease', definite: true }
    return { kind: 'ok', value: { read: valueOf(reply) } }
  }

  async #fill(client: string, value: number): Promise<OperationResult> {
    const lease = this.#leases.get(client)
    this.#leases.delete(client)
    if (lease === undefined) return this.#set(cacheFact, value)
    return this.#set(cacheFact, value, ` C${lease}`)
  }

  /**
   * Stores a value, and returns an error if the server refuses it.
   * @param condition An optional CAS flag, such as ` C12`.
   */
  async #set(key: string, value: number, condition = ''): Promise<OperationResult> {
    const text = String(value)
    const { code } = await this.#command(`ms ${key} ${text.length}${condition}`, text)
    return code === 'HD' ? done : { kind: 'error', code, message: 'the lease is no longer valid', definite: true }
  }

  #command(line: string, value?: string): Promise<MetaReply> {
    if (this.#connection === null) throw new Error('memcached: not connected')
    return this.#connection.command(line, value)
  }
}

/** Parses a reply's value. A placeholder item is empty and counts as a miss. */
function valueOf({ value }: MetaReply): number | null {
  return value === null || value === '' ? null : Number(value)
}
