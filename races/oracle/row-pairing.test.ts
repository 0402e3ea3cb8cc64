import { expect, it } from 'vitest'
import type { Json } from '../../core/json.ts'
import { isSatisfiable, type MatchConditions } from './matching.ts'
import { matchUnordered, pairRows, type ValuePattern } from './row-pairing.ts'

type Row = { readonly id: number; readonly follower: number }

const clock = { firstMs: 0, lastMs: 0, virtualMs: 0 }
const count = 1000
const listRows = (follower: (id: number) => number): Row[] => Array.from({ length: count }, (_, id) => ({ id, follower: follower(id) }))

/** Returns patterns with a hole for each ID, and a function that counts the attempts to match them. */
function compile(rows: readonly Row[]): [ValuePattern[], () => number] {
  let attempts = 0
  const patterns = rows.map(({ id, follower }): ValuePattern => {
    const match = (value: Json, _: unknown, { pairs }: MatchConditions): boolean => {
      attempts++
      pairs.push([id, (value as Row).id, (value as Row).id])
      return (value as Row).follower === follower
    }
    return { parts: [['follower', { exact: String(follower), match: (other) => other === follower }]], match }
  })
  return [patterns, () => attempts]
}

it.each([
  ['differ in a literal column, and come in another order', listRows((id) => id), listRows((id) => (id * 7) % count)],
  ['differ only in their IDs', listRows(() => 1), listRows(() => 1)],
])('tries each pattern once if the rows %s', (_, expected, actual) => {
  const [patterns, countAttempts] = compile(expected)
  const conditions: MatchConditions = { pairs: [], choices: [] }
  expect([matchUnordered(patterns, actual, clock, conditions), isSatisfiable(conditions), countAttempts()]).toEqual([true, true, count])
})

it('follows references into rows whose halves have swapped places, without trying every pair', () => {
  const rows = listRows(() => 1)
  const [patterns, countAttempts] = compile(rows)
  const conditions: MatchConditions = { pairs: rows.map(({ id }) => [id, (id + count / 2) % count, (id + count / 2) % count]), choices: [] }
  expect([matchUnordered(patterns, rows, clock, conditions), isSatisfiable(conditions)]).toEqual([true, true])
  expect(countAttempts()).toBeLessThan(3 * count)
})

it('names the rows that have no counterpart', () => {
  const [patterns] = compile(listRows((id) => id))
  const rows = listRows((id) => (id === 5 ? 6 : id))
  expect(pairRows(patterns, rows, clock)).toMatchObject({ expected: [5], actual: [6] })
})
