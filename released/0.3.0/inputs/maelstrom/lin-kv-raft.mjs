/** A correct Raft: a follower truncates its log only at an entry that conflicts with the leader's. */
import { runRaft } from './raft.mjs'

runRaft((log, length, entries) => {
  const differs = entries.findIndex((entry, i) => log[length + i]?.term !== entry.term)
  if (differs >= 0) log.splice(length + differs, Infinity, ...entries.slice(differs))
})
