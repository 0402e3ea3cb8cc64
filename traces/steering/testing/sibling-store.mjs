// A store of one key that keeps concurrent writes as siblings, and spreads them by gossip. `bug` plants one mistake.
export class SiblingStore {
  constructor({ peers, send, onMessage, disk }, bug) {
    Object.assign(this, { disk, bug })
    onMessage((versions) => this.#merge(versions))
    setInterval(() => {
      for (const peer of peers) send(peer, this.#versions)
    }, 500)
  }

  /** Returns the siblings, and the context of a write that replaces them. */
  async get() {
    return { values: this.#versions.map(({ value }) => value), context: this.#versions.flatMap(({ id, past }) => [id, ...past]) }
  }

  async put(_, value, context) {
    this.#merge([{ id: Math.random(), past: [...new Set(context)], value }])
  }

  get #versions() {
    return this.disk.get('versions') ?? []
  }

  #merge(versions) {
    const all = [...new Map([...this.#versions, ...versions].map((version) => [version.id, version])).values()]
    const latest = all.filter(({ id }) => !all.some(({ past }) => past.includes(id))).sort((a, b) => a.id - b.id)
    this.disk.set('versions', this.bug === 'siblings-dropped' ? latest.slice(-1) : latest)
  }
}
