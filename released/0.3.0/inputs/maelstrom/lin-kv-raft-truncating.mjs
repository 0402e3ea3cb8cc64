/** A faulty Raft: a follower always truncates its log after the preceding entry, so a late message deletes newer entries. */
import { runRaft } from './raft.mjs'

runRaft((log, length, entries) => {
  log.splice(length, Infinity, ...entries)
})
