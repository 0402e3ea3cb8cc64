/** The files of this folder that export a model. Each model has a deep bug named `b`. */
export const deepModelNames: readonly string[] = [
  'raft-commit',
  'paxos-five',
  'raft-membership',
  'kafka-epoch',
  'vr-view-change',
  'raft-stale-append',
  'raft-read-index',
  'bookkeeper-fencing',
  'zab-no-trunc',
  'chain-repair',
  'kafka-kip101',
  'vr-state-transfer',
  'hint-decommission',
  'shard-handoff',
  'stray-reject',
]
