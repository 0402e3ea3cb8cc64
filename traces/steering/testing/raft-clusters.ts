/** The options of `checkCluster` for a small Raft library, as objects and as programs. */
import type { Untyped } from '../../../cluster/disk.ts'
import type { ClusterOptions, ClusterProgramOptions, RaftState } from '../../../cluster/options.ts'

const { RaftNode } = await import(new URL('./raft-node.mjs', import.meta.url).href)
const showState = ({ role, term, vote, log, committed }: Untyped): RaftState => ({ role, term, vote, log, committed })

/** @param switches the library's optional features and planted mistakes */
export function describeRaftObjects(...switches: string[]): ClusterOptions<Untyped> {
  return {
    start({ id, peers, send, onMessage, disk }) {
      const storage = { load: () => disk.get('raft'), save: (state: object) => disk.set('raft', state) }
      const node = new RaftNode({ id, peers, send, storage, switches })
      onMessage((message, from) => node.receive(from, message))
      return node
    },
    calls: { write: (node, value) => node.write(value) },
    raft: showState,
  }
}

export function describeRaftPrograms(transport: 'tcp' | 'http', ...switches: string[]): ClusterProgramOptions {
  const entry = new URL('./raft-server.mjs', import.meta.url)
  return {
    programs: { raft: { entry, count: 3, args: [transport, ...switches], env: (id) => ({ ID: String(id) }) } },
    calls: { write: ({ node }, value) => node.write(value) },
    raft: ({ node }) => showState(node),
  }
}
