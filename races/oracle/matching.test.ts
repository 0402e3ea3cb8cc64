import fc from 'fast-check'
import { expect, it } from 'vitest'
import { findMaximumMatching, isSatisfiable, type MatchConditions } from './matching.ts'

const vertex = fc.nat(3)

it('finds a matching that is as large as brute force does', () => {
  const countBest = ([first, ...rest]: readonly number[][], used: readonly number[]): number =>
    first === undefined
      ? 0
      : Math.max(countBest(rest, used), ...first.flatMap((right) => (used.includes(right) ? [] : [1 + countBest(rest, [...used, right])])))
  fc.assert(
    fc.property(fc.array(fc.uniqueArray(vertex), { maxLength: 5 }), (neighbours) => {
      const owners = [...findMaximumMatching(neighbours)]
      expect(owners.filter(([right, left]) => !neighbours[left]?.includes(right))).toEqual([])
      expect([owners.length, new Set(owners.map(([, left]) => left)).size]).toEqual(Array(2).fill(countBest(neighbours, [])))
    }),
  )
})

it('decides nested conditions as brute force does', () => {
  type Pairs = MatchConditions['pairs']
  const pairs = fc.array(fc.tuple(vertex, vertex, vertex), { maxLength: 1 })
  const nest = (inner: fc.Arbitrary<MatchConditions>) =>
    fc.record({ pairs, choices: fc.array(fc.array(inner, { maxLength: 3 }), { maxLength: 2 }) })
  const expand = (conditions: MatchConditions): Pairs[] =>
    conditions.choices.reduce<Pairs[]>(
      (sets, choice) => sets.flatMap((set) => [...choice].flatMap(expand).map((more) => [...set, ...more])),
      [conditions.pairs],
    )
  const isConsistent = (set: Pairs): boolean => set.every((a) => set.every((b) => (a[0] === b[0] ? a[1] === b[1] : a[2] !== b[2])))
  fc.assert(
    fc.property(nest(nest(pairs.map((one) => ({ pairs: one, choices: [] })))), (conditions) => {
      expect(isSatisfiable(conditions)).toBe(expand(conditions).some(isConsistent))
    }),
    { numRuns: 300 },
  )
})

/** Returns the conditions under which each of `count` IDs has its own counterpart, although there is one too few. */
const createPigeonholes = (count: number): MatchConditions['choices'] =>
  Array.from({ length: count }, (_, id) => Array.from({ length: count - 1 }, (_, other) => ({ pairs: [[id, other, other]], choices: [] })))

it('gives up if there are too many ways to pair the rows', { tags: 'slow' }, () => {
  expect([5, 12].map((count) => isSatisfiable({ pairs: [], choices: createPigeonholes(count) }))).toEqual([false, undefined])
})

it('finds a row without a candidate before it branches on the others', () => {
  expect(isSatisfiable({ pairs: [], choices: [...createPigeonholes(12), []] })).toBe(false)
})
