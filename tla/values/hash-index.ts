/**
 * An open-addressing multimap from hashes to values, used for interning. A `Map` probes its newest entries first, so each lookup of an
 * early constant would touch some of the millions of values created after it.
 */
export class ValueHashIndex<T> {
  #values: T[] = []
  /** Pairs of a hash and a 1-based index into `#values` (0 if empty). The load factor is at most one half. */
  #index: Int32Array = new Int32Array(2 ** 10)
  /** The position of the last match. */
  #at = 0
  /** The values that were added before the last call of `weaken`. */
  #weak: ValueHashIndex<WeakRef<T & object>> | null = null
  /** Whether the current lookup has moved on to `#weak`. */
  #isInWeak = false

  first(hash: number): T | null {
    this.#at = ((hash << 1) - 2) | 0
    this.#isInWeak = false
    return this.next(hash)
  }

  /** Returns the next value with the hash last passed to `first`, or null. Do not call `add` in between. */
  next(hash: number): T | null {
    const index = this.#index
    const mask = index.length - 2
    for (let at = (this.#at + 2) & mask; index[at + 1] !== 0; at = (at + 2) & mask) {
      if (index[at] !== hash) continue
      this.#at = at
      return this.#values[(index[at + 1] as number) - 1] as T
    }
    return this.#weak === null ? null : this.#nextWeak(this.#weak, hash)
  }

  /**
   * Holds all values so far weakly; they must be objects. The index still finds each one that is referenced elsewhere, so interned values
   * keep their identity. The garbage collector can free the others once the thread has returned to its event loop.
   */
  weaken(): void {
    const weak = new ValueHashIndex<WeakRef<T & object>>()
    const hashes: number[] = []
    const keep = (hash: number, reference: WeakRef<T & object>): void => {
      hashes.push(hash)
      weak.#values.push(reference)
    }
    if (this.#weak !== null) this.#weak.#forEach((hash, reference) => reference.deref() !== undefined && keep(hash, reference))
    this.#forEach((hash, value) => keep(hash, new WeakRef(value as T & object)))
    // The hashes are in table order, and would form long clusters in a table that was still growing.
    weak.#index = new Int32Array(2 ** Math.ceil(Math.log2(4 * hashes.length + 4)))
    for (const [i, hash] of hashes.entries()) weak.#insert(hash, i + 1)
    this.#weak = weak
    this.#values = []
    this.#index = new Int32Array(2 ** 10)
  }

  add<Value extends T>(hash: number, value: Value): Value {
    const old = this.#index
    if (4 * this.#values.length >= old.length) {
      this.#index = new Int32Array(2 * old.length)
      for (let at = 0; at < old.length; at += 2) if (old[at + 1] !== 0) this.#insert(old[at] as number, old[at + 1] as number)
    }
    this.#insert(hash, this.#values.push(value))
    return value
  }

  #nextWeak(weak: ValueHashIndex<WeakRef<T & object>>, hash: number): T | null {
    let reference = this.#isInWeak ? weak.next(hash) : weak.first(hash)
    this.#isInWeak = true
    for (; reference !== null; reference = weak.next(hash)) {
      const value = reference.deref()
      if (value !== undefined) return value
    }
    return null
  }

  #forEach(visit: (hash: number, value: T) => void): void {
    const index = this.#index
    for (let at = 0; at < index.length; at += 2)
      if (index[at + 1] !== 0) visit(index[at] as number, this.#values[(index[at + 1] as number) - 1] as T)
  }

  #insert(hash: number, number: number): void {
    const index = this.#index
    const mask = index.length - 2
    let at = (hash << 1) & mask
    while (index[at + 1] !== 0) at = (at + 2) & mask
    index[at] = hash
    index[at + 1] = number
  }
}
