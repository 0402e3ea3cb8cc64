/**
 * Bounds the memory of a search's caches by evicting all of them at once. Every entry can be recomputed, so eviction changes no result.
 *
 * The caches may use as much memory as remains free under the limit, and so give way as the visited set grows.
 */
import { cacheUsage } from '../../core/cache-usage.ts'
import type { Space } from '../engine/space.ts'
import type { StatePropertyChecker } from '../engine/state-properties.ts'

interface MemoryLimit {
  readonly memoryMax: number
  freeBytes(): number
}

export class CacheLimiter {
  /** Discards any copy of the caches that a strategy keeps. Called before each eviction. */
  dropCopy: () => void = () => {}
  readonly #space: Space
  readonly #checker: StatePropertyChecker
  readonly #limit: MemoryLimit
  /** The value of `cacheUsage.bytes` when the caches were last empty, and when they were last reviewed. */
  #emptyAt: number = cacheUsage.bytes
  #reviewedAt: number = cacheUsage.bytes

  constructor(space: Space, checker: StatePropertyChecker, limit: MemoryLimit) {
    this.#space = space
    this.#checker = checker
    this.#limit = limit
  }

  /**
   * Evicts the caches if they have outgrown their maximum or the free memory. It is cheap enough to call for each state. Call it only
   * between expansions, because eviction invalidates the offsets of successor lists.
   */
  trim(): void {
    const { cacheReviewBytes, cacheBytesMax } = this.#space.machine.settings
    if (cacheUsage.bytes - this.#reviewedAt <= cacheReviewBytes) return
    this.#reviewedAt = cacheUsage.bytes
    if (this.#bytes > cacheBytesMax) this.#evict()
    else this.review()
  }

  /**
   * Like `trim`, but has no effect unless memory is short. Calling it from a timer therefore keeps a search repeatable.
   * @param neededBytes an allocation that is about to be made. By default, the visited set may be about to double.
   */
  review(neededBytes: number = this.#space.table.bytes): void {
    const { evictionMin } = this.#space.machine.settings
    const isSmall = this.#bytes <= Math.max(evictionMin.bytes, evictionMin.share * this.#limit.memoryMax)
    if (!isSmall && this.#bytes > this.#limit.freeBytes() - neededBytes) this.#evict()
  }

  get #bytes(): number {
    return cacheUsage.bytes - this.#emptyAt
  }

  #evict(): void {
    cacheUsage.evictedBytes += this.#bytes
    this.dropCopy()
    this.#space.dropCaches()
    this.#checker.dropCaches()
    cacheUsage.generation++
    this.#emptyAt = cacheUsage.bytes
    this.#reviewedAt = cacheUsage.bytes
  }
}
