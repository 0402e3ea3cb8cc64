/**
 * An adapter that treats CouchDB databases as replicas of one document. Each replication step copies revisions as CouchDB's replication
 * protocol does.
 */
import type { Json } from '../../../checker/index.ts'
import type { CouchServer } from '../../../servers/couchdb/couchdb.ts'
import { done, type OperationResult, type StepResult } from '../../../servers/operation-result.ts'
import { withVersion } from '../../../servers/versions.ts'
import type { SystemFacts } from '../../document/recorded-run.ts'
import type { Adapter, Capability, RealStep } from '../../replay/adapter.ts'
import { conflictCode, leavesFactName, type RevisionOperation } from '../../replay/revisions/revisions-plan.ts'

export const couchdbLevels = ['the revision that was read', 'the newest revision'] as const

interface Leaf {
  readonly _rev: string
  readonly _deleted?: true
  readonly update: number
}

export class CouchReplicas implements Adapter {
  readonly capabilities: ReadonlySet<Capability> = new Set<Capability>(['operation'])
  readonly #server: CouchServer
  readonly #count: number
  readonly #level: (typeof couchdbLevels)[number]
  /** The revision that each client last read. */
  readonly #readRevisions = new Map<string, string>()
  /** The run number. Each run uses a new document. */
  #run = 0
  #product = 'CouchDB'

  constructor(server: CouchServer, count: number, level: (typeof couchdbLevels)[number]) {
    this.#server = server
    this.#count = count
    this.#level = level
  }

  get name(): string {
    return `${this.#product}, updates of ${this.#level}`
  }

  async setup(): Promise<void> {
    const { version } = (await this.#server.requestOrThrow('GET', '/')) as { readonly version: string }
    this.#product = withVersion('CouchDB', version)
    for (let replica = 0; replica < this.#count; replica++) await this.#server.requestOrThrow('PUT', `/replica-${replica}`)
    await this.reset()
  }

  async step(step: RealStep): Promise<StepResult> {
    if (step.kind !== 'operation') throw new Error(`CouchDB does not support steps of kind ${step.kind}`)
    const outcome = await this.#operate(step.actor, Number(step.node), step.operation as RevisionOperation, step.argument as number)
    return { outcome, completed: [] }
  }

  async observe(): Promise<SystemFacts> {
    const found = Array.from(
      { length: this.#count },
      async (_, replica) => [leavesFactName(replica), await this.#updatesAt(replica)] as const,
    )
    return Object.fromEntries(await Promise.all(found))
  }

  async reset(): Promise<boolean> {
    this.#readRevisions.clear()
    this.#run += 1
    await this.#server.requestOrThrow('PUT', this.#pathAt(0), { update: 1 })
    for (let replica = 1; replica < this.#count; replica++) await this.#replicate(0, replica)
    return true
  }

  async teardown(): Promise<void> {
    this.#readRevisions.clear()
  }

  async #operate(client: string, replica: number, operation: RevisionOperation, argument: number): Promise<OperationResult> {
    switch (operation) {
      case 'read': {
        const { _rev, update } = await this.#winnerAt(replica)
        this.#readRevisions.set(client, _rev)
        return { kind: 'ok', value: update }
      }
      case 'update':
        return this.#update(client, replica, argument)
      case 'conflicts':
        return { kind: 'ok', value: await this.#updatesAt(replica) }
      case 'replicate':
        await this.#replicate(argument, replica)
        return done
      case 'dropLosers': {
        const { _rev } = await this.#winnerAt(replica)
        for (const loser of await this.#leavesAt(replica))
          if (loser._rev !== _rev) await this.#server.requestOrThrow('DELETE', `${this.#pathAt(replica)}?rev=${loser._rev}`)
        return done
      }
    }
  }

  async #update(client: string, replica: number, update: number): Promise<OperationResult> {
    const rev = this.#level === couchdbLevels[0] ? (this.#readRevisions.get(client) ?? '') : (await this.#winnerAt(replica))._rev
    const { status, body } = await this.#server.request('PUT', `${this.#pathAt(replica)}?rev=${rev}`, { update })
    if (status < 300) return done
    const { reason = '' } = body as { readonly reason?: string }
    return {
      kind: 'error',
      code: String(status),
      message: reason,
      definite: true,
      ...(String(status) !== conflictCode && { isUnrelated: true }),
    }
  }

  async #replicate(from: number, to: number): Promise<void> {
    const docs = await this.#leavesAt(from, '&revs=true')
    await this.#server.requestOrThrow('POST', `/replica-${to}/_bulk_docs`, { new_edits: false, docs: docs as unknown as Json })
  }

  async #winnerAt(replica: number): Promise<Leaf> {
    return (await this.#server.requestOrThrow('GET', this.#pathAt(replica))) as unknown as Leaf
  }

  async #updatesAt(replica: number): Promise<number[]> {
    const leaves = await this.#leavesAt(replica)
    return leaves.flatMap(({ update, _deleted }) => (_deleted ? [] : [update])).sort((a, b) => a - b)
  }

  async #leavesAt(replica: number, more = ''): Promise<readonly Leaf[]> {
    const found = (await this.#server.requestOrThrow('GET', `${this.#pathAt(replica)}?open_revs=all${more}`)) as unknown as readonly {
      readonly ok: Leaf
    }[]
    return found.map(({ ok }) => ok)
  }

  #pathAt(replica: number): string {
    return `/replica-${replica}/document-${this.#run}`
  }
}
