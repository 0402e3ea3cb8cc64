import fc from 'fast-check'
import { expect, expectTypeOf, it } from 'vitest'
import { abortSignal, advanceClock, checkRaces, criticalSection, uniqueNumber } from '../../api/races.ts'
import { register } from '../../properties/index.ts'
import { type GivenOperationsOptions, resolveOperationsOptions } from './options.ts'
import { createCall } from './profile.ts'
import { createScenario, decodeReplay, encodeReplay } from './scenario.ts'

const get = (_cache: unknown, key: unknown) => key
const valid = { setup: () => ({}), operations: { get: [['a'], get] } }

it.each([
  [{ calls: {} }, 'calls and operations are alternatives'],
  [{ faults: ['crash'] }, 'faults applies to calls, and not to operations'],
  [{ results: { ignore: true } }, 'unknown option "ignore"'],
  [{ acept: [] }, 'unknown option "acept"'],
  [{ accept: 'get' }, 'accept must be a list'],
  [{ setup: undefined }, 'setup must be a function'],
  [{ operations: {} }, 'operations must be an object with a member for each operation'],
  [{ operations: { get } }, 'operations.get has no values for argument 1'],
  [{ operations: { get: [get, ['a']] } }, 'operations.get must be a function, or an array that ends with one'],
  [{ operations: { get: ['a', get] } }, 'argument 1 of operations.get must be a non-empty array'],
  [{ operations: { get: [[], get] } }, 'argument 1 of operations.get must be a non-empty array'],
  [{ schedules: Number.POSITIVE_INFINITY }, 'needs timeMs'],
  [{ reference: new Map() }, 'reference must be a class'],
  [{ reference: register }, 'has no operation "get"'],
  [{ replay: 'aabb' }, 'is not a replay string of operations'],
  [{ replay: 'o1;|get(0)|get(' }, 'is not a replay string of operations'],
])('rejects the options %o', (options, message) => expect(checkRaces({ ...valid, ...options } as never)).rejects.toThrow(message))

it('rejects helpers that are misused', () => {
  expect(() => criticalSection(0)).toThrow('the limit must be a positive integer')
  expect(() => advanceClock(10)).toThrow('only within the operations')
})

it('decodes a replay string whatever the names are', () => {
  fc.assert(
    fc.property(fc.string({ unit: 'binary' }), fc.string(), fc.boolean(), (name, callback, flag) => {
      const { operations } = resolveOperationsOptions({ ...valid, operations: { [name]: [['a', 'b'], get] } }, [])
      const calls = operations.map((operation) => ({ ...createCall(operation, 0, 1), isAborted: flag }))
      const failures = [{ name: callback, occurrence: 2, isImmediate: flag }]
      const scenario = createScenario({ prefix: calls, clients: [calls, calls], failures, hasEarlyTimers: flag })
      const replay = encodeReplay(scenario, 'aB2!b')
      expect(replay).not.toMatch(/['\\\s]/)
      expect(decodeReplay(replay, operations)).toEqual({ scenario, schedule: 'aB2!b' })
    }),
  )
})

it.each([
  ['an operation is gone', 'o1;|put()|;;a'],
  ['a value is gone', 'o1;|get(1)|;;a'],
  ['the steps differ', 'o1;|get(0)|;;aaaaaa'],
])('runs the whole search in place of a replay if %s', async (_, replay) => {
  const { scenarios, warnings } = await checkRaces({
    ...valid,
    replay,
    schedules: 30,
    accept: ['no-overlap'],
  } as never as GivenOperationsOptions)
  expect(scenarios).toBeGreaterThan(1)
  expect(warnings).toContainEqual(expect.stringContaining('so the whole search ran'))
})

it('passes each source its own type and values', { tags: 'slow' }, async () => {
  const { warnings } = await checkRaces({
    setup: async () => new Map<string, number>(),
    operations: {
      set: [
        ['a', 'b'],
        fc.boolean(),
        uniqueNumber,
        abortSignal,
        async (map, ...args) => {
          expectTypeOf(args).toEqualTypeOf<['a' | 'b', boolean, number, AbortSignal]>()
          expect(args).toEqual([expect.stringMatching(/a|b/), expect.any(Boolean), expect.any(Number), expect.any(AbortSignal)])
          return map.size
        },
      ],
    },
    schedules: 100,
  })
  expect(warnings).toEqual([])
})
