import { describe, expect, it } from 'vitest'
import { cell, check, defineModel, type Model, program } from '../../checker/index.ts'
import { peterson, raft, twoPhaseCommit } from '../../models/index.ts'
import { replay } from '../../traces/document/replay.ts'
import { checkReport } from './check-report.ts'
import type { ReportSummary } from './document.ts'
import { traceReport } from './trace-report.ts'

function openingOf(model: Model, options: Parameters<typeof check>[1] = {}): ReportSummary | undefined {
  return checkReport(check(model, options), program(model, options), 'counterpoint check').header.opening
}

/** A counter that violates its invariant on reaching 1, with the message `why` unless that is false. */
function growing(why: string | false): Model {
  return defineModel({
    name: 'growing',
    about: 'A number grows',
    state: () => ({ n: cell(0) }),
    actions: (on) => ({
      grow: on.action({
        when: (s) => s.n === 0,
        then: (s) => {
          s.n = 1
        },
      }),
    }),
    properties: (on) => ({ zero: on.always('it stays 0', (s) => s.n === 0 || why) }),
    done: () => true,
  })
}

describe('the summary of a report', () => {
  it("contains the outcome, the violated property and the bug's description", { tags: 'slow' }, () => {
    expect(openingOf(raft, { bugs: ['vote-not-persisted'] })).toMatchObject({
      what: 'counterexample',
      bugs: ['vote-not-persisted'],
      headline: 'servers 0 and 2 both lead term 1',
      rule: { name: 'electionSafety', text: 'requires: at most one server leads in a given term' },
      about: [raft.bugs['vote-not-persisted']?.about],
      step: 7,
      next: [{ command: 'counterpoint check' }],
    })
  })

  it("uses the property's name as the headline if it returns no message", () => {
    expect(openingOf(growing('it is 1'))).toMatchObject({ headline: 'it is 1', rule: { name: 'zero', text: 'requires: it stays 0' } })
    expect(openingOf(growing(false))).toMatchObject({ headline: 'zero is violated', rule: { name: null, text: 'it requires: it stays 0' } })
  })

  it('names the repeating steps of a lasso', () => {
    expect(openingOf(peterson, { bugs: ['after-you'] })).toMatchObject({
      headline: 'triggered after step 1, never satisfied afterwards: steps 5 to 6 repeat forever',
      rule: { name: 'process0GetsIn' },
      step: 6,
    })
  })

  it('describes the outcome of a check that has no trace', { tags: 'slow' }, () => {
    expect(openingOf(twoPhaseCommit, { constants: { resourceManagers: 3 } })).toMatchObject({
      what: 'check',
      headline: 'holds with 3 resource managers, in all 288 states',
    })
    const never = defineModel({
      name: 'still',
      about: '',
      state: () => ({ n: cell(0) }),
      actions: () => ({}),
      properties: (on) => ({ two: on.sometimes('it is 2', (s) => s.n === 2) }),
    })
    expect(openingOf(never)).toMatchObject({ headline: 'violated: two (no reachable state satisfies it)', rule: { text: 'it is 2' } })
    expect(openingOf(twoPhaseCommit, { maxStates: 10 })?.headline).toMatch(/^no violation in the \d+ states explored$/)
  })

  it('opens at step 0 if the trace no longer violates its property', () => {
    const [violation] = check(growing('it is 1')).violations
    if (violation === undefined) throw new Error('there is no violation')
    const replayed = { ...replay(growing('it is 1'), violation.trace), finding: null }
    expect(traceReport(replayed).header.opening).toMatchObject({ headline: 'zero is no longer violated', step: 0 })
  })
})
