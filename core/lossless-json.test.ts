import { expect, it } from 'vitest'
import { parseIfJson, parseLosslessJson } from './lossless-json.ts'

it.each<[string, unknown]>([
  ['9007199254740991', 9007199254740991],
  ['9007199254740992', '9007199254740992'],
  ['-5000000000000000001', '-5000000000000000001'],
  ['0.30000000000000004', 0.30000000000000004],
  ['1.500000000000000000', 1.5],
  ['1.0000000000000000010', '1.000000000000000001'],
  ['5000000000000000000.00', '5000000000000000000'],
  ['1767640249.123456', 1767640249.123456],
  ['1.5E-30', 1.5e-30],
  ['1e400', '1e400'],
  ['1e-400', '1e-400'],
  ['"\\\\\\" 5000000000000000001"', '\\" 5000000000000000001'],
])('reads %s without loss, alone and beside other fields', (literal, value) => {
  expect(parseLosslessJson(literal)).toBe(value)
  expect(parseIfJson(`{"e": true, "list": [-1, ${literal}]}`)).toEqual({ e: true, list: [-1, value] })
})

it.each(['5000000000000000001', '{5000000000000000001: 1}', '[05000000000000000001]', '[1'])(
  'keeps %s, which is no JSON document',
  (text) => {
    expect(parseIfJson(text)).toBe(text)
  },
)
