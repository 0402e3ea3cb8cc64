/** Known bugs in log compaction. */
import type { Bug } from '../../../checker/index.ts'

type BugName = 'snapshot-forgets-last-term' | 'snapshot-discards-what-follows'

export const bugs: Readonly<Record<BugName, Bug>> = {
  'snapshot-forgets-last-term': {
    about: 'A snapshot omits the term of its last entry, so a server whose log ends with the snapshot has the last term 0',
    source: 'the paper, section 7 and Figure 12: the snapshot includes the last included term, for the consistency check and for elections',
    violates: 'leaderCompleteness',
    constants: { servers: 3, maxTerm: 3, maxLog: 1, inFlight: 2, isElected: true },
  },
  'snapshot-discards-what-follows': {
    about:
      'A follower that receives a snapshot discards its whole log, though the log contains the last entry of the snapshot and later ones',
    source: 'the paper, Figure 13 (receiver 6: retain log entries following it)',
    violates: 'stateMachineSafety',
    constants: { servers: 3, maxTerm: 1, maxLog: 2, inFlight: 2, duplicates: 1, isElected: true },
  },
}
