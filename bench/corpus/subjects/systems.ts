/** The planted bugs of the locks, stores and replica sets in traces/systems/testing. */
import { connectLock } from '../../../traces/systems/testing/locks.ts'
import { connectPrimaryBackup, connectQuorum } from '../../../traces/systems/testing/replica-sets.ts'
import { connectStore, createLockingStore, createOptimisticStore } from '../../../traces/systems/testing/stores.ts'
import type { SystemSubject } from '../system-cases.ts'

export const systems: readonly SystemSubject[] = [
  {
    name: 'leased lock',
    bugs: [
      'failure unlocks',
      'check then set',
      'takeover not atomic',
      'release unchecked',
      'release not atomic',
      'timer not cancelled',
      'renewal unchecked',
      'owner in memory',
      'no fencing',
      'tokens compared as text',
      'counter in memory',
      'counter has a TTL',
    ],
    operations: ['acquire', 'release'],
    connect: connectLock,
  },
  {
    name: 'optimistic store',
    bugs: [
      'commit not atomic',
      'reads unchecked',
      'absent keys untracked',
      'ranges untracked',
      'last commit only',
      'deletes unchecked',
      'own writes unseen',
      'whole snapshot written',
    ],
    operations: ['commit'],
    connect: (bug) => connectStore(() => createOptimisticStore(bug)),
  },
  {
    name: 'locking store',
    bugs: ['no read locks', 'undo overwritten', 'upgrade unchecked', 'wakes all'],
    operations: ['commit'],
    connect: (bug = 'deadlocks') => connectStore(() => createLockingStore(bug)),
  },
  {
    name: 'primary and backups',
    bugs: ['async', 'local reads', 'deposed reads', 'promotes any'],
    operations: ['write'],
    connect: (bug = '') => connectPrimaryBackup(bug),
  },
  {
    name: 'quorum store',
    bugs: ['no write-back', 'one replica', 'ties', 'last message wins', 'versions compared as text', 'no tombstones', 'in memory'],
    operations: ['write'],
    connect: (bug = 'write-back') => ({ ...connectQuorum(bug), guarantee: ['linearizable', 'eventual'] }),
  },
]
