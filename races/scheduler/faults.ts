/** The faults that a run can inject into its calls. */

export const faultKinds = ['crash', 'lostReply', 'duplicate', 'replicaLag'] as const
export type RaceFaultKind = (typeof faultKinds)[number]

/** The faults to inject, at most one per schedule. A pattern selects operations by their text in reports. */
export interface RaceFaults {
  /** A call's process dies before an operation. Nothing more of that attempt reaches a server, and the call is retried. */
  readonly crash?: boolean | RegExp
  /** An operation takes effect and then fails with `ECONNRESET`. If the call fails, it is retried. */
  readonly lostReply?: boolean | RegExp
  /** A call is delivered twice, and the two may overlap. A pattern selects calls by name. */
  readonly duplicate?: boolean | RegExp
  /** A query on a read-only connection sees the database as of an earlier commit. */
  readonly replicaLag?: boolean | RegExp
}

/** The error that an operation gets in place of its result. */
export class InjectedFault extends Error {
  readonly code: string | undefined

  constructor(kind: 'crash' | 'lostReply') {
    super(kind === 'crash' ? 'the process has crashed' : 'read ECONNRESET')
    this.code = kind === 'crash' ? undefined : 'ECONNRESET'
  }
}
