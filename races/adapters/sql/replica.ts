/**
 * Makes the read-only connections to a database act as one replica that can lag, without a second server. Before each commit, a further
 * connection exports a snapshot, which a later read can import. Like a real replica, this one never goes back to an earlier state.
 */

import { thrownText } from '../../../core/errors.ts'
import type { RunCall } from '../../scheduler/run.ts'
import type { RaceLogEntry } from '../../scheduler/types.ts'
import type { ConnectionState } from './connection-state.ts'
import type { SideConnection, SqlClient } from './database.ts'
import type { ParsedSql, SqlDialectName } from './statement.ts'

interface ReplicaState {
  readonly snapshot: string
  /** The first commit that this state of the replica lacks, and its description. */
  readonly commit: RaceLogEntry
  readonly commitText: string
}

interface ReplicaLag {
  /** The state at which the replica rests. */
  readonly state: ReplicaState
  /** The queries that have seen the lagging state, without their parameters. */
  readonly queries: Set<string>
}

/**
 * The most past states that the simulated replica keeps. Each state needs a connection, since a snapshot ends with the transaction that
 * exported it.
 */
const maxStates = 20

export class LaggingReplica {
  readonly #dialect: SqlDialectName
  /** The connections that can hold snapshots, and those that hold none now. */
  readonly #keepers: SideConnection[] = []
  #idle: SideConnection[] = []
  /** The states that the replica has not left behind, the oldest first. */
  #states: ReplicaState[] = []
  /** The reason why a past state could not be kept, if any. */
  #obstacle: string | undefined
  #lag: ReplicaLag | undefined

  constructor(dialect: SqlDialectName) {
    this.#dialect = dialect
  }

  /** Keeps the current state. Call it before the step `commit`, which commits the statement `text`. */
  async noteCommit(call: RunCall, client: SqlClient, text: string, commit: RaceLogEntry): Promise<void> {
    if (this.#dialect !== 'postgres' || !call.run.mayInject('replicaLag')) return
    try {
      const keeper = this.#idle.pop() ?? (await this.#openKeeper(client))
      const [, [{ snapshot }]] = (await keeper.query('begin isolation level repeatable read; select pg_export_snapshot() as snapshot')) as [
        unknown,
        [{ snapshot: string }],
      ]
      this.#states.push({ snapshot, commit, commitText: `${call.name}'s ${text}` })
    } catch (error) {
      this.#obstacle = thrownText(error)
    }
  }

  /** Decides whether a statement is a query that lags. If so, it gives the connection's transaction, or a new one, the earlier state. */
  async prepareQuery(call: RunCall, connection: ConnectionState, sql: ParsedSql, text: string): Promise<boolean> {
    const { client, session, settings, ownsTransaction, hasQueried } = connection
    const { run } = call
    const scope = run.settings.faults?.replicaLag
    if (!scope || !(settings?.isReadOnly || settings?.isStandby) || (scope !== true && text.search(scope) < 0)) return false
    if (sql.isSessionOnly || !sql.verbs.every((verb) => /^(select|with|table)$/.test(verb)) || !ownsTransaction || hasQueried) return false
    const obstacle =
      this.#dialect === 'mysql' ? 'MySQL cannot share a snapshot' : settings.isStandby ? 'it is a real standby' : this.#obstacle
    if (obstacle !== undefined) run.addUncontrolled(`the lag of a replica (${obstacle})`)
    const query = sql.tokens.join(' ')
    this.#lag = this.#lag === undefined ? this.#beginLag(call, text) : this.#isStillBehind(call, this.#lag, query) ? this.#lag : undefined
    this.#states = []
    if (this.#lag === undefined) return false
    const { state, queries } = this.#lag
    queries.add(query)
    const line = `reads that from a replica that is still at the state before ${state.commitText}`
    run.record(call, line, undefined, { kind: 'replicaLag', commit: state.commit })
    if (!client.isInTransaction()) await session.control('begin')
    await client.query(`set transaction isolation level repeatable read; set transaction snapshot '${state.snapshot}'`)
    return true
  }

  async endRun(): Promise<void> {
    const busy = this.#keepers.filter((keeper) => !this.#idle.includes(keeper))
    this.#idle = [...this.#keepers]
    this.#states = []
    this.#lag = this.#obstacle = undefined
    await Promise.allSettled(busy.map((keeper) => keeper.query('rollback')))
  }

  /** Closes the connections until they are needed again. */
  async close(): Promise<void> {
    this.#idle = []
    await Promise.allSettled(this.#keepers.splice(0).map((keeper) => keeper.close()))
  }

  #beginLag(call: RunCall, text: string): ReplicaLag | undefined {
    if (this.#states.length === 0 || !call.run.injectFault(call, 'replicaLag', text)) return undefined
    let index = this.#states.length - 1
    while (index > 0 && call.run.decide({ kind: 'fault' })) index--
    return { state: this.#states[index] as ReplicaState, queries: new Set() }
  }

  /** Decides whether the replica still lags for a query. A call that repeats a query is waiting for the replica, which then catches up. */
  #isStillBehind(call: RunCall, { queries }: ReplicaLag, query: string): boolean {
    return call.run.fault?.call === call && !queries.has(query) && call.run.decide({ kind: 'fault' })
  }

  async #openKeeper(client: SqlClient): Promise<SideConnection> {
    if (this.#keepers.length === maxStates) throw new Error(`only the states before the first ${maxStates} commits are kept`)
    const keeper = await client.openSideConnection()
    // Closing it would close the connection that the monitor borrows.
    if (keeper.isBorrowed) throw new Error('the search cannot log in to hold a snapshot')
    this.#keepers.push(keeper)
    return keeper
  }
}
