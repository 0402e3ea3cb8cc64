/** The questions that open the pages of the core models. */

interface ModelQuestion {
  readonly question: string
  readonly answer: string
  readonly command: string
  /** The exit status of the command, which a test verifies. */
  readonly status: 0 | 1
}

export const questions: Readonly<Record<string, readonly ModelQuestion[]>> = {
  dynamo: [
    {
      question: 'Does R + W > N make reads linearizable?',
      answer: 'No. While a write is in progress, one read can return it and the next can miss it.',
      command: 'counterpoint check dynamo --set reads=2',
      status: 1,
    },
    {
      question: 'What do my R and W guarantee?',
      answer: 'The table compares quorum sizes, sloppy quorums and read repair.',
      command: 'counterpoint check dynamo --table quorums',
      status: 0,
    },
    {
      question: 'Can an acknowledged write be lost?',
      answer: 'Yes, if the last writer wins. The table compares timestamps with vector clocks.',
      command: 'counterpoint check dynamo --table versions',
      status: 0,
    },
  ],
  chubby: [
    {
      question: 'Is a lock with a lease enough to protect a resource?',
      answer: "No. A holder's request can arrive after its lease has expired and the next holder has acted.",
      command: 'counterpoint check chubby --set resource=trusts',
      status: 1,
    },
    {
      question: 'Do I need sequencers (fencing tokens), or is a lock-delay enough?',
      answer: 'A lock-delay is enough only if it exceeds a bound on the latency of requests.',
      command: 'counterpoint check chubby --table protection',
      status: 0,
    },
    {
      question: 'How much clock drift do leases tolerate?',
      answer: 'As much as clients allow for when they shorten their lease.',
      command: 'counterpoint check chubby --table drift',
      status: 0,
    },
  ],
  raft: [
    {
      question: 'Are committed entries safe if servers crash and messages are lost or repeated?',
      answer: 'Yes, in every execution within the scope that the check prints.',
      command: 'counterpoint check raft --preset thorough',
      status: 0,
    },
    {
      question: 'Must a server write its vote to disk before it replies?',
      answer: 'Yes. Otherwise it can vote again after a restart, and one term has two leaders.',
      command: 'counterpoint check raft --bug vote-not-persisted',
      status: 1,
    },
    {
      question: 'May a leader commit an entry of an earlier term once a majority stores it?',
      answer: "No. A later leader can still overwrite it, as in the paper's Figure 8.",
      command: 'counterpoint check raft --bug commit-earlier-term',
      status: 1,
    },
  ],
}
