/** Stores the exact start and end times of many operations compactly, and puts their events in chronological order. */

export interface ExactInterval {
  readonly start: bigint
  /** The time at which the operation returned, or null if it never did. */
  readonly end: bigint | null
}

export class Intervals {
  readonly length: number
  /**
   * The start of interval i is time 2i, and its end time 2i + 1, or infinity. A time is the sum of the nearest double and a remainder,
   * which is exact up to 2^106.
   */
  readonly #rounded: Float64Array
  readonly #remainders: Float64Array

  constructor(length: number, intervalAt: (index: number) => ExactInterval) {
    this.length = length
    this.#rounded = new Float64Array(2 * length).fill(Number.POSITIVE_INFINITY)
    this.#remainders = new Float64Array(2 * length)
    for (let i = 0; i < length; i++) {
      const { start, end } = intervalAt(i)
      this.#store(2 * i, start)
      if (end !== null) this.#store(2 * i + 1, end)
    }
  }

  at(index: number): ExactInterval {
    return { start: this.#load(2 * index), end: this.hasEnd(index) ? this.#load(2 * index + 1) : null }
  }

  hasEnd(index: number): boolean {
    return this.#rounded[2 * index + 1] !== Number.POSITIVE_INFINITY
  }

  /** Compares the starts of two intervals. */
  compareStarts(a: number, b: number): number {
    return this.#compare(2 * a, 2 * b)
  }

  /** Returns the indexes in the order of start, end and index. */
  sortByStart(): Uint32Array {
    return sortIndexes(this.length, (a, b) => this.compareStarts(a, b) || this.#compare(2 * a + 1, 2 * b + 1))
  }

  /**
   * Yields 2i when interval i starts and 2i + 1 when it ends, which is at once if it has no end. At equal times, the events of an interval
   * precede those of the intervals after it in `byStart`.
   * @param byStart all indexes, in the order of their starts
   */
  *listEvents(byStart: ArrayLike<number>): Generator<number, void, undefined> {
    const timeOfEnd = (position: number): number => {
      const index = byStart[position] as number
      return 2 * index + Number(this.hasEnd(index))
    }
    const byEnd = sortIndexes(byStart.length, (a, b) => this.#compare(timeOfEnd(a), timeOfEnd(b)))
    let started = 0
    for (const position of byEnd) {
      const end = timeOfEnd(position)
      while (started <= position || (started < byStart.length && this.#compare(2 * (byStart[started] as number), end) < 0))
        yield 2 * (byStart[started++] as number)
      yield 2 * (byStart[position] as number) + 1
    }
  }

  #store(slot: number, time: bigint): void {
    const rounded = Number(time)
    this.#rounded[slot] = rounded
    if (!Number.isSafeInteger(rounded)) this.#remainders[slot] = Number(time - BigInt(rounded))
  }

  #load(slot: number): bigint {
    const remainder = this.#remainders[slot] as number
    const rounded = BigInt(this.#rounded[slot] as number)
    return remainder === 0 ? rounded : rounded + BigInt(remainder)
  }

  #compare(a: number, b: number): number {
    const x = this.#rounded[a] as number
    const y = this.#rounded[b] as number
    return x < y ? -1 : x > y ? 1 : Math.sign((this.#remainders[a] as number) - (this.#remainders[b] as number))
  }
}

/** Sorts a plain array, which unlike a typed one takes linear time if it is nearly sorted, as logs are. */
function sortIndexes(length: number, compare: (a: number, b: number) => number): Uint32Array {
  return new Uint32Array(Array.from({ length }, (_, i) => i).sort(compare))
}
