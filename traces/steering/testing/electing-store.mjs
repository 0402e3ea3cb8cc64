// A register whose nodes elect a primary after a random timeout. The primary confirms each call with a majority. `bug` plants one mistake.
const isOlder = (one, other) => (one.epoch - other.epoch || one.count - other.count) < 0

export class ElectingStore {
  #calls = new Map()
  #votes = null
  #isPrimary = false

  constructor({ id, peers, send, onMessage, disk }, bug) {
    Object.assign(this, { id, peers, send, disk, bug }, disk.get('state') ?? { epoch: 0, vote: null, data: { epoch: 0, count: 0 } })
    this.#postpone()
    onMessage((message, from) => this.#receive(message, from))
    setInterval(() => this.#tick(), 100)
  }

  async write(value) {
    if (!this.#isPrimary) throw new Error('not the primary')
    this.#save({ data: { epoch: this.epoch, count: this.data.count + 1, value } })
    await this.#confirm()
  }

  async read() {
    if (!this.#isPrimary) throw new Error('not the primary')
    const { value = null } = this.data
    if (this.bug !== 'local-read') await this.#confirm()
    return value
  }

  #confirm() {
    return new Promise((resolve, reject) => {
      const call = Math.random()
      this.#calls.set(call, { resolve, acks: new Set() })
      this.#broadcast({ type: 'data', call })
      setTimeout(() => reject(new Error('no majority')), 1000)
    })
  }

  #tick() {
    if (this.#isPrimary) return this.#broadcast({ type: 'data' })
    if (Date.now() < this.deadline) return
    this.#postpone()
    this.#save({ epoch: this.epoch + 1, vote: this.id })
    this.#votes = new Set()
    this.#broadcast({ type: 'elect' })
  }

  #receive({ type, epoch, data, call }, from) {
    if (epoch < this.epoch) return
    if (epoch > this.epoch) {
      this.#save({ epoch, vote: null })
      this.#calls.clear()
      this.#votes = null
      this.#isPrimary = false
    }
    const isMajority = (others) => others !== undefined && 2 * others.size >= this.peers.length
    if (type === 'elect' && (this.vote ?? from) === from && !isOlder(data, this.data)) {
      this.#save({ vote: from })
      this.#postpone()
      this.send(from, { type: 'vote', epoch })
    } else if (type === 'vote' && isMajority(this.#votes?.add(from))) {
      this.#isPrimary = true
      this.#save({ data: { ...this.data, epoch } })
    } else if (type === 'data') {
      this.#postpone()
      if (isOlder(this.data, data)) this.#save({ data })
      this.send(from, { type: 'ack', epoch, call })
    } else if (type === 'ack' && isMajority(this.#calls.get(call)?.acks.add(from))) this.#calls.get(call).resolve()
  }

  #postpone() {
    this.deadline = Date.now() + 600 * (1 + Math.random())
  }

  #broadcast(message) {
    for (const peer of this.peers) this.send(peer, { ...message, epoch: this.epoch, data: this.data })
  }

  #save(changes) {
    const { epoch, vote, data } = Object.assign(this, changes)
    this.disk.set('state', { epoch, vote, data })
  }
}
