/** Interrupts and resumes searches, covering the compiled loop, limits, several kinds of violations and liveness. */

import { describe, expect, it } from 'vitest'
import type { CheckOptions, Model } from '../checker/index.ts'
import { withSettings } from '../checker/settings.ts'
import { checkWithResumes, comparableResult, MemoryJournal } from '../checker/testing/memory-journal.ts'
import { createCheck } from '../checker/testing/settings.ts'
import { chubby } from './chubby/chubby.ts'
import { tokenRing } from './mutual-exclusion/token-ring.ts'
import { raft } from './raft/raft.ts'
import { twoPhaseCommit } from './two-phase-commit/two-phase-commit.ts'

const early = { wasmFrom: 1000 }
const check = createCheck(early)

describe('a resumed search gives the same result as an uninterrupted one', () => {
  it.each<[string, Model, CheckOptions, readonly number[]]>([
    ['when all properties hold', twoPhaseCommit, { constants: { resourceManagers: 6 } }, [100, 3000, 3001, 30_000]],
    ['with liveness properties', tokenRing, { constants: { nodes: 5 } }, [3, 12]],
    ['with the bug no-sequencer-check', chubby, { bugs: ['no-sequencer-check'] }, [50, 400]],
    ['after a violated step property', raft, { bugs: ['leader-ignores-higher-term'], maxViolations: 5 }, [200, 2000]],
    ['after one of several violations', raft, { bugs: ['vote-without-log-check'], maxViolations: 3 }, [2000, 7000]],
  ])('%s', (_, model, options, ends) => {
    expect(comparableResult(checkWithResumes(model, withSettings(early, options), ends))).toEqual(comparableResult(check(model, options)))
  })
})

it('raft uses under 9 bytes of memory per state, instead of 12, when its states are stored in the journal', () => {
  const { verdict, distinct, generated, bytesPerState } = check(raft, { journal: new MemoryJournal(true) })
  expect([verdict, distinct, generated]).toEqual(['holds', 4_259_001, 19_514_725])
  expect(bytesPerState).toBeLessThan(9)
})
