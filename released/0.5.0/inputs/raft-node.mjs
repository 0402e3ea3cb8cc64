// A Raft node with timers and asynchronous storage, which shares no code with the model. `switches` selects optional features and mistakes.
// The features are pre-vote, no-op, lease, lazy-replication and ticks.

export class RaftNode {
  role = 'follower'
  committed = 0
  #waiting = new Map()
  #heardMs = Number.NEGATIVE_INFINITY
  #timer
  #ticksLeft = 0

  /** `storage` has `load()` and `save(state)`. The latter may return a promise. */
  constructor({ id, peers, send, storage, switches }) {
    Object.assign(
      this,
      { id, peers, send, storage, has: (name) => switches.includes(name) },
      { term: 0, vote: null, log: [] },
      storage.load(),
    )
    if (this.has('vote-not-persisted')) this.vote = null
    if (this.has('term-not-persisted')) Object.assign(this, { term: 0, vote: null })
    if (this.has('ticks')) setInterval(() => --this.#ticksLeft === 0 && this.#expire(), 10)
    this.votes = []
    this.#become('follower')
  }

  async write(value) {
    if (this.role !== 'leader') throw new Error('not the leader')
    const done = new Promise((resolve) => this.#waiting.set(this.log.length, { term: this.term, resolve }))
    await this.#append(value)
    return done
  }

  async receive(from, message) {
    const { kind, term } = message
    const hasLease = this.has('lease') && (this.role === 'leader' || Date.now() - this.#heardMs < 150)
    if (kind === 'preVote')
      return this.#post(from, 'preVoteResult', { granted: !hasLease && term > this.term && this.#isUpToDate(message) && term })
    if (kind === 'vote' && hasLease && this.role !== 'leader') return
    const ignoresTerm = this.has('leader-ignores-higher-term') && this.role === 'leader'
    if (term > this.term && !ignoresTerm) {
      Object.assign(this, { term, vote: null })
      this.#become('follower')
    }
    if (kind === 'preVoteResult')
      return this.role === 'precandidate' && message.granted === this.term + 1 && this.#wins(from) && this.#campaign()
    if (term < this.term && kind === 'append') return this.#post(from, 'appendResult', { length: null })
    if (term < this.term && !(kind === 'voteResult' && this.has('votes-kept-across-terms'))) return
    if (kind === 'vote') return this.#handleVote(from, message)
    if (kind === 'voteResult') return this.role === 'candidate' && this.#wins(from) && this.#lead()
    return kind === 'append' ? this.#handleAppend(from, message) : this.#handleAppendResult(from, message)
  }

  async #handleVote(from, request) {
    if ((this.vote ?? from) !== from || !(this.has('vote-without-log-check') || this.#isUpToDate(request))) return
    if (this.has('vote-decided-in-two-steps')) await new Promise((resolve) => setTimeout(resolve, 2))
    this.vote = from
    await this.#save()
    this.#post(from, 'voteResult', { term: request.term })
  }

  async #handleAppend(from, { term, after, afterTerm, entries, committed }) {
    if (this.role !== 'leader') this.#become('follower')
    this.#heardMs = Date.now()
    const isChecked = !this.has('append-without-consistency-check')
    if (after > this.log.length || (isChecked && this.#termAt(after) !== afterTerm))
      return this.#post(from, 'appendResult', { length: null })
    for (const [i, entry] of entries.entries()) if (this.#termAt(after + i + 1) !== entry[0]) this.log.splice(after + i, Infinity, entry)
    if (this.has('truncate-committed')) this.log.length = after + entries.length
    this.#commit(Math.min(committed, after + entries.length))
    await this.#save()
    this.#post(from, 'appendResult', { term, length: after + entries.length })
  }

  #handleAppendResult(from, { length }) {
    if (this.role !== 'leader') return
    this.match[from] = Math.max(this.match[from] ?? 0, length ?? 0)
    this.next[from] = length === null ? Math.max(this.match[from], this.next[from] - 1) : this.match[from]
    this.#advanceCommit()
    if (length === null) this.#replicate(from)
  }

  #advanceCommit() {
    const size = this.peers.length + 1
    const needed = Math.floor(size / 2) + (this.has('commit-on-half') ? 0 : 1)
    const length = [this.log.length, ...this.peers.map((peer) => this.match[peer] ?? 0)].sort((a, b) => b - a)[needed - 1]
    if (this.#termAt(length) === this.term || this.has('commit-earlier-term')) this.#commit(length)
  }

  #commit(length) {
    for (; this.committed < length; this.committed++) {
      const waiting = this.#waiting.get(this.committed)
      if (waiting?.term === this.log[this.committed][0]) waiting.resolve()
    }
  }

  #become(role) {
    Object.assign(this, { role, votes: [this.id], match: {}, next: {} })
    this.#arm(role === 'leader' ? 50 : 150 + 150 * Math.random())
  }

  #arm(delayMs) {
    clearTimeout(this.#timer)
    if (this.has('ticks')) this.#ticksLeft = Math.ceil(delayMs / 10)
    else this.#timer = setTimeout(() => this.#expire(), delayMs)
  }

  #expire() {
    if (this.role === 'leader') {
      this.#arm(50)
      for (const peer of this.peers) this.#replicate(peer)
    } else if (this.has('pre-vote')) {
      this.#become('precandidate')
      this.#canvass('preVote', this.term + 1)
    } else void this.#campaign()
  }

  async #campaign() {
    const term = ++this.term
    this.vote = this.id
    this.#become('candidate')
    await this.#save()
    this.#canvass('vote', term)
  }

  async #lead() {
    this.#become('leader')
    for (const peer of this.peers) this.next[peer] = this.log.length
    if (this.has('no-op')) await this.#append(null)
    else for (const peer of this.peers) this.#replicate(peer)
  }

  async #append(value) {
    this.log.push([this.term, value])
    await this.#save()
    if (this.role !== 'leader') return
    if (!this.has('lazy-replication')) for (const peer of this.peers) this.#replicate(peer)
  }

  #replicate(to) {
    const after = this.next[to]
    // With one entry at a time, a no-op does not hide the entries of earlier terms.
    this.#post(to, 'append', {
      after,
      afterTerm: this.#termAt(after),
      entries: this.log.slice(after, after + 1),
      committed: this.committed,
    })
  }

  #wins(voter) {
    if (this.has('votes-counted-not-voters') || !this.votes.includes(voter)) this.votes.push(voter)
    return 2 * this.votes.length > this.peers.length + 1
  }

  #isUpToDate({ length, last }) {
    const own = this.#termAt(this.log.length)
    return last > own || (last === own && (this.has('vote-for-shorter-log') || length >= this.log.length))
  }

  #canvass(kind, term) {
    for (const peer of this.peers) this.#post(peer, kind, { term, length: this.log.length, last: this.#termAt(this.log.length) })
  }

  #termAt(length) {
    return this.log[length - 1]?.[0] ?? 0
  }

  #save() {
    return this.storage.save({ term: this.term, vote: this.vote, log: this.log })
  }

  #post(to, kind, fields) {
    this.send(to, { kind, term: this.term, ...fields })
  }
}
