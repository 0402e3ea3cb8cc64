/** The cases of Raft libraries with a planted bug, on which the bundled model's counterexample of that bug is replayed. */
import { check } from 'counterpoint'
import { replayOnTarget } from 'counterpoint/drivers'
import { raft } from 'counterpoint/models'
import once from 'lodash/once.js'
import { describeRaftObjects, describeRaftPrograms } from '../../traces/steering/testing/raft-clusters.ts'
import { type CorpusCase, seeds } from './case.ts'

const fixRuns = 30

/** The features and bugs are those of the three libraries of a blind trial. The code is our own. */
const libraries = [
  {
    name: 'Raft with pre-votes',
    describe: (...bugs: string[]) => describeRaftObjects('pre-vote', 'no-op', ...bugs),
    bugs: ['vote-not-persisted', 'vote-decided-in-two-steps', 'truncate-committed', 'vote-without-log-check'],
  },
  {
    name: 'Raft with leases',
    describe: (...bugs: string[]) => describeRaftObjects('pre-vote', 'no-op', 'lease', ...bugs),
    bugs: ['term-not-persisted', 'append-without-consistency-check', 'commit-on-half', 'leader-ignores-higher-term'],
  },
  {
    name: 'Raft over HTTP',
    describe: (...bugs: string[]) => describeRaftPrograms('http', ...bugs),
    bugs: ['commit-earlier-term', 'votes-kept-across-terms', 'vote-not-persisted', 'vote-without-log-check'],
  },
]

export const raftCases: readonly CorpusCase[] = libraries.flatMap(({ name, describe, bugs }) =>
  bugs.flatMap((bug) => {
    const findTrace = once(() => check(raft, { bugs: [bug], strategy: 'bfs' }).violations[0]?.trace)
    const replay = (options: object): ReturnType<typeof replayOnTarget> => replayOnTarget(raft, findTrace() as never, options)
    const passFix = once(async () => {
      const { verdict, reason } = await replay({ ...describe(), runs: fixRuns })
      if (verdict !== 'prevented') throw new Error(reason)
    })
    return seeds.map((seed): CorpusCase => {
      const findBug = async (): Promise<number | null> => {
        let runs = 0
        const onProgress = (text: string): void => {
          runs = Number.parseInt(text, 10)
        }
        const { verdict, otherProperty } = await replay({ ...describe(bug), seed, onProgress })
        return verdict === 'reproduced' && otherProperty === undefined ? runs : null
      }
      return { subject: `${name}: ${bug}`, entryPoint: 'replay', variation: `seed ${seed}`, isQuick: false, findBug, passFix }
    })
  }),
)
