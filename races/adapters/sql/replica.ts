/**
 * Makes the read-only connections to a database act as one replica that can lag, without a second server. Before each commit, a further
 * connection exports a snapshot, which a later read can import. Like a real replica, this one never goes back to an earlier state.
 */
import { thrownText } from '../../../core/errors.ts'
import type { RunCall } from '../../scheduler/run.ts'
import type { SideConnection, SqlClient, SqlSessionSettings } from './database.ts'
import type { SqlDialectName } from './statement.ts'

interface ReplicaState {
  readonly snapshot: string
  /** Describes the first commit that it lacks. */
  readonly nextCommit: string
}

/** Each state needs a connection, since a snapshot ends with the transaction that exported it. */
const maxStates = 20
/** The number of different queries that one lag can last. */
const maxLaggingReads = 4

export class Replica {
  readonly #dialect: SqlDialectName
  /** The connections that can hold snapshots, and those that hold none now. */
  readonly #keepers: SideConnection[] = []
  #idle: SideConnection[] = []
  /** The states that the replica has not left behind, the oldest first. */
  #states: ReplicaState[] = []
  /** Why some state is missing. */
  #obstacle: string | undefined
  /** The state at which the replica rests, and the queries that have seen it. */
  #lag: { readonly state: ReplicaState; readonly queries: Set<string> } | undefined

  constructor(dialect: SqlDialectName) {
    this.#dialect = dialect
  }

  /** Keeps the current state. Call it before a statement that commits. */
  async noteCommit(call: RunCall, client: SqlClient, text: string): Promise<void> {
    if (this.#dialect !== 'postgres' || !call.run.mayInject('replicaLag')) return
    try {
      const keeper = this.#idle.pop() ?? (await this.#openKeeper(client))
      const [, [{ snapshot }]] = (await keeper.query('begin isolation level repeatable read; select pg_export_snapshot() as snapshot')) as [
        unknown,
        [{ snapshot: string }],
      ]
      this.#states.push({ snapshot, nextCommit: `${call.name}'s ${text}` })
    } catch (error) {
      this.#obstacle = thrownText(error)
    }
  }

  /**
   * Decides whether a query on a read-only connection lags. If so, it returns the statements that give a new transaction the earlier state.
   * @param sql the query without its parameters. A call that repeats it is waiting for the replica, which then catches up.
   */
  chooseLag(call: RunCall, { isReadOnly, isStandby }: SqlSessionSettings, sql: string, text: string): string | undefined {
    const { run } = call
    const scope = run.settings.faults?.replicaLag
    if (!scope || !(isReadOnly || isStandby) || (scope !== true && text.search(scope) < 0)) return undefined
    const obstacle = this.#dialect === 'mysql' ? 'MySQL cannot share a snapshot' : isStandby ? 'it is a real standby' : this.#obstacle
    if (obstacle !== undefined) run.uncontrolled.add(`the lag of a replica (${obstacle})`)
    const lag = this.#lag
    if (lag === undefined && this.#states.length > 0 && run.injectFault(call, 'replicaLag', text)) {
      let index = this.#states.length - 1
      while (index > 0 && run.decide({ kind: 'fault' })) index--
      this.#lag = { state: this.#states[index] as ReplicaState, queries: new Set() }
    } else if (
      lag === undefined ||
      run.fault?.call !== call ||
      lag.queries.has(sql) ||
      lag.queries.size === maxLaggingReads ||
      !run.decide({ kind: 'fault' })
    ) {
      this.#states = []
      this.#lag = undefined
    }
    if (this.#lag === undefined) return undefined
    const { state, queries } = this.#lag
    queries.add(sql)
    run.record(call, `reads that from a replica that is still at the state before ${state.nextCommit}`)
    return `set transaction isolation level repeatable read; set transaction snapshot '${state.snapshot}'`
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

  async #openKeeper(client: SqlClient): Promise<SideConnection> {
    if (this.#keepers.length === maxStates) throw new Error(`only the states before the first ${maxStates} commits are kept`)
    const keeper = await client.openSideConnection()
    if (keeper.isBorrowed) {
      await keeper.close()
      throw new Error('the search cannot log in to hold a snapshot')
    }
    this.#keepers.push(keeper)
    return keeper
  }
}
