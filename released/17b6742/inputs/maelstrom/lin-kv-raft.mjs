/** Raft: a follower keeps what it has, and removes only what differs from the leader's log. */
import { runRaft } from './raft.mjs'

runRaft((log, length, entries) => {
  const differs = entries.findIndex((entry, i) => log[length + i]?.term !== entry.term)
  if (differs >= 0) log.splice(length + differs, Infinity, ...entries.slice(differs))
})
