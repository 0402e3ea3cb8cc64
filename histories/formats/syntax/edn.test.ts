import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { effort } from '../../../core/testing/effort.ts'
import { keyOf, type Value } from '../../../properties/index.ts'
import { errorOf } from '../../testing/read-text.ts'
import { EdnReader } from './edn.ts'
import { TextSource } from './text-source.ts'
import { showEdn } from './write-edn.ts'

describe('the EDN reader', () => {
  it.each<[string, Value]>([
    ['nil', null],
    ['true', true],
    ['false', false],
    ['0', 0],
    ['-0', 0],
    ['+7', 7],
    ['-12', -12],
    ['42N', 42],
    ['999999999999999', 999999999999999],
    ['9007199254740991', 9007199254740991],
    ['9007199254740993', 9007199254740993n],
    ['-123456789012345678901234567890N', -123456789012345678901234567890n],
    ['1.5', 1.5],
    ['-2.', -2],
    ['1e3', 1000],
    ['1.25M', 1.25],
    ['[0x1F -0xff 017 2r101 36rZz +0x10N]', [31, -255, 15, 5, 1295, 16]],
    ['0x7fffffffffffffff', 9223372036854775807n],
    ['[1/3 -2/5]', ['1/3', '-2/5']],
    ['[##Inf ##-Inf ##NaN]', ['##Inf', '##-Inf', '##NaN']],
    ['[#\'user/f #"\\d+\\"" 1]', ["#'user/f", '\\d+\\"', 1]],
    ['#object[java.lang.Object 0x1f "java.lang.Object@1f"]', ['java.lang.Object', 31, 'java.lang.Object@1f']],
    ['[^{:line 1/0} [1] ^:private x]', [[1], 'x']],
    [':x', ':x'],
    [':db.fn/x-y?', ':db.fn/x-y?'],
    ['some/symbol', 'some/symbol'],
    ['-', '-'],
    ['->Op', '->Op'],
    ['"a b"', 'a b'],
    ['"q\\"\\\\\\n\\t\\u00e9\\u0041"', 'q"\\\n\téA'],
    ['"zwölf 🎲"', 'zwölf 🎲'],
    ['\\a', 'a'],
    ['[\\) \\newline \\u00e9]', [')', '\n', 'é']],
    ['[1, 2 3]', [1, 2, 3]],
    ['(1 (2))', [1, [2]]],
    ['#{1 2}', [1, 2]],
    ['{:a 1, "b" [2], 3 nil, nil 4, :c/d #{}}', { a: 1, b: [2], 3: null, null: 4, 'c/d': [] }],
    ['{:a 1, "a" 2, "1" 3, 1 4}', { a: 1, '"a"': 2, 1: 4, '"1"': 3 }],
    ['{"a" 2, 1 4, :a 1, "1" 3}', { a: 1, '"a"': 2, 1: 4, '"1"': 3 }],
    ['{:__proto__ 1}', JSON.parse('{"__proto__": 1}') as Value],
    ['#inst "2020-01-01"', '2020-01-01'],
    ['#jepsen.history.Op {:a 1}', { a: 1 }],
    ['#a #b 1', 1],
    ['#:user{:a 1}', { a: 1 }],
    ['; before\n 1', 1],
    ['[1 #_ 2 #_ [3 4] 5 ; 6\n]', [1, 5]],
    ['[1;2\n3]', [1, 3]],
    ['[1"a":b[2]]', [1, 'a', ':b', [2]]],
  ])('reads %s', (text, value) => {
    expect(read(text)).toEqual(value)
  })

  it('returns the same value however the input is chunked', () => {
    const text = '{:a "zwölf 🎲 \\u00e9", ;c\n :b [1 22 9007199254740993 #_ x #t nil] \\newline -1.5e3}'
    const bytes = Buffer.from(text)
    for (let at = 1; at < bytes.length; at++)
      expect(keyOf(readChunks([bytes.subarray(0, at), bytes.subarray(at)])), `cut at ${at}`).toBe(keyOf(read(text)))
    expect(keyOf(readChunks([...bytes].map((byte) => Uint8Array.of(byte))))).toBe(keyOf(read(text)))
  })

  it('round-trips every value', { tags: 'slow' }, () => {
    fc.assert(
      fc.property(values, (value) => {
        expect(keyOf(read(showEdn(value)))).toBe(keyOf(value))
      }),
      { numRuns: effort(2000) },
    )
  })

  it('skips any value, even one that it cannot parse', () => {
    fc.assert(
      fc.property(values, (value) => {
        expect(read(`#_ ${showEdn(value)} 7`)).toBe(7)
      }),
    )
    const unreadable = '#_ [1e999 08 "\\q]" \\] {:a 1 :a #{2 2}} #x/y #(f) #"\\]" \\nope ; ]\n ##NaN #_ ] ] 7'
    expect(errorOf(() => read(unreadable))).toBe('history-syntax h:2:11: found ], expected a value')
    expect(read(unreadable.replace('#_ ] ]', ']'))).toBe(7)
  })

  it.each([
    ['\n  0x1G', 'h:2:3: found 0x1G, expected a number that a double can hold, or an integer'],
    ['2r102', 'h:1:1: found 2r102, expected a number that a double can hold, or an integer'],
    ['08', 'h:1:1: found 08, expected a number that a double can hold, or an integer'],
    ['1e999', 'h:1:1: found 1e999, expected a number that a double can hold, or an integer'],
    ['[1 2', 'h:1:1: the file ends inside the collection that starts here, expected ]; it may be truncated'],
    ['[1\n {:a', 'h:2:5: the file ends, expected a value; it may be truncated'],
    ['{:a 1 :a 2}', 'h:1:7: found the key a twice in a map'],
    ['[1 2)', 'h:1:5: found ), expected a value'],
    ['"abc', 'h:1:1: the file ends inside the string that starts here, expected "; it may be truncated'],
    ['"a\\q"', 'h:1:3: found \\q, expected an escape such as \\n, \\" or \\u0041'],
    ['\\nope', 'h:1:1: found \\nope, expected a character such as \\a or \\newline'],
    ['', 'h:1:1: the file ends, expected a value; it may be truncated'],
    ['['.repeat(600), 'h:1:513: found values nested more than 512 levels deep, expected plain data; flatten the value'],
  ])('rejects %j', (text, message) => {
    expect(errorOf(() => read(text))).toBe(`history-syntax ${message}`)
  })
})

const scalars = fc.oneof(
  fc.constant(null),
  fc.boolean(),
  fc.integer(),
  fc.maxSafeInteger(),
  fc.bigInt(),
  fc.double({ noNaN: true, noDefaultInfinity: true }),
  fc.string({ unit: 'binary' }),
  fc.constantFrom(':x', ':a/b', ':', '::', ':1', ': x', ':a)b', ':"', ':a;b', 'nil', '"', '\\', '\ud800', '', '#_', ';'),
)
const values: fc.Arbitrary<Value> = fc.letrec<{ value: Value }>((tie) => ({
  value: fc.oneof(
    { depthSize: 'small' },
    scalars,
    fc.array(tie('value')),
    fc.dictionary(fc.oneof(fc.string(), fc.constantFrom('0', '-1', '01', ':x', 'x y', '')), tie('value')),
  ),
})).value

function read(text: string): Value {
  return readChunks([Buffer.from(text)])
}

function readChunks(chunks: Iterable<Uint8Array>): Value {
  const reader = new EdnReader(new TextSource(chunks, 'h'))
  return reader.element(() => reader.value())
}
