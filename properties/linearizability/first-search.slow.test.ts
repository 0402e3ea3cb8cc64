/** Tests the first search on a custom specification whose states never recur. */
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { Budget } from '../../core/budget.ts'
import { useSteppingClock } from '../../core/testing/clock.ts'
import { effort } from '../../core/testing/effort.ts'
import { withExamples } from '../../core/testing/examples.ts'
import type { Value } from '../../core/value.ts'
import { type Apply, defineSpec, type Operation, type Spec } from '../spec.ts'
import { isLinearizable } from '../testing/brute-force.ts'
import { type Clients, histories, prefixAtReturn } from '../testing/histories.ts'
import { verifyOperations } from '../verify.ts'
import { FirstSearch } from './first-search.ts'
import { findFirstFailure } from './minimize.ts'
import type { Refutation } from './result.ts'
import { searchOneTurn } from './search.ts'
import { witnessError } from './witness.ts'

type Log = { readonly items: readonly number[]; readonly padding: string }

function defineLog(padding: string, overrides: Record<string, Apply<Log>> = {}): Spec {
  return defineSpec<Log>({
    name: 'records',
    initial: { items: [], padding },
    operations: {
      append: (log, item: number) => ({ state: { ...log, items: [...log.items, item] }, returns: [log.items.length] }),
      drop: ({ items, padding }) =>
        items.length === 0 ? { returns: [] } : items.map((_, i) => ({ state: { padding, items: items.toSpliced(i, 1) }, returns: [] })),
      last: ({ items }) => ({ returns: [items.length, ...items.slice(-2)] }),
      ...overrides,
    },
    observers: ['last'],
    results: ['append', 'drop'],
  }) as unknown as Spec
}

/** Makes every state large enough to be evicted. */
const largePadding = 'x'.repeat(4000)

/** Builds a sequential history. An operation without an output crashes. */
function sequence(steps: readonly (readonly [f: string, input: Value, output?: Value])[]): Operation[] {
  return steps.map(([f, input, output], id) => ({
    ...{ id, process: id, key: undefined, f, input, output, call: 2 * id },
    ...(output === undefined ? { completion: 'info', return: Number.POSITIVE_INFINITY } : { completion: 'ok', return: 2 * id + 1 }),
  }))
}

function appends(count: number): [string, Value, Value][] {
  return Array.from({ length: count }, (_, i) => ['append', i, [i]])
}

describe.each([
  ['small', ''],
  ['large', largePadding],
])('with %s states', (_, padding) => {
  const spec = defineLog(padding)
  const clients: Clients = { spec, calls: [(n) => ['append', n % 3], (n) => ['append', n], ['drop', null], ['last', null]] }

  it('every policy agrees with brute force, unless it is inconclusive', () => {
    const seen = new Set<string>()
    for (const operations of fc.sample(histories(clients, { processes: 3, ticks: 22, changes: 2, crashes: 4 }), effort(300))) {
      const holds = isLinearizable(operations, spec, spec.initial)
      for (const policy of ['recent', 'isolated', 'all'] as const) {
        const result = new FirstSearch(operations, spec, spec.initial, new Budget(), [policy]).run(Number.MAX_SAFE_INTEGER)
        seen.add(result?.verdict ?? 'inconclusive')
        if (policy === 'all' || result !== null) expect(result?.verdict).toBe(holds ? 'holds' : 'violated')
        if (result?.verdict === 'holds') expect(witnessError(result.order, operations, spec, spec.initial)).toBeNull()
      }
    }
    expect(seen).toEqual(new Set(['holds', 'violated', 'inconclusive']))
  })

  it('long histories get the verdict and failing operation of the interning searches', () => {
    // `access` turns the first search off.
    const reference: Spec = { ...spec, access: () => ({}) }
    const long: Clients = { spec, calls: [(n) => ['append', n], ['last', null]] }
    const shape = { processes: 3, ticks: 1300, changes: 1, crashes: 300 }
    const unchanged = fc.sample(histories(long, { ...shape, changes: 0 }), { seed: 1, numRuns: 1 })
    for (const operations of fc.sample(histories(long, shape), withExamples(effort(8), unchanged))) {
      const [found, expected] = [spec, reference].map((one) => verifyOperations(operations, one, { evidence: 'any' }).decision)
      expect(found).toMatchObject({ verdict: expected?.verdict, ...(expected?.verdict === 'violated' && { failing: expected.failing }) })
    }
  })
})

describe('a long history of a custom specification', () => {
  const spec = defineLog('')

  it('has the failing prefix, the possible states and the longest linearization if it is violated', () => {
    useSteppingClock(10)
    const operations = sequence([...appends(300), ['last', null, [299, 297, 298]], ['last', null, [300, 298, 299]]])
    const { decision } = verifyOperations(operations, spec)
    expect(decision).toMatchObject({ verdict: 'violated', failing: { id: 300 }, prefix: 602 })
    expect(decision).toMatchObject({ longest: { length: 300 }, states: [expect.stringContaining('298 299]')] })
    expect(searchOneTurn(spec, prefixAtReturn(operations, operations[299] as Operation), spec.initial, new Budget())?.verdict).toBe('holds')
  })

  it('fails at the return of an update with a wrong result, not at an earlier read of its effect', () => {
    const operations = sequence([...appends(300), ['append', 7, [0]], ['last', null, [301, 299, 7]]])
    const overlapping = operations.map((operation) => (operation.id === 300 ? { ...operation, return: 604 } : operation))
    const refutation = searchOneTurn(spec, overlapping, spec.initial, new Budget()) as Refutation
    expect(refutation.failing.id).toBe(301)
    expect(findFirstFailure(overlapping, spec, spec.initial, refutation, new Budget()).failing.id).toBe(300)
  })

  it('holds if several old crashed operations take effect in a row', () => {
    const crashed = [1, 2, 3, 4, 5, 6].map((item) => ['append', -item] as const)
    const operations = sequence([...crashed, ...appends(250), ['last', null, [252, -2, -1]]])
    expect(verifyOperations(operations, spec).verdict).toBe('holds')
  })

  it('recomputes evicted states when the search backtracks far', () => {
    const large = defineLog(largePadding, { first: ({ items }) => ({ returns: [items[0] ?? null] }) })
    const operations = sequence([
      ['append', 7, [0]],
      ['append', 8, [1]],
      ['drop', null, []],
      ...appends(300).slice(1),
      ['first', null, [7]],
    ])
    // The memory limit is too small for all states, on the stack or among the dead ends.
    const search = new FirstSearch(operations, large, large.initial, new Budget({ megabytes: 1 }))
    const result = search.run(Number.MAX_SAFE_INTEGER)
    expect(result?.verdict === 'holds' && witnessError(result.order, operations, large, large.initial)).toBeNull()
  })

  it('is rejected if an evicted state cannot be recomputed', () => {
    const seen = new Set<number>()
    const append: Apply<Log> = (log, item: number) =>
      seen.size === seen.add(item).size ? [] : { state: { ...log, items: [...log.items, item] }, returns: [item] }
    const operations = sequence([...appends(600), ['last', null, []]])
    expect(() => verifyOperations(operations, defineLog(largePadding, { append }))).toThrow('records is impure: append had other outcomes')
  })

  it('is rejected if one call of a frequent operation modifies a long list', () => {
    const append: Apply<Log> = (log, item: number) => {
      if (item === 290) (log.items as number[]).pop()
      return { state: { ...log, items: [...log.items, item] }, returns: [item] }
    }
    expect(() => verifyOperations(sequence(appends(300)), defineLog('', { append }))).toThrow(/must not modify the state/)
  })

  it.each<[string, Apply<Log>, RegExp]>([
    ['modifies its state', (log) => ({ state: Object.assign(log, { padding: 'changed' }) }), /must not modify the state/],
    ['returns a state that is not plain data', (log) => ({ state: { ...log, items: [Number.NaN] } }), /items\[0\] is NaN/],
    ['returns an undefined member', () => ({ returns: { found: undefined } as unknown as Value }), /found is undefined/],
  ])('is rejected if a late operation %s', (_, drop, message) => {
    const output = message.test('found is undefined') ? {} : []
    expect(() => verifyOperations(sequence([...appends(301), ['drop', null, output]]), defineLog('', { drop }))).toThrow(message)
  })
})
