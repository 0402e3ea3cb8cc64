/** The built-in target and level on which the shortest counterexample of each known bug is replayed, with the expected result. */

export interface TargetCase {
  readonly model: string
  readonly bug: string
  /** The argument of `--on`. */
  readonly target: string
  /** The argument of `--level`. */
  readonly level: string
  /**
   * `unmodified` if a third-party server shows the anomaly at this level. `example` if the bug is in Counterpoint's own client or
   * coordinator, which runs on third-party servers.
   */
  readonly origin: 'unmodified' | 'example'
  /** `rejected` means that the target throws a `UserError` before any server starts. `reason` explains why no target reproduces the bug. */
  readonly expect: { readonly verdict: 'reproduced' } | { readonly verdict: 'prevented' | 'rejected'; readonly reason: string }
}

type Row = readonly [bug: string, target: string, level: string, origin?: TargetCase['origin'], expect?: TargetCase['expect']]

function casesOf(model: string, rows: readonly Row[]): readonly TargetCase[] {
  return rows.map(([bug, target, level, origin = 'unmodified', expect = { verdict: 'reproduced' }]) => ({
    model,
    bug,
    target,
    level,
    origin,
    expect,
  }))
}

function prevented(bug: string, target: string, level: string, reason: string): Row {
  return [bug, target, level, 'unmodified', { verdict: 'prevented', reason }]
}

function rejected(bug: string, target: string, level: string, reason: string): Row {
  return [bug, target, level, 'unmodified', { verdict: 'rejected', reason }]
}

const asInTheTrace = 'as in the trace'

const quorumBugs: readonly string[] = [
  'ties-unbroken',
  'last-message-wins',
  'no-tombstones',
  'tombstones-collected-early',
  'hint-deleted-when-sent',
  'buffered-writes',
  'virtual-nodes-counted-twice',
]

const vectorClockBugs: readonly string[] = ['clock-without-dot', 'clock-truncated', 'name-kept-without-data', 'siblings-dropped']

export const cases: readonly TargetCase[] = [
  ...casesOf('raft-clients', [
    ['duplicated-command-on-retry', 'etcd', 'linearizable'],
    ['stale-read-from-deposed-leader', 'etcd', 'serializable'],
    rejected(
      'read-index-before-own-term',
      'etcd',
      'serializable',
      'An election on real servers cannot be stopped before the new leader has committed an entry of its term.',
    ),
    ['lease-read-under-drift', 'etcd', 'serializable'],
  ]),
  ...casesOf('dynamo', [
    ...vectorClockBugs.map((bug) => rejected(bug, 'redis-quorum', asInTheTrace, 'The replicas store timestamps, not vector clocks.')),
    ...quorumBugs.map((bug): Row => [bug, 'redis-quorum', asInTheTrace, 'example']),
    ['siblings-dropped', 'garage', 'last writer wins'],
  ]),
  ...casesOf('transactions', [
    ['lock-released-before-commit', 'mariadb', 'read uncommitted'],
    ['upgrade-without-conflict-check', 'postgres', 'read committed'],
    prevented(
      'detector-aborts-all',
      'postgres',
      'read committed',
      'PostgreSQL and InnoDB abort only one transaction of a deadlock, and Redis takes no locks.',
    ),
    ['timeout-aborts-statement-only', 'mariadb', 'repeatable read'],
    prevented(
      'writers-do-not-wait',
      'mariadb',
      'read uncommitted',
      'PostgreSQL and InnoDB make the second writer wait at every isolation level, and Redis applies all writes of a transaction at once.',
    ),
    ['snapshot-at-first-read', 'postgres', 'read committed'],
    prevented(
      'first-committer-checks-reads',
      'postgres',
      'repeatable read',
      'With a snapshot, the primary key rejects the second insert of the row; without one, the second transaction sees the first insert.',
    ),
    prevented(
      'waiter-overwrites',
      'postgres',
      'repeatable read',
      'The second update either fails with a serialization error or reads the committed value; no level lets it overwrite from its snapshot.',
    ),
    ['ssi-forgets-committed-pivot', 'mariadb', 'repeatable read'],
    ['late-write-admitted', 'postgres', 'read committed'],
    ['validates-last-commit-only', 'postgres', 'read committed'],
  ]),
  ...casesOf('replication', [
    ['acknowledged-before-replicated', 'postgres-replication', asInTheTrace],
    ['semi-sync-timeout', 'postgres-replication', asInTheTrace],
    ['promotes-the-last', 'postgres-replication', asInTheTrace],
    ['fencing-assumed', 'redis-replication', asInTheTrace],
    prevented(
      'rejoin-without-truncating',
      'redis-replication',
      asInTheTrace,
      'Redis discards the extra writes of a former primary when it rejoins, and a former PostgreSQL primary cannot rejoin without pg_rewind.',
    ),
    prevented(
      'positions-are-counts',
      'redis-replication',
      asInTheTrace,
      'Redis accepts an offset only together with a replication ID, so it resynchronizes a former primary whose history differs.',
    ),
    ['token-without-epoch', 'redis-replication', asInTheTrace],
    ['token-dropped-on-failover', 'redis-replication', asInTheTrace],
    ['sticky-rerouted', 'postgres-replication', asInTheTrace],
    prevented(
      'non-deterministic-statement',
      'redis-replication',
      asInTheTrace,
      'Redis and PostgreSQL replicate the effects of a write, not its statement, so the replica stores the value that the primary computed.',
    ),
    rejected(
      'applied-out-of-order',
      'redis-replication',
      asInTheTrace,
      'Redis and PostgreSQL replicas apply the log in one thread, so they cannot execute a write before an earlier one.',
    ),
  ]),
  ...casesOf('chubby', [
    ['no-sequencer-check', 'etcd', 'unfenced'],
    ['no-lock-delay', 'etcd', 'unfenced'],
    ['lease-from-receipt', 'etcd', 'unfenced', 'example'],
    ['no-sequencer-check', 'consul', 'unfenced'],
    ['no-lock-delay', 'consul', 'unfenced'],
    ['lease-from-receipt', 'consul', 'unfenced', 'example'],
  ]),
  ...casesOf('chubby-cell', [
    ['lease-from-receipt', 'redlock', 'appendonly no', 'example'],
    ['promise-forgotten', 'redlock', 'appendonly no'],
    ['lease-not-checked', 'redlock', 'appendonly no', 'example'],
  ]),
]
