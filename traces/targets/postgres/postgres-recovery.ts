/**
 * Crashes a private PostgreSQL server. Its WAL writer is suspended, so an asynchronous commit stays in shared memory however slowly the
 * replay runs. Killing that process makes the postmaster stop the others, discard shared memory and recover from the files.
 */
import type { Client } from 'pg'
import { ProcessReaper } from '../../../io/reaper.ts'
import { done, type OperationResult, type StepResult } from '../../../servers/operation-result.ts'
import { connectTo } from '../../../servers/postgres/postgres-server.ts'
import { withVersion } from '../../../servers/versions.ts'
import { waitForCluster } from '../../../servers/wait.ts'
import type { Adapter, Capability, RealStep } from '../../replay/adapter.ts'
import type { RecoveryArgument, RecoveryOperation } from './recovery-plan.ts'

/** Keeps the background writer and the checkpointer from writing pages, before which they would flush the WAL. */
export const recoverySettings: readonly string[] = ['bgwriter_lru_maxpages=0', 'checkpoint_timeout=1d', 'restart_after_crash=on']

interface TableSize {
  readonly transactions: number
  readonly pages: number
}

export class PostgresRecovery implements Adapter {
  readonly capabilities: ReadonlySet<Capability> = new Set(['operation', 'crash'])
  readonly #port: number
  readonly #level: string
  readonly #size: TableSize
  readonly #sessions = new Map<string, Client>()
  /**
   * The suspended WAL writer, or null if there is none. A suspended process would not notice the end of its postmaster, and has its own
   * process group, so it needs its own reaper.
   */
  #walWriter: { readonly pid: number; readonly reaper: ProcessReaper } | null = null
  #version = ''

  constructor(port: number, level: string, size: TableSize) {
    this.#port = port
    this.#level = level
    this.#size = size
  }

  get name(): string {
    return `${withVersion('PostgreSQL', this.#version)}, ${this.#level}`
  }

  async setup(): Promise<void> {
    const [version = ''] = await this.#query<string>('show server_version')
    this.#version = version.split(' ')[0] ?? ''
    await this.#query(
      `create table counters as select txn, page, 0 as value
       from generate_series(0, ${this.#size.transactions - 1}) txn, generate_series(0, ${this.#size.pages - 1}) page`,
    )
    await this.#query('checkpoint')
    await this.#suspendWalWriter()
  }

  async step(step: RealStep): Promise<StepResult> {
    if (step.kind === 'operation')
      return { outcome: await this.#run(step.actor, step.operation as RecoveryOperation, step.argument as RecoveryArgument), completed: [] }
    const killed = this.#walWriter?.pid
    await this.#releaseWalWriter('SIGKILL')
    await this.#suspendWalWriter(killed)
    await this.#closeSessions()
    return { outcome: done, completed: [] }
  }

  async teardown(): Promise<void> {
    await this.#releaseWalWriter('SIGCONT')
    await this.#closeSessions()
  }

  async #run(actor: string, operation: RecoveryOperation, { transaction, page }: RecoveryArgument): Promise<OperationResult> {
    if (operation === 'read')
      return { kind: 'ok', value: await this.#query<number>('select value from counters where txn = $1 order by page', [transaction]) }
    let session = this.#sessions.get(actor)
    if (session === undefined) {
      session = await connectTo(this.#port)
      this.#sessions.set(actor, session)
      await session.query('begin')
    }
    if (operation === 'update')
      await session.query('update counters set value = value + 1 where txn = $1 and page = $2', [transaction, page])
    else await session.query(operation)
    return done
  }

  /** Waits for a WAL writer other than `killed`, which starts after recovery. Suspends it while it is idle and so holds no lock. */
  async #suspendWalWriter(killed?: number): Promise<void> {
    const findIdle = async (): Promise<number | undefined> =>
      (await this.#query<number>("select pid from pg_stat_activity where wait_event = 'WalWriterMain'"))[0]
    await waitForCluster('the WAL writer to be idle', async () => {
      await this.#releaseWalWriter('SIGCONT')
      const pid = await findIdle()
      if (pid === undefined || pid === killed) return false
      this.#walWriter = { pid, reaper: new ProcessReaper() }
      this.#walWriter.reaper.register('pid', pid)
      process.kill(pid, 'SIGSTOP')
      return (await findIdle()) === pid
    })
  }

  async #releaseWalWriter(signal: 'SIGKILL' | 'SIGCONT'): Promise<void> {
    if (this.#walWriter === null) return
    const { pid, reaper } = this.#walWriter
    this.#walWriter = null
    try {
      process.kill(pid, signal)
    } catch {
      // The process has already exited.
    }
    reaper.release('pid', pid)
    await reaper.end()
  }

  /** Runs a statement on a new connection, and returns its first column. */
  async #query<T>(text: string, values: number[] = []): Promise<T[]> {
    const client = await connectTo(this.#port)
    try {
      const { rows } = await client.query<[T]>({ text, values, rowMode: 'array' })
      return rows.map(([value]) => value)
    } finally {
      await client.end()
    }
  }

  async #closeSessions(): Promise<void> {
    for (const session of this.#sessions.values()) await session.end()
    this.#sessions.clear()
  }
}
