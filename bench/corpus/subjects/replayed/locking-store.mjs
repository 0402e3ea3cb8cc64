/**
 * A serializable store in memory. It uses strict two-phase locking, and writes in place with an undo log. A lock timeout rolls back the
 * whole transaction, which also resolves deadlocks.
 *
 * The option `bug` plants one of these mistakes:
 * - `lostUpdate`: The upgrade of a lock ignores other readers, so two updates do not conflict.
 *   https://github.com/penberg/tihku/issues/5
 * - `absentKeyUnlocked`: The read of an absent key takes no lock, so two transactions can check and then insert.
 *   https://github.com/GrafeoDB/grafeo/issues/400
 * - `undoOrder`: The undo log is applied from its oldest entry on.
 *   https://github.com/apache/incubator-seata/issues/1526
 * - `autocommitAfterTimeout`: A write that follows the rollback of a timeout is committed at once.
 *   https://github.com/prisma/orm/issues/29762
 */
export class TxError extends Error {}

export class Store {
  constructor({ lockTimeout = 200, bug } = {}) {
    Object.assign(this, { lockTimeout, bug, data: new Map(), locks: new Map(), waiters: [] })
  }

  begin() {
    return new Transaction(this)
  }

  tryLock(tx, key, mode) {
    if (!this.locks.has(key)) this.locks.set(key, new Map())
    const holders = this.locks.get(key)
    const upgrade = this.bug === 'lostUpdate' && mode === 'X' && holders.has(tx)
    for (const [other, held] of holders) {
      if (other !== tx && (held === 'X' || (mode === 'X' && !upgrade))) return false
    }
    if (holders.get(tx) !== 'X') holders.set(tx, mode)
    return true
  }

  async lock(tx, key, mode) {
    if (this.tryLock(tx, key, mode)) return
    await new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        tx.timedOut = true
        tx.abort('lock timeout')
      }, this.lockTimeout)
      this.waiters.push({ tx, key, mode, resolve, reject, timer })
    })
  }

  unlockAll(tx, reason) {
    for (const holders of this.locks.values()) holders.delete(tx)
    this.waiters = this.waiters.filter((w) => {
      if (w.tx === tx) w.reject(new TxError(reason))
      else if (this.tryLock(w.tx, w.key, w.mode)) w.resolve()
      else return true
      clearTimeout(w.timer)
      return false
    })
  }
}

class Transaction {
  constructor(store) {
    Object.assign(this, { store, status: 'active', undo: [] })
  }

  check() {
    if (this.status !== 'active') throw new TxError(`transaction is ${this.status}`)
  }

  async read(key) {
    this.check()
    if (this.store.bug === 'absentKeyUnlocked' && !this.store.data.has(key)) return undefined
    await this.store.lock(this, key, 'S')
    this.check()
    return this.store.data.get(key)
  }

  async write(key, value) {
    const { data, bug } = this.store
    if (bug === 'autocommitAfterTimeout' && this.timedOut) return void data.set(key, value)
    this.check()
    await this.store.lock(this, key, 'X')
    this.check()
    this.undo.push([key, data.has(key), data.get(key)])
    data.set(key, value)
  }

  async commit() {
    this.check()
    this.status = 'committed'
    this.store.unlockAll(this, 'committed')
  }

  async rollback() {
    this.abort('rolled back')
  }

  abort(reason) {
    if (this.status !== 'active') return
    this.status = 'aborted'
    const { data, bug } = this.store
    for (const [key, had, old] of bug === 'undoOrder' ? this.undo : this.undo.reverse()) had ? data.set(key, old) : data.delete(key)
    this.store.unlockAll(this, reason)
  }
}
