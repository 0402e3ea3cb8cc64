// A Raft library that forgets its vote. record.ts copies the library beside this file.
import { RaftNode } from './raft-node.mjs'

export default {
  start({ id, peers, send, onMessage, disk }) {
    const storage = { load: () => disk.get('raft'), save: (state) => disk.set('raft', state) }
    const node = new RaftNode({ id, peers, send, storage, switches: ['vote-not-persisted'] })
    onMessage((message, from) => node.receive(from, message))
    return node
  },
  calls: { write: (node, value) => node.write(value) },
  raft: ({ role, term, vote, log, committed }) => ({ role, term, vote, log, committed }),
}
