/** A small Raft library, with elections and log replication. It has one bug: `#save` leaves out the vote. */
export class RaftNode {
  role = 'follower'
  term = 0
  vote = null
  /** Each entry is `[term, value]`. */
  log = []
  /** The number of committed entries. */
  committed = 0
  #voters = new Set()
  /** The number of entries that each peer is believed to have, and the number that it has confirmed. */
  #progress = new Map()
  /** The callbacks of this leader's uncommitted writes, by index. */
  #writes = new Map()
  #timer

  /** `storage` has the synchronous methods `load()` and `save(state)`. */
  constructor({ id, peers, send, storage }) {
    Object.assign(this, { id, peers, send, storage }, storage.load())
    this.#become('follower')
  }

  /** Resolves when the value is committed. */
  async write(value) {
    if (this.role !== 'leader') throw new Error('not the leader')
    this.log.push([this.term, value])
    this.#save()
    this.#sendHeartbeats()
    await new Promise((resolve) => this.#writes.set(this.log.length - 1, resolve))
  }

  receive(from, message) {
    if (message.term > this.term) {
      Object.assign(this, { term: message.term, vote: null })
      this.#save()
      this.#become('follower')
    }
    if (message.term < this.term) {
      if (message.kind === 'append') this.#post(from, 'appendResult', { length: null })
    } else if (message.kind === 'vote') this.#handleVote(from, message)
    else if (message.kind === 'append') this.#handleAppend(from, message)
    else if (message.kind === 'voteResult' && this.role === 'candidate') this.#countVote(from)
    else if (message.kind === 'appendResult' && this.role === 'leader') this.#handleAppendResult(from, message)
  }

  #save() {
    this.storage.save({ term: this.term, log: this.log })
  }

  #campaign() {
    Object.assign(this, { term: this.term + 1, vote: this.id })
    this.#save()
    this.#become('candidate')
    this.#voters = new Set([this.id])
    for (const peer of this.peers) this.#post(peer, 'vote', { length: this.log.length, last: this.#termAt(this.log.length) })
  }

  #handleVote(from, { length, last }) {
    const ownLast = this.#termAt(this.log.length)
    const isUpToDate = last > ownLast || (last === ownLast && length >= this.log.length)
    if (!isUpToDate || (this.vote ?? from) !== from) return
    this.vote = from
    this.#save()
    this.#post(from, 'voteResult', {})
  }

  #countVote(from) {
    if (!this.#isMajority(this.#voters.add(from).size)) return
    this.#become('leader')
    this.#progress = new Map(this.peers.map((peer) => [peer, { next: this.log.length, match: 0 }]))
    this.#sendHeartbeats()
  }

  #sendHeartbeats() {
    for (const [peer, { next }] of this.#progress)
      this.#post(peer, 'append', { after: next, afterTerm: this.#termAt(next), entries: this.log.slice(next), committed: this.committed })
  }

  #handleAppend(from, { after, afterTerm, entries, committed }) {
    this.#become('follower')
    if (after > this.log.length || this.#termAt(after) !== afterTerm) return this.#post(from, 'appendResult', { length: null })
    for (const [i, entry] of entries.entries()) if (this.#termAt(after + i + 1) !== entry[0]) this.log.splice(after + i, Infinity, entry)
    this.#save()
    this.committed = Math.max(this.committed, Math.min(committed, after + entries.length))
    this.#post(from, 'appendResult', { length: after + entries.length })
  }

  /** `length` is null if the follower has rejected the entries. */
  #handleAppendResult(from, { length }) {
    const progress = this.#progress.get(from)
    progress.match = Math.max(progress.match, length ?? 0)
    progress.next = length === null ? Math.max(progress.match, progress.next - 1) : progress.match
    const copies = 1 + [...this.#progress.values()].filter(({ match }) => match >= progress.match).length
    // A leader counts the copies only of entries from its own term.
    if (!this.#isMajority(copies) || this.#termAt(progress.match) !== this.term) return
    for (; this.committed < progress.match; this.committed++) this.#writes.get(this.committed)?.()
  }

  #become(role) {
    this.role = role
    this.#writes.clear()
    clearInterval(this.#timer)
    this.#timer =
      role === 'leader' ? setInterval(() => this.#sendHeartbeats(), 50) : setInterval(() => this.#campaign(), 150 + 150 * Math.random())
  }

  #isMajority(count) {
    return 2 * count > this.peers.length + 1
  }

  #termAt(length) {
    return this.log[length - 1]?.[0] ?? 0
  }

  #post(to, kind, fields) {
    this.send(to, { kind, term: this.term, ...fields })
  }
}
