/** Searches that are ended in the middle and gone on with: with the compiled loop, limits, violations of several kinds and liveness. */
import { describe, expect, it } from 'vitest'
import { type CheckOptions, check, type Model } from '../checker/index.ts'
import { checkInParts, foundIn, KeptSearch } from '../checker/testing/kept-search.ts'
import { setForFile } from '../checker/testing/settings.ts'
import { tuning } from '../checker/wasm/tuning.ts'
import { chubby } from './chubby/chubby.ts'
import { tokenRing } from './mutual-exclusion/token-ring.ts'
import { raft } from './raft/raft.ts'
import { twoPhaseCommit } from './two-phase-commit/two-phase-commit.ts'

setForFile(tuning, { from: 1000 })

describe('a search that was ended goes on to the same result', () => {
  it.each<[string, Model, CheckOptions, readonly number[]]>([
    ['where all holds', twoPhaseCommit, { constants: { resourceManagers: 6 } }, [100, 3000, 3001, 30_000]],
    ['by liveness', tokenRing, { constants: { nodes: 5 } }, [3, 12]],
    ['where liveness is violated', chubby, { bugs: ['no-sequencer-check'] }, [50, 400]],
    ['after a violation of a step', raft, { bugs: ['leader-ignores-higher-term'], maxViolations: 5 }, [200, 2000]],
    ['after one of several', raft, { bugs: ['vote-without-log-check'], maxViolations: 3 }, [2000, 7000]],
  ])('%s', (_, model, options, ends) => {
    expect(foundIn(checkInParts(model, options, ends))).toEqual(foundIn(check(model, options)))
  })
})

it('raft has about 8 bytes a state in memory where its states stay in the journal, not the 12 of whole ones', () => {
  const { verdict, distinct, generated, bytesPerState } = check(raft, { journal: new KeptSearch(true) })
  expect([verdict, distinct, generated]).toEqual(['holds', 4_259_001, 19_514_725])
  expect(bytesPerState).toBeLessThan(9)
})
