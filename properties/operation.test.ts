import { describe, expect, it } from 'vitest'
import { HistoryError } from '../core/history-error.ts'
import type { Reading } from '../core/history-options.ts'
import type { Value } from '../core/value.ts'
import type { HistoryEvent } from './history.ts'
import { operationsOf } from './operation.ts'
import type { Spec } from './spec.ts'
import {
  bank,
  casRegister,
  counter,
  deque,
  fencedLock,
  growOnlySet,
  keyValue,
  log,
  minPriorityQueue,
  multiRegister,
  queue,
  register,
  set,
  stack,
} from './specs/index.ts'

type Row = readonly [process: number, type: HistoryEvent['type'], f: string, value?: Value]

function events(...rows: readonly Row[]): HistoryEvent[] {
  return rows.map(([process, type, f, value = null], index) => ({ index, process, type, f, value, time: 1000 * index }))
}

function read(rows: readonly Row[], reading?: Reading, spec: unknown = casRegister): string[] {
  return operationsOf(events(...rows), spec as Spec, reading).map(
    ({ id, f, output, completion, call, return: end }) => `${id} ${f} ${JSON.stringify(output)} ${completion} ${call}-${end}`,
  )
}

describe('operationsOf', () => {
  it("returns each operation's argument, result, interval and timestamps", () => {
    const [operation] = operationsOf(events([3, 'invoke', 'cas', [1, 2]], [3, 'ok', 'cas', true]), casRegister as unknown as Spec)
    expect(operation).toEqual({
      id: 0,
      process: 3,
      key: undefined,
      f: 'cas',
      input: [1, 2],
      output: true,
      completion: 'ok',
      call: 0,
      return: 1,
      callTime: 0,
      returnTime: 1000,
    })
  })

  it('gives crashed and pending operations an infinite return', () => {
    expect(
      read([
        [0, 'invoke', 'write', 1],
        [1, 'invoke', 'write', 2],
        [0, 'info', 'write', 1],
      ]),
    ).toEqual(['0 write undefined info 0-Infinity', '1 write undefined info 1-Infinity'])
  })

  it('omits crashed and pending observers', () => {
    expect(
      read([
        [0, 'invoke', 'read'],
        [1, 'invoke', 'read'],
        [1, 'info', 'read'],
      ]),
    ).toEqual([])
  })

  it.each<[string, Reading, string[]]>([
    ['had no effect by default', {}, []],
    ['are all observed if fail is observed', { fail: 'observed' }, ['0 cas undefined fail 0-1', '1 write undefined fail 2-3']],
    ['are observed for the listed operations only', { fail: { cas: 'observed' } }, ['0 cas undefined fail 0-1']],
  ])('interprets failed operations: they %s', (_, reading, expected) => {
    expect(
      read(
        [
          [0, 'invoke', 'cas', [1, 2]],
          [0, 'fail', 'cas', [1, 2]],
          [0, 'invoke', 'write', 1],
          [0, 'fail', 'write', 1],
        ],
        reading,
      ),
    ).toEqual(expected)
  })

  it('omits a failure with a keyword reason, even if failures are observed', () => {
    expect(
      read(
        [
          [0, 'invoke', 'cas', [1, 2]],
          [0, 'fail', 'cas', ':timed-out'],
        ],
        { fail: 'observed' },
      ),
    ).toEqual([])
  })

  it('omits a read of null only if nil is unknown', () => {
    const rows: Row[] = [
      [0, 'invoke', 'read'],
      [0, 'ok', 'read', null],
    ]
    expect(read(rows)).toEqual(['0 read null ok 0-1'])
    expect(read(rows, { nil: 'unknown' })).toEqual([])
    // A dequeue is retained, because it changes the queue whatever it returned.
    expect(
      read(
        [
          [0, 'invoke', 'dequeue'],
          [0, 'ok', 'dequeue', null],
        ],
        { nil: 'unknown' },
        queue,
      ),
    ).toEqual(['0 dequeue null ok 0-1'])
  })

  it.each<[Spec, string, Value]>(
    [
      [register, 'write', 5],
      [casRegister, 'cas', [0, 5]],
      [multiRegister, 'txn', [['write', 'x', 5]]],
      [keyValue, 'put', 5],
      [counter, 'add', 5],
      [growOnlySet, 'add', 5],
      [queue, 'enqueue', 5],
      [stack, 'push', 5],
      [deque, 'push-front', 5],
      [minPriorityQueue, 'insert', 5],
      [fencedLock, 'use', 5],
    ].map(([spec, f, value]) => [spec as Spec, f as string, value as Value]),
  )('takes the argument from the completion if $1 of $0.name is invoked with nil', (spec, f, value) => {
    const inputs = (type: 'ok' | 'info', end: Value, reading: Reading = { nil: 'unknown' }) =>
      operationsOf(events([0, 'invoke', f], [0, type, f, end]), spec, reading).map(({ input }) => input)
    expect(inputs('ok', value)).toEqual([value])
    expect(inputs('info', value)).toEqual([value])
    expect(inputs('info', ':timed-out')).toEqual([null])
    // If nil is a value, the completion's value is not taken as the argument.
    const withNull = (): Value[] => inputs('ok', value, { nil: 'value' })
    if (['cas', 'txn', 'insert', 'use'].includes(f)) expect(withNull).toThrow(`${f} takes`)
    else expect(withNull()).toEqual([null])
  })

  it.each<[Spec, string, Value]>(
    [
      [counter, 'increment', 5],
      [set, 'insert', true],
      [queue, 'dequeue', 5],
      [fencedLock, 'acquire', 5],
      [log, 'append', 5],
      [bank, 'read', { a: 5 }],
    ].map(([spec, f, value]) => [spec as Spec, f as string, value as Value]),
  )('keeps the completion as the result if $1 of $0.name is invoked with nil', (spec, f, value) => {
    const [operation] = operationsOf(events([0, 'invoke', f], [0, 'ok', f, value]), spec, { nil: 'unknown' })
    expect(operation).toMatchObject({ input: null, output: value })
  })

  it('drops reads of unwritten values and renumbers the rest if neverWritten is ignored', () => {
    const rows: Row[] = [
      [0, 'invoke', 'read'],
      [0, 'ok', 'read', 9],
      [0, 'invoke', 'write', 1],
      [0, 'ok', 'write', 1],
      [0, 'invoke', 'read'],
      [0, 'ok', 'read', 1],
      [0, 'invoke', 'cas', [7, 8]],
      [0, 'ok', 'cas', [7, 8]],
      [0, 'invoke', 'read'],
      [0, 'ok', 'read', 8],
      [0, 'invoke', 'read'],
      [0, 'ok', 'read', null],
    ]
    const kept = read(rows, { neverWritten: 'ignored' })
    expect(kept).toEqual([
      // A synthetic write of the 7 that the compare-and-set read.
      '0 write undefined info -1-Infinity',
      ...['1 write 1 ok 2-3', '2 read 1 ok 4-5', '3 cas [7,8] ok 6-7', '4 read 8 ok 8-9', '5 read null ok 10-11'],
    ])
    expect(read(rows, { neverWritten: 'ignored', initial: 9 })).toContain('1 read 9 ok 0-1')
    expect(() => read([], { neverWritten: 'ignored' }, queue)).toThrow('reads of never-written values cannot be ignored in a queue')
  })

  it.each<[string, Row[]]>([
    ['event 0: cas-register: unknown operation "wriet"; did you mean "write"?', [[0, 'invoke', 'wriet', 1]]],
    ['event 0: cas-register: unknown operation "enqueue"; expected one of read, write, cas', [[0, 'invoke', 'enqueue', 1]]],
    ['event 0: cas-register: unknown operation "toString"', [[0, 'invoke', 'toString', 1]]],
    ['event 0: process 0 completes read', [[0, 'ok', 'read', 1]]],
    [
      'event 1: process 0 invokes read while its read is still pending',
      [
        [0, 'invoke', 'read'],
        [0, 'invoke', 'read'],
      ],
    ],
    [
      'event 2: process 0 completes write',
      [
        [0, 'invoke', 'write', 1],
        [0, 'info', 'write'],
        [0, 'ok', 'write'],
      ],
    ],
  ])('rejects a malformed history: %s', (message, rows) => {
    expect(() => read(rows)).toThrow(HistoryError)
    expect(() => read(rows)).toThrow(message)
  })
})
