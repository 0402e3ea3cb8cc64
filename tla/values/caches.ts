/** Bounded caches for pure functions of interned values. Keys are compared in full, so a collision only evicts an entry. */
import { cacheUsage } from '../../core/cache-usage.ts'
import { areSame, hashOf, type Operand, type TlaValue } from './value.ts'

const pairCacheBits = 13

/** Memoizes a function of two sets or functions in a direct-mapped table. */
export function memoizePairs<T extends { readonly id: number }, R>(compute: (a: T, b: T) => R): (a: T, b: T) => R {
  /** Triples of the two arguments and the result. */
  let table: (T | R | null)[] | null = null
  return (a, b) => {
    table ??= new Array<T | R | null>(3 << pairCacheBits).fill(null)
    const at = 3 * (Math.imul(Math.imul(a.id, 0x85ebca6b) ^ b.id, 0x9e3779b1) >>> (32 - pairCacheBits))
    if (table[at] === a && table[at + 1] === b) return table[at + 2] as R
    const result = compute(a, b)
    table[at] = a
    table[at + 1] = b
    table[at + 2] = result
    return result
  }
}

interface CachedResult {
  readonly owner: ResultCache
  readonly args: readonly TlaValue[]
  readonly result: Operand
}

const resultCacheBits = 16
/** One direct-mapped table serves all instances of `ResultCache`, which bounds their memory at about 10 MB for any specification. */
const results: (CachedResult | null)[] = new Array<CachedResult | null>(2 ** resultCacheBits).fill(null)
let resultCacheCount = 0
let generation = cacheUsage.generation

/**
 * The thresholds for bypassing an ineffective cache. After `lookups` with fewer than `hits`, a cache skips the next `pause` lookups, since
 * a miss costs as much as a small call.
 */
const review = { lookups: 8192, hits: 1024, pause: 2 ** 17 }

/** The results of one function, by its arguments. */
export class ResultCache {
  readonly #seed: number = Math.imul(++resultCacheCount, 0x85ebca6b) >> 2
  /** The lookups since the last review. Negative during a pause. */
  #lookups = 0
  #hits = 0

  get(args: readonly TlaValue[]): Operand | undefined {
    if (++this.#lookups === review.lookups) {
      this.#lookups = this.#hits < review.hits ? -review.pause : 0
      this.#hits = 0
    }
    if (this.#lookups < 0) return undefined
    const entry = results[this.#indexOf(args)] as CachedResult | null
    if (entry?.owner !== this || !areSame(entry.args, args)) return undefined
    this.#hits++
    return entry.result
  }

  /** Caches a result, unless the cache is paused. It keeps the array `args`, which must not change afterwards. */
  set(args: readonly TlaValue[], result: Operand): void {
    if (this.#lookups < 0) return
    // After an eviction, the entries must not keep their values alive.
    if (generation !== cacheUsage.generation) results.fill(null)
    generation = cacheUsage.generation
    results[this.#indexOf(args)] = { owner: this, args, result }
  }

  #indexOf(args: readonly TlaValue[]): number {
    return hashOf(args, this.#seed) >>> (32 - resultCacheBits)
  }
}
