/** Constants at which a model of this folder has its bug, and at which a search with default options proves its fix. */
export interface ProvedScope {
  readonly name: string
  readonly constants: Readonly<Record<string, number>>
  /** The number of states of the search that decides the check. */
  readonly states: number
}

export const provedScopes: readonly ProvedScope[] = [
  { name: 'vr-numbers-only', constants: { views: 2, ops: 1, drops: 0 }, states: 15_151 },
  { name: 'lease-transfer', constants: { terms: 3, writes: 2, ticks: 0, beats: 0 }, states: 80_384 },
  { name: 'bookkeeper-fencing', constants: { entries: 1 }, states: 83_747 },
  { name: 'raft-membership', constants: { terms: 4, writes: 0, crashes: 0, appends: 0, changes: 2 }, states: 312_320 },
  { name: 'chain-repair', constants: { writes: 1, reads: 1, crashes: 2 }, states: 381_460 },
  { name: 'raft-commit', constants: { terms: 4, writes: 2, crashes: 0, appends: 2 }, states: 508_470 },
  { name: 'kafka-epoch', constants: { epochs: 3, writes: 2, fetches: 3 }, states: 638_214 },
  { name: 'hint-decommission', constants: { writes: 1, moves: 1, timeouts: 1, crashes: 0 }, states: 1_203_242 },
  { name: 'raft-read-index', constants: { terms: 2, operations: 2, appends: 1, giveUps: 0 }, states: 937_124 },
  { name: 'kafka-kip101', constants: { epochs: 4, records: 1, crashes: 0, shrinks: 1 }, states: 1_471_669 },
  { name: 'shard-handoff', constants: { regions: 2, shards: 1, rebalances: 1, crashes: 0 }, states: 277 },
  { name: 'raft-rejoin', constants: { writes: 0, changes: 2, drops: 0, window: 1 }, states: 7_158 },
  { name: 'stray-reject', constants: { nodes: 3, writes: 2, snapshots: 1, crashes: 0, drops: 1 }, states: 9_150 },
  { name: 'ra-prevote', constants: { writes: 1, early: 1, drops: 1 }, states: 62_381 },
  { name: 'kafka-diverging-fetch', constants: { epochs: 2, records: 2, shrinks: 1 }, states: 266_548 },
  { name: 'zab-no-trunc', constants: { timeouts: 2, connections: 3, proposals: 2, partitions: 0 }, states: 1_867_948 },
  { name: 'raft-stale-append', constants: { nodes: 3, elections: 2, writes: 1, rounds: 2, restarts: 0 }, states: 845_407 },
]
