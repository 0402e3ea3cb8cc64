import { expect, it } from 'vitest'
import { type CheckResult, cells, check, defineModel, type FamilyDraft, type Id, ids, type Model, refinement } from '../../checker/index.ts'
import { propertyBuilder } from '../../checker/language/properties.ts'
import { twoPhaseCommit } from './two-phase-commit.ts'

type Progress = 'working' | 'prepared' | 'committed' | 'aborted'

const becomes = (progress: Progress) => (s: { readonly rm: FamilyDraft<Progress> }, i: Id) => {
  s.rm[i] = progress
}

/** The abstract specification TCommit (Gray & Lamport 2006, section 2). */
function transactionCommit(mayAbort: boolean): Model {
  return defineModel({
    name: 'transaction-commit',
    about: 'All commit, or all abort',
    state: () => ({ rm: cells<Progress>(3, 'working') }),
    actions: (on) => ({
      prepare: on.action({ each: ids(3), when: (s, i) => s.rm[i] === 'working', then: becomes('prepared') }),
      commit: on.action({
        each: ids(3),
        when: (s, i) => s.rm[i] === 'prepared' && s.rm.every((one) => one === 'prepared' || one === 'committed'),
        then: becomes('committed'),
      }),
      abort: on.action({
        each: mayAbort ? ids(3) : [],
        when: (s, i) => (s.rm[i] === 'working' || s.rm[i] === 'prepared') && !s.rm.includes('committed'),
        then: becomes('aborted'),
      }),
    }),
    properties: () => ({}),
  })
}

function checkRefinement(abstract: Model): CheckResult {
  const properties = () => ({
    refines: propertyBuilder.step(
      'it is the other model',
      refinement(abstract, (s) => s),
    ),
  })
  return check({ ...twoPhaseCommit, spec: { ...twoPhaseCommit.spec, properties } }, { constants: { resourceManagers: 3 } })
}

it('refines TCommit, but not a variant of it without aborts', () => {
  expect(checkRefinement(transactionCommit(true))).toMatchObject({ verdict: 'holds', distinct: 288 })
  expect(checkRefinement(transactionCommit(false)).properties['refines']?.message).toBe(
    'no step of transaction-commit leads from rm[0] "working" to rm[0] "aborted"',
  )
})
