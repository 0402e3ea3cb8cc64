// A leaderless last-writer-wins store with quorums of two, tombstones and anti-entropy. `bug` plants one mistake.
const quorum = 2

export class QuorumStore {
  #requests = new Map()
  #data

  constructor({ id, peers, send, onMessage, disk }, bug) {
    Object.assign(this, { id, peers, send, disk, bug })
    this.#data = new Map(disk.get('data') ?? [])
    onMessage((message, from) => this.#receive(message, from))
    setInterval(() => {
      for (const peer of peers) send(peer, { type: 'sync', entries: [...this.#data] })
    }, 1000)
    if (bug === 'tombstones-collected-early')
      setInterval(() => {
        for (const [key, { value }] of this.#data) if (value === null) this.#data.delete(key)
        this.#flush()
      }, 700)
  }

  async get(key) {
    const versions = await this.#ask({ type: 'get', key }, this.#data.get(key))
    return versions.reduce((best, version) => (this.#isNewer(version, best) ? version : best))?.value ?? null
  }

  async put(key, value) {
    const time = Math.max(Date.now(), (this.#data.get(key)?.time ?? 0) + 1)
    const version = { value, time, node: this.id }
    this.#store(key, version)
    await this.#ask({ type: 'put', key, version }, true)
  }

  delete(key) {
    return this.put(key, null)
  }

  local(key) {
    return this.#data.get(key)?.value ?? null
  }

  #ask(message, own) {
    return new Promise((resolve, reject) => {
      const request = Math.floor(Math.random() * 1e9)
      const replies = new Map([[this.id, own]])
      setTimeout(() => reject(new Error('no quorum')), 500)
      this.#requests.set(request, (from, reply) => {
        if (replies.set(from, reply).size >= quorum) resolve([...replies.values()])
      })
      for (const peer of this.peers) this.send(peer, { ...message, request })
    })
  }

  #receive({ type, key, version, request, entries, reply }, from) {
    if (type === 'reply') this.#requests.get(request)?.(from, reply)
    else if (type === 'get') this.send(from, { type: 'reply', request, reply: this.#data.get(key) })
    else if (type === 'sync') for (const [key, version] of entries) this.#store(key, version)
    else {
      this.#store(key, version, this.bug === 'last-message-wins')
      this.send(from, { type: 'reply', request, reply: true })
    }
  }

  #isNewer(a, b) {
    if (a === undefined || b === undefined) return a !== undefined
    return a.time > b.time || (a.time === b.time && a.node > b.node && this.bug !== 'ties-unbroken')
  }

  #store(key, version, overwrites = false) {
    if (!overwrites && !this.#isNewer(version, this.#data.get(key))) return
    if (version.value === null && this.bug === 'no-tombstones') this.#data.delete(key)
    else this.#data.set(key, version)
    this.#flush()
  }

  #flush() {
    this.disk.set('data', [...this.#data])
    if (this.bug !== 'buffered-writes') this.disk.sync()
  }
}
