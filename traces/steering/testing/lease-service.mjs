// A master grants leases of ten seconds with fencing tokens, and guards a resource. A client renews its lease while it holds it.
// `bug` plants one mistake.
const leaseMs = 10_000

export class Master {
  constructor({ send, onMessage, disk }, bug) {
    const saved = disk.get('state')
    const state = { holder: null, until: 0, token: 0, fence: 0, ...saved, ...(bug === 'promise-forgotten' && { holder: null, until: 0 }) }
    const handlers = {
      acquire(_, from) {
        if (state.holder !== from && Date.now() < state.until) return false
        Object.assign(state, { holder: from, until: Date.now() + leaseMs })
        return ++state.token
      },
      renew({ token }, from) {
        if (state.holder !== from || state.token !== token) return false
        state.until = Date.now() + leaseMs
        return token
      },
      release({ token }, from) {
        if (state.holder !== from || state.token !== token) return false
        Object.assign(state, { holder: null, until: 0 })
        return true
      },
      use({ token }) {
        if (token < state.fence && bug !== 'no-sequencer-check') return false
        state.fence = token
        return true
      },
    }
    // A duplicate must not have an effect or an answer of its own.
    const handled = new Set(disk.get('handled'))
    onMessage((request, from) => {
      if (handled.has(request.id)) return
      const result = handlers[request.type](request, from)
      disk.set('state', state)
      disk.set('handled', [...handled.add(request.id)].slice(-1000))
      send(from, { id: request.id, result })
    })
  }

  hasLease() {
    return false
  }
}

export class Client {
  #waiting = new Map()
  #until = 0
  #token
  #releases = 0

  constructor({ send, onMessage }, bug) {
    Object.assign(this, { send, bug })
    onMessage(({ id, result }) => this.#waiting.get(id)?.(result))
    setInterval(() => this.hasLease() && this.#requestLease({ type: 'renew', token: this.#token }).catch(() => {}), leaseMs / 3)
  }

  hasLease() {
    return Date.now() < this.#until
  }

  /** Resolves with the fencing token, or with false if another client holds the lease. */
  acquire() {
    return this.#requestLease({ type: 'acquire' })
  }

  /** Resolves with whether the master has freed the lease. */
  release() {
    this.#until = 0
    this.#releases++
    return this.#request({ type: 'release', token: this.#token })
  }

  use(token) {
    return this.#request({ type: 'use', token })
  }

  async #requestLease(request) {
    const [sentMs, releases] = [Date.now(), this.#releases]
    const token = await this.#request(request)
    // A release may have overtaken the reply.
    if (token === false || releases !== this.#releases) return false
    this.#token = token
    this.#until = Math.max(this.#until, (this.bug === 'lease-from-receipt' ? Date.now() : sentMs) + leaseMs)
    return token
  }

  #request(request) {
    return new Promise((resolve, reject) => {
      const id = Math.floor(1e9 * Math.random())
      this.#waiting.set(id, resolve)
      setTimeout(() => reject(new Error('the master did not answer')), 2000)
      this.send(0, { ...request, id })
    })
  }
}
