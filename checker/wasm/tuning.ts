/** When the compiled loop takes part in a search, and what it works with. */
import { availableParallelism } from 'node:os'

/** Tests change these, to see the loop at work on small models. */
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
  /** With how many states the loop takes over: in a smaller search, it would not make up for its start. */
  from: 20_000,
  /** And with how many for each list of successors, since it has to be told all of these. */
  statesPerList: 5,
  /** After each so many states another thread joins in, if it may: these take time to start, too. */
  helpersFrom: 50_000,
  /** More threads than cores take turns, and hold each other up. */
  threadsMax: availableParallelism(),
  /** Fewer rounds than these are left to one thread. */
  roundsMin: 4,
  /** States of a round: few, so that what it works with stays in the processor's caches. */
  roundStates: 256,
  /** After so many states whose verdicts the loop did not know, it can be told how well it remembers them. */
  judgementsMin: 4096,
  hasSleepSets: true,
  /** What sleep sets may take however few the states are. */
  sleepBytesMin: 2 ** 20,
  /** Where states are on the disk, sleep sets follow them once they take so much. */
  queuedBytesMin: 2 ** 17,
  /** Whether threads that are no help are left out. */
  isPaced: true,
  /** Whether the first thread takes rounds, too. Without it, the others take part however soon a search is over. */
  isFirstAtWork: true,
  /** How many partitions each thread adds to a batch of states that are indexed anew, see `assembly/indexing.ts`: 4.5 MB of them. */
  partitionsEach: 16,
  /** Bytes of memory, step by step. The last is all that WebAssembly can address; what nobody has touched costs nothing. */
  memory: [2 ** 29, 2 ** 32 - 2 ** 16],
  /** Where states are kept elsewhere, so many of those that are expanded next are at hand, and as many new ones may wait to be written. */
  windowStates: 2 ** 17,
  /** What knows those states has memories of so many buckets, of 64 bytes each. */
  partBuckets: 2 ** 21,
  /** States on a disk that would take more bytes than these in the buckets have an index instead. */
  bucketBytesMax: 8,
  /** Threads share states that take so many bytes at most, where these could stay on a disk: not many more fit into the memory of the loop. */
  sharedBytesMax: 3 * 2 ** 30,
}
