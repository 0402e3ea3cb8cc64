import { expect, it } from 'vitest'
import { check, defineModel } from './index.ts'

const counter = defineModel({
  name: 'counter',
  about: 'A counter that must stay below three',
  constants: { steps: { default: 2, isBound: true } },
  bugs: {
    plain: 'The counter does not stop',
    declared: { about: 'The counter does not stop', violates: 'isSmall', constants: { steps: 3 } },
  },
  state: () => ({ count: 0 }),
  actions: (on, c, bug) => ({
    add: on.action({
      when: (s) => s.count < c.steps && (s.count < 2 || bug('plain') || bug('declared')),
      then: (s) => {
        s.count++
      },
    }),
  }),
  properties: (on) => ({
    isSmall: on.always('the counter is below three', (s) => s.count < 3),
    isNatural: on.always('the counter is not negative', (s) => s.count >= 0),
  }),
})

it('is inconclusive if it misses a known bug, and points to scenarios', () => {
  expect(check(counter, { bugs: ['plain'] })).toMatchObject({
    verdict: 'inconclusive',
    gaps: [{ name: 'known-bug-missed:plain', remedy: expect.stringContaining('test-scenarios.md') }],
  })
})

it('names the constants that the missed bug declares', () => {
  expect(check(counter, { bugs: ['declared'], constants: { steps: 2 } }).gaps).toMatchObject([
    { remedy: expect.stringContaining('steps=3'), options: { constants: { steps: 3 } } },
  ])
})

it('has no gap if the search beyond the bounds finds the bug', () => {
  expect(check(counter, { bugs: ['plain'], probeBounds: true })).toMatchObject({ verdict: 'violated', gaps: [] })
})

it.each([
  ['no bug is switched on', {}],
  ['the bug is found', { bugs: ['declared'] }],
  ['the property that the bug violates is not checked', { bugs: ['declared'], properties: ['isNatural'] }],
  ['a limit ends the search', { bugs: ['plain'], maxStates: 1 }],
])('has not missed a bug if %s', (_, options) => {
  expect(check(counter, options).gaps).toEqual([])
})
