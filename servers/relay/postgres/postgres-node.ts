/** The state that the primary and each replica have for themselves: a clock, a position, and the result of `observe`. */
import { isDeepStrictEqual } from 'node:util'
import { badOption } from '../../../core/errors.ts'
import { joinWithAnd } from '../../../core/text/quantities.ts'
import type { RelayClock } from '../relay.ts'
import type { PostgresObserver } from './observer.ts'
import type { DatabaseCopy, ScratchDatabases } from './scratch-database.ts'
import { formatImport } from './snapshots.ts'

export class PostgresNode {
  /** It is 0 for the primary, and counts the replicas from 1. */
  readonly number: number
  clock!: RelayClock
  isUp = false
  /** The position that a replica has applied. */
  position = 0
  /** The time that the commit of that position took to be applied. */
  lagMs: number | undefined
  readonly #context: string
  readonly #databases: ScratchDatabases
  /** The date at the latest `readTime`, and its result. */
  #time: { dateMs: number; us: number } = { dateMs: 0, us: 0 }
  /** The result of `observe` before any node has started. */
  #initialRows: unknown[] | undefined

  constructor(number: number, context: string, databases: ScratchDatabases) {
    this.number = number
    this.#context = context
    this.#databases = databases
  }

  get isReplica(): boolean {
    return this.number > 0
  }

  /** Its observer in each database, if it has `observe`. */
  get observers(): PostgresObserver[] {
    return this.#databases.copies.flatMap(({ observers }) => observers[this.number] ?? [])
  }

  reset(): void {
    this.#time = { dateMs: 0, us: 0 }
    this.#initialRows = undefined
    this.isUp = false
    this.move(0, undefined)
  }

  move(position: number, lagMs: number | undefined): void {
    this.position = position
    this.lagMs = lagMs
    for (const observer of this.observers) observer.isStale = true
  }

  /** Returns the date in microseconds. It differs in each call, as it does for the statements of a real server. */
  readTime(): number {
    const { dateMs } = this.clock
    this.#time = { dateMs, us: this.#peekTime(dateMs) }
    return this.#time.us
  }

  /** Returns the statements that make a new transaction one of this replica. A database has no snapshot until a node uses it. */
  formatOpening({ snapshots }: DatabaseCopy): string {
    const id = snapshots.find(this.position)
    return `${id === undefined ? '' : formatImport(id)}; set transaction read only; set local counterpoint.replica = ${this.number}`
  }

  isObservationStale(dateMs: number): boolean {
    return this.#databases.usedCopies.some(({ observers }) => observers[this.number]?.isStaleAt(dateMs))
  }

  /** Returns the result of the `observe` query. If the nodes use several databases, it is that of the one that they have changed. */
  async observe(dateMs: number): Promise<unknown> {
    const copies = this.#databases.usedCopies
    const results: unknown[][] = []
    for (const copy of copies) {
      const rows = await copy.observers[this.number]?.read(dateMs, this.#peekTime(dateMs), this.isReplica ? this.formatOpening(copy) : '')
      if (rows !== undefined) results.push(rows)
    }
    this.#initialRows ??= results[0]
    const changed = results.length === 1 ? results : results.filter((rows) => !isDeepStrictEqual(rows, this.#initialRows))
    if (changed.every((rows) => isDeepStrictEqual(rows, changed[0]))) return changed[0] ?? this.#initialRows
    const names = joinWithAnd(copies.map(({ alias }) => alias).sort())
    throw badOption(`${this.#context}.observe has different results in the databases ${names}; give each a server of its own in programs`)
  }

  /** @throws UserError `bad-option` if `observe` has never found its tables */
  requireObserved(): void {
    const failures = this.#databases.usedCopies.map(({ observers }) => observers[this.number]?.failure)
    if (failures.every(Boolean)) throw failures[0]
  }

  /** A date that has moved backwards is the work of a skewed clock. */
  #peekTime(dateMs: number): number {
    return Math.max(Math.floor(1000 * dateMs), dateMs < this.#time.dateMs ? 0 : this.#time.us + 1)
  }
}
