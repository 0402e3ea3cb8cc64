/** A binary min-heap of small non-negative integers, ordered by an external array of keys and then by value. */
export class Heap {
  readonly #keys: ArrayLike<number>
  readonly #items: number[] = []

  /** @param keys the key of each integer, which must not change while that integer is in the heap */
  constructor(keys: ArrayLike<number>) {
    this.#keys = keys
  }

  push(item: number): void {
    const items = this.#items
    let at = items.push(item) - 1
    while (at > 0) {
      const parent = (at - 1) >> 1
      const other = items[parent] as number
      if (this.#isBefore(other, item)) break
      items[at] = other
      at = parent
    }
    items[at] = item
  }

  /** Returns the least item, or -1 if the heap is empty. */
  peek(): number {
    return this.#items[0] ?? -1
  }

  /** Removes and returns the least item, or -1 if the heap is empty. */
  pop(): number {
    const items = this.#items
    const least = items[0]
    const item = items.pop()
    if (least === undefined || item === undefined) return -1
    const size = items.length
    if (size === 0) return least
    let at = 0
    for (let child = 1; child < size; child = 2 * at + 1) {
      if (child + 1 < size && this.#isBefore(items[child + 1] as number, items[child] as number)) child++
      if (this.#isBefore(item, items[child] as number)) break
      items[at] = items[child] as number
      at = child
    }
    items[at] = item
    return least
  }

  #isBefore(a: number, b: number): boolean {
    const difference = (this.#keys[a] as number) - (this.#keys[b] as number)
    return difference < 0 || (!(difference > 0) && a < b)
  }
}
