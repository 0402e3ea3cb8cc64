/**
 * Assigns dense integer IDs to distinct values in order of first appearance, so that hot loops can compare and index instead of hashing.
 */
export class Interner<T> {
  readonly values: T[] = []
  readonly #ids = new Map<string | number, number>()
  readonly #keyOf: (value: T) => string | number

  /** @param keyOf must return equal keys exactly for equal values */
  constructor(keyOf: (value: T) => string | number) {
    this.#keyOf = keyOf
  }

  get size(): number {
    return this.values.length
  }

  id(value: T): number {
    const key = this.#keyOf(value)
    return this.#ids.get(key) ?? this.add(key, value)
  }

  /** Returns the ID of the value with this key, if it has been interned. */
  protected idForKey(key: string | number): number | undefined {
    return this.#ids.get(key)
  }

  protected add(key: string | number, value: T): number {
    this.#ids.set(key, this.values.length)
    return this.values.push(value) - 1
  }

  /** Returns the ID of a value without interning it, or -1 if it has none. */
  find(value: T): number {
    return this.#ids.get(this.#keyOf(value)) ?? -1
  }

  value(id: number): T {
    return this.values[id] as T
  }
}
