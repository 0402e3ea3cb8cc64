import { describe, expect, it } from 'vitest'
import type { Json } from '../../core/json.ts'
import { expiredValue } from '../adapters/adapter.ts'
import { formatDifference } from './format-outcome.ts'
import { type RaceOutcome, unorderedKey } from './outcome.ts'
import { RaceOutcomePattern } from './outcome-pattern.ts'

type State = RaceOutcome['state']

const outcomeOf = (state: State): RaceOutcome => ({ results: {}, state, clock: { firstMs: 0, lastMs: 0, virtualMs: 0 } })
const table = (...rows: Json[]): Json => ({ [unorderedKey]: rows })

function learn(plain: State, varied: State): RaceOutcomePattern {
  const outcome = outcomeOf(varied)
  return new RaceOutcomePattern(outcome, [outcomeOf(plain), outcome])
}

describe('a pattern of stored data', () => {
  it('matches IDs that coincide across sequences, but not a wrong reference', () => {
    const state = (user: number, order: number, buyer = user): State => ({
      'table users': table({ id: user }),
      'table orders': table({ id: order, buyer }),
      [`key user:${user}`]: 1,
      [`key order:${order}`]: 1,
    })
    const pattern = learn(state(1, 1), state(100_001, 200_001))
    const candidates = [state(1, 1), state(2, 1), state(300_001, 300_001), state(1, 2, 2)]
    expect(candidates.map((one) => pattern.matches(outcomeOf(one)))).toEqual([true, true, true, false])
  })

  it('matches a reference to a row that setup inserted with the next ID', () => {
    const state = (id: number): State => ({ 'table users': table({ id }), 'key latest': `user ${id}` })
    expect(learn(state(7), state(8)).matches(outcomeOf(state(12)))).toBe(true)
  })

  it('tells a deleted key from an unchanged one', () => {
    const pattern = learn({ 'key lock': null }, { 'key lock': null })
    expect(pattern.matches(outcomeOf({}))).toBe(false)
    expect(formatDifference(outcomeOf({}), [pattern])).toMatchObject({ actual: ['key lock unchanged'], expected: [['key lock = null']] })
  })

  it('counts keys with generated names, and ignores one that has expired', () => {
    const pattern = learn({ 'key session:3f9a1c07': 'ann' }, { 'key session:b2e4d6a8': 'ann' })
    const candidates = [
      { 'key session:0c1d2e3f': 'ann' },
      { 'key session:0c1d2e3f': expiredValue },
      { 'key session:0c1d2e3f': 'bob' },
      { 'key session:0c1d2e3f': 'ann', 'key session:9a8b7c6d': 'ann' },
    ]
    expect(candidates.map((one) => pattern.matches(outcomeOf(one)))).toEqual([true, true, false, false])
  })

  it('finds one differing row among many that are alike', () => {
    const rows = (firstId: number, done: number): State => ({
      'table jobs': table(...Array.from({ length: 60 }, (_, i) => ({ id: firstId + i, isDone: i < done }))),
    })
    const pattern = learn(rows(1, 30), rows(100_001, 30))
    expect([30, 31].map((done) => pattern.matches(outcomeOf(rows(500, done))))).toEqual([true, false])
  })
})
