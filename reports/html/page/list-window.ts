export interface ListWindow {
  readonly from: number
  /** The index of the last item in the window, inclusive. */
  readonly to: number
}

/** Returns a range of at most `maxSize` indices in a list of `count` items, centred on `at` as far as possible. */
export function windowAround(count: number, at: number, maxSize: number): ListWindow {
  const size = Math.min(count, maxSize)
  const from = Math.max(0, Math.min(count - size, at - Math.floor(size / 2)))
  return { from, to: from + size - 1 }
}
