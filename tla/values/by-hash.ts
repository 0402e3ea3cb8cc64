/**
 * Values by their hashes, which several may share. A `Map` looks at its newest entries first, so that each use of a constant would fetch some of the
 * millions of values that were made after it.
 */
export class ByHash<T> {
  readonly #values: T[] = []
  /** Pairs of a hash and the number of a value plus 1; 0 where there is none. At most half of them are in use. */
  #index: Int32Array = new Int32Array(2 ** 10)
  /** Where the last one was found. */
  #at = 0

  first(hash: number): T | null {
    this.#at = ((hash << 1) - 2) | 0
    return this.next(hash)
  }

  /** Another one with the hash that `first` was asked for last. Nothing may have been added since. */
  next(hash: number): T | null {
    const index = this.#index
    const mask = index.length - 2
    for (let at = (this.#at + 2) & mask; index[at + 1] !== 0; at = (at + 2) & mask) {
      if (index[at] !== hash) continue
      this.#at = at
      return this.#values[(index[at + 1] as number) - 1] as T
    }
    return null
  }

  add<Value extends T>(hash: number, value: Value): Value {
    const old = this.#index
    if (4 * this.#values.length >= old.length) {
      this.#index = new Int32Array(2 * old.length)
      for (let at = 0; at < old.length; at += 2) if (old[at + 1] !== 0) this.#enter(old[at] as number, old[at + 1] as number)
    }
    this.#enter(hash, this.#values.push(value))
    return value
  }

  #enter(hash: number, number: number): void {
    const index = this.#index
    const mask = index.length - 2
    let at = (hash << 1) & mask
    while (index[at + 1] !== 0) at = (at + 2) & mask
    index[at] = hash
    index[at + 1] = number
  }
}
