/**
 * PostgreSQL streaming replication. Each write is an autocommitted INSERT, which waits for standbys according to `synchronous_commit`. If
 * the model applies replicated writes in a separate step, WAL replay is paused between steps.
 */
import type { Client } from 'pg'
import type { CompletedOperation, OperationResult } from '../../../servers/operation-result.ts'
import { connectTo, type PostgresPrograms, startPostgres } from '../../../servers/postgres/postgres-server.ts'
import { PostgresSessions } from '../../../servers/postgres/postgres-sessions.ts'
import type { DatabaseServer, ServerSandbox } from '../../../servers/server-sandbox.ts'
import { withVersion } from '../../../servers/versions.ts'
import { waitOrThrow } from '../../../servers/wait.ts'
import {
  emptyLogValue,
  type ReplicatedServer,
  type ReplicationSettings,
  type ReplicationSystem,
  serverName,
} from '../../replay/replication/replicated-server.ts'
import { tooFewReplicasCode } from '../../replay/replication/replication-plan.ts'

export class PostgresReplication implements ReplicationSystem {
  readonly canDemote = false
  readonly #sandbox: ServerSandbox
  readonly #programs: PostgresPrograms
  readonly #settings: ReplicationSettings
  readonly #template: string
  #version = ''

  /** @param template The data directory that is copied for each server. */
  constructor(sandbox: ServerSandbox, programs: PostgresPrograms, settings: ReplicationSettings, template: string) {
    this.#sandbox = sandbox
    this.#programs = programs
    this.#settings = settings
    this.#template = template
  }

  get name(): string {
    return withVersion('PostgreSQL', this.#version)
  }

  async start(name: string, follows: number | null): Promise<ReplicatedServer> {
    const source =
      follows === null ? [] : [`primary_conninfo=host=127.0.0.1 port=${follows} user=postgres application_name=${applicationName(name)}`]
    const options = [...defaults, `synchronous_standby_names=${this.#standbysOf(name)}`, ...source]
    const template = { data: this.#template, isStandby: follows !== null }
    const postgres = await startPostgres(this.#sandbox, this.#programs, options, template)
    const monitor = await connectTo(postgres.port)
    const { rows } = await monitor.query<{ server_version: string }>('show server_version')
    this.#version = rows[0]?.server_version.split(' ')[0] ?? ''
    const server = new ReplicatedPostgres(name, postgres, monitor, this.#settings)
    await (follows === null
      ? monitor.query(`${localCommit}; create table log (n serial primary key, v int not null, nonce text)`)
      : server.catchUp(follows))
    return server
  }

  /** Returns a server's `synchronous_standby_names`, which takes effect whenever it is the primary. */
  #standbysOf(name: string): string {
    const { acks, servers } = this.#settings
    const others = Array.from({ length: servers }, (_, id) => serverName(id)).filter((other) => other !== name)
    return acks === 0 ? '' : `ANY ${acks} (${others.map(applicationName).join(', ')})`
  }
}

const localCommit = 'set synchronous_commit = local'

/** Disables replication timeouts, and makes standbys report progress and reconnect quickly. */
const defaults: readonly string[] = [
  'wal_level=replica',
  'hot_standby=on',
  'wal_sender_timeout=0',
  'wal_receiver_timeout=0',
  'wal_receiver_status_interval=1',
  'wal_retrieve_retry_interval=50ms',
]

class ReplicatedPostgres implements ReplicatedServer {
  readonly name: string
  readonly positions = new Map<number, number>()
  readonly #postgres: DatabaseServer
  readonly #monitor: Client
  readonly #settings: ReplicationSettings
  #sessions: PostgresSessions | null = null
  /** The ID of each client's latest write. */
  readonly #lastWrites = new Map<string, number>()
  #isUp = true

  constructor(name: string, postgres: DatabaseServer, monitor: Client, settings: ReplicationSettings) {
    this.name = name
    this.#postgres = postgres
    this.#monitor = monitor
    this.#settings = settings
  }

  get port(): number {
    return this.#postgres.port
  }

  get isUp(): boolean {
    return this.#isUp
  }

  async role(): Promise<'primary' | 'replica'> {
    const { rows } = await this.#monitor.query<{ follows: boolean }>('select pg_is_in_recovery() as follows')
    return rows[0]?.follows ? 'replica' : 'primary'
  }

  async write(actor: string, id: number): Promise<OperationResult> {
    this.#lastWrites.set(actor, id)
    const nonce = this.#settings.isNondeterministic ? 'random()::text' : 'null'
    const outcome = await this.#run(actor, `insert into log (v, nonce) values (${id}, ${nonce})`)
    if (outcome.kind === 'ok' || outcome.kind === 'blocked') this.positions.set(id, await this.#position('pg_current_wal_flush_lsn()'))
    return withoutValue(outcome)
  }

  async read(actor: string): Promise<OperationResult> {
    const outcome = await this.#run(actor, 'select v from log order by n desc limit 1')
    if (outcome.kind !== 'ok') return outcome
    const [row] = outcome.value as readonly (readonly number[])[]
    return { kind: 'ok', value: row?.[0] ?? emptyLogValue }
  }

  async answer(actor: string): Promise<OperationResult> {
    const sessions = await this.#open()
    // The backend still appears to be waiting for a short time after the last required acknowledgement, so wait for it to finish.
    if (await this.#hasEnoughAcks(this.#lastWrites.get(actor) ?? 0)) return withoutValue((await sessions.expire(actor)).outcome)
    return withoutValue(await sessions.settle(actor))
  }

  /** Cancels the wait for standbys. The transaction is already committed locally, so PostgreSQL reports success with a warning. */
  async giveUp(actor: string): Promise<OperationResult> {
    const { outcome, warnings } = await (await this.#open()).cancel(actor)
    const [warning] = warnings
    if (outcome.kind !== 'ok' || warning === undefined || this.#settings.ignoresTooFew) return withoutValue(outcome)
    return { kind: 'error', code: tooFewReplicasCode, message: warning, definite: false }
  }

  async log(): Promise<readonly number[]> {
    const { rows } = await this.#monitor.query<{ v: number }>('select v from log order by n')
    return rows.map(({ v }) => v)
  }

  async nonce(): Promise<string | null> {
    const { rows } = await this.#monitor.query<{ nonce: string | null }>('select nonce from log order by n desc limit 1')
    return rows[0]?.nonce ?? null
  }

  receivedPosition(): Promise<number> {
    return this.#position("coalesce(pg_last_wal_receive_lsn(), '0/0')")
  }

  ackPosition(): Promise<number> {
    return this.#settings.acksAre === 'of receipt' ? this.receivedPosition() : this.#position(replayLsn)
  }

  async positionAckedBy({ name }: ReplicatedServer): Promise<number> {
    const { rows } = await this.#monitor.query<{ at: string }>(
      `select ${this.#ackColumn} - '0/0'::pg_lsn as at from pg_stat_replication where application_name = $1`,
      [applicationName(name)],
    )
    return Number(rows[0]?.at ?? 0)
  }

  async execute(): Promise<void> {
    const target = await this.receivedPosition()
    await this.#monitor.query('select pg_wal_replay_resume()')
    await waitOrThrow(`${this.name} to replay the WAL that it received`, async () => (await this.#position(replayLsn)) >= target)
    if (this.#settings.isRelayed) await this.#pause()
  }

  /** Promotes the standby, which also resumes paused WAL replay. */
  async promote(): Promise<void> {
    await this.#monitor.query('select pg_promote(true)')
  }

  async catchUp(primary: number): Promise<void> {
    const primaryClient = await connectTo(primary)
    try {
      const { rows } = await primaryClient.query<{ at: string }>("select pg_current_wal_flush_lsn() - '0/0'::pg_lsn as at")
      await waitOrThrow(`${this.name} to catch up with its primary`, async () => (await this.#position(replayLsn)) >= Number(rows[0]?.at))
    } finally {
      await primaryClient.end()
    }
    if (this.#settings.isRelayed) await this.#pause()
  }

  async follow(): Promise<readonly CompletedOperation[]> {
    throw new Error('a standby with a divergent history cannot follow the new primary')
  }

  async crash(): Promise<readonly CompletedOperation[]> {
    this.#isUp = false
    await this.#postgres.server.kill()
    const lost = (await this.#sessions?.drainAfterCrash()) ?? []
    // A commit may have been replicated even if its connection reports an error.
    return lost.map(({ actor, outcome }) => ({ actor, outcome: outcome.kind === 'error' ? { ...outcome, definite: false } : outcome }))
  }

  async close(): Promise<void> {
    await this.#sessions?.close()
    await this.#monitor.end().catch(() => {})
    await this.#postgres.server.kill()
  }

  /** The column of `pg_stat_replication` that counts as an acknowledgement. */
  get #ackColumn(): string {
    return this.#settings.acksAre === 'of receipt' ? 'flush_lsn' : 'replay_lsn'
  }

  async #hasEnoughAcks(id: number): Promise<boolean> {
    const { rows } = await this.#monitor.query<{ acks: number }>(
      `select count(*)::int as acks from pg_stat_replication where ${this.#ackColumn} - '0/0'::pg_lsn >= $1`,
      [this.positions.get(id) ?? Number.MAX_SAFE_INTEGER],
    )
    return (rows[0]?.acks ?? 0) >= this.#settings.acks
  }

  async #run(actor: string, statement: string): Promise<OperationResult> {
    if (!this.#isUp) return { kind: 'error', code: 'not connected', message: 'the server is down', definite: true }
    return (await (await this.#open()).run(actor, statement)).outcome
  }

  async #open(): Promise<PostgresSessions> {
    const { acks, acksAre } = this.#settings
    const commit = acks === 0 ? localCommit : `set synchronous_commit = ${acksAre === 'of receipt' ? 'on' : 'remote_apply'}`
    const open = async (): Promise<Client> => {
      const client = await connectTo(this.port)
      await client.query(commit)
      return client
    }
    this.#sessions ??= await PostgresSessions.start(open, { reportsStandbyWaits: true })
    return this.#sessions
  }

  async #pause(): Promise<void> {
    await this.#monitor.query('select pg_wal_replay_pause()')
    const { rows: versions } = await this.#monitor.query<{ number: number }>("select current_setting('server_version_num')::int as number")
    // Before version 14, servers report only that a pause was requested. That suffices, because they check the request before each record.
    const isPaused = (versions[0]?.number ?? 0) < 14_00_00 ? 'pg_is_wal_replay_paused()' : "pg_get_wal_replay_pause_state() = 'paused'"
    await waitOrThrow(`${this.name} to pause WAL replay`, async () => {
      const { rows } = await this.#monitor.query<{ paused: boolean }>(`select ${isPaused} as paused`)
      return rows[0]?.paused === true
    })
  }

  /** Evaluates an LSN expression as a byte offset in the WAL. */
  async #position(lsn: string): Promise<number> {
    const { rows } = await this.#monitor.query<{ at: string }>(`select ${lsn} - '0/0'::pg_lsn as at`)
    return Number(rows[0]?.at)
  }
}

const replayLsn = 'pg_last_wal_replay_lsn()'

function applicationName(server: string): string {
  return server.replace(' ', '_')
}

function withoutValue(outcome: OperationResult): OperationResult {
  return outcome.kind === 'ok' ? { kind: 'ok', value: null } : outcome
}
