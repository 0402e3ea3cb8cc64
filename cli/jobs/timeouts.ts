/** How long the submitters and workers of a queue wait for the server and for each other. */
export interface QueueTimeouts {
  /** How long the server may take to answer the first command. */
  connectMs: number
  /** How long a command that is ending waits for the server to clean up. Keys that remain expire. */
  cleanupMs: number
  /** How long the server may be silent before that is reported. */
  outageNoticeSeconds: number
  /** How long a connection may leave a small command unanswered before it is replaced. */
  silenceSeconds: number
  /** The time after its last announcement at which a submitter or worker counts as gone. */
  leaseMs: number
  /** How long a submitter's lease must be missing before its jobs are cancelled. It may only have been evicted, or lost in a restart. */
  orphanGraceMs: number
  /** The duration of a job's lock. If its worker dies, the next check for stalled jobs after this time restarts it. */
  lockMs: number
  /** The interval between the checks for stalled jobs. */
  stalledCheckMs: number
}

/** The timeouts of this process. Only tests change them, before the program starts, so that they need not wait for the real ones. */
export const queueTimeouts: QueueTimeouts = {
  connectMs: 10_000,
  cleanupMs: 3000,
  outageNoticeSeconds: 5,
  silenceSeconds: 10,
  leaseMs: 15_000,
  orphanGraceMs: 3000,
  lockMs: 10_000,
  stalledCheckMs: 5000,
}
