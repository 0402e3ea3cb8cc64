/** The registry of all consistency levels except linearizability. */
import { boundedStaleness } from './bounded-staleness.ts'
import { checkCausalConvergence, checkCausalMemory } from './causal.ts'
import { delivery } from './delivery.ts'
import { checkEventual, checkNoLostWrites } from './final-state.ts'
import { kAtomic } from './k-atomic.ts'
import { checkPram } from './pram.ts'
import type { Level } from './problem.ts'
import { checkRegular, checkSafe } from './regular.ts'
import { checkSequential } from './sequential.ts'
import { checkMonotonicReads, checkMonotonicWrites, checkReadYourWrites, checkWritesFollowReads } from './session-guarantees.ts'

export type { Level, LevelOptions } from './problem.ts'

const list: readonly Level[] = [
  {
    name: 'sequential',
    about: 'one order of all operations, consistent with the order of each process, explains every result',
    source: 'Lamport 1979',
    decide: checkSequential,
  },
  {
    name: 'causal',
    about: 'each process sees the writes in an order that respects causality and explains all its reads (causal memory)',
    source: 'Ahamad, Neiger, Burns, Kohli & Hutto 1995; Bouajjani, Enea, Guerraoui & Hamza 2017 (CM)',
    decide: checkCausalMemory,
  },
  {
    name: 'causal-convergence',
    about:
      'all processes agree on one order of the writes that respects causality, and each read returns the last write that causally precedes it',
    source: 'Bouajjani, Enea, Guerraoui & Hamza 2017 (CCv)',
    decide: checkCausalConvergence,
  },
  {
    name: 'pram',
    about: 'each process sees the writes of every other process in the order in which they were issued',
    source: 'Lipton & Sandberg 1988',
    decide: checkPram,
  },
  {
    name: 'read-your-writes',
    about: 'after a write, the same process reads that write or a later one',
    source: 'Terry et al. 1994',
    decide: checkReadYourWrites,
  },
  {
    name: 'monotonic-reads',
    about: 'after reading a value, a process never reads an older one again',
    source: 'Terry et al. 1994',
    decide: checkMonotonicReads,
  },
  {
    name: 'monotonic-writes',
    about: 'all processes see the writes of one process in the order in which it issued them',
    source: 'Terry et al. 1994',
    decide: checkMonotonicWrites,
  },
  {
    name: 'writes-follow-reads',
    about: 'after reading a write, a process reads nothing older than what the writer had read before it',
    source: 'Terry et al. 1994; Viotti & Vukolić 2016',
    decide: checkWritesFollowReads,
  },
  {
    name: 'regular',
    about: 'a read returns a concurrent write, or one that was not overwritten before the read began',
    source: 'Lamport 1986; Shao, Pierce & Welch 2003 (MWR-weak)',
    decide: checkRegular,
  },
  {
    name: 'safe',
    about: 'a read that is not concurrent with a write returns one that was not overwritten before the read began',
    source: 'Lamport 1986; Shao, Pierce & Welch 2003',
    decide: checkSafe,
  },
  {
    name: 'bounded-staleness',
    about:
      'reads are stale by at most a given time, a given number of writes, or both; without a bound, the smallest ones that hold are reported',
    source: 'Golab, Li & Shah 2011',
    decide: (problem, options) => boundedStaleness(options)(problem),
  },
  {
    name: 'k-atomic',
    about: 'in some order consistent with real time, each read returns one of the last k writes (default: 2)',
    source: 'Aiyer, Alvisi & Bazzi 2005',
    decide: (problem, { k = 2 } = {}) => kAtomic(k)(problem),
  },
  {
    name: 'eventual',
    about: 'the final reads agree, and reflect every acknowledged write',
    source: 'Terry et al. 1995; Vogels 2009',
    decide: checkEventual,
  },
  {
    name: 'no-lost-writes',
    about: 'no acknowledged write is missing from the final reads',
    source: 'Jepsen (set, set-full)',
    decide: checkNoLostWrites,
  },
  {
    name: 'at-least-once',
    about: 'no acknowledged item of a queue is lost, and no item is dequeued that was never enqueued',
    source: 'Jepsen (total-queue)',
    decide: delivery('at-least-once'),
  },
  {
    name: 'at-most-once',
    about: 'no item of a queue is dequeued more often than it was enqueued',
    source: 'Jepsen (total-queue)',
    decide: delivery('at-most-once'),
  },
  {
    name: 'exactly-once',
    about: 'each acknowledged item of a queue is dequeued exactly once, and no other item is',
    source: 'Jepsen (total-queue)',
    decide: delivery('exactly-once'),
  },
]

/** The levels, keyed by name. */
export const levels: Readonly<Record<string, Level>> = Object.fromEntries(list.map((level) => [level.name, level]))
