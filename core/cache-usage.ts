/** Meters the caches of this thread, so that a search can bound their total size without knowing each one. */

interface CacheUsage {
  /** The estimated bytes that caches have ever added. Each cache adds to it as it grows. */
  bytes: number
  /** The part of `bytes` that searches have evicted. */
  evictedBytes: number
  /** Increases at each eviction. A cache that the search cannot reach compares it before adding an entry, and empties itself. */
  generation: number
}

// Symbol.for: a user's model file may load a second copy of this module.
const key: unique symbol = Symbol.for('counterpoint.cacheUsage') as never
const shared = globalThis as { [key]?: CacheUsage }
shared[key] ??= { bytes: 0, evictedBytes: 0, generation: 0 }
export const cacheUsage: CacheUsage = shared[key]
