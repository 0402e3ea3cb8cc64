// A linearizable register on majorities, in which a coordinator counts its own reply. A write first asks for the latest version, and a read
// writes back what it returns. `bug` plants one mistake.
export class RepairingStore {
  #requests = new Map()
  #count = 0

  constructor({ id, peers, send, onMessage, disk }, bug) {
    Object.assign(this, { id, peers, send, disk, bug })
    onMessage(({ request, version, isReply }, from) => {
      if (isReply) this.#requests.get(request)?.(from, version)
      else send(from, { request, version: this.#merge(version), isReply: true })
    })
  }

  async read() {
    const latest = await this.#ask()
    const repair = this.#ask(latest)
    if (this.bug === 'async-repair') repair.catch(() => {})
    else await repair
    return latest.value
  }

  async write(value) {
    const { time } = await this.#ask()
    await this.#ask({ time: time + 1, value })
  }

  /** Resolves with the latest version of a majority, once that has stored `version`. */
  #ask(version) {
    const request = `${Math.random()} ${this.#count++}`
    const replies = new Map([[this.id, this.#merge(version)]])
    for (const peer of this.peers) this.send(peer, { request, version })
    return new Promise((resolve, reject) => {
      setTimeout(() => reject(new Error('no quorum')), 500)
      this.#requests.set(request, (from, reply) => {
        if (2 * replies.set(from, reply).size > this.peers.length + 1) resolve([...replies.values()].reduce(later))
      })
    })
  }

  #merge(version) {
    const stored = this.disk.get('version') ?? { time: 0, value: null }
    if (version === undefined) return stored
    this.disk.set('version', later(stored, version))
    return later(stored, version)
  }
}

/** Values are unique, so they break ties. */
function later(a, b) {
  return b.time > a.time || (b.time === a.time && b.value > a.value) ? b : a
}
