/** Determines how much live data the JavaScript heap can hold. */
import { totalmem } from 'node:os'
import { constrainedMemory, env, execArgv } from 'node:process'
import { getHeapStatistics } from 'node:v8'
import { resourceLimits } from 'node:worker_threads'

const mebibyte = 2 ** 20

/**
 * The bounds on a young generation that V8 has sized itself: its share of the heap, and its size in Node 24, which has the largest.
 */
const defaultYoungMax = { share: 0.1, bytes: 192 * mebibyte }

/**
 * Returns the capacity of V8's old generation in bytes. The process aborts if live objects exceed it.
 *
 * V8 reports only the sum of both generations, so the capacity is derived from Node's flags. Without flags, it may be up to a tenth too low.
 * @param heapBytes the limit of both generations together
 * @param flags the flags of the process, of which later ones take precedence
 * @param memoryBytes the memory of the machine or container, to which a percentage refers
 */
export function findHeapCapacity(
  heapBytes: number = getHeapStatistics().heap_size_limit,
  flags: string = [env['NODE_OPTIONS'], ...execArgv].join(' '),
  memoryBytes: number = Math.min(totalmem(), constrainedMemory() || Number.POSITIVE_INFINITY),
): number {
  const percentage = readFlag(flags, 'max-old-space-size-percentage')
  const oldBytes =
    (percentage > 0 ? Math.floor((percentage / 100) * (memoryBytes / mebibyte)) : readFlag(flags, 'max-old-space-size')) * mebibyte
  // A program may have changed NODE_OPTIONS for its children.
  if (oldBytes > 0 && oldBytes < heapBytes) return oldBytes
  const semiSpaceBytes = readFlag(flags, 'max-semi-space-size') * mebibyte
  // The young generation has the size of three semi-spaces, each rounded up to a power of two.
  const youngBytes =
    semiSpaceBytes > 0 ? 3 * 2 ** Math.ceil(Math.log2(semiSpaceBytes)) : (resourceLimits.maxYoungGenerationSizeMb ?? 0) * mebibyte
  if (youngBytes > 0 && youngBytes < heapBytes) return heapBytes - youngBytes
  return heapBytes - Math.min(defaultYoungMax.share * heapBytes, defaultYoungMax.bytes)
}

/** Returns the value of a numeric flag, or 0 if it is not set. */
function readFlag(flags: string, name: string): number {
  const matches = [...flags.replaceAll('_', '-').matchAll(new RegExp(`--${name}(?:=| +)"?([\\d.]+)`, 'g'))]
  return Number(matches.at(-1)?.[1] ?? 0)
}
