/** The scope and limitations of the model. */

export const covers: readonly string[] = [
  'A primary that accepts writes, and replicas that pull them by position, with any lag.',
  'Asynchronous replication; semi-synchronous, with k acknowledgements of receipt, where a write is shown before or after these (MySQL: AFTER_COMMIT and AFTER_SYNC); synchronous, with all replicas having executed it (PostgreSQL: remote_apply); Redis with WAIT.',
  'The difference between receiving and executing a transaction: acknowledgements may confirm only receipt, while readers see only executed transactions.',
  'Row-based and statement-based replication.',
  'Reads at the primary, at replicas only, at any server, at the server to which a session sticks, and at any that has executed what the token of the session names.',
  'A monitor that suspects a primary (which may only be slow or isolated), tries to stop it, compares the replicas that it can reach, and promotes the most advanced one.',
  'A majority that elects a new primary, and no longer acknowledges writes of the old one (MongoDB).',
  'An old primary that continues after its replacement, and its return as a replica, which discards the writes that the new primary lacks.',
  'The cost in availability: clients that wait for a server that is down, or for a lost write.',
  'Divergence as sets of transactions, as shown by GTIDs; writes that a failover loses, and that reappear.',
]

export const omits: Readonly<Record<string, string>> = {
  'messages in flight, lost or duplicated':
    'a replica requests the transactions after its own position over an ordered connection; transactions in flight are those that it has not pulled yet, and it requests lost ones again',
  'the time that requests and answers take': 'guarantees to clients are harder to keep the shorter their operations are',
  partitions:
    'an isolated server is equivalent to one that is idle for some time, and any server may be idle for any time; fairness ends that',
  'crashes of servers that are not replaced':
    'a server that restarts with its disk intact is equivalent to a slow one; lost disks are not modelled',
  'clients that give up on a primary which is up':
    'the write remains, and other clients are not affected by whether its client still waits',
  'agreement among several monitors':
    'they elect one of themselves for each failover, as Redis Sentinel does by epochs, so that failovers come one after the other',
  'several objects': 'a server shows the writes of all objects in the order of its log, so two objects add no violations over one',
  'how long replicas lag, in seconds':
    'the lag is unbounded, so guarantees for a limited time after a write, such as reading at the primary for a minute, do not hold',
}
