import assert from 'node:assert'
import { describe, expect, it } from 'vitest'
import { type CheckOptions, check, defineModel, type Model } from '../index.ts'
import { withSettings } from '../settings.ts'
import { withFakeThreads } from '../testing/expansion-threads.ts'
import { inWebAssembly, smallMemory } from '../testing/settings.ts'

interface Account {
  readonly balance: number
  readonly holders: readonly string[]
}

/** Withdrawals that do not compare the balance with the amount. The second one overdraws the account. */
function createAccount(kind: 'always' | 'step' | 'sometimes', test: (s: Account) => unknown): Model {
  const holds = (s: Account): boolean => [test(s)].length === 1
  return defineModel({
    name: 'account',
    about: '',
    state: () => ({ balance: 100, holders: ['ann'] }),
    actions: (on) => ({
      withdraw: on.action({ when: (s) => s.balance > 0, then: (s) => void Object.assign(s, { balance: s.balance - 60 }) }),
      refill: on.action({ then: (s) => void Object.assign(s, { balance: 100 }) }),
    }),
    properties: (on) => ({ solvent: kind === 'step' ? on.step('solvent', (_, after) => holds(after)) : on[kind]('solvent', holds) }),
  })
}

const assertSolvent = (s: Account): void => assert(s.balance >= 0, `the balance is ${s.balance}`)

describe.each(['always', 'step'] as const)('a failed assertion in on.%s', (kind) => {
  const load = (): Model => createAccount(kind, assertSolvent)
  it.each<[string, CheckOptions]>([
    ['the default search', {}],
    ['a depth-first search', { strategy: 'dfs' }],
    ['random walks', { strategy: 'random', walks: 20 }],
    ['a search without the cache', { memoize: false }],
    ['the direct evaluator', withSettings({ tier: 'direct' }, {})],
    ['WebAssembly', withSettings({ ...inWebAssembly, ...smallMemory }, {})],
    ['threads', withFakeThreads(load, { strategy: 'bfs' })],
  ])('is a violation with its message in %s', (_, options) => {
    expect(check(load(), options)).toMatchObject({ verdict: 'violated', violations: [{ message: 'the balance is -20' }] })
  })
})

it.each<[string, (s: Account) => unknown, RegExp]>([
  ['a comparison of node:assert', (s) => assert.deepStrictEqual(s.holders, s.balance < 0 ? [] : ['ann']), /deep-equal.*'ann'/],
  ["Vitest's expect", (s) => expect(s.balance).toBeGreaterThan(0), /expected -20 to be greater than 0/],
])('reports the values of %s', (_, test, message) => {
  expect(check(createAccount('always', test)).violations).toMatchObject([{ message: expect.stringMatching(message) }])
})

it('takes any other exception in a property, and an assertion in on.sometimes, for an error in the model', () => {
  expect(() => check(createAccount('always', () => JSON.parse('{')))).toThrow('property solvent of model account threw')
  expect(() => check(createAccount('sometimes', () => assert.fail('no')))).toThrow('threw: no')
})
