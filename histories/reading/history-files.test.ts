/** Tests missing values, event order and time units, each of which can reverse a verdict. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { lease, mutex, queue, type Spec } from '../../properties/index.ts'
import { acceptUnread, errorOf, readText, summarizeEvents } from '../testing/read-text.ts'
import { type VerifyFileOptions, verifyFile } from '../verdicts/verify-file.ts'
import { verifyTransactionsFile } from '../verdicts/verify-transactions.ts'
import { verifyWorkloadFile } from '../verdicts/verify-workload.ts'
import { readTransactionsFile } from './read-transactions.ts'

const folder = mkdtempSync(join(tmpdir(), 'history-files-'))
afterAll(() => rmSync(folder, { recursive: true }))

function saveFile(text: string, file = 'h'): { path: string; file: string } {
  const path = join(folder, file)
  writeFileSync(path, text)
  return { path, file }
}

/** Returns the verdict with the number of operations, or the error message. */
function verdictOf(text: string, options: VerifyFileOptions = {}): string {
  let verdict = ''
  const error = errorOf(() => {
    const { path, file } = saveFile(text)
    const [result] = verifyFile(path, { file, ...acceptUnread(options) }).results
    verdict = `${result?.verdict} of ${result?.operations}`
  })
  return verdict === '' ? error : verdict
}

type Row = readonly [process: number | string | undefined, type: string, f: string, value?: unknown, time?: number]

/** Formats rows as JSON lines, omitting undefined fields. */
function lines(...rows: readonly Row[]): string {
  return rows.map(([process, type, f, value, time]) => `${JSON.stringify({ process, type, f, value, time })}\n`).join('')
}

const edn = (...rows: readonly string[]): string => rows.map((row) => `{:process ${row}}\n`).join('')

describe('a missing value', () => {
  const written: Row[] = [
    [0, 'invoke', 'write', 5],
    [0, 'ok', 'write'],
  ]

  it.each([
    ['a read', lines(...written, [1, 'invoke', 'read'], [1, 'ok', 'read']), {}, 'h:4:1: found a completed read without a value'],
    [
      'a dequeue',
      lines([0, 'invoke', 'dequeue'], [0, 'ok', 'dequeue']),
      { spec: queue as unknown as Spec },
      'h:2:1: found a completed dequeue without a value',
    ],
    ['a write that is open', lines([0, 'invoke', 'write'], [1, 'invoke', 'read']), {}, 'h:1:1: found a write without a value'],
    ['a write that crashed', lines([0, 'invoke', 'write'], [0, 'info', 'write']), {}, 'h:1:1: found a write without a value'],
    [
      'a read whose result has another name',
      lines(...written, [1, 'invoke', 'read', null], [1, 'ok', 'read', null]).replace(/null}\n$/, 'null,"result":9}'),
      {},
      'h:4:1: found a completed read without a value; rename result to value',
    ],
  ] as const)('of %s is an error, with and without streaming', (_, text, options, message) => {
    for (const stream of [false, true]) expect(verdictOf(text, { ...options, stream })).toContain(message)
  })

  it('is accepted if the operation needs none', () => {
    expect(verdictOf(lines(...written))).toBe('holds of 1')
    const locked = lines([0, 'invoke', 'acquire'], [0, 'ok', 'acquire'], [0, 'invoke', 'release'], [0, 'ok', 'release'])
    expect(verdictOf(locked, { spec: mutex as unknown as Spec })).toBe('holds of 2')
  })

  it('is an error in a workload too', () => {
    const { path } = saveFile(lines([0, 'invoke', 'add', 1], [0, 'ok', 'add', 1], [0, 'invoke', 'read'], [0, 'ok', 'read']))
    expect(errorOf(() => verifyWorkloadFile(path, { file: 'h', model: 'set' }))).toContain('h:4:1: found a completed read without a value')
  })
})

describe('an argument that appears only in the completion', () => {
  it.each([false, true])('is used as the input of the operation; streamed: %s', (stream) => {
    const read = (value: number): string => edn('1 :type :invoke :f :read', `1 :type :ok :f :read :value ${value}`)
    const write = edn('0 :type :invoke :f :write :value nil', '0 :type :ok :f :write :value 7')
    expect(verdictOf(write + read(7), { stream })).toBe('holds of 2')
    expect(verdictOf(write + read(8), { stream })).toBe('violated of 2')
    expect(verdictOf(write.replace(':value nil', '') + read(7), { stream })).toBe('holds of 2')
    // An info completion can supply the argument too.
    expect(verdictOf(write.replace(':ok', ':info') + read(7), { stream })).toBe('holds of 2')
  })
})

describe('a workload argument that appears only in the completion', () => {
  it('is used as the input of the operation', () => {
    const text = lines([0, 'invoke', 'add', null], [0, 'ok', 'add', 7], [0, 'invoke', 'read', null], [0, 'ok', 'read', [7]])
    expect(verifyWorkloadFile(saveFile(text).path).decision.verdict).toBe('holds')
    expect(verifyWorkloadFile(saveFile(text.replace('[7]', '[8]')).path).decision.verdict).toBe('violated')
  })
})

describe('a field under another name', () => {
  it.each([
    ['{"process":0,"type":"invoke","f":"write","val":1}', 'the field val, but no value; rename it to value'],
    ['{"client":0,"type":"invoke","f":"write","value":1}', 'the field client, but no process; rename it to process'],
    ['{"process":0,"event":"invoke","f":"write","value":1}', 'the field event, but no type; rename it to type'],
    ['{"process":0,"type":"invoke","operation":"write","value":1}', 'the field operation, but no f; rename it to f'],
    ['{"Process":0,"Type":"invoke","F":"write","Value":1}', 'the field Type, but no type; rename it to type'],
    ['{"process":0,"type":"invoke","f":"write","vlaue":1}', 'the field vlaue, but no value; rename it to value'],
    ['{:process 0, :type :invoke, :f :write, :arg 1}', 'the field arg, but no value; rename it to value'],
    [
      '{"process":0,"type":"invoke","f":"write","value":1,"k":"x"}\n{"process":1,"type":"invoke","f":"write","value":1,"k":"y"}',
      'the field k, but no key; rename it to key',
    ],
    [
      '{"counterpoint":"history","version":1,"events":[{"process":0,"type":"invoke","f":"write","val":1}]}',
      'the field val, but no value; rename it to value',
    ],
  ])('is rejected with both names: %s', (text, message) => {
    expect(errorOf(() => readText(text))).toMatch(/^history-syntax h:\d:\d+: found /)
    expect(errorOf(() => readText(text))).toContain(message)
  })

  it('is ignored if the standard field is present or not needed', () => {
    const text = '{"process":0,"type":"invoke","f":"write","value":1,"val":2,"client":"a","op":"x","k":"x","ts":"noon","result":null}\n'
    expect(summarizeEvents(readText(text + text.replace('invoke', 'ok')).history)).toEqual(['0 invoke write 1', '0 ok write 1'])
  })
})

describe('the order of events', () => {
  // The writer's and the reader's events, as they would appear in separate files.
  const writer: Row[] = [
    ['a', 'invoke', 'write', 1, 100],
    ['a', 'ok', 'write', 1, 200],
    ['a', 'invoke', 'write', 2, 500],
    ['a', 'ok', 'write', 2, 600],
  ]
  const reader = (value: number, from: number): Row[] => [
    ['b', 'invoke', 'read', null, from],
    ['b', 'ok', 'read', value, from + 50],
  ]

  it("follows the times, however the clients' files were concatenated", () => {
    for (const [value, from, verdict] of [
      [1, 300, 'holds of 3'],
      [1, 700, 'violated of 3'],
      [2, 300, 'violated of 3'],
      [2, 700, 'holds of 3'],
    ] as const) {
      expect(verdictOf(lines(...writer, ...reader(value, from)))).toBe(verdict)
      expect(verdictOf(lines(...reader(value, from), ...writer))).toBe(verdict)
    }
  })

  it('follows increasing indexes, unless the times contradict them and change the verdict', () => {
    const text = lines(...writer, ...reader(1, 300))
    const numbered = (numberOf: (i: number) => number): string =>
      text
        .trimEnd()
        .split('\n')
        .map((line, i) => `${line.slice(0, -1)},"index":${numberOf(i)}}`)
        .join('\n')
    expect(verdictOf(numbered((i) => 2 * i))).toContain('the field index or the field time')
    expect(verdictOf(numbered((i) => 2 * i).replace(/"time":\d+,/g, ''))).toBe('violated of 3')
    expect(verdictOf(numbered((i) => i % 4))).toBe('holds of 3')
    const timeless = numbered((i) => i % 4).replace(/"time":\d+,/g, '')
    expect(verdictOf(timeless)).toContain(
      'h:5:1: found an out-of-order event, and the events cannot be sorted because the event on line 1 has no time',
    )
  })

  it("puts calls before returns at equal times, as far as each process's order allows", () => {
    const text = lines(
      ['a', 'invoke', 'write', 1, 10],
      ['a', 'ok', 'write', 1, 20],
      ['a', 'invoke', 'write', 2, 20],
      ['a', 'ok', 'write', 2, 30],
      ['b', 'invoke', 'read', null, 20],
      ['b', 'ok', 'read', 1, 30],
    )
    expect(summarizeEvents(readText(text).history).map((event) => event.replace(/ (write|read).* at/, ''))).toEqual([
      'a invoke 0',
      'b invoke 10',
      'a ok 10',
      'a invoke 10',
      'a ok 20',
      'b ok 20',
    ])
  })

  it('may be any order of equal times that explains the history', () => {
    const overwriting = (end: number): Row[] => [
      ['a', 'invoke', 'write', 1, 0],
      ['a', 'ok', 'write', 1, 1],
      ['a', 'invoke', 'write', 2, 2],
      ['a', 'ok', 'write', 2, end],
      ['a', 'invoke', 'write', 3, end],
      ['a', 'ok', 'write', 3, 9],
    ]
    const reading: Row[] = [
      ['b', 'invoke', 'read', null, 3],
      ['b', 'ok', 'read', 1, 5],
      ['b', 'invoke', 'read', null, 5],
      ['b', 'ok', 'read', 1, 8],
    ]
    expect(verdictOf(lines(...overwriting(5), ...reading))).toBe('holds of 5')
    expect(verdictOf(lines(...overwriting(4), ...reading))).toBe('violated of 5')
    expect(verdictOf(lines(...overwriting(6), ...reading))).toBe('holds of 5')
  })

  it('treats equal times as concurrent in transactions and workloads too', () => {
    const late = (f: string, written: unknown, read: unknown, ms: number): string =>
      lines(
        ['a', 'invoke', f === 'txn' ? f : 'add', written, 1],
        ['a', 'ok', f === 'txn' ? f : 'add', written, 5],
        ['b', 'invoke', f, read, 3],
        ['b', 'ok', f, read, 5],
        ['b', 'invoke', f, read, ms],
        ['b', 'ok', f, read, 7],
      )
    const strict = (ms: number): unknown => {
      const { path } = saveFile(late('txn', [['w', 'x', 1]], [['r', 'x', null]], ms))
      return verifyTransactionsFile(path, { levels: ['strict-serializable'] }).result.levels[0]?.verdict
    }
    expect([strict(5), strict(6)]).toEqual(['holds', 'violated'])
    const counted = (ms: number): unknown =>
      verifyWorkloadFile(saveFile(late('read', 1, 0, ms)).path, { model: 'counter' }).decision.verdict
    expect([counted(5), counted(6)]).toEqual(['holds', 'violated'])
  })

  it('is an error if unsorted events lack a time or have it under another name', () => {
    const rows = [...writer, ...reader(1, 300)]
    const partly = lines(...rows.map((row, i): Row => (i === 2 ? [row[0], row[1], row[2], row[3]] : row)))
    expect(verdictOf(partly)).toContain(
      'h:5:1: found an out-of-order event, and the events cannot be sorted because the event on line 3 has no time',
    )
    expect(verdictOf(lines(...rows).replaceAll('"time"', '"ts"'))).toContain(
      'h:5:1: found events that are not sorted by ts and have no time field',
    )
    expect(verdictOf(lines(...writer, ...reader(1, 700)).replaceAll('"time"', '"ts"'))).toBe('violated of 3')
  })

  it('must be chronological in a streamed file', () => {
    expect(verdictOf(lines(...writer, ...reader(1, 300)), { stream: true })).toContain(
      'h:5:1: found an out-of-order event, and a streamed file cannot be sorted',
    )
  })

  it('follows the times for transactions too', () => {
    const { path } = saveFile(
      lines(
        ['a', 'invoke', 'txn', [['r', 'x', null]], 500],
        ['a', 'ok', 'txn', [['r', 'x', 1]], 600],
        ['b', 'invoke', 'txn', [['w', 'x', 1]], 100],
        ['b', 'ok', 'txn', [['w', 'x', 1]], 200],
      ),
    )
    expect([...readTransactionsFile(path).table.began]).toEqual([0, 2])
    expect(verifyTransactionsFile(path, { levels: ['strict-serializable'] }).result.levels[0]?.verdict).toBe('holds')
  })

  describe('in merged files', () => {
    const merged = (first: string, ...others: string[]): string =>
      verdictOf(first, { merge: others.map((text, i) => saveFile(text, `other ${i}`)) })

    it('follows the times', () => {
      expect(merged(lines(...writer), lines(...reader(1, 300)))).toBe('holds of 3')
      expect(merged(lines(...reader(1, 700)), lines(...writer))).toBe('violated of 3')
      // Times beyond 2^53.
      const late = (rows: readonly Row[]): string => lines(...rows).replace(/"time":(\d+)/g, '"time":1700000000000000$1')
      expect(merged(late(writer), late(reader(1, 300)))).toBe('holds of 3')
      expect(merged(late(writer), late(reader(1, 700)))).toBe('violated of 3')
    })

    it('treats a file without processes as one client', () => {
      const nameless = (rows: readonly Row[]): string => lines(...rows.map(([, ...row]): Row => [undefined, ...row]))
      expect(merged(nameless(writer), nameless(reader(1, 700)))).toBe('violated of 3')
    })

    it('splits tuples in all files if any file has them', () => {
      const write = lines([0, 'invoke', 'write', ['x', 1], 1], [0, 'ok', 'write', ['x', 1], 2])
      const read = lines([1, 'invoke', 'read', ['x', null], 3], [1, 'ok', 'read', ['x', 1], 4])
      expect(merged(write, read)).toBe('holds of 2')
    })

    it.each([
      ['the same process', lines(...writer), 'other 0: process a also occurs in h'],
      ['no times', lines(['c', 'invoke', 'read', null]), 'other 0:1:1: found an event without a time; add a time to every event'],
      ['other names for times', lines(...reader(1, 300)).replaceAll('"time"', '"ts"'), 'found an event without a time; rename ts to time'],
      ['another format', edn('1 :type :invoke :f :read :time 5'), 'other 0: its format is jepsen-edn, but h is jepsen-json'],
    ])('is rejected with %s', (_, text, message) => {
      expect(merged(lines(...writer), text)).toContain(message)
    })

    it('cannot be streamed', () => {
      expect(verdictOf(lines(...writer), { stream: true, merge: [saveFile(lines(...reader(1, 300)), 'other')] })).toContain(
        'option merged files cannot be streamed',
      )
    })
  })
})

describe('events without processes', () => {
  const held = lines([undefined, 'invoke', 'acquire', null], [undefined, 'ok', 'acquire', null])

  it('are treated as one client, and the result reports it', () => {
    const { path } = saveFile(held.replaceAll('acquire', 'write'))
    expect(verifyFile(path, { accept: ['unread-updates'] })).toMatchObject({ isOneClient: true, results: [{ verdict: 'holds' }] })
  })

  it('are rejected if the specification depends on processes', () => {
    expect(verdictOf(held, { spec: mutex as unknown as Spec })).toContain('h: the events have no process, which checking a mutex requires')
  })
})

describe('the time unit', () => {
  /** A read returns 1 three seconds after it was overwritten. Each operation takes 4 ms. */
  const stale = (start: number, unit: number): string =>
    lines(
      ...(
        [
          [0, 'invoke', 'write', 1, 0],
          [0, 'ok', 'write', 1, 4],
          [0, 'invoke', 'write', 2, 8],
          [0, 'ok', 'write', 2, 12],
          [1, 'invoke', 'read', null, 3012],
          [1, 'ok', 'read', 1, 3016],
        ] as const
      ).map(([process, type, f, value, ms]): Row => [process, type, f, value, start + ms * unit]),
    )
  const within = (seconds: number): VerifyFileOptions => ({ levels: ['bounded-staleness'], deltaNs: seconds * 1e9 })
  const dated = stale(1_766_000_000_000, 1).replace(/"time":(\d+)/g, (_, ms) => `"time":"${new Date(Number(ms)).toISOString()}"`)

  it.each([
    ['nanoseconds since the start', stale(0, 1e6), {}],
    ['milliseconds since 1970', stale(1_766_000_000_000, 1), {}],
    ['milliseconds since the start, as said', stale(0, 1), { timeUnit: 'ms' }],
    ['microseconds since 1970, as said', stale(1_766_000_000_000_000, 1000), { timeUnit: 'us' }],
    ['seconds since 1970', stale(1_766_000_000, 0.001), {}],
    ['dates', dated, {}],
    ['milliseconds since 1970, as texts', stale(1_766_000_000_000, 1).replace(/"time":(\d+)/g, '"time":"$1"'), {}],
    ['dates without a zone, which need no unit', dated.replaceAll('Z"', '"'), { timeUnit: 'ms' }],
  ] as const)('is determined for %s', (_, text, options) => {
    expect(verdictOf(text, { ...within(2.9), ...options })).toBe('violated of 3')
    expect(verdictOf(text, { ...within(3.1), ...options })).toBe('holds of 3')
  })

  it('preserves the nanoseconds and the zone of a date', () => {
    const times = (...given: string[]): unknown =>
      readText(
        given.map((time, process) => `${JSON.stringify({ process, type: 'invoke', f: 'read', value: null, time })}\n`).join(''),
      ).history.map(({ time }) => time)
    expect(times('2026-12-01T10:00:00.123456789Z', '2026-12-01 12:00:00,123456790+02:00', '2026-12-01T10:00:01z')).toEqual([
      0, 1, 876_543_211,
    ])
  })

  it('rejects dates mixed with numbers, and invalid dates', () => {
    const mixed = `${dated}${lines([2, 'invoke', 'read', null, 1_766_000_004_000])}`
    expect(verdictOf(mixed)).toContain('h:7:1: found the time 1766000004000, expected the same format as in earlier events')
    const expected = 'expected nanoseconds as a number, or a date such as'
    expect(verdictOf(dated.replace(/2025-[^"]+/, 'yesterday'))).toContain(`h:1:1: found the time yesterday, ${expected}`)
    expect(verdictOf(dated.replace('2025-12-', '2025-13-'))).toContain(expected)
  })

  it('makes duration-based levels inapplicable if it is ambiguous', () => {
    const text = stale(1_766_000_000_000_000, 1000)
    expect(verdictOf(text, within(2.9))).toBe('inapplicable of 3')
    expect(verdictOf(text)).toBe('violated of 3')
    const { path } = saveFile(text)
    expect(verifyFile(path, within(1)).results[0]?.decision).toMatchObject({ reason: expect.stringContaining('--time-unit us') })
  })

  it('makes bounded staleness inapplicable if there are no times', () => {
    expect(verdictOf(stale(0, 1).replace(/,"time":\d+/g, ''), within(1))).toBe('inapplicable of 3')
  })

  it('affects when a lease expires', () => {
    const text = lines(
      [0, 'invoke', 'acquire', 5000, 0],
      [0, 'ok', 'acquire', null, 2],
      [1, 'invoke', 'acquire', 5000, 4000],
      [1, 'ok', 'acquire', null, 4002],
    )
    expect(verdictOf(text, { spec: lease as unknown as Spec, timeUnit: 'ms' })).toBe('violated of 2')
    expect(verdictOf(text, { spec: lease as unknown as Spec, timeUnit: 's' })).toBe('holds of 2')
  })
})
