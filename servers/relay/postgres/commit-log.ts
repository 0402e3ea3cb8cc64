/** Numbers the commits of a run, keeps the snapshots of the positions that are in use, and knows how far each replica has got. */
import { getOrMake } from '../../../core/get-or-make.ts'
import type { RelayCommit } from '../relay.ts'
import { rewindRows } from './lost-rows.ts'
import type { PostgresNode } from './postgres-node.ts'
import { commitNotice, type primaryGauges, receiptNotice, type replicaGauges, wholeDatabase } from './replication-catalog.ts'
import type { DatabaseCopy, PostgresRelayOptions, ScratchDatabases } from './scratch-database.ts'
import type { PostgresSession } from './session.ts'

/** The time within which the server writes an asynchronous commit to its disk, which is three times `wal_writer_delay`. */
const asynchronousDelayMs = 600

/** A transaction that has announced its commit. */
interface AnnouncedTransaction {
  readonly session: PostgresSession
  readonly requests: RelayCommit['requests']
  /** Its `synchronous_commit`. */
  readonly level: string
  /** The object IDs of the tables that it has changed. */
  readonly tables: Set<string>
}

/** The event that has led to a position. */
interface PositionEntry {
  readonly dateMs: number
  readonly transaction?: AnnouncedTransaction
}

export class CommitLog {
  readonly #options: PostgresRelayOptions
  readonly #databases: ScratchDatabases
  readonly #primary: PostgresNode
  readonly #replicas: readonly PostgresNode[]
  /** The transactions whose outcome is not known yet, by ID. */
  readonly #announced: Map<string, AnnouncedTransaction> = new Map()
  /** The position that the replicas must reach before a session gets its reply. */
  readonly #awaited: Map<PostgresSession, number> = new Map()
  /** The latest statement of `publish` in each database. */
  readonly #published: Map<DatabaseCopy, string> = new Map()
  /** The entry of each position. */
  #entries: PositionEntry[] = []
  #untaken: RelayCommit[] = []
  /** The latest positions that no snapshot may precede, that the disk has, and that every replica has received. */
  #marks = { floor: 0, synced: 0, received: 0 }

  /** @param nodes the primary, and then its replicas */
  constructor(options: PostgresRelayOptions, databases: ScratchDatabases, nodes: readonly PostgresNode[]) {
    this.#options = options
    this.#databases = databases
    this.#primary = nodes[0] as PostgresNode
    this.#replicas = nodes.slice(1)
  }

  /** The position below which snapshots no longer show the data that they had. */
  get floor(): number {
    return this.#marks.floor
  }

  /** The position that every replica has received. */
  get received(): number {
    return this.#marks.received
  }

  get #head(): number {
    return this.#entries.length - 1
  }

  /** The position that every replica has applied. */
  get #applied(): number {
    return Math.min(this.#head, ...this.#replicas.map(({ position }) => position))
  }

  async reset(): Promise<void> {
    for (const map of [this.#announced, this.#awaited, this.#published]) map.clear()
    this.#entries = [{ dateMs: this.#options.preparedAtMs }]
    this.#untaken = []
    this.#marks = { floor: 0, synced: 0, received: 0 }
    for (const { snapshots } of this.#databases.copies) await snapshots.release()
  }

  /** Must be called before a session uses a database. */
  async watch({ snapshots }: DatabaseCopy): Promise<void> {
    if (snapshots.find(this.#head) === undefined) await snapshots.keep(0, 0)
  }

  /** Gives a position to each transaction that has committed since the last call. The server must be quiet. */
  async record(sessions: Iterable<PostgresSession>): Promise<void> {
    for (const session of sessions) {
      this.#marks.received = Math.max(this.#marks.received, ...session.takeNotices(receiptNotice).map(Number))
      for (const notice of session.takeNotices(commitNotice)) {
        const [id, table, level] = notice.split(' ') as [string, string, string]
        const create = (): AnnouncedTransaction => ({ session, requests: session.transactionBatches, level, tables: new Set() })
        getOrMake(this.#announced, id, create).tables.add(table)
      }
    }
    for (const copy of this.#databases.copies) {
      const announced = [...this.#announced].filter(([, { session }]) => session.database === copy)
      const { hasYielded } = copy.snapshots
      // A commit can still fail. The snapshot then equals the one before it, and so serves the next position too.
      const ids = announced.map(([id]) => id)
      const states = ids.length > 0 ? await this.#keep(copy, this.#head + 1, ids) : []
      for (const [i, [id, transaction]] of announced.entries()) {
        if (states[i] !== 'in progress') this.#announced.delete(id)
        if (states[i] === 'committed') this.#add(transaction)
      }
      if (!hasYielded) continue
      await this.#keep(copy, this.#head)
      this.#raiseFloor()
    }
  }

  takeCommits(): RelayCommit[] {
    return this.#untaken.splice(0)
  }

  /** Returns whether the reply to a session's commit must wait for a replica. */
  isAwaiting(session: PostgresSession): boolean {
    if ((this.#awaited.get(session) ?? 0) <= this.#applied) this.#awaited.delete(session)
    return this.#awaited.has(session)
  }

  /**
   * Lets the replicas apply the commits that wait for them, before another session reads them. A real primary hides such a commit until
   * then, which this one cannot do.
   */
  applyAwaited(): void {
    const positions = [...this.#awaited].flatMap(([session, position]) => (session.isRunning && this.isAwaiting(session) ? position : []))
    for (const replica of this.#replicas) this.apply(replica, Math.max(0, ...positions))
  }

  apply(replica: PostgresNode, position: number): void {
    if (position > replica.position) replica.move(position, this.#primary.clock.dateMs - (this.#entries[position] as PositionEntry).dateMs)
  }

  /** See `Relay.rewind`. */
  async rewind(wanted: number): Promise<number> {
    const position = Math.max(wanted, this.floor)
    const lost = this.#entries.slice(position + 1).flatMap(({ transaction }) => transaction ?? [])
    this.#entries.push({ dateMs: (this.#entries[position] as PositionEntry).dateMs })
    for (const copy of new Set(lost.map(({ session }) => session.database))) {
      const tables = new Set(lost.flatMap(({ session, tables }) => (session.database === copy ? [...tables] : [])))
      await rewindRows(copy.control, copy.snapshots.find(position) as string, [...tables])
      await this.#keep(copy, this.#head)
    }
    this.#raiseFloor()
    return this.#head
  }

  /** Lets the statements in a database read the positions; see replication-catalog.ts. */
  async publish(copy: DatabaseCopy): Promise<void> {
    if (!this.#databases.mentions.positions) return
    const { synced, received } = this.#marks
    const written = this.#entries.findLastIndex(({ dateMs }) => dateMs + asynchronousDelayMs <= this.#primary.clock?.dateMs)
    const flushed = Math.max(synced, written, ...this.#replicas.map(({ position }) => position))
    const own: Record<(typeof primaryGauges)[number], number> = { inserted: this.#head, flushed }
    const others = this.#replicas.flatMap(({ number, position, lagMs, isUp }) => {
      const gauges: Record<(typeof replicaGauges)[number], number> = {
        kept: Math.max(position, received),
        applied: position,
        applied_us: Math.floor(1000 * (this.#entries[position] as PositionEntry).dateMs),
        lag_us: lagMs === undefined ? -1 : Math.max(0, Math.floor(1000 * lagMs)),
        is_up: Number(isUp),
      }
      return Object.entries(gauges).map(([name, value]) => [name + number, value])
    })
    const query = `select ${[...Object.entries(own), ...others].map(([name, value]) => `setval('counterpoint.${name}', ${value})`)}`
    if (query !== this.#published.get(copy)) await copy.control.query(query)
    this.#published.set(copy, query)
  }

  #keep({ snapshots }: DatabaseCopy, position: number, transactions?: readonly string[]): Promise<string[]> {
    const needed = Math.min(this.#applied, this.#options.losesUnsyncedWrites ? this.#marks.synced : this.#head)
    return snapshots.keep(position, needed, transactions)
  }

  #add(transaction: AnnouncedTransaction): void {
    const { session, requests, level, tables } = transaction
    const position = this.#entries.push({ dateMs: this.#primary.clock.dateMs, transaction }) - 1
    if (level !== 'off') this.#marks.synced = position
    if (level.startsWith('remote_')) this.#marks.received = position
    if (level === 'remote_apply') this.#awaited.set(session, position)
    if (tables.has(wholeDatabase)) this.#raiseFloor()
    const syncDelayMs = this.#marks.synced === position ? 0 : asynchronousDelayMs
    this.#untaken.push({ position, requests: [...requests], syncDelayMs })
  }

  /** Makes the present state the oldest that a replica or a rewind can have. */
  #raiseFloor(): void {
    this.#marks = { floor: this.#head, synced: this.#head, received: this.#head }
    for (const replica of this.#replicas) this.apply(replica, this.#head)
  }
}
