import { describe, expect, it } from 'vitest'
import { literal } from './literal.ts'

describe('literal', () => {
  it('leaves single words unquoted and quotes ambiguous strings', () => {
    expect(literal({ role: 'leader', next: null, ok: true, word: 'true', none: 'null', empty: '', two: 'two words', n: '1' })).toBe(
      '{role: leader, next: null, ok: true, word: "true", none: "null", empty: "", two: "two words", n: "1"}',
    )
    expect(literal([{ 'a b': 1 }, []])).toBe('[{"a b": 1}, []]')
    // TLA+ values are stored as strings in TLA+ notation.
    expect(literal(['"idle"', '<<1, {a}>>', '[x |-> 1]', '{', '"a" b'])).toBe('["idle", <<1, {a}>>, [x |-> 1], "{", "\\"a\\" b"]')
    expect(literal({ 'a-b': 'c-d' })).toBe('{a-b: c-d}')
  })

  it('puts the tag of a variant before its fields', () => {
    expect(literal({ kind: 'ping' })).toBe('ping')
    expect(literal({ term: 1, type: 'ping' })).toBe('ping{term: 1}')
    expect(literal({ kind: 'two words', term: 1 })).toBe('{kind: "two words", term: 1}')
    expect(literal({ kind: 3 })).toBe('{kind: 3}')
  })

  it('truncates text that exceeds the maximum width', () => {
    expect(literal([1, 2, 3, 4], 8)).toBe('[1, 2, …')
  })
})
