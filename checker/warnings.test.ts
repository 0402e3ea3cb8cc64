import { describe, expect, it } from 'vitest'
import { type CheckOptions, type CheckResult, cell, cells, check, checkTable, defineModel, ids, type Model, program } from './index.ts'
import { explainWorkerShortage, findIneffectiveOptions } from './option-warnings.ts'
import { planSearch } from './plan.ts'

function flags(isFair: boolean): Model {
  return defineModel({
    name: 'flags',
    about: 'Two processes raise a flag each',
    state: () => ({ raised: cells(2, false as boolean) }),
    actions: (on) => ({
      raise: on.action({
        each: ids(2),
        ...(isFair && { fair: 'weak' as const }),
        when: (s, i) => !s.raised[i],
        then: (s, i) => {
          s.raised[i] = true
        },
      }),
    }),
    properties: (on) => ({
      safe: on.always('there are two flags', (s) => s.raised.length === 2),
      both: on.sometimes('both are raised', (s) => s.raised.every(Boolean)),
      live: on.eventually('both are raised in the end', (s) => s.raised.every(Boolean)),
      vacuous: on.leadsTo(
        'a third flag is answered',
        (s) => s.raised.length === 3,
        () => false,
      ),
    }),
    tables: {
      vacuity: { about: 'A vacuous cell', rows: { row: {} }, columns: { column: { property: 'vacuous' } }, expect: { row: ['holds'] } },
    },
  })
}

const model = flags(true)
const warningsOf = (options: CheckOptions): readonly string[] => check(model, { properties: ['safe'], ...options }).warnings

describe('options', () => {
  it.each<[CheckOptions, RegExp]>([
    [{ strategy: 'bfs', seed: 7 }, /^--seed has no effect: .* not to bfs\.$/],
    [{ strategy: 'dfs', seed: 7 }, /^--seed has no effect: .* not to dfs\.$/],
    [{ walks: 3 }, /^--walks has no effect/],
    [{ bugDepth: 2 }, /^--bug-depth \(bugDepth\) has no effect/],
    [{ strategy: 'random', walks: 3, bugDepth: 2 }, /^--bug-depth .* not to random\.$/],
    [{ strategy: 'dfs', workers: 2 }, /^--workers has no effect: a depth-first search/],
    [{ strategy: 'pct', walks: 3, workers: 2 }, /^--workers has no effect: only the command line/],
    [{ fairness: false }, /^--no-fairness .* none was checked\.$/],
    [{ properties: [], witness: 'both', maxViolations: 2 }, /^--max-violations .* witness/],
  ])('%o is accepted with a warning', (options, warning) => {
    expect(warningsOf(options)).toEqual([expect.stringMatching(warning)])
  })

  it.each<CheckOptions>([
    {},
    { strategy: 'bfs', workers: 1, fairness: true, symmetry: false, checkPurity: true, maxViolations: 1 },
    { workers: 2, maxDepth: 9, maxStates: 99, maxViolations: 2 },
    { strategy: 'random', seed: 7, walks: 3 },
    { strategy: 'pct', seed: 7, walks: 3, bugDepth: 2, workers: 1 },
    { properties: ['live'], fairness: false },
  ])('%o causes no warning', (options) => {
    expect(warningsOf(options)).toEqual([])
  })

  it('ignoring fairness warns if the model declares none', () => {
    expect(check(flags(false), { properties: ['live'], fairness: false }).warnings).toEqual([expect.stringMatching(/declares no fairness/)])
  })

  it('workers warn if a large breadth-first search could not use them', () => {
    const result = { ...check(model), distinct: 1_000_000 }
    const warningsAfter = (ended: CheckResult, hasWalkThread = false): string[] => {
      const plan = planSearch(program(model), { workers: 2 }, { workerShortage: explainWorkerShortage({}, ended, { tlc: null }) })
      return findIneffectiveOptions({ kind: 'check', plan, result: ended, hasWalkThread })
    }
    expect(warningsAfter(result)).toEqual([expect.stringMatching(/^--workers has no effect: the search used one/)])
    expect(warningsAfter({ ...result, workers: 2 })).toEqual([])
    expect(warningsAfter(result, true)).toEqual([])
  })
})

describe('coverage', () => {
  const counter = (isDone: boolean): Model =>
    defineModel({
      name: 'counter',
      about: 'Has no properties',
      state: () => ({ n: cell(0) }),
      actions: (on) => ({ up: on.action({ when: (s) => s.n < 2, then: (s) => void s.n++ }) }),
      properties: () => ({}),
      ...(isDone && { done: () => true }),
    })

  it('a model without properties is inconclusive, unless it is checked for deadlock', () => {
    expect(check(counter(false))).toMatchObject({ verdict: 'inconclusive', gaps: [{ name: 'no-properties' }] })
    expect(check(counter(true))).toMatchObject({ verdict: 'holds', untested: [expect.stringContaining('except for deadlock')] })
  })

  it('a vacuous property is a gap in a check, but not in a table', () => {
    expect(check(model)).toMatchObject({ verdict: 'inconclusive', unasked: ['vacuous'], gaps: [{ name: 'vacuous-property:vacuous' }] })
    expect(checkTable(model, 'vacuity')).toMatchObject({ verdict: 'holds', gaps: [] })
  })
})
