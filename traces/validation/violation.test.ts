import { expect, it } from 'vitest'
import { defineModel } from '../../checker/index.ts'
import '../../api/vitest.ts'
import type { LogEvent } from './log.ts'
import { showValidation } from './show-validation.ts'
import { validate } from './validate.ts'

const account = defineModel({
  name: 'account',
  about: 'An account that can be overdrawn',
  bugs: { overdraft: { about: 'withdrawals are not checked' } },
  state: () => ({ balance: 0, withdrawals: 0, deposits: 0 }),
  actions: (on) => ({
    withdraw: on.action({ then: (s) => void Object.assign(s, { balance: s.balance - 1, withdrawals: s.withdrawals + 1 }) }),
    deposit: on.action({
      when: (s) => s.deposits < 2,
      then: (s) => void Object.assign(s, { balance: s.balance + 1, deposits: s.deposits + 1 }),
    }),
    forget: on.action({ then: (s) => void Object.assign(s, { withdrawals: 0 }) }),
  }),
  properties: (on) => ({
    covered: on.always('the account is never overdrawn', (s) => s.balance >= 0),
    counted: on.step('no withdrawal is forgotten', (before, after) => after.withdrawals >= before.withdrawals),
  }),
})

const log = (...actions: string[]): LogEvent[] => actions.map((action, i) => ({ action, line: i + 1 }))

it('reports an invariant that the log violates, even if a later state satisfies it again', () => {
  const found = validate(account, log('deposit', 'withdraw', 'withdraw', 'deposit'))
  expect(found).toMatchObject({ verdict: 'violated', explained: 4, violation: { property: 'covered', index: 2, line: 3 } })
  expect(showValidation(found)).toMatch(/^✗ violated: log:3 withdraw\n.*covered: does not hold: the account is never overdrawn/s)
})

it('reports a step property that the log violates', () => {
  expect(validate(account, log('deposit', 'withdraw', 'forget')).violation).toMatchObject({ property: 'counted', line: 3 })
})

it('reports an initial state that violates an invariant', () => {
  const frozen = defineModel({
    name: 'frozen',
    about: '',
    state: () => ({ count: 0 }),
    actions: (on) => ({ add: on.action({ then: (s) => void s.count++ }) }),
    properties: (on) => ({ positive: on.always('the count is positive', (s) => s.count > 0) }),
  })
  expect(validate(frozen, log('add'))).toMatchObject({ verdict: 'violated', violation: { property: 'positive', line: 1 } })
})

it('explains a log by hidden steps that avoid the violation, and reports the first line at which none can', () => {
  const options = { hidden: ['deposit'] }
  const found = validate(account, log('withdraw', 'withdraw'), options)
  expect([found.verdict, found.trace.steps.length]).toEqual(['explained', 4])
  expect(validate(account, log('withdraw', 'withdraw', 'withdraw'), options).violation).toMatchObject({ property: 'covered', line: 3 })
})

it('names the property that every path violates, and not one that only the first path does', () => {
  expect(validate(account, log('withdraw', 'forget'), { hidden: ['deposit'] }).violation).toMatchObject({ property: 'counted', line: 2 })
})

it('is inconclusive if more hidden steps might avoid the violation', () => {
  const found = validate(account, log('withdraw'), { hidden: ['deposit'], maxHidden: 0 })
  expect(found).toMatchObject({ verdict: 'inconclusive', limit: 'hidden', violation: { property: 'covered' } })
})

it('expects a violation with a known bug, unless the property is named', () => {
  const bugs = ['overdraft']
  expect(validate(account, log('withdraw'), { bugs })).toMatchObject({
    verdict: 'explained',
    untested: [expect.stringContaining('violates covered')],
  })
  expect(validate(account, log('withdraw'), { bugs, properties: ['covered'] }).verdict).toBe('violated')
  expect(validate(account, log('withdraw'), { properties: [] }).verdict).toBe('explained')
})

it('fails the matcher both ways if the log has a violation', () => {
  expect(() => expect(log('withdraw')).toBeExplainedBy(account)).toThrow('covered')
  expect(() => expect(log('withdraw')).not.toBeExplainedBy(account)).toThrow('covered')
})
