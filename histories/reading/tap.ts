/** Yields the items unchanged, calling `onItem` before each. */
export function* tap<T>(items: Iterable<T>, onItem: (item: T) => void): Generator<T, void, undefined> {
  for (const item of items) {
    onItem(item)
    yield item
  }
}
