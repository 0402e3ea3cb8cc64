/**
 * Keeps the earlier states of one database, as exported snapshots.
 *
 * A snapshot lasts as long as the transaction that has exported it. So two connections take turns, and the transaction of the older one
 * ends when none of its snapshots is needed.
 */
import type { Client, QueryResult } from 'pg'

/** The number of snapshots after which the other connection takes over, if it is free. Short runs therefore need only one. */
const turnLength = 100

interface SnapshotHolder {
  readonly client: Client
  /** The snapshots of its open transaction, oldest first. */
  readonly snapshots: { readonly position: number; readonly id: string }[]
}

export class Snapshots {
  /** Whether `yieldTo` has ended all snapshots since the latest `keep`. */
  hasYielded = false
  readonly #connect: () => Promise<Client>
  /** The last one exports. */
  readonly #holders: SnapshotHolder[] = []

  constructor(connect: () => Promise<Client>) {
    this.#connect = connect
  }

  /** Returns the ID of the snapshot of a position, or `undefined` if none has been kept. */
  find(position: number): string | undefined {
    return this.#holders.flatMap(({ snapshots }) => snapshots).findLast((snapshot) => snapshot.position <= position)?.id
  }

  /**
   * Keeps the present state as that of a position and of all later ones, until the next call.
   * @param neededPosition the oldest position that is still in use
   * @returns the state of each of `transactions`, as `txid_status` names it
   */
  async keep(position: number, neededPosition: number, transactions: readonly string[] = []): Promise<string[]> {
    const { client, snapshots } = await this.#findHolder(neededPosition)
    const query = `select pg_export_snapshot() id, array[${transactions.map((id) => `txid_status(${id})`)}]::text[] states`
    const results = await client.query(snapshots.length === 0 ? `begin isolation level read committed; ${query}` : query)
    const [{ id, states }] = ([results].flat().at(-1) as QueryResult).rows
    snapshots.push({ position, id })
    this.hasYielded = false
    return states
  }

  /** Ends all snapshots if a statement waits for one, as `CREATE INDEX CONCURRENTLY` does. */
  async yieldTo(blockers: readonly number[]): Promise<void> {
    if (!this.#holders.some(({ client }) => blockers.includes(Reflect.get(client, 'processID')))) return
    this.hasYielded = true
    await this.release()
  }

  async release(holders: readonly SnapshotHolder[] = this.#holders): Promise<void> {
    for (const { client, snapshots } of holders) if (snapshots.splice(0).length > 0) await client.query('rollback')
  }

  async #findHolder(neededPosition: number): Promise<SnapshotHolder> {
    const holders = this.#holders
    const { snapshots } = holders.at(-1) ?? {}
    if (snapshots === undefined || (snapshots.length >= turnLength && (snapshots[0]?.position as number) <= neededPosition)) {
      const next = holders.length === 2 ? (holders.shift() as SnapshotHolder) : { client: await this.#connect(), snapshots: [] }
      await this.release([next])
      holders.push(next)
    }
    return holders.at(-1) as SnapshotHolder
  }
}

/** Returns the statements with which a new transaction takes a snapshot. */
export function formatImport(id: string): string {
  return `set transaction isolation level repeatable read; set transaction snapshot '${id}'`
}
