// A quorum store that deletes a key without leaving a tombstone. record.ts copies the store beside this file.
import { keyValue } from 'counterpoint/histories'
import { QuorumStore } from './quorum-store.mjs'

export default {
  start: (context) => new QuorumStore(context, 'no-tombstones'),
  calls: { write: (node, value) => node.put('x', value), read: (node) => node.get('x'), delete: (node) => node.delete('x') },
  consistency: { spec: keyValue, levels: ['eventual'] },
  settleMs: 3000,
}
