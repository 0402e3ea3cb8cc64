/** The scope and limitations shown on the model's documentation page. */

export const covers: readonly string[] = [
  'Preference lists: the first N distinct nodes clockwise from the position of a key, with several positions per node (sections 4.2 and 4.3).',
  'Coordinators: any node that keeps the key, or the first one that is up; they gather R answers, and W acknowledgements (section 4.5).',
  'Strict quorums, and sloppy ones with stand-ins, hints and their handoff (section 4.6).',
  'Vector clocks with siblings, contexts of writes, and clock truncation as a bug; or last-writer-wins by clocks that may differ (section 4.4).',
  'Read repair: none, after a read has returned, or before it returns, to W nodes, as in Attiya, Bar-Noy & Dolev.',
  'Timestamps of local clocks, or after the newest that R nodes have, as in Lynch & Shvartsman.',
  'Anti-entropy: two nodes walk down their hash trees and transfer the keys in which they differ (section 4.7).',
  'Deletions by tombstones, and their collection.',
  'Crashes, lost disks, partitions that heal, lost messages, and failure detectors that err (section 4.8.3), each with a budget.',
  'Client guarantees: session guarantees of one key, also for reads that return siblings; linearizability with last-writer-wins; and, with both kinds of versions, reads that are never older than the last acknowledged write.',
  'Data guarantees: durability, no resurrection, and eventual convergence; and which clients have to wait until the faults end.',
]

export const omits: Readonly<Record<string, string>> = {
  'messages with answers':
    'An answer takes effect when it is sent. A slow answer would only make a request longer, and overlapping requests may take effect in either order: this would allow more histories, not reveal more violations.',
  'requests in flight from clients':
    'A request begins when its coordinator receives it, and ends when the coordinator has enough answers. Longer requests would overlap more, which only allows more histories.',
  'time and timeouts':
    'Any message may be delayed for any time, and a node that does not answer may be suspected at any moment. A client that gives up does not return: its request stays open, so its outcome is indeterminate.',
  'duplicated messages':
    'Merging a version that is already present changes nothing. Without tombstones, or after their collection, it would; a late message has the same effect here.',
  'collisions of hashes':
    'Two hashes are equal only if their contents are. A collision is very unlikely, and would hide a difference only until a key of the same subtree changes.',
  'hash trees that are older than the data':
    'Nodes compare the trees of that moment. An outdated one could hide a difference only until the next comparison.',
  'changes of the ring':
    'Nodes neither join nor leave, so membership gossip is not needed (sections 4.8.1 and 4.9). The properties apply to a fixed ring; while key ranges move, R and W would count nodes of two lists.',
  'the vector clocks of the paper':
    'A coordinator sends the siblings that it has along with a new version, as Riak does, where the paper sends the new version alone (section 4.5): nodes learn earlier what read repair and anti-entropy would send them. A dot in each clock separates the write itself from the writes that it has seen (Almeida et al., Scalable and accurate causality tracking for eventually consistent stores, DAIS 2014); the bug clock-without-dot removes it.',
  'keys of other ranges':
    'Nodes keep them apart, and no property is about two ranges. The keys of one range share their nodes and a hash tree.',
  'how clients merge siblings':
    'A write with a context stands for any merge of the values that its client had read. No rule of the store depends on the values themselves.',
  'load and latency':
    'Partitioning schemes, balance and admission control (sections 6.2 to 6.5) change only how much each node does, and when.',
}
