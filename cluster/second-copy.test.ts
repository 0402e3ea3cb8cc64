import { inspect } from 'node:util'
import { expect, it, vi } from 'vitest'
import { type Spec, specs } from '../properties/index.ts'
import { checkBriefly } from './testing/check.ts'
import { createCounter, createLog, createMap, createSet } from './testing/stores.ts'

it.each([
  ['key-value', createMap],
  ['set', createSet],
  ['counter', createCounter],
  ['log', createLog],
] as const)('checks the specification %s of another copy of the package like its own', { tags: 'slow' }, async (name, createStore) => {
  vi.resetModules()
  const own = specs.get(name) as Spec
  const other = (await import('../properties/index.ts')).specs.get(name) as Spec
  expect(other).not.toBe(own)
  const summarize = async (spec: Spec) => (await checkBriefly({ ...createStore(), consistency: { spec, levels: ['eventual'] } })).summary
  const expected = await summarize(own)
  expect([await summarize(other), await summarize({ ...other })]).toEqual([expected, expected])
})

// `it.each` prints hidden members for `%o`, and runs out of memory if the specifications refer to each other.
it('prints a built-in specification without the others', () => {
  expect(inspect(specs.get('register'), { showHidden: true, depth: 3 })).not.toContain('zookeeper')
})
