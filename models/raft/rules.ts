/** Dispatch of the messages of the paper's Figure 2, shared by all Raft models. */
import type { Id } from '../../checker/index.ts'
import type { RaftBugs } from './bugs.ts'
import { handleRequestVote, handleRequestVoteResult } from './elections.ts'
import type { CoreMessage } from './messages.ts'
import { handleAppendEntries, handleAppendEntriesResult } from './replication.ts'
import type { Cluster, Server } from './server.ts'

/** Switches off all known bugs. */
export const noRaftBugs: RaftBugs = () => false

/** Handles a message and returns the reply, if any. Call `observeTerm` first. */
export function handleCoreMessage(
  server: Server,
  self: Id,
  message: CoreMessage,
  from: Id,
  cluster: Cluster,
  bug: RaftBugs,
): CoreMessage | null {
  switch (message.kind) {
    case 'requestVote': {
      const result = handleRequestVote(server, message, from, bug)
      // A denial in the candidate's own term has no effect, so it is not sent.
      return result.voteGranted || result.term > message.term ? result : null
    }
    case 'requestVoteResult':
      handleRequestVoteResult(server, self, from, message, cluster, bug)
      return null
    case 'appendEntries':
      return handleAppendEntries(server, message, bug)
    case 'appendEntriesResult':
      handleAppendEntriesResult(server, from, message, cluster, bug)
      return null
  }
}
