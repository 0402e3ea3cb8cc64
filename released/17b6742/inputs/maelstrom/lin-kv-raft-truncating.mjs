/** The same, but a follower removes everything behind the entries that were there before: a late message takes back what a later one brought. */
import { runRaft } from './raft.mjs'

runRaft((log, length, entries) => {
  log.splice(length, Infinity, ...entries)
})
