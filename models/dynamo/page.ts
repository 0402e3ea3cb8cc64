/** The scope and limitations that `list dynamo --verbose` prints. */

export const covers: readonly string[] = [
  'Preference lists: the first N distinct nodes clockwise from the position of a key, with several positions per node (sections 4.2 and 4.3).',
  'Coordinators: any replica of the key, or the first one that is up. A coordinator collects R replies or W acknowledgements (section 4.5).',
  'Strict quorums, and sloppy quorums with fallback nodes and hinted handoff (section 4.6).',
  'Vector clocks with siblings and write contexts, and clock truncation as a bug; or last-writer-wins with clock skew (section 4.4).',
  'Read repair: none, after the read returns, or to W nodes before it returns, as in Attiya, Bar-Noy & Dolev.',
  "Cassandra's blocking read repair, which goes to the stale replicas that were read, and to others only if one of those is unreachable or its repair is lost.",
  'Timestamps taken from local clocks, or chosen to exceed the newest timestamp on R nodes, as in Lynch & Shvartsman.',
  'Anti-entropy: two nodes compare their Merkle trees and transfer the keys that differ (section 4.7).',
  'Deletion with tombstones, and garbage collection of tombstones.',
  'Crashes, lost disks, partitions that heal, lost messages, and false suspicions by failure detectors (section 4.8.3), each with a budget.',
  'Client guarantees: session guarantees for one key, including reads that return siblings; linearizability with last-writer-wins; and, with either kind of version, reads that are never older than the last acknowledged write.',
  'Data guarantees: durability, no resurrection, and eventual convergence; also availability during faults.',
]

export const omits: Readonly<Record<string, string>> = {
  'reply messages':
    'A reply takes effect when it is sent. A slow reply would only lengthen a request, and overlapping requests may take effect in either order, so it would make more histories valid and reveal no new violations.',
  'requests in flight from clients':
    'A request begins when its coordinator receives it, and ends when the coordinator has enough replies. Longer requests would overlap more, which only makes more histories valid.',
  'time and timeouts':
    'Any message may be delayed indefinitely, and an unresponsive node may be suspected at any time. A request that times out stays open, so its outcome is indeterminate.',
  'duplicated messages':
    'Merging a version that is already present has no effect. Without tombstones, or after they are collected, a duplicate would have an effect, but a late message has the same one.',
  'digest reads':
    'Cassandra first compares digests, and reads the data again if they differ. Here each replica answers once, with its data, which corresponds to the last of those rounds.',
  'hash collisions':
    'Two hashes are equal only if their contents are. A collision is very unlikely, and would hide a difference only until a key of the same subtree changes.',
  'stale Merkle trees': 'Nodes compare up-to-date trees. A stale tree could hide a difference only until the next comparison.',
  'ring membership changes':
    'Nodes neither join nor leave, so membership gossip is not needed (sections 4.8.1 and 4.9). The properties apply to a fixed ring; while key ranges move, R and W would count nodes from two preference lists.',
  "the paper's exact vector clocks":
    'A coordinator sends its siblings along with a new version, as Riak does, whereas the paper sends only the new version (section 4.5). Nodes therefore receive earlier what read repair and anti-entropy would send them. A dot in each clock distinguishes the write itself from its causal past (Almeida et al., Scalable and accurate causality tracking for eventually consistent stores, DAIS 2014); the bug clock-without-dot removes it.',
  'keys in other ranges':
    'Ranges are stored separately, and no property spans two of them. The keys of one range share their replicas and a Merkle tree.',
  'how clients merge siblings':
    'A write with a context stands for any merge of the values that its client had read. No rule of the store depends on the values themselves.',
  'load and latency':
    'Partitioning schemes, load balancing and admission control (sections 6.2 to 6.5) affect only how much work each node does, and when.',
}
