/** The scope and limitations of the model. */

export const covers: readonly string[] = [
  'A primary that accepts writes, and replicas that pull them by position, with any lag.',
  'Asynchronous replication; semi-synchronous, with k acknowledgements of receipt and the write visible before or after them (MySQL: AFTER_COMMIT and AFTER_SYNC); synchronous, in which all replicas execute the write first (PostgreSQL: remote_apply); Redis with WAIT.',
  'The difference between receiving and executing a transaction: acknowledgements may confirm only receipt, while readers see only executed transactions.',
  'Row-based and statement-based replication.',
  'Reads from the primary, from replicas only, from any server, with sticky sessions, and from any server that has caught up with a session token.',
  'A monitor that suspects a primary (which may only be slow or isolated), tries to stop it, compares the replicas that it can reach, and promotes the most advanced one.',
  'Election of a new primary by a majority, which then stops acknowledging writes from the old one (MongoDB).',
  'An old primary that keeps running after it is replaced, then rejoins as a replica and discards the writes that the new primary lacks.',
  'The cost in availability: clients that wait for a server that is down, or for a lost write.',
  'Divergence between transaction sets, as revealed by GTIDs; writes that are lost in a failover, and lost writes that reappear.',
]

export const omits: Readonly<Record<string, string>> = {
  'messages in flight, lost or duplicated':
    'a replica requests the transactions after its own position over an ordered connection; those that it has not pulled yet are in flight, and it requests lost ones again',
  'client request latency': 'shorter operations make client guarantees harder to satisfy, so this is the worst case',
  partitions:
    'an isolated server is equivalent to an idle one, and any server may be idle for any length of time; fairness ensures that it eventually continues',
  'crashes of servers that are not replaced':
    'a server that restarts with its disk intact is equivalent to a slow one; lost disks are not modelled',
  'client timeouts while the primary is up': 'the write remains, and other clients are unaffected by whether its client is still waiting',
  'agreement among several monitors':
    'they elect one monitor for each failover, as Redis Sentinel does with epochs, so failovers are sequential',
  'multiple objects': 'a server exposes the writes to all objects in log order, so a second object adds no violations',
  'replication lag in seconds':
    'the lag is unbounded, so time-based techniques, such as reading from the primary for a minute after a write, guarantee nothing',
}
