/** Measures the memory of the process against a limit. V8 does not know the limit, so garbage is collected before it can count against it. */
import { memoryUsage } from 'node:process'
import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { cacheUsage } from './cache-usage.ts'
import { findHeapCapacity } from './heap-limit.ts'

export class MemoryGauge {
  /** The largest resident size measured so far, in bytes. */
  peakBytes = 0
  /** Whether only the JavaScript heap was full, the last time that memory was short. */
  wasHeapFull = false
  readonly #limitBytes: number
  /** The size of the heap and its buffers after the last collection, and the value of `cacheUsage.evictedBytes` then. */
  #liveBytes = 0
  #evictedBytes: number = cacheUsage.evictedBytes

  constructor(limitBytes: number) {
    this.#limitBytes = limitBytes
  }

  residentBytes(): number {
    const bytes = memoryUsage.rss()
    this.peakBytes = Math.max(this.peakBytes, bytes)
    return bytes
  }

  /**
   * Returns the bytes that remain under both the limit and that of the JavaScript heap; negative if either is exceeded.
   * @param pendingBytes an allocation outside the heap to count as made
   */
  freeBytes(pendingBytes = 0): number {
    const free = this.#measure(pendingBytes)
    if (free > Math.min(collectBelow * this.#limitBytes, collectBelowBytesMax)) return free
    // Each collection takes time in proportion to the live heap, so it must have a chance of freeing a share of that.
    const garbageMax = allocatedBytes() - this.#liveBytes + cacheUsage.evictedBytes - this.#evictedBytes
    if (garbageMax < 0.1 * this.#liveBytes + garbageBytesMin) return free
    collectGarbage()
    this.#liveBytes = allocatedBytes()
    this.#evictedBytes = cacheUsage.evictedBytes
    return this.#measure(pendingBytes)
  }

  #measure(pendingBytes: number): number {
    // Reading the resident size takes several system calls.
    const freeInProcess = Number.isFinite(this.#limitBytes) ? this.#limitBytes - this.residentBytes() - pendingBytes : this.#limitBytes
    // Young objects count too, because one collection can move them all to the old generation.
    const freeInHeap = heapCapacity - spareHeapBytes - getHeapStatistics().used_heap_size
    if (Math.min(freeInProcess, freeInHeap) < 0) this.wasHeapFull = freeInProcess >= 0
    return Math.min(freeInProcess, freeInHeap)
  }
}

const heapCapacity = findHeapCapacity()
/** The part of the heap that stays free. A small heap keeps a larger share, because it can fill up between two checks. */
const spareHeapBytes = Math.max(0.1 * heapCapacity, Math.min(80 * 2 ** 20, heapCapacity / 2))

/** The share of the limit that must remain free to avoid a collection. */
const collectBelow = 0.1
const collectBelowBytesMax = 64 * 2 ** 20
const garbageBytesMin = 8 * 2 ** 20

function allocatedBytes(): number {
  const heap = getHeapStatistics()
  return heap.used_heap_size + heap.external_memory
}

let collect: (() => void) | undefined

function collectGarbage(): void {
  if (collect === undefined) {
    // The flag affects only contexts that are created later, so the user's global object is unchanged.
    setFlagsFromString('--expose-gc')
    collect = runInNewContext('gc') as () => void
  }
  collect()
}
