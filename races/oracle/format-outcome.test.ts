import { describe, expect, it } from 'vitest'
import type { Json } from '../../core/json.ts'
import { formatDifference } from './format-outcome.ts'
import { type RaceOutcome, thrownKey, unorderedKey } from './outcome.ts'
import { RaceOutcomePattern } from './outcome-pattern.ts'

/** The results of the calls `a` and `b`, and the data under any other name. */
type Parts = Record<string, Json>

const table = (...rows: Json[]): Json => ({ [unorderedKey]: rows })
/** Makes a value too long to show whole. */
const padding = { x: 'x'.repeat(170), y: 'y'.repeat(170) }
const [token, otherToken] = ['0c1d2e3f', '9a8b7c6d']

/** Replaces each `$1` and `$2` with a token that differs between runs. */
function createOutcome(parts: Parts, tokens = [token, otherToken]): RaceOutcome {
  const { a = null, b = null, ...state } = JSON.parse(JSON.stringify(parts).replace(/\$(\d)/g, (_, n) => String(tokens[n - 1])))
  return { results: { a, b }, state, clock: { firstMs: 0, lastMs: 0, virtualMs: 0 } }
}

/** Returns a line for the outcome, followed by one for each serial outcome. */
function format(actual: Parts, ...serial: Parts[]): string[] {
  const patterns = serial.map((parts) => {
    const varied = createOutcome(parts, ['aaaa1111', 'bbbb2222'])
    return new RaceOutcomePattern(varied, [createOutcome(parts, ['cccc3333', 'dddd4444']), varied])
  })
  const difference = formatDifference(createOutcome(actual), patterns)
  return [difference.actual, ...difference.expected].map((parts) => parts.join('; '))
}

describe('formatDifference', () => {
  it('shows the differing member of a long result also in the order that agrees, and marks the omitted ones', () => {
    const low = { ...padding, balance: 1 }
    const high = { ...padding, balance: 2 }
    expect(format({ a: high, b: high }, { a: low, b: high }, { a: high, b: low })).toEqual([
      'a = { balance: 2, … }; b = { balance: 2, … }',
      'a = { balance: 1, … }; b = { balance: 2, … }',
      'a = { balance: 2, … }; b = { balance: 1, … }',
    ])
  })

  const numbers = (count: number, ...more: Json[]) => table(...Array(count).keys(), ...more)

  it.each<[string, Parts[], string[]]>([
    [
      'only the parts that differ',
      [
        { a: 1, b: 2, k: 1, l: 1 },
        { a: 1, b: 3, k: 1, l: 2 },
      ],
      ['b = 2; l = 1', 'b = 3; l = 2'],
    ],
    [
      'the parts that differ from any order',
      [
        { a: 1, b: 1 },
        { a: 1, b: 2 },
        { a: 2, b: 1 },
      ],
      ['a = 1; b = 1', 'a = 1; b = 2', 'a = 2; b = 1'],
    ],
    ['an error, and a missing result', [{ a: { [thrownKey]: 'late' } }, {}], ['a throws "late"', 'a = null']],
    [
      'a short result whole',
      [{ a: { n: 1, m: table(1) } }, { a: { n: 2, m: table(1) } }],
      ['a = { n: 1, m: [ 1 ] }', 'a = { n: 2, m: [ 1 ] }'],
    ],
    [
      'the parts whose references differ for one order',
      [
        { a: '$1', k: '$2', l: 1 },
        { a: '$1', k: '$1', l: 1 },
        { a: '$1', k: 0, l: 1 },
      ],
      [`a = '${token}'; k = '${otherToken}'`, "a = 'aaaa1111'; k = 'aaaa1111'", "a = 'aaaa1111'; k = 0"],
    ],
    ['data that only one side has changed', [{ k: 1 }, { l: 1 }], ['k = 1; l as after setup', 'l = 1; k as after setup']],
    [
      'a missing key with a generated name',
      [{}, { 'k:$1': 1 }, { 'k:$1': 1, 'l:$2': 1 }],
      ['no such data', 'k:aaaa1111 = 1', 'k:aaaa1111 = 1; l:bbbb2222 = 1'],
    ],
    [
      'the differing fields of a long result, with its ID',
      [{ a: { id: 1, _id: 2, idle: 3, paid: 4, n: 1, ...padding } }, { a: { id: 1, _id: 2, idle: 3, paid: 4, n: 2, ...padding } }],
      ['a = { id: 1, _id: 2, n: 1, … }', 'a = { id: 1, _id: 2, n: 2, … }'],
    ],
    [
      'the nested fields of long data, without generated ones',
      [{ k: { t: '$1', o: { t: '$2', n: 1, m: 0 }, ...padding } }, { k: { t: '$1', o: { t: '$2', n: 2, m: 0 }, ...padding } }],
      ['k = { o: { n: 1, … }, … }', 'k = { o: { n: 2, … }, … }'],
    ],
    [
      'a generated field that is null on one side',
      [{ k: { t: null, ...padding } }, { k: { t: '$1', ...padding } }],
      ['k = { t: null, … }', "k = { t: 'aaaa1111', … }"],
    ],
    [
      'a field that differs from only one order',
      [{ k: { n: 1, m: 1, ...padding } }, { k: { n: 2, m: 1, ...padding } }, { k: { n: 1, m: 2, ...padding } }],
      ['k = { n: 1, m: 1, … }', 'k = { n: 2, … }', 'k = { m: 2, … }'],
    ],
    [
      'an object in place of a number',
      [{ k: { o: { n: 1 }, ...padding } }, { k: { o: 1, ...padding } }],
      ['k = { o: { n: 1 }, … }', 'k = { o: 1, … }'],
    ],
    [
      'the new elements of a list in long data',
      [{ k: { l: [1, 2], m: [3], ...padding } }, { k: { l: [1, 4], m: [3], ...padding } }],
      ['k = { l: [ 2 ], … }', 'k = { l: [ 4 ], … }'],
    ],
    [
      'a whole list that only lacks an element',
      [{ k: { l: [1, 2], ...padding } }, { k: { l: [1, 2, 3], ...padding } }],
      ['k = { l: [ 1, 2 ], … }', 'k = { l: [ 3 ], … }'],
    ],
    [
      'a list in place of a number',
      [{ k: { l: [1], ...padding } }, { k: { l: 1, ...padding } }],
      ['k = { l: [ 1 ], … }', 'k = { l: 1, … }'],
    ],
    [
      'the number of rows if no order has it',
      [{ t: table({ n: 1 }, { n: 1 }) }, { t: table({ n: 1 }) }, { t: table() }],
      ['t = [ { n: 1 }, { n: 1 } ] (2 rows instead of 0 or 1)', 't = [ { n: 1 } ]', 't = []'],
    ],
    ['five rows whole', [{ t: numbers(4, 8) }, { t: numbers(4, 9) }], ['t = [ 0, 1, 2, 3, 8 ]', 't = [ 0, 1, 2, 3, 9 ]']],
    [
      'only the differing rows of six',
      [{ t: numbers(5, 8) }, { u: 0, t: numbers(6) }],
      ['t = [ 8, … ] (6 rows); u as after setup', 'u = 0; t = [ 5, … ] (6 rows)'],
    ],
    [
      'no rows of a table that only lacks one',
      [{ t: numbers(6) }, { t: numbers(7) }],
      ['t = [ … ] (6 rows instead of 7)', 't = [ 6, … ] (7 rows)'],
    ],
    ['all rows of a table that the other side has not changed', [{ t: numbers(6) }, {}], ['t = [ 0, 1, 2, 3, 4, 5 ]', 't as after setup']],
    [
      'an array whole if only its order differs',
      [{ t: [1, 2, 3, 4, 5, 6] }, { t: [2, 1, 3, 4, 5, 6] }],
      ['t = [ 1, 2, 3, 4, 5, 6 ]', 't = [ 2, 1, 3, 4, 5, 6 ]'],
    ],
    [
      'the differing elements of a long array',
      [{ t: [1, 2, 3, 4, 5, 6] }, { t: [1, 2, 3, 4, 5, 7] }],
      ['t = [ 6, … ] (6 rows)', 't = [ 7, … ] (6 rows)'],
    ],
    [
      'short rows whole, although their table is long',
      [{ t: numbers(5, padding, { n: 1, m: 0 }) }, { t: numbers(5, padding, { n: 2, m: 0 }) }],
      ['t = [ { n: 1, m: 0 }, … ] (7 rows)', 't = [ { n: 2, m: 0 }, … ] (7 rows)'],
    ],
    [
      'the columns in which a wide row differs from the closest',
      [
        { t: table({ id: 1, n: 0, m: 0 }, { id: 2, n: 1, m: 5, ...padding }) },
        { t: table({ id: 1, n: 0, m: 0 }, { id: 2, n: 2, m: 5, ...padding }) },
      ],
      ['t = [ { id: 2, n: 1, … }, … ] (2 rows)', 't = [ { id: 2, n: 2, … }, … ] (2 rows)'],
    ],
    [
      'some fixed columns of a wide row that occurs twice',
      [
        { t: table(...['$1', '$2'].map((t) => ({ t, c: 1, d: 2, e: 3, f: 4, ...padding }))) },
        { t: table({ t: '$1', c: 1, d: 2, e: 3, f: 4, ...padding }) },
      ],
      ['t = [ { c: 1, d: 2, e: 3, f: 4, … }, … ] (2 rows instead of 1)', 't = [ … ] (1 row)'],
    ],
    [
      'only the number of effects if that differs',
      [{ 'effect m': table({ key: 1 }, { key: 2 }) }, { 'effect m': table({ key: 3 }) }, {}],
      ['effect m sent 2 times', 'effect m sent 1 time', 'effect m sent 0 times'],
    ],
    [
      'only the differing fields of the differing effects',
      [{ 'effect m': table({ id: 1, n: 1 }, { id: 2, n: 0 }) }, { 'effect m': table({ id: 1, n: 2 }, { id: 2, n: 0 }) }],
      ['effect m sent 2 times with [ { n: 1 } ]', 'effect m sent 2 times with [ { n: 2 } ]'],
    ],
    [
      'no payload of effects that equal those of one order',
      [{ a: 1, 'effect m': table('secret') }, { a: 2, 'effect m': table('secret') }, { a: 1 }],
      ['a = 1; effect m sent 1 time', 'a = 2; effect m sent 1 time', 'a = 1; effect m sent 0 times'],
    ],
    [
      'an effect that differs from one of two orders',
      [
        { a: 1, 'effect m': table(1) },
        { a: 2, 'effect m': table(1) },
        { a: 1, 'effect m': table(2) },
      ],
      ['a = 1; effect m sent 1 time with [ 1 ]', 'a = 2; effect m sent 1 time', 'a = 1; effect m sent 1 time with [ 2 ]'],
    ],
    [
      'an object that has a further member',
      [{ k: { o: { n: 1, m: 1 }, ...padding } }, { k: { o: { n: 1 }, ...padding } }],
      ['k = { o: { m: 1, … }, … }', 'k = { o: { n: 1 }, … }'],
    ],
    ['all rows of a table that was a number', [{ t: numbers(6) }, { t: 1 }], ['t = [ 0, 1, 2, 3, 4, 5 ]', 't = 1']],
    ['all rows of a table that has become a number', [{ t: 1 }, { t: numbers(6) }], ['t = 1', 't = [ 0, 1, 2, 3, 4, 5 ]']],
  ])('shows %s', (_, [actual = {}, ...serial], expected) => {
    expect(format(actual, ...serial)).toEqual(expected)
  })

  it('shows the generated fields of a long value if only references differ', () => {
    expect(format({ k: { s: '$1', t: '$2', ...padding } }, { k: { s: '$1', t: '$1', ...padding } })[0]).toBe(
      `k = { s: '${token}', t: '${otherToken}', … }`,
    )
  })

  it('shows a value of 320 characters whole, and clips a long error', () => {
    const formatWidth = (width: number) => {
      const text = { x: 'x'.repeat(150), y: 'y'.repeat(width - 172) }
      return format({ k: { n: 1, ...text } }, { k: { n: 2, ...text } })[0]
    }
    expect([formatWidth(320)?.length, formatWidth(321)]).toEqual(['k = '.length + 320, 'k = { n: 1, … }'])
    expect(format({ a: { [thrownKey]: 'x'.repeat(5000) } }, {})[0]?.length).toBeLessThan(1100)
  })

  it('names the data that differs on either side', () => {
    const serial = createOutcome({ a: 1, k: 1, l: 1 })
    expect(formatDifference(createOutcome({ k: 1, m: 1 }), [new RaceOutcomePattern(serial, [serial])]).names).toEqual(['l', 'm'])
  })
})
