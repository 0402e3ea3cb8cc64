/** Checked instances with their sizes; those that hold are exhaustive. */
import type { Instance } from '../../checker/index.ts'

/** The gap of a guarantee that session tokens keep by making a client wait forever for a lost write. */
const endlessWait = ['weak-constants:failover']

// biome-ignore format: one instance a line
export const instances: readonly Instance[] = [
  // The default (semi-synchronous, fenced, reads at the primary) and its guarantees.
  { expect: 'holds', distinct: 292, generated: 613, depth: 11 },
  { constants: { clients: 'w r r' }, expect: 'holds', distinct: 392, generated: 939, depth: 11 },
  { constants: { failovers: 2 }, expect: 'holds', distinct: 1_171, generated: 2_525, depth: 14 },
  { constants: { servers: 2, failoverQuorum: 1 }, expect: 'holds', distinct: 62, generated: 96, depth: 9 },
  { constants: { clients: 'wr w', check: 'readYourWrites' }, expect: 'holds', distinct: 1_374, generated: 2_604, depth: 14 },
  { constants: { check: 'monotonicReads' }, expect: 'holds', distinct: 420, generated: 793, depth: 11 },
  { constants: { clients: 'ww rr', check: 'monotonicWrites' }, expect: 'holds', distinct: 1_796, generated: 3_497, depth: 15 },
  { constants: { clients: 'w rw rr', check: 'writesFollowReads' }, expect: 'holds', distinct: 8_226, generated: 17_124, depth: 16 },
  { constants: { clients: 'w w', check: 'durable' }, expect: 'holds', distinct: 950, generated: 1_694, depth: 13 },
  { constants: { clients: 'w w', failovers: 2, check: 'durable' }, expect: 'holds', distinct: 4_656, generated: 8_198, depth: 17 },
  { constants: { clients: 'w w', check: 'onePrimary' }, expect: 'holds', distinct: 748, generated: 1_442, depth: 13 },
  { constants: { clients: 'w w', check: 'convergence' }, expect: 'holds', distinct: 748, generated: 1_442, depth: 13 },
  { constants: { clients: 'w w', failovers: 2, check: 'convergence' }, expect: 'holds', distinct: 3_056, generated: 5_830, depth: 16 },
  { constants: { clients: 'w w', failovers: 2, check: 'noDivergence' }, expect: 'holds', distinct: 3_056, generated: 5_830, depth: 16 },
  { constants: { clients: 'w w', failovers: 2, check: 'noResurrection' }, expect: 'holds', distinct: 3_056, generated: 5_830, depth: 16 },

  // Synchronous replication, sticky sessions and session tokens.
  { constants: { mode: 'sync' }, expect: 'holds', distinct: 240, generated: 481, depth: 11 },
  { constants: { mode: 'sync', failoverQuorum: 1, clients: 'w w', failovers: 2, check: 'durable' }, expect: 'holds', distinct: 4_178, generated: 7_322, depth: 17 },
  { constants: { mode: 'sync', failover: 'unfenced', clients: 'w w', check: 'durable' }, expect: 'holds', distinct: 609, generated: 1_117, depth: 12 },
  { constants: { mode: 'async', reads: 'session-token', failover: 'unfenced', clients: 'wr w', check: 'readYourWrites' }, expect: 'holds', accept: endlessWait, distinct: 2_030, generated: 5_759, depth: 15 },
  { constants: { mode: 'async', reads: 'session-token', failover: 'unfenced', check: 'monotonicReads' }, expect: 'holds', accept: endlessWait, distinct: 513, generated: 1_569, depth: 11 },
  { constants: { mode: 'async', reads: 'session-token', failover: 'unfenced', clients: 'ww rr', check: 'monotonicWrites' }, expect: 'holds', accept: endlessWait, distinct: 3_693, generated: 11_747, depth: 16 },
  { constants: { mode: 'async', reads: 'session-token', failover: 'unfenced', clients: 'w rw rr', check: 'writesFollowReads' }, expect: 'holds', accept: endlessWait, distinct: 12_374, generated: 40_689, depth: 17 },
  { constants: { mode: 'async', reads: 'sticky', failover: 'none', clients: 'wr w', check: 'readYourWrites' }, expect: 'holds', distinct: 208, generated: 507, depth: 12 },
  { constants: { reads: 'sticky', check: 'monotonicReads' }, expect: 'holds', distinct: 1_200, generated: 3_108, depth: 13 },
  { constants: { mode: 'async', failover: 'unfenced', clients: 'w w', check: 'convergence' }, expect: 'holds', distinct: 415, generated: 807, depth: 10 },
  { constants: { mode: 'async', reads: 'any-replica', shipping: 'statement', failover: 'unfenced', clients: 'w w', check: 'convergence' }, expect: 'holds', distinct: 899, generated: 2_037, depth: 14 },

  // Availability: a synchronous write waits for a failed replica, a sticky session for its server, and a token for a lost write.
  { constants: { clients: 'wr rr', check: 'available' }, expect: 'holds', distinct: 348, generated: 799, depth: 12 },
  { constants: { mode: 'sync', clients: 'w', check: 'available' }, expect: 'available', depth: 4 },
  { constants: { reads: 'sticky', clients: 'wr', check: 'available' }, expect: 'available', depth: 5 },
  { constants: { mode: 'async', reads: 'session-token', clients: 'wr', check: 'available' }, expect: 'available', depth: 3 },

  // A failover loses an acknowledged write that had not reached the promoted replica.
  { constants: { mode: 'async', clients: 'w', check: 'durable' }, expect: 'durable', depth: 4 },
  { constants: { failover: 'unfenced', clients: 'w', check: 'durable' }, expect: 'durable', depth: 5 },
  { constants: { failoverQuorum: 1, clients: 'w', check: 'durable' }, expect: 'durable', depth: 6 },

  // Stale reads that miss the client's own write or another client's.
  { constants: { mode: 'async', reads: 'any-replica', failover: 'none', clients: 'wr', check: 'readYourWrites' }, expect: 'readYourWrites', depth: 3 },
  { constants: { mode: 'async', reads: 'session-token', failover: 'none', clients: 'w rr', check: 'linearizable' }, expect: 'linearizable', depth: 3 },

  // Reads that go back in time across replicas.
  { constants: { mode: 'async', reads: 'any-replica', failover: 'none', check: 'monotonicReads' }, expect: 'monotonicReads', depth: 4 },
  { constants: { mode: 'async', reads: 'replica', failover: 'none', check: 'monotonicReads' }, expect: 'monotonicReads', depth: 6 },
  { constants: { servers: 2, failoverQuorum: 1, mode: 'async', reads: 'replica', failover: 'none', check: 'monotonicReads' }, expect: 'holds', distinct: 15, generated: 19, depth: 6 },
  { constants: { mode: 'sync', reads: 'any-replica', failover: 'none', check: 'monotonicReads' }, expect: 'monotonicReads', depth: 6 },

  // One log keeps the write guarantees wherever clients read, but a failover can lose the write that a later one depends on.
  { constants: { mode: 'async', reads: 'any-replica', failover: 'none', clients: 'ww rr', check: 'monotonicWrites' }, expect: 'holds', distinct: 525, generated: 1_582, depth: 13 },
  { constants: { mode: 'async', reads: 'any-replica', failover: 'none', clients: 'w rw rr', check: 'writesFollowReads' }, expect: 'holds', distinct: 1_635, generated: 5_101, depth: 14 },
  { constants: { mode: 'async', clients: 'ww', check: 'monotonicWrites' }, expect: 'monotonicWrites', depth: 5 },
  { constants: { mode: 'async', clients: 'w rw', check: 'writesFollowReads' }, expect: 'writesFollowReads', depth: 6 },

  // Split brain: two primaries acknowledge writes. In the second instance, a replica still follows the old primary.
  { constants: { mode: 'async', failover: 'unfenced', clients: 'w w', check: 'onePrimary' }, expect: 'onePrimary', depth: 4 },
  { constants: { failover: 'unfenced', clients: 'w w', check: 'onePrimary' }, expect: 'onePrimary', depth: 9 },

  // Redis's WAIT: acknowledged writes survive, but a read can still return a write that is later lost.
  { constants: { mode: 'wait', clients: 'w w', check: 'durable' }, expect: 'holds', distinct: 950, generated: 1_694, depth: 13 },
  { constants: { mode: 'wait', clients: 'w r r' }, expect: 'linearizable', depth: 6 },
  { constants: { mode: 'wait', check: 'monotonicReads' }, expect: 'monotonicReads', depth: 6 },
  { constants: { mode: 'wait', failover: 'unfenced', clients: 'w r r' }, expect: 'linearizable', depth: 5 },
  { constants: { mode: 'wait', failoverQuorum: 1, clients: 'w', check: 'durable' }, expect: 'durable', depth: 6 },

  // The constants of the known bugs with the bugs switched off.
  { constants: { servers: 2, failoverQuorum: 1, mode: 'sync', reads: 'primary', failover: 'fenced', clients: 'w', check: 'durable' }, expect: 'holds', distinct: 20, generated: 21, depth: 7 },
  { constants: { servers: 2, failoverQuorum: 1, mode: 'semi-sync', reads: 'primary', failover: 'fenced', clients: 'w', check: 'durable' }, expect: 'holds', distinct: 20, generated: 21, depth: 7 },
  { constants: { servers: 3, mode: 'semi-sync', reads: 'primary', failover: 'fenced', clients: 'w', check: 'durable' }, expect: 'holds', distinct: 92, generated: 137, depth: 9 },
  { constants: { servers: 2, failoverQuorum: 1, mode: 'async', reads: 'primary', failover: 'fenced', clients: 'ww', check: 'onePrimary' }, expect: 'holds', distinct: 37, generated: 43, depth: 8 },
  { constants: { servers: 2, failoverQuorum: 1, mode: 'async', reads: 'primary', failover: 'fenced', failovers: 2, clients: 'w', check: 'noResurrection' }, expect: 'holds', distinct: 32, generated: 35, depth: 9 },
  { constants: { servers: 2, failoverQuorum: 1, mode: 'async', reads: 'primary', failover: 'unfenced', clients: 'w', check: 'convergence' }, expect: 'holds', distinct: 12, generated: 14, depth: 5 },
  { constants: { servers: 2, failoverQuorum: 1, mode: 'async', reads: 'session-token', failover: 'unfenced', clients: 'w w rrr', check: 'monotonicReads' }, expect: 'holds', accept: endlessWait, distinct: 1_270, generated: 2_629, depth: 12 },
  { constants: { servers: 2, failoverQuorum: 1, mode: 'async', reads: 'session-token', failover: 'fenced', clients: 'wr', check: 'readYourWrites' }, expect: 'holds', accept: endlessWait, distinct: 32, generated: 48, depth: 8 },
  { constants: { servers: 2, failoverQuorum: 1, mode: 'semi-sync', reads: 'sticky', failover: 'fenced', clients: 'wr', check: 'readYourWrites' }, expect: 'holds', distinct: 34, generated: 46, depth: 9 },
  { constants: { servers: 2, failoverQuorum: 1, mode: 'async', shipping: 'statement', reads: 'primary', failover: 'none', clients: 'w', check: 'convergence' }, expect: 'holds', distinct: 3, generated: 3, depth: 3 },
  { constants: { servers: 2, failoverQuorum: 1, mode: 'async', reads: 'sticky', failover: 'none', clients: 'ww', check: 'monotonicWrites' }, expect: 'holds', distinct: 10, generated: 13, depth: 7 },

  { bugs: ['acknowledged-before-replicated'], expect: 'durable', depth: 4 },
  { bugs: ['semi-sync-timeout'], expect: 'durable', depth: 5 },
  { bugs: ['promotes-the-last'], expect: 'durable', depth: 6 },
  { bugs: ['fencing-assumed'], expect: 'onePrimary', depth: 4 },
  { bugs: ['rejoin-without-truncating'], expect: 'noResurrection', depth: 7 },
  { bugs: ['positions-are-counts'], expect: 'convergence', depth: 4 },
  { bugs: ['token-without-epoch'], expect: 'monotonicReads', depth: 7 },
  { bugs: ['token-dropped-on-failover'], expect: 'readYourWrites', depth: 5 },
  { bugs: ['sticky-rerouted'], expect: 'readYourWrites', depth: 6 },
  { bugs: ['non-deterministic-statement'], expect: 'convergence', depth: 3 },
  { bugs: ['applied-out-of-order'], expect: 'monotonicWrites', depth: 6 },
  { constants: { check: 'noDivergence', clients: 'w' }, bugs: ['rejoin-without-truncating'], expect: 'noDivergence', depth: 5 },
  { constants: { clients: 'w rr', check: 'monotonicReads' }, bugs: ['sticky-rerouted'], expect: 'monotonicReads', depth: 7 },
  { constants: { shipping: 'log' }, bugs: ['non-deterministic-statement'], expect: 'holds', accept: ['known-bug-missed:non-deterministic-statement'], distinct: 3, generated: 3, depth: 3 },
  { constants: { check: 'convergence', clients: 'w' }, bugs: ['rejoin-without-truncating'], expect: 'convergence', depth: 5 },
  { constants: { check: 'convergence', clients: 'ww' }, bugs: ['applied-out-of-order'], expect: 'convergence', depth: 7 },

  // Four servers.
  { constants: { servers: 4, failoverQuorum: 3, clients: 'w r r', failovers: 2 }, expect: 'holds', distinct: 11_813, generated: 37_606, depth: 16 },
  { constants: { servers: 4, acks: 2, failoverQuorum: 2, clients: 'w w', failovers: 2, check: 'durable' }, expect: 'holds', distinct: 52_426, generated: 127_987, depth: 20, isSlow: true },
  { constants: { servers: 4, failoverQuorum: 3, clients: 'w w', check: 'convergence' }, expect: 'holds', distinct: 4_564, generated: 12_081, depth: 16 },
  { constants: { servers: 4, failoverQuorum: 3, reads: 'session-token', failover: 'unfenced', mode: 'async', clients: 'ww rr', check: 'monotonicWrites' }, expect: 'holds', accept: endlessWait, distinct: 41_871, generated: 189_279, depth: 21, isSlow: true },

  // A promoted replica that waits for no other acknowledges writes that the old primary does not have.
  { constants: { servers: 2, failoverQuorum: 1, failover: 'unfenced', promotedWaits: false, clients: 'wr', check: 'readYourWrites' }, expect: 'readYourWrites', depth: 5 },
]
