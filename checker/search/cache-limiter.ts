/**
 * Bounds the memory of a search's caches by evicting all of them at once. Every entry can be recomputed, so eviction changes no result.
 *
 * The caches may use as much memory as remains free under the limit, and so give way as the visited set grows.
 */
import { cacheUsage } from '../../core/cache-usage.ts'
import type { Space } from '../engine/space.ts'
import type { StatePropertyChecker } from '../engine/state-properties.ts'

/** Sizes in bytes. Tests lower them to force evictions. */
export const cacheTuning: { bytesMax: number; bytesMin: number; shareMin: number; reviewEvery: number } = {
  bytesMax: 512 * 2 ** 20,
  /** Evicting less than this, or than `shareMin` of the memory limit, would cost much time and free little. */
  bytesMin: 4 * 2 ** 20,
  shareMin: 1 / 32,
  /** The growth after which the free memory is measured again. */
  reviewEvery: 2 ** 20,
}

interface MemoryLimit {
  readonly memoryMax: number
  freeBytes(): number
}

export class CacheLimiter {
  /** Discards any copy of the caches that a strategy keeps. Called before each eviction. */
  dropCopy: () => void = () => {}
  readonly #space: Space
  readonly #judge: StatePropertyChecker
  readonly #limit: MemoryLimit
  /** The value of `cacheUsage.bytes` when the caches were last empty, and when they were last reviewed. */
  #emptyAt: number = cacheUsage.bytes
  #reviewedAt: number = cacheUsage.bytes

  constructor(space: Space, judge: StatePropertyChecker, limit: MemoryLimit) {
    this.#space = space
    this.#judge = judge
    this.#limit = limit
  }

  /** Calls `review` if the caches have grown enough. Cheap enough to call for each state. */
  trim(): void {
    if (cacheUsage.bytes - this.#reviewedAt > cacheTuning.reviewEvery) this.review()
  }

  /**
   * Evicts the caches if they are too large. Call it only between expansions, because it invalidates the offsets of successor lists.
   * @param neededBytes an allocation that is about to be made. By default, the visited set may be about to double.
   */
  review(neededBytes: number = this.#space.table.bytes): void {
    this.#reviewedAt = cacheUsage.bytes
    const bytes = cacheUsage.bytes - this.#emptyAt
    const { bytesMax, bytesMin, shareMin } = cacheTuning
    const isSmall = bytes <= Math.max(bytesMin, shareMin * this.#limit.memoryMax)
    if (bytes <= bytesMax && (isSmall || bytes <= this.#limit.freeBytes() - neededBytes)) return
    this.dropCopy()
    this.#space.dropCaches()
    this.#judge.dropCaches()
    cacheUsage.generation++
    cacheUsage.evictedBytes += bytes
    this.#emptyAt = cacheUsage.bytes
    this.#reviewedAt = cacheUsage.bytes
  }
}
