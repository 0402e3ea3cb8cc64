type TypedArray = Int8Array | Uint8Array | Int32Array | Float64Array
type ArrayConstructorOf<T> = new (length: number) => T

/** Returns a copy of a typed array, padded with zeros to `length`. */
export function extended<T extends TypedArray>(array: T, length: number): T {
  const longer = new (array.constructor as ArrayConstructorOf<T>)(length)
  longer.set(array)
  return longer
}

/** An append-only typed array that doubles its capacity as needed. */
export class GrowingArray<T extends TypedArray = Int32Array<ArrayBuffer>> {
  length = 0
  /** The backing array, of which the first `length` elements are in use. It is replaced when it grows. */
  array: T
  readonly #make: ArrayConstructorOf<T>

  constructor(make: ArrayConstructorOf<T>, capacity = 16) {
    this.#make = make
    this.array = new make(capacity)
  }

  push(value: number): void {
    if (this.length === this.array.length) this.array = extended(this.array, Math.max(16, 2 * this.length))
    this.array[this.length++] = value
  }

  /** Returns the elements in an array of exactly their size, and empties this one. */
  take(): T {
    const taken = this.array.slice(0, this.length) as T
    this.array = new this.#make(1)
    this.length = 0
    return taken
  }
}
