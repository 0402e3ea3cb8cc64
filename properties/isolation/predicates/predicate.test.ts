import { describe, expect, it } from 'vitest'
import type { Value } from '../../../core/value.ts'
import { compilePredicate } from './predicate.ts'

describe('compilePredicate', () => {
  it.each<[predicate: Value, text: string, matching: Value, other: Value]>([
    [':true', 'true', 0, null],
    [[':=', 7], 'value = 7', 7n, 8],
    [['!=', 'a'], 'value != a', 'b', 'a'],
    [['<', 7], 'value < 7', 6, 7],
    [['<=', 7], 'value <= 7', 7, 8],
    [['>', 'b'], 'value > b', 'c', 'b'],
    [['>=', 7], 'value >= 7', 7, 6],
    [[':mod', 3, 2], 'value mod 3 = 2', -1, 4n],
    [['field', 'room', ['=', null]], 'room = null', { room: null }, { room: 7 }],
    [['field', 'room', ['!=', 7]], 'room != 7', { room: 8 }, { room: null }],
    [['field', 1, ['<', 7]], 'value.1 < 7', [9, 6], [6, 9]],
    [['and', ['key', ['=', 'k']], ['or', ['<', 1], ['>', 5]]], 'key = k and (value < 1 or value > 5)', 6, 3],
  ])('formats and evaluates %j', (source, text, matching, other) => {
    const predicate = compilePredicate(source, 'scan')
    expect([predicate.text, predicate.matches('k', matching), predicate.matches('k', other)]).toEqual([text, true, false])
  })

  it.each<[Value]>([[null], [false], [['like', 'a%']], [['=']], [['<', null]], [['mod', 0, 0]], [['and']], [['key', 7]]])(
    'rejects %j',
    (source) => {
      expect(() => compilePredicate(source, 'event 3')).toThrow(/^event 3: found the predicate .*, expected true, /)
    },
  )

  it.each<[Value, Value, string]>([
    [['=', 7], '7', 'key k, whose value "7" is not a number'],
    [['field', 'rom', ['=', 7]], { room: 7 }, 'key k, whose value {room: 7} has no field rom'],
    [['field', 'length', ['=', 1]], [7], 'has no field length'],
    [['key', ['mod', 2, 0]], 1, 'key k, whose key k is not a number'],
  ])('throws if %j does not apply to the row %j', (source, value, message) => {
    expect(() => compilePredicate(source, 'scan').matches('k', value)).toThrow(message)
  })
})
