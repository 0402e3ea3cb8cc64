import { availableParallelism } from 'node:os'

/** Thresholds and sizes for the WebAssembly search. Tests lower them to exercise it on small models. */
export const tuning: {
  from: number
  helpersFrom: number
  threadsMax: number
  roundsMin: number
  statesPerList: number
  roundStates: number
  judgementsMin: number
  hasSleepSets: boolean
  sleepBytesMin: number
  queuedBytesMin: number
  isPaced: boolean
  isFirstAtWork: boolean
  partitionsEach: number
  memory: readonly number[]
  windowStates: number
  partBuckets: number
  bucketBytesMax: number
  sharedBytesMax: number
} = {
  /** State count at which WebAssembly takes over. A smaller search would not recoup the start-up cost. */
  from: 20_000,
  /** States required per cached successor list before it takes over, since every list has to be encoded again. */
  statesPerList: 5,
  /** One more worker starts for each this many states, up to the limit. Workers also have a start-up cost. */
  helpersFrom: 50_000,
  /** More threads than cores would block each other. */
  threadsMax: availableParallelism(),
  /** A range of fewer rounds is expanded by one thread. */
  roundsMin: 4,
  /** States per round. It is small so that the workspace stays in the CPU cache. */
  roundStates: 256,
  /** Number of verdict cache misses before the miss rate is estimated. */
  judgementsMin: 4096,
  hasSleepSets: true,
  /** Bytes always allowed for sleep sets, however few states there are. */
  sleepBytesMin: 2 ** 20,
  /** In a disk-backed search, sleep sets spill in chunks of at least this many bytes. */
  queuedBytesMin: 2 ** 17,
  /** Whether to back off to one thread when the workers are too slow. */
  isPaced: true,
  /** Whether the coordinator also expands rounds. Turning it off forces the workers to take part even in a short search. */
  isFirstAtWork: true,
  /** Partitions per thread in each batch of an index rebuild (4.5 MB in total); see `assembly/indexing.ts`. */
  partitionsEach: 16,
  /** Successive sizes of the linear memory, in bytes. The last is the WebAssembly limit. Untouched pages use no physical memory. */
  memory: [2 ** 29, 2 ** 32 - 2 ** 16],
  /** With external storage, the number of frontier states held in memory, and of new states buffered before a flush. */
  windowStates: 2 ** 17,
  /** Maximum number of 64-byte buckets in a shard of the compact visited set. */
  partBuckets: 2 ** 21,
  /** A disk-backed search uses the fingerprint index if the compact set would need more bytes per state than this. */
  bucketBytesMax: 8,
  /** Maximum bytes of states in a parallel search that could spill to disk instead. Linear memory cannot hold much more. */
  sharedBytesMax: 3 * 2 ** 30,
}
