/**
 * The library `@coaty/consensus.raft`, a port of etcd's Raft. A node is a passive state machine: its caller provides time, storage and
 * the network, and must persist each `Ready` batch before it sends that batch's messages.
 */
import { withVersion } from '../../../servers/versions.ts'
import {
  addressOf,
  type EntryCommand,
  type ObservedNode,
  type Packet,
  parseAddress,
  type RaftLibrary,
  type RaftNode,
} from '../../replay/raft/raft-library.ts'
import { type CoatyModules, type CoatyStorage, loadCoatyModules, type RaftMessage, type RawNode } from './coaty-modules.ts'

export const coatyRemedy = 'run: npm install @coaty/consensus.raft'

export function coatyRaft(): RaftLibrary {
  const modules = loadCoatyModules()
  return {
    name: withVersion('@coaty/consensus.raft', modules.version),
    createStorage: (servers) => {
      const storage = modules.MemoryStorage.NewMemoryStorage()
      storage.snapshot.metadata.confState.voters = Array.from({ length: servers }, (_, server) => addressOf(server))
      return storage
    },
    start: (self, _, storage, send) => new CoatyNode(self, modules, storage as CoatyStorage, send),
  }
}

class CoatyNode implements RaftNode {
  readonly #self: number
  readonly #modules: CoatyModules
  readonly #node: RawNode
  readonly #storage: CoatyStorage
  readonly #send: (packet: Packet) => void

  constructor(self: number, modules: CoatyModules, storage: CoatyStorage, send: (packet: Packet) => void) {
    const { RawNode, RaftConfig } = modules
    this.#self = self
    this.#modules = modules
    this.#storage = storage
    this.#send = send
    const sizes = { maxSizePerMsg: 2 ** 20, maxInflightMsgs: 256 }
    this.#node = RawNode.NewRawNode(new RaftConfig({ id: addressOf(self), electionTick: 10, heartbeatTick: 1, storage, ...sizes }))
  }

  async fireElectionTimer(): Promise<void> {
    this.#node.campaign()
    this.#flush()
  }

  async fireHeartbeatTimer(): Promise<void> {
    this.#node.tick()
    this.#flush()
  }

  async propose(request: number): Promise<void> {
    const error = this.#node.propose({ request } satisfies EntryCommand)
    if (error !== null) throw error
    this.#flush()
  }

  receive({ content }: Packet): () => Promise<void> {
    this.#node.step(content as RaftMessage)
    return async () => this.#flush()
  }

  async observe(): Promise<ObservedNode> {
    const { state, term, vote, raftLog } = this.#node.raft
    const entries = this.#storage.ents.filter(({ data }) => data !== null)
    const role = this.#modules.StateType[state]?.replace('State', '').toLowerCase()
    return {
      role: role === 'leader' || role === 'candidate' ? role : 'follower',
      term,
      votedFor: vote === '' ? null : parseAddress(vote),
      log: entries.map((entry) => entry.term),
      committed: entries.filter(({ index }) => index <= raftLog.committed).length,
      requests: entries.map(({ data }) => (data as EntryCommand).request),
    }
  }

  async crash(): Promise<void> {}

  /** Persists each pending batch, then sends its messages. */
  #flush(): void {
    while (this.#node.hasReady()) {
      const ready = this.#node.ready()
      if (!ready.hardState.isEmptyHardState()) this.#storage.SetHardState(ready.hardState)
      this.#storage.Append(ready.entries)
      for (const message of ready.messages) this.#emit(message)
      this.#node.advance(ready)
    }
  }

  #emit(message: RaftMessage): void {
    const { MsgVote, MsgVoteResp, MsgApp, MsgAppResp } = this.#modules.MessageType
    const kinds = new Map<number | undefined, Packet['kind']>([
      [MsgVote, 'requestVote'],
      [MsgVoteResp, 'requestVoteResult'],
      [MsgApp, 'appendEntries'],
      [MsgAppResp, 'appendEntriesResult'],
    ])
    const { to, type, term, reject, entries } = message
    this.#send({
      from: this.#self,
      to: parseAddress(to),
      kind: kinds.get(type) ?? 'other',
      term,
      granted: type === MsgVoteResp || type === MsgAppResp ? !reject : null,
      entries: entries.filter(({ data }) => data !== null).length,
      content: message,
    })
  }
}
