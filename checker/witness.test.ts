import { expect, it } from 'vitest'
import { type CheckOptions, type CheckResult, cell, check, defineModel } from './index.ts'

function checkCounter(options: CheckOptions): CheckResult {
  const model = defineModel({
    name: 'counting',
    about: '',
    state: () => ({ n: cell(0) }),
    actions: (on) => ({
      up: on.action({
        when: (s) => s.n < 100,
        then: (s) => {
          s.n += 1
        },
      }),
    }),
    properties: (on) => ({
      small: on.always((s) => s.n < 2),
      three: on.sometimes('it comes to 3', (s) => s.n === 3),
      never: on.sometimes('it comes to -1', (s) => s.n === -1),
    }),
  })
  return check(model, options)
}

it.each(['bfs', 'dfs', 'random'] as const)('a witness search stops at the first witness: %s', (strategy) => {
  const { verdict, distinct, properties, violations } = checkCounter({ strategy, witness: 'three' })
  expect(verdict).toBe('holds')
  expect(distinct).toBeLessThan(10)
  expect(violations).toEqual([])
  expect(Object.keys(properties)).toEqual(['three'])
  expect(properties['three']?.trace?.steps).toHaveLength(3)
})

it('a witness search explores the whole space when there is no witness', () => {
  expect(checkCounter({ witness: 'never' })).toMatchObject({ verdict: 'violated', distinct: 101 })
})

it('a witness search is rejected unless it names exactly one `sometimes` property', () => {
  expect(() => checkCounter({ witness: 'small' })).toThrow(
    'property small of model counting cannot have a witness; choose a property defined with on.sometimes',
  )
  expect(() => checkCounter({ witness: 'three', properties: ['small'] })).toThrow(
    'a witness search for three cannot check other properties; remove small',
  )
  expect(() => checkCounter({ witness: 'thre' })).toThrow('unknown property "thre"; did you mean "three"?')
})
