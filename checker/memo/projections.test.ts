import range from 'lodash/range.js'
import { describe, expect, it, vi } from 'vitest'
import type { Json } from '../../core/json.ts'
import { tags } from '../../core/value-tags.ts'
import { createProjections } from '../testing/projections.ts'
import { TermTable } from '../values/terms.ts'
import type { Projections, ReadPart } from './projections.ts'

/** Evaluates a projection in the states whose slots both hold one of the value IDs. */
function evaluate(projections: Projections, projection: number, ids: readonly number[]): number[] {
  return ids.map((id) => projections.value(projection, Int32Array.of(id, id)))
}

const peekAt = (name: string): ReadPart => ({ kind: 'peek', path: [name] })

describe('a projection', () => {
  const members: Json[] = [1, 2, null, '2', [], [1], [2], [1, 2], {}, { x: 1 }, { x: 2 }, { y: 1 }]
  const values = [...members.map((a) => ({ a })), { b: 1 }, { a: 1, b: 1 }]

  it.each([
    ['peek', [0, 1, 2, 3, 4, 5, 5, 6, 7, 7, 7, 7, 8, 0]],
    ['keys', [0, 0, 0, 0, 1, 2, 2, 3, 4, 5, 5, 6, 0, 0]],
    ['whole', [...range(13), 0]],
  ] as const)('of the kind %s has equal values exactly where that read does, also after an eviction', (kind, expected) => {
    const projections = createProjections(values)
    const projection = projections.of(0, { kind, path: ['a'] })
    const ids = range(values.length)
    expect(evaluate(projections, projection, [...ids, ...ids])).toEqual([...expected, ...expected])
    projections.clear()
    expect(evaluate(projections, projection, ids.toReversed())).toEqual(expected.toReversed())
  })

  it('tells the keys of any record from the length of any list', () => {
    const all = range(40).flatMap((n): Json[] => [range(n), { [`k${n}`]: 0 }])
    const projections = createProjections(all)
    expect(evaluate(projections, projections.of(0, { kind: 'keys', path: [] }), range(80))).toEqual(range(80))
  })

  it('tells encoded terms apart only by a peek', () => {
    const projections = createProjections([{ x: 1 }, { x: 2 }], { isEncoded: () => true })
    const read = (kind: 'peek' | 'keys'): number[] => evaluate(projections, projections.of(0, { kind, path: [] }), [0, 1])
    expect([...read('peek'), ...read('keys')]).toEqual([0, 1, 0, 0])
  })

  it('has more values than a byte holds', () => {
    const projections = createProjections(range(600).map((a) => ({ a })))
    expect(evaluate(projections, projections.of(0, peekAt('a')), [...range(600), ...range(600)])).toEqual([...range(600), ...range(600)])
  })

  it('keeps its values apart from those of more projections than a matrix has columns', () => {
    const projections = createProjections(range(3).map((id) => range(130).map((i) => Number(i % 3 === id))))
    const all = range(130).map((i) => projections.of(0, peekAt(String(i))))
    const expected = range(130).map((i) => ['011', '010', '001'][i % 3])
    for (const _ of range(2)) expect(all.map((projection) => evaluate(projections, projection, [0, 1, 2]).join(''))).toEqual(expected)
    // Three matrices of 64 columns, each with room for six rows.
    expect(projections.bytes).toBe(3 * 64 * 6)
  })

  it.each([
    ['one family', () => 0, 2],
    ['two families', (slot: number) => slot, 4],
  ])('is computed once for each value and family, in slots of %s', (_, domainOf, computed) => {
    const terms = new TermTable()
    const termOf = vi.fn((_: number, a: number) => terms.of({ a }))
    const projections = createProjections([], { terms, termOf, domainOf })
    for (const slot of [0, 1]) expect(evaluate(projections, projections.of(slot, peekAt('a')), [0, 1, 0, 1])).toEqual([0, 1, 0, 1])
    expect(termOf).toHaveBeenCalledTimes(computed)
  })

  it('is 1 if its test of a slot passes and 0 otherwise, and needs no table', () => {
    const terms = new TermTable()
    const projections = createProjections([{ a: 1 }, { a: 2 }, { a: 1, [tags.anchor]: 0 }], { terms })
    const tests: ReadPart[] = [
      { kind: 'is', value: 0 },
      { kind: 'is', value: 1 },
      { kind: 'keeps', changes: [{ path: ['a'], set: terms.of(1) }] },
      { kind: 'keeps', changes: [{ path: ['a'], set: terms.of(2) }] },
      { kind: 'tree' },
      { kind: 'equals', path: [], otherSlot: 1, otherPath: [] },
    ]
    const results = tests.map((part) => evaluate(projections, projections.of(0, part), [0, 1, 2]).join(''))
    expect([results, projections.bytes]).toEqual([['100', '010', '101', '010', '110', '111'], 0])
  })
})

describe('an equality', () => {
  const pairs = [0, 1].flatMap((one) => [0, 1].map((other) => Int32Array.of(one, other)))
  const compare = (projections: Projections, path: string[], otherPath: string[]): number[] =>
    pairs.map((state) => projections.value(projections.of(0, { kind: 'equals', path, otherSlot: 1, otherPath }), state))

  it('compares the terms at its two paths', () => {
    const projections = createProjections([{ a: 1 }, { a: { a: 1 } }])
    expect(compare(projections, [], ['a'])).toEqual([0, 1, 0, 0])
    expect(compare(projections, ['a'], [])).toEqual([0, 0, 1, 0])
    expect(
      compare(
        createProjections([
          [1, 2],
          [1, 3],
        ]),
        ['0'],
        ['0'],
      ),
    ).toEqual([1, 1, 1, 1])
  })

  it('compares whole slots of one family without terms, which collections lack', () => {
    expect(compare(createProjections([], { termOf: () => expect.unreachable() }), [], [])).toEqual([1, 0, 0, 1])
  })

  it('compares whole slots of two families by their terms', () => {
    const terms = new TermTable()
    const projections = createProjections([], { terms, domainOf: (slot) => slot, termOf: (slot, id) => terms.of(slot ^ id) })
    expect(compare(projections, [], [])).toEqual([0, 1, 1, 0])
  })
})

it('evaluates a query only on the first of the values that operations have left alike, and walks back once', () => {
  const answer = vi.fn((_slot: number, _name: string, argument: number, id: number) => [argument, Math.floor(id / 3) % 2])
  const sameBefore = vi.fn((_slot: number, id: number) => (id % 3 === 0 ? -1 : id - 1))
  const projections = createProjections([], { answer, sameBefore })
  const query = projections.of(1, { kind: 'query', name: 'has', argument: 7 })
  expect(evaluate(projections, query, [2, 1, 0, 4, 5, 3, 6, 7, 2, 5])).toEqual([0, 0, 0, 1, 1, 1, 0, 0, 0, 1])
  expect(answer.mock.calls).toEqual([0, 3, 6].map((id) => [1, 'has', 7, id]))
  expect(sameBefore.mock.calls.map(([, id]) => id)).toEqual([2, 1, 0, 4, 3, 5, 6, 7])
})

it('caches more results of a query than a byte holds', () => {
  const answer = vi.fn((_slot: number, _name: string, _argument: number, id: number) => id)
  const projections = createProjections([], { answer })
  evaluate(projections, projections.of(0, { kind: 'query', name: 'size', argument: 0 }), [...range(300), ...range(300)])
  expect(answer).toHaveBeenCalledTimes(300)
})

describe('the table of projections', () => {
  it('numbers the whole slots first, and then each distinct part of each slot', () => {
    const projections = createProjections([])
    const parts: ReadPart[] = [
      { kind: 'peek', path: ['a', 'b'] },
      { kind: 'peek', path: ['a,b'] },
      { kind: 'keys', path: ['a,b'] },
      { kind: 'query', name: 'q1', argument: 1 },
      { kind: 'query', name: 'q', argument: 11 },
    ]
    const all = [0, 1].flatMap((slot) => parts.map((part) => ({ slot, part })))
    for (const _ of range(2)) expect(all.map(({ slot, part }) => projections.of(slot, part))).toEqual(range(2, 12))
    expect(range(12).map((id) => projections.partOf(id))).toMatchObject([{ slot: 0, part: null }, { slot: 1, part: null }, ...all])
    expect(range(12).filter((id) => projections.isWhole(id))).toEqual([0, 1])
    expect([0, 1].map((slot) => projections.value(slot, Int32Array.of(5, 9)))).toEqual([5, 9])
  })

  it('lists distinct slots and projections in order of first occurrence', () => {
    const projections = createProjections([])
    const part = projections.of(1, peekAt('a'))
    for (const _ of range(2)) expect(projections.slotsOf([part, 1, 0, part, 0])).toEqual([1, 0])
    for (const _ of range(2)) expect(projections.distinct([part, 1, 0, part, 0])).toEqual([part, 1, 0])
  })

  it('shares one copy of a read set until it is cleared', () => {
    const projections = createProjections([])
    const sets = range(100).map((n) => [Math.floor(n / 10), n % 10])
    const copies = sets.map((set) => projections.internReadSet(set))
    expect(copies).toEqual(sets)
    expect(sets.filter((set, i) => set === copies[i] || projections.internReadSet(set) !== copies[i])).toEqual([])
    projections.clear()
    expect(projections.internReadSet([0, 0])).not.toBe(copies[0])
  })

  it('does not confuse read sets with equal hashes', () => {
    const projections = createProjections([])
    // The hash is 1 after the projection 0, and again after each further 1.
    const colliding = [[], [0], [0, 1], [0, 1, 1], [0, 1], [0], []]
    expect(colliding.map((set) => projections.internReadSet(set))).toEqual(colliding)
    const mixed = (first: number): number => {
      const hash = Math.imul(first, 0x9e3779b1) + 1
      return hash ^ (hash >>> 15)
    }
    const sameLength = [1, 2].map((first) => [first, mixed(first), 5])
    expect(sameLength.map((set) => projections.internReadSet(set))).toEqual(sameLength)
  })

  it('frees its cached values and those of its dependents', () => {
    const [projections, dependent] = [createProjections([1]), createProjections([1])]
    projections.dependents.push(dependent)
    for (const each of [projections, dependent]) evaluate(each, each.of(0, peekAt('a')), [0])
    expect([projections.bytes, dependent.bytes]).toEqual([128, 128])
    projections.clear()
    expect([projections.bytes, dependent.bytes]).toEqual([0, 0])
  })
})
