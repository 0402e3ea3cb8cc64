/**
 * A store with an elected primary. The primary ships its whole state with an epoch and a sequence number, and answers once a majority has
 * it. It also confirms each read with a majority.
 *
 * The option `bug` plants one of these mistakes:
 * - `asyncAck`: A write is acknowledged before it is replicated, so a failover can lose it.
 *   https://github.com/sboesebeck/morphium/issues/345
 * - `stalePromotion`: A stale replica may become the primary.
 *   https://github.com/elastic/elasticsearch/issues/14671
 * - `localRead`: The primary reads without a confirmation by a majority.
 *   https://github.com/deventlab/d-engine/issues/381
 * - `ackAfterStepDown`: A deposed primary acknowledges its pending writes once the position of the new primary passes them.
 *   https://github.com/kurrent-io/KurrentDB/issues/3472
 */
const BEAT = 50
const ELECTION = 300
const TIMEOUT = 1000
const older = (a, b) => (a.epoch !== b.epoch ? a.epoch < b.epoch : a.seq < b.seq)

export class Replica {
  constructor({ id, peers, send, onMessage, disk, bug }) {
    Object.assign(this, { id, send, disk, bug })
    this.peers = peers.filter((p) => p !== id)
    this.majority = Math.floor((this.peers.length + 1) / 2) + 1
    this.role = 'backup'
    this.pending = []
    this.round = 0
    this.resetDeadline()
    onMessage((m, from) => this.receive(m, from))
    this.timer = setInterval(() => this.tick(), BEAT)
  }

  stop() {
    clearInterval(this.timer)
  }

  get epoch() {
    return this.disk.get('epoch') ?? 0
  }

  get state() {
    return this.disk.get('state') ?? { epoch: 0, seq: 0, data: {} }
  }

  get isPrimary() {
    return this.role === 'primary'
  }

  resetDeadline() {
    this.deadline = Date.now() + ELECTION * (1 + Math.random())
  }

  tick() {
    this.settle(
      (p) => Date.now() > p.deadline,
      (p) => p.reject(new Error('timeout')),
    )
    if (this.isPrimary) return this.replicate()
    if (Date.now() < this.deadline) return
    this.resetDeadline()
    this.disk.set('epoch', this.epoch + 1)
    this.disk.set('vote', this.id)
    this.role = 'candidate'
    this.votes = new Set([this.id])
    const { epoch, seq } = this.state
    for (const p of this.peers) this.send(p, { type: 'elect', epoch: this.epoch, last: { epoch, seq } })
  }

  settle(test, action) {
    const done = this.pending.filter(test)
    this.pending = this.pending.filter((p) => !done.includes(p))
    done.forEach(action)
  }

  replicate() {
    this.round++
    for (const p of this.peers) this.send(p, { type: 'sync', epoch: this.epoch, round: this.round, state: this.state })
  }

  receive(m, from) {
    if (m.epoch > this.epoch) {
      this.disk.set('epoch', m.epoch)
      this.disk.delete('vote')
      if (this.isPrimary) this.resetDeadline()
      this.role = 'backup'
      this.settle(
        (p) => !(this.bug === 'ackAfterStepDown' && p.write),
        (p) => p.reject(new Error('deposed')),
      )
    }
    if (m.epoch < this.epoch) return m.type === 'stale' ? undefined : this.send(from, { type: 'stale', epoch: this.epoch })
    if (m.type === 'elect') {
      if ((this.disk.get('vote') ?? from) !== from) return
      if (older(m.last, this.state) && this.bug !== 'stalePromotion') return
      this.disk.set('vote', from)
      this.resetDeadline()
      this.send(from, { type: 'vote', epoch: m.epoch })
    } else if (m.type === 'vote' && this.role === 'candidate') {
      if (this.votes.add(from).size < this.majority) return
      this.role = 'primary'
      this.disk.set('state', { ...this.state, epoch: this.epoch, seq: this.state.seq + 1 })
      this.replicate()
    } else if (m.type === 'sync') {
      this.role = 'backup'
      this.resetDeadline()
      if (older(this.state, m.state)) this.disk.set('state', m.state)
      if (this.bug === 'ackAfterStepDown')
        this.settle(
          (p) => p.seq <= this.state.seq,
          (p) => p.resolve(),
        )
      this.send(from, { type: 'ack', epoch: m.epoch, round: m.round })
    } else if (m.type === 'ack' && this.isPrimary) {
      for (const p of this.pending) if (m.round >= p.round) p.acks.add(from)
      this.settle(
        (p) => p.acks.size >= this.majority,
        (p) => p.resolve(),
      )
    }
  }

  confirmed(write) {
    return new Promise((resolve, reject) => {
      this.pending.push({
        write,
        seq: this.state.seq,
        round: this.round + 1,
        acks: new Set([this.id]),
        deadline: Date.now() + TIMEOUT,
        resolve,
        reject,
      })
      this.replicate()
    })
  }

  async put(key, value) {
    if (!this.isPrimary) throw new Error('not primary')
    const { seq, data } = this.state
    this.disk.set('state', { epoch: this.epoch, seq: seq + 1, data: { ...data, [key]: value } })
    if (this.bug === 'asyncAck') return this.replicate()
    await this.confirmed(true)
  }

  async get(key) {
    if (!this.isPrimary) throw new Error('not primary')
    const value = this.state.data[key]
    if (this.bug !== 'localRead') await this.confirmed(false)
    return value
  }
}
