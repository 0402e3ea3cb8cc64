import { expect, it, onTestFinished, vi } from 'vitest'
import { anyOf, defineModel, ids } from '../checker/index.ts'
import { compileModel } from '../checker/testing/text-model.ts'
import { assertHolds } from './assert.ts'
import { toHold } from './vitest.ts'

const dice = defineModel({
  name: 'dice',
  about: '',
  constants: { sides: { default: 2, isBound: true }, limit: 2 },
  state: (c) => ({ face: anyOf(ids(c.sides)) }),
  actions: () => ({}),
  properties: (on, c) => ({ low: on.always((s) => s.face < c.limit) }),
})
const options = { probeBounds: true, failOnWarning: true }

it('fails an assertion with a warning', () => {
  expect(() => assertHolds(dice, { failOnWarning: true, bugDepth: 2 })).toThrow(/1 warning, and failOnWarning is set/)
  assertHolds(dice, { ...options, constants: { limit: 99 } })
})

it('is not needed for a violation beyond the bounds, even in a sample', () => {
  for (const more of [{}, { requireExhaustive: false }])
    expect(() => assertHolds(dice, { probeBounds: true, ...more })).toThrow(/violated with sides=3.*default sides=2.*low: violated/s)
})

it('fails a negated matcher whose check is violated with a warning', () => {
  expect(toHold.call({ isNot: true }, dice, { ...options, constants: { sides: 3 }, bugDepth: 2 }).pass).toBe(true)
})

it('prints the cases that a passing assertion did not test, and does not fail for them', () => {
  const model = compileModel(
    `log: monitor({ name: 'log', initial: 0, events: {}, queries: {}, uncheckedCode: 'specification orders' })`,
    [],
  )
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {})
  onTestFinished(() => warn.mockRestore())
  assertHolds(model, { failOnWarning: true })
  expect(toHold.call({ isNot: false }, model).pass).toBe(true)
  expect(warn.mock.calls).toEqual(Array(2).fill([expect.stringMatching(/^m: not tested: .*orders/)]))
})
