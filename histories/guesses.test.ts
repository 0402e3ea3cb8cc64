/** Every field of a history is used, known to be irrelevant, or reported, and no verdict rests on a guess. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { counter, defineSpec, isHistoryError, keyValue, log, register, type Spec, set, verify } from '../properties/index.ts'
import { acceptUnread, readText } from './testing/read-text.ts'
import { type VerifyFileOptions, verifyFile } from './verdicts/verify-file.ts'
import { verifyTransactionsFile } from './verdicts/verify-transactions.ts'
import { verifyWorkloadFile } from './verdicts/verify-workload.ts'

const folder = mkdtempSync(join(tmpdir(), 'guesses-'))
afterAll(() => rmSync(folder, { recursive: true }))

function save(text: string): string {
  const path = join(folder, 'h')
  writeFileSync(path, text)
  return path
}

/** The verdict, or the message of the rejection. Streaming must give the same. */
function verdictOf(text: string, options: VerifyFileOptions = {}): string {
  const [held, streamed] = [false, true].map((stream) => {
    try {
      return String(verifyFile(save(text), { file: 'h', stream, ...acceptUnread(options) }).results[0]?.verdict)
    } catch (error) {
      if (isHistoryError(error)) return error.message
      throw error
    }
  })
  expect(streamed).toBe(held)
  return held as string
}

function warningsOf(text: string, options: VerifyFileOptions = {}): readonly string[] {
  const { untested, warnings } = verifyFile(save(text), { file: 'h', ...options })
  return [...untested, ...warnings]
}

const jsonLines = (...records: readonly object[]): string => records.map((record) => `${JSON.stringify(record)}\n`).join('')

/** A sequential history in Jepsen's JSON; each operation has a process of its own. */
function events(...operations: readonly (readonly [f: string, input: unknown, completion: object, both?: object])[]): string {
  return jsonLines(
    ...operations.flatMap(([f, value, completion, both], process) => [
      { process, type: 'invoke', f, value, ...both },
      { process, type: 'ok', f, value, ...both, ...completion },
    ]),
  )
}

/** A sequential history in Porcupine's JSON, of one key. */
function porcupine(...operations: readonly (readonly [op: string | number, value: unknown, output: unknown])[]): string {
  return jsonLines(
    ...operations.map(([op, value, Output], i) => ({
      ClientId: i,
      Input: { op, key: 'k', value },
      Call: 10 * i,
      Output,
      Return: 10 * i + 5,
    })),
  )
}

const as = (spec: object): { spec: Spec } => ({ spec: spec as Spec })

describe('a field that reports the outcome', () => {
  it.each([{ error: 'boom' }, { status: 'timeout' }, { status: 500 }, { ok: false }, { timedOut: true }, { result: 'ERR_TIMEOUT' }])(
    'is rejected by name if it contradicts the type ok: %j',
    (fields) => {
      const [name] = Object.keys(fields)
      expect(verdictOf(events(['write', 1, fields]))).toContain(`h:2:1: the type is ok, but the field "${name}"`)
    },
  )

  it.each([{ error: null }, { error: '' }, { err: 0 }, { status: 'OK' }, { status: 200 }, { success: true }, { timeout: false }])(
    'is accepted without a warning if it agrees: %j',
    (fields) => {
      const text = events(['write', 1, fields], ['read', null, { value: 1, ...fields }])
      expect([verdictOf(text), warningsOf(text)]).toEqual(['holds', []])
    },
  )

  it('is checked in events that a program builds, and in transactions', () => {
    const call = { index: 0, process: 0, type: 'invoke', f: 'write', value: 1 } as const
    const completion = { ...call, index: 1, type: 'ok', error: 'timeout' } as const
    expect(() => verify([call, completion], register)).toThrow('event 1: the type is ok, but the field "error"')
    expect(() => verifyTransactionsFile(save(events(['txn', [['w', 'x', 1]], { committed: false }])))).toThrow('the field "committed"')
  })

  it('makes a read of null count, even if nil is unknown', () => {
    const lost = (fields: object): string =>
      verdictOf(events(['write', 1, {}], ['read', null, fields]), { reading: { nil: 'unknown' }, accept: ['no-reads'] })
    expect([lost({}), lost({ found: false }), lost({ value: '', error: 'ErrNoKey' })]).toEqual(['holds', 'violated', 'violated'])
    expect(lost({ value: 1, found: false })).toContain('its field found indicates a missing value')
  })

  it('rejects a failed read of a missing key only if the verdict depends on it', () => {
    const missing = ['read', null, { type: 'fail', error: 'not found' }] as const
    expect(verdictOf(events(missing, ['write', 1, {}]), { accept: ['no-reads'] })).toBe('holds')
    expect(verdictOf(events(['write', 1, {}], missing))).toMatch(/^h:4: the verdict depends on whether a read that failed with error: /)
  })

  it('rejects a failure after a timeout only if its write was seen', () => {
    const failed = (error: string, read: number): string =>
      verdictOf(events(['write', 1, {}], ['write', 2, { type: 'fail', error }], ['read', null, { value: read }]))
    expect([failed('timeout', 1), failed('timeout', 3), failed('connection refused', 2)]).toEqual(['holds', 'violated', 'violated'])
    expect(failed('timeout', 2)).toContain('use the type info for operations that time out')
  })

  it.each([
    [':connection-refused', 'holds'],
    ['[:no-leader "n1"]', 'holds'],
    [':precondition-failed', 'violated'],
    ['', 'violated'],
    [':e42', 'unknown'],
  ])('decides whether a failed cas in a log was observed: %s', (error, verdict) => {
    expect(verdictOf(`0\t:invoke\t:write\t1\n0\t:ok\t:write\t1\n1\t:invoke\t:cas\t[1 2]\n1\t:fail\t:cas\t[1 2]\t${error}\n`)).toBe(verdict)
  })

  it.each([{ Value: '', Err: 'ErrNoKey' }, { value: '', found: false }, { status: 404 }, null])(
    'of Porcupine reports a missing key: %j',
    (output) => {
      expect(verdictOf(porcupine(['get', '', output], ['put', 'a', null]))).toBe('holds')
      expect(verdictOf(porcupine(['put', 'a', null], ['get', '', output]))).toBe('violated')
    },
  )

  it('of Porcupine makes an operation indeterminate, which the scope says', () => {
    const text = porcupine(['put', 'a', { status: 'ok' }], ['put', 'b', { status: 'timeout' }], ['get', '', { value: 'a' }])
    expect([verdictOf(text), warningsOf(text)]).toEqual(['holds', [expect.stringContaining('status: timeout at h:2')]])
    expect(verdictOf(porcupine(['put', 'a', { Err: 0 }], ['get', '', { Value: '', Err: 0 }]))).toBe('violated')
    expect(verdictOf(porcupine(['put', 'a', null], ['get', '', { value: '', ok: false }]))).toContain('whether ok: false means')
    expect(verdictOf(porcupine(['put', 'a', { ok: false }], ['get', '', 'a']))).toContain('put definitely had no effect')
    expect(verdictOf(porcupine(['put', 'a', null], ['get', '', { Err: 2 }]))).toContain('whether Err: 2 means that the key was missing')
    expect(verdictOf(porcupine(['put', 'a', null], ['delete', '', { Err: 'ErrNoKey' }]))).toContain('means that the key was missing')
  })

  it('is data if it is part of a written value, or if the specification is custom', () => {
    expect(verdictOf(porcupine(['put', { status: 'failed' }, null], ['get', '', { status: 'failed' }]))).toBe('holds')
    const spec = defineSpec({ name: 'empty', initial: null, operations: { get: () => ({ returns: { value: '', found: false } }) } })
    expect(verdictOf(porcupine(['get', '', { value: '', found: false }]), as(spec))).toBe('holds')
  })
})

describe('an unknown field', () => {
  it('gets a warning and leaves the verdict alone', () => {
    const stale = events(
      ['write', 1, {}, { host: 'a', id: 9 }],
      ['write', 2, {}, { host: 'b', id: 5 }],
      ['read', null, { value: 1 }, { host: 'a' }],
    )
    expect([verdictOf(stale), warningsOf(stale)]).toEqual(['violated', ['The fields "host", "id" were ignored.']])
    expect(readText(stale).warnings).toEqual(['The fields "host", "id" were ignored.'])
    const hosts = (host: string): string => `host,client,op,value,start,end\na,1,write,1,0,1\na,1,write,2,6,7\n${host},2,read,2,3,4\n`
    expect(['a', 'b'].map((host) => warningsOf(hosts(host)).join().includes('Clock skew'))).toEqual([false, true])
    expect(verifyTransactionsFile(save(events(['txn', [['w', 'x', 1]], { zone: 1 }]))).warnings).toEqual(['The field "zone" was ignored.'])
    expect(verifyWorkloadFile(save(events(['read', null, { value: 0, zone: 1 }]))).warnings).toEqual(['The field "zone" was ignored.'])
  })

  it.each([{ status: 'leader' }, { timeout: 1 }, { applied: 0 }])('is not mistaken for a failure: %j', (fields) => {
    const text = events(['write', 1, fields])
    expect([verdictOf(text), warningsOf(text)]).toEqual(['holds', [`The field "${Object.keys(fields)[0]}" was ignored.`]])
  })

  it.each(['timestamp_ns', 'wallClock', 'hlc'])('is rejected if it may be a time that changes the verdict: %s', (name) => {
    const at = (time: number): readonly [object, object] => [{ [name]: time + 1 }, { [name]: time }]
    const reading = (time: number): string => {
      const [end, start] = at(time)
      return verdictOf(events(['write', 1, ...at(10)], ['write', 2, ...at(20)], ['read', null, { ...end, value: 1 }, start]))
    }
    expect(reading(14)).toContain(`rename ${name} to time`)
    expect(reading(30)).toBe('violated')
  })

  it('is rejected if it changes the verdict only together with another ambiguity', () => {
    const read = ['read', null, { value: 1, wall: 4 }, { wall: 3 }] as const
    const write = ['write', 1, { type: 'fail', error: 'timeout', wall: 2 }, { wall: 1 }] as const
    expect(verdictOf(events(read, write), { initial: 0 })).toMatch(/may have taken effect.*rename wall to time/)
  })

  it('is rejected if it may name the object, or hold the result', () => {
    const [x, y] = [{ register: 'x' }, { register: 'y' }]
    expect(verdictOf(events(['write', 1, {}, x], ['write', 2, {}, y], ['read', null, { value: 1 }, x]))).toContain(
      'field register identifies the object',
    )
    expect(verdictOf(events(['write', 1, {}], ['cas', [1, 2], { result: false }]))).toContain('field result is the result of cas')
  })
})

describe('a field that may decide the verdict', () => {
  /** A stale read if the times 1, 7 and 4 apply, and a correct one in the order of the lines. */
  const reordered = (at: (time: number) => object): string =>
    events(['write', 1, at(2), at(1)], ['read', null, { value: 1, ...at(8) }, at(7)], ['write', 2, at(5), at(4)])
  const stale = (read: object, all: object = {}): string => events(['write', 1, {}, all], ['write', 2, {}, all], ['read', null, read, all])

  it.each<[string, (time: number) => object]>([
    ['stamp', (seconds) => ({ stamp: { seconds, nanos: 0 } })],
    ['meta.time', (time) => ({ meta: { time } })],
    ['seq', (seq) => ({ seq })],
  ])('is rejected if it reorders the events: %s', (name, at) => {
    expect(verdictOf(reordered(at))).toContain(`rename ${name} to time`)
  })

  it('is ignored if it numbers the events of each client separately', () => {
    expect(
      verdictOf(
        events(
          ['write', 1, { seq: 2 }, { seq: 1 }],
          ['write', 2, { seq: 2 }, { seq: 1 }],
          ['read', null, { value: 1, seq: 2 }, { seq: 1 }],
        ),
      ),
    ).toBe('violated')
  })

  it('is rejected if it is a constant time that hides a violation', () => {
    expect(verdictOf(stale({ value: 1 }, { time: 0 }))).toContain('the field time, which is the same in every event')
    expect(verdictOf(stale({ value: 2 }, { time: 0 }), { accept: ['unordered-calls'] })).toBe('holds')
  })

  it('is rejected if it is an index that contradicts the times', () => {
    let index = 0
    const text = reordered((time) => ({ time })).replaceAll('{', () => `{"index":${index++},`)
    expect(verdictOf(text)).toContain('the field index or the field time')
  })

  it('is rejected if it holds the result of reads whose value is null', () => {
    const skipsNil: VerifyFileOptions = { reading: { nil: 'unknown' }, accept: ['no-reads'] }
    expect(verdictOf(stale({ got: 1 }))).toContain('the field got is the result of read')
    expect([stale({ got: 2 }), stale({ latency: 1 }), stale({}, { lane: 1 })].map((text) => verdictOf(text, skipsNil))).toEqual([
      'holds',
      'holds',
      'holds',
    ])
  })

  it.each([{ rows_affected: 0 }, { matchedCount: 0 }, { conflict: true }])('is rejected if it reports a failed cas: %j', (fields) => {
    for (const [from, read] of [
      [1, 2],
      [5, 1],
    ])
      expect(verdictOf(events(['write', 1, {}], ['cas', [from, 2], fields], ['read', null, { value: read }]))).toContain(
        'the comparison of a cas failed',
      )
  })

  it.each([{ rows_affected: 1 }, { conflict: false }, { retries: 0 }, { cached: true }])(
    'is ignored beside a successful cas: %j',
    (fields) => {
      expect(verdictOf(events(['write', 1, {}], ['cas', [1, 2], fields], ['read', null, { value: 2 }]))).toBe('holds')
    },
  )

  it('is rejected if it partitions the reads and writes like a key', () => {
    const labelled = (name: string, label: string): string =>
      verdictOf(
        events(['write', 1, {}, { [name]: 'a' }], ['write', 2, {}, { [name]: 'b' }], ['read', null, { value: 1 }, { [name]: label }]),
      )
    expect(labelled('warehouse', 'a')).toContain('the field warehouse identifies the object')
    expect([labelled('warehouse', 'b'), labelled('node', 'a')]).toEqual(['violated', 'violated'])
    expect(verdictOf(events(['write', 1, {}, { sku: 'a' }], ['read', null, { value: 1 }, { sku: 'b' }]), { initial: 0 })).toContain(
      'sku identifies',
    )
  })

  it('names the caller if each process has one user, and may name the object otherwise', () => {
    const history = (reader: number): string =>
      [
        { process: 0, type: 'invoke', f: 'write', value: 1, user: 'a' },
        { process: 0, type: 'ok', f: 'write', value: 1, user: 'a' },
        { process: reader, type: 'invoke', f: 'read', value: null, user: 'b' },
        { process: reader, type: 'ok', f: 'read', value: 1, user: 'b' },
      ]
        .map((event) => JSON.stringify(event))
        .join('\n')
    expect(verdictOf(history(1), { initial: 0 })).toBe('holds')
    expect(verdictOf(history(0), { initial: 0 })).toContain('user identifies')
  })

  it('is ignored if it names the user beside a key, or is a nested text that resembles a time', () => {
    const by = (user: string, uptime: string): object => ({ key: 'k', user, meta: { uptime } })
    expect(verdictOf(events(['write', 1, {}, by('a', '9:00')], ['read', null, { value: 1 }, by('b', '1:00')]), { initial: 0 })).toBe(
      'holds',
    )
  })

  it('is rejected if it says that a delete missed an existing key, unless it is a zero value of Go', () => {
    const missed = { found: false }
    expect(verdictOf(porcupine(['put', 'a', {}], ['delete', '', missed]))).toContain('a delete did not find its key')
    expect(verdictOf(events(['put', 'a', {}], ['delete', null, missed]), as(keyValue))).toContain('the field found is the result of delete')
    expect(verdictOf(porcupine(['delete', '', missed], ['put', 'a', {}]))).toBe('holds')
    expect(warningsOf(porcupine(['put', 'a', missed], ['delete', '', missed]))).toEqual(['The field "found" of delete was ignored.'])
  })

  it('is rejected if it refuses a put that is later read, or is a text that the key never held', () => {
    expect(verdictOf(porcupine(['put', 'b', { err: 'ErrVersion' }], ['get', '', 'b']))).toContain('put definitely had no effect')
    expect(verdictOf(porcupine(['put', 'a', {}], ['append', 'b', 'zzz']))).toContain('the values that append returned')
    for (const result of ['a', 'ab', 'STORED']) expect(verdictOf(porcupine(['put', 'a', {}], ['append', 'b', result]))).toBe('holds')
  })
})

it('reads null in JSON as a value if that decides the verdict, and lets a completion supply the argument otherwise', () => {
  const [read, write] = [
    ['read', null, {}],
    ['write', 1, {}],
  ] as const
  expect([verdictOf(events(read, write)), verdictOf(events(write, ['read', 1, {}], read))]).toEqual(['holds', 'violated'])
  expect(verdictOf(events(read, ['write', null, { value: 1 }], ['read', 1, {}]))).toBe('holds')
  const { gaps } = verifyFile(save(events(read, write)), { reading: { nil: 'unknown' } })
  expect(gaps).toMatchObject([{ name: 'no-reads', cause: expect.stringContaining('every completed read returned nil') }])
})

describe('the values that writes return', () => {
  const puts = (...results: readonly unknown[]): string =>
    events(...results.map((value, i) => ['put', i + 1, { value }, { key: 'k' }] as const))

  it('must be the previous values if they look like them', () => {
    expect([verdictOf(puts(null, 1, 2)), warningsOf(puts(null, 1, 2))]).toEqual(['holds', []])
    for (const wrong of [puts(null, 1, 9), puts(null, 1, 1), puts(null, null, 2), puts(1, 2, 9)]) {
      expect(verdictOf(wrong)).toContain('h: the values that put returned are neither the arguments nor the previous values')
      expect(() => verify(readText(wrong).history, keyValue)).toThrow('the values that put returned')
    }
    expect(verdictOf(porcupine(['put', 'a', ''], ['append', 'b', 'a'], ['append', 'c', 'ab']))).toBe('holds')
    expect(verdictOf(porcupine(['put', 'a', ''], ['append', 'b', 'a'], ['append', 'c', 'b']))).toContain('the values that append returned')
    expect(verify(readText(puts(null, 1, 9)).history, keyValue, { level: 'causal' }).verdict).toBe('unknown')
  })

  it.each([[['STORED', 'STORED', 'STORED']], [[1, 1, 1]], [[2, 3, 4]], [[170, 205, 311]], [[{ revision: 4 }, { revision: 7 }]]])(
    'are stated as untested if they are acknowledgements or versions: %j',
    (results) => {
      expect([verdictOf(puts(...results)), warningsOf(puts(...results))]).toEqual(['holds', [expect.stringContaining('were not checked')]])
    },
  )

  it('are rejected if they report a failure', () => {
    expect(verdictOf(puts('OK', 'timeout'))).toContain('h:4: put completed with ok, but its value timeout reports a failure')
  })
})

describe('the result convention', () => {
  const adds = (...results: readonly number[]): string => events(...results.map((value) => ['add', 1, { value }] as const))

  it('is real results for the whole history once one result is not an echo', () => {
    expect([adds(1, 2, 3), adds(1, 2, 1), adds(1, 1, 3)].map((text) => verdictOf(text, as(counter)))).toEqual([
      'holds',
      'violated',
      'violated',
    ])
    expect(verdictOf(events(['append', 5, { value: 5 }], ['append', 7, { value: 1 }]), as(log))).toBe('violated')
    expect(verdictOf(events(['insert', 1, { value: 1 }], ['insert', 2, { value: true }]), as(set))).toContain(
      'insert returned its argument 1',
    )
  })

  it('is echoes, which the scope says, if every result is one and none is marked as observed', () => {
    expect(verdictOf(adds(1, 1, 1), as(counter))).toBe('holds')
    expect(warningsOf(adds(1, 1, 1), as(counter))).toEqual([expect.stringContaining('echo its arguments')])
    expect(verdictOf(events(['add', 1, {}], ['add', 1, { observed: true }]), as(counter))).toBe('violated')
  })
})

describe('a default', () => {
  it('for operation codes is rejected if the file contradicts it', () => {
    expect(verdictOf(porcupine([1, 'a', null], [2, '', null], [0, '', 'a']))).toContain(
      'h:2:1: found the Op 2, which means append by default',
    )
    expect(verdictOf(porcupine([2, 'a', null], [1, '', 'b']))).toContain('found the Op 1, which means put by default')
    expect(verdictOf(porcupine([1, 'a', null], [2, 'b', null], [0, '', 'ab']))).toBe('holds')
  })

  it('for a missing key is "" or null, unless the history distinguishes them', () => {
    for (const missing of ['', null])
      expect(verdictOf(porcupine(['put', 'a', null], ['delete', '', null], ['get', '', missing]))).toBe('holds')
    expect(verdictOf(porcupine(['get', '', null], ['put', '', null], ['get', '', '']))).toBe('holds')
    expect(verdictOf(porcupine(['put', '', null], ['get', '', null]))).toBe('violated')
    expect(verdictOf(porcupine(['get', '', 'NOT_FOUND']))).toContain('the value "NOT_FOUND" returned by a get, which no operation writes')
  })

  it('for the initial value is doubted unless the read can have seen a failed write of its key', () => {
    const read = ['read', null, { value: 0 }, { key: 'x' }] as const
    const failed = (key: string) => ['write', 0, { type: 'fail' }, { key }] as const
    const verdicts = [events(read, failed('x')), events(failed('y'), read), events(failed('x'), read)].map((text) => verdictOf(text))
    expect(verdicts).toEqual(['unknown', 'unknown', 'violated'])
  })

  it('for -1 in PolyLin is rejected if -1 is inserted too', () => {
    expect(verdictOf('# queue\nenq -1 0 1\ndeq -1 2 3\n')).toContain('whether the result -1 means that the object was empty')
  })
})

describe('operations that touch', () => {
  const touching = [
    { process: 0, type: 'invoke', f: 'write', value: 1, time: 1 },
    { process: 0, type: 'ok', f: 'write', value: 1, time: 5 },
    { process: 1, type: 'invoke', f: 'read', value: null, time: 5 },
    { process: 1, type: 'ok', f: 'read', value: 0, time: 6 },
  ] as const
  const swapped = <T>([a, b, c, d]: readonly T[]): T[] => [a, c, b, d] as T[]
  const indexed = touching.map((event, index) => ({ ...event, index }))

  it('are concurrent in any line order, unless an index, the recorder or an option orders them', () => {
    for (const lines of [touching, swapped(touching)]) {
      expect(verdictOf(jsonLines(...lines), { initial: 0 })).toBe('holds')
      expect(verdictOf(jsonLines(...lines), { initial: 0, ties: 'sequential' })).toBe('violated')
    }
    for (const lines of [indexed, swapped(indexed)]) expect(verdictOf(jsonLines(...lines), { initial: 0 })).toBe('violated')
    expect(verdictOf(JSON.stringify({ counterpoint: 'history', version: 1, events: touching }), { initial: 0 })).toBe('violated')
  })

  it('keep the order of their process', () => {
    expect(verdictOf(jsonLines(...touching.map((event) => ({ ...event, process: 0 }))), { initial: 0 })).toBe('violated')
  })
})

describe('a streamed violation that precedes an invalid event', () => {
  const options = { format: 'jepsen-json', spec: keyValue, reading: { nil: 'value' } } as const
  const call = { process: 9, type: 'invoke', f: 'put', key: 'x', value: 'b' }
  const readAfterDelete = (value: string): string =>
    events(['put', 'a', {}, { key: 'x' }], ['delete', null, {}, { key: 'x' }], ['get', null, { value }, { key: 'x' }])
  const damages = [
    ['an ok that reports a timeout', jsonLines(call, { ...call, type: 'ok', status: 'timeout' })],
    ['a truncated line', '{"process":9,"ty'],
    ['an unknown operation', jsonLines({ ...call, f: 'frobnicate' })],
    ['a second call of a busy process', jsonLines(call, call)],
    ['a completion without a call', jsonLines({ ...call, type: 'ok' })],
    ['a put without a value', jsonLines({ ...call, value: undefined }, { ...call, type: 'ok', value: undefined })],
  ]

  it.each(damages)('is not reported if it rests on a guess, and the event is %s', (_, damage) => {
    const path = save(readAfterDelete('') + damage)
    for (const stream of [false, true]) expect(() => verifyFile(path, { ...options, file: 'h', stream })).toThrow(/^h:([78]| event 6):/)
  })

  it.each(damages.slice(0, 3))('is reported if it rests on no guess, and the event is %s', (_, damage) => {
    expect(verifyFile(save(readAfterDelete('a') + damage), { ...options, stream: true }).results).toMatchObject([{ verdict: 'violated' }])
  })
})

it('a streamed violation is not reported if a later line has an earlier time', () => {
  const text = events(
    ['read', null, { value: 1, time: 11 }, { time: 10 }],
    ['read', null, { value: 1, time: 13 }, { time: 12 }],
    ['write', 1, { time: 2 }, { time: 1 }],
  )
  expect(() => verifyFile(save(text), { stream: true, initial: 0 })).toThrow('a streamed file cannot be sorted')
})

it("a client of Porcupine keeps its session when the file's lines are in reverse order", () => {
  const lines = porcupine(['put', 'a', null], ['get', '', '']).replaceAll('"ClientId":1', '"ClientId":0').trim().split('\n')
  expect(verifyFile(save(lines.reverse().join('\n')), { levels: ['sequential'] }).results[0]?.verdict).toBe('violated')
})

it.each([
  ['a read of 0 saw the transaction that writes 0', 'w(1,0,0,0)\nw(2,0,0,0)\nw(1,5,1,1)\nr(2,0,1,1)\nw(2,7,2,2)\nr(1,0,2,2)\n'],
  ['the transaction -1 is aborted', 'w(1,5,0,-1)\nr(1,5,1,1)\n'],
])("in Plume's format, %s", (_, text) => {
  expect(verifyTransactionsFile(save(text)).result.levels[0]?.verdict).toBe('violated')
})

it('a bank read may omit an account only if transfers can have emptied it', () => {
  const [before, after] = [
    ['read', null, { value: { a: 50, c: 20 } }],
    ['read', null, { value: { a: 70 } }],
  ] as const
  const verdict = (amount: number): string =>
    verifyWorkloadFile(save(events(before, ['transfer', { from: 'c', to: 'a', amount }, {}], after))).decision.verdict
  expect([verdict(20), verdict(5)]).toEqual(['holds', 'violated'])
})

it('an option without effect gets a warning', () => {
  const options: VerifyFileOptions = { ties: 'sequential', timeUnit: 'ms', renumber: true, reading: { fail: 'observed', nil: 'value' } }
  const flags = warningsOf(events(['write', 1, {}]), options).map((warning) => /^The option (\S+) has no effect: /.exec(warning)?.[1])
  expect(flags).toEqual(['--ties', '--time-unit', '--renumber', '--fail', '--nil'])
})
