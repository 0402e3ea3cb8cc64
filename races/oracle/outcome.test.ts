import { IncomingMessage } from 'node:http'
import { Socket } from 'node:net'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import type { Json } from '../../core/json.ts'
import { realTimers } from '../../core/timers.ts'
import type { Run } from '../scheduler/run.ts'
import { captureOutcome, copyValue, type RaceOutcome, thrownKey, unorderedKey } from './outcome.ts'

/** Captures a run whose call `a` has returned or thrown a value. */
function capture(value: unknown, isError = false, state: Record<string, unknown> | null = {}): Promise<RaceOutcome> {
  const run = {
    calls: [{ name: 'a', outcome: { isError, value } }],
    clock: { dateMs: 900 },
    callClock: { driftMs: 5, ticks: 2 },
    nowMs: 45,
    idRanges: new Map(),
  }
  return captureOutcome(run as unknown as Run, state, 800)
}

function createMessage(body: string): IncomingMessage {
  const message = Object.assign(new IncomingMessage(new Socket()), { statusCode: 201, complete: true })
  message.push(body)
  message.push(null)
  return message
}

class Secret {
  get shown(): number {
    return 1
  }
  get hidden(): never {
    throw new Error('not loaded')
  }
}

describe('copyValue', () => {
  const shared = { n: 1 }
  const circular: Record<string, unknown> = {}
  circular['self'] = circular

  it.each<[string, unknown, Json]>([
    [
      'primitives',
      [undefined, null, true, 1.5, 'text', Number.NaN, 10n, Symbol('s')],
      [null, null, true, 1.5, 'text', 'NaN', '10', 'Symbol(s)'],
    ],
    ['a function', () => 1, '<function>'],
    ['a cycle', circular, { self: '<circular>' }],
    ['an object that occurs twice', [shared, shared], [{ n: 1 }, { n: 1 }]],
    ['an object without its undefined members', { a: undefined, b: null }, { b: null }],
    ['empty objects', [{}, Object.create(null)], [{}, {}]],
    ['a set', new Set([1, undefined]), { [unorderedKey]: [1, null] }],
    ['a map', new Map([['a', 1]]), { [unorderedKey]: [['a', 1]] }],
    ['a returned error', new Error('late'), 'error: late'],
    ['a date', new Date(0), '1970-01-01T00:00:00.000Z'],
    ['the getters of an object without fields', new Secret(), { shown: 1 }],
    ['only the fields of an object with getters', Object.assign(new Secret(), { own: 2 }), { own: 2 }],
    ['an object that shows itself only as text', Object.create({ toString: () => '1.50 EUR' }), '1.50 EUR'],
    ['the fields of an object that also has a text', Object.assign(Object.create({ toString: () => 'text' }), { n: 1 }), { n: 1 }],
    [
      'JSON text as its value',
      ['{"a":"[1]"}', '[1234567890123456]', '[12345678901234567]'],
      [{ a: [1] }, [1_234_567_890_123_456], ['12345678901234567']],
    ],
    ['other text as it is', ['1', '"[1]"', '{a}'], ['1', '"[1]"', '{a}']],
    ['bytes of text', [Buffer.from('two\nlines'), Buffer.from('{"a":100}')], ['two\nlines', { a: 100 }]],
    ['short bytes', Buffer.from('12345678'), '<bytes 3132333435363738>'],
    [
      'bytes with control characters',
      [Buffer.from('\0aaaaaaaa'), Buffer.from('aaaaaaaa\0')],
      [`<bytes 00${'61'.repeat(8)}>`, `<bytes ${'61'.repeat(8)}00>`],
    ],
    ['bytes that are not UTF-8', Buffer.alloc(9, 255), `<bytes ${'ff'.repeat(9)}>`],
    [
      'a buffer and a view of its part',
      [new Uint8Array([1, 2]).buffer, new Uint8Array([1, 2, 3]).subarray(1, 2)],
      ['<bytes 0102>', '<bytes 02>'],
    ],
    ['a response of SuperTest', { status: 200, headers: {}, req: {}, text: 'a', body: {} }, { status: 200, body: 'a' }],
    ['a response of Axios', { status: 200, headers: {}, request: {}, data: 'a' }, { status: 200, body: 'a' }],
    ['a response of Fastify', { statusCode: 200, headers: {}, raw: {}, payload: 'a' }, { status: 200, body: 'a' }],
    ['a response of Got', Object.assign(createMessage(''), { req: {}, body: 'a' }), { status: 201, body: 'a' }],
  ])('copies %s', (_, value, expected) => {
    expect(copyValue(value)).toStrictEqual(expected)
  })

  it.each<Json>([
    { status: 200, headers: {} },
    { status: 200, req: {} },
    { status: 'open', headers: {}, req: {} },
    { bodyUsed: false, text: 'a' },
  ])('copies %j whole, since it only resembles a response', (value) => {
    expect(copyValue(value)).toStrictEqual(value)
  })

  it('rejects a value with too many paths', { tags: 'slow' }, () => {
    expect(() => copyValue(Array(1000).fill(Array(1000).fill([])))).toThrow('the outcome is too large to compare')
  })
})

describe('captureOutcome', () => {
  it('copies the results, the data and the clock', async () => {
    expect(await capture(new Date(0), false, { 'key a': new Set() })).toEqual({
      results: { a: '1970-01-01T00:00:00.000Z' },
      state: { 'key a': { [unorderedKey]: [] } },
      clock: { firstMs: 800, lastMs: 900, virtualMs: 50, idRanges: new Map() },
    })
  })

  it('copies no return value without a state', async () => {
    expect(await capture('done', false, null)).toMatchObject({ results: { a: null }, state: {} })
  })

  it.each<[unknown, string]>([
    [new Error('late'), 'late'],
    [{ code: 7 }, '{"code":7}'],
    ['late', 'late'],
    [null, 'null'],
  ])('describes the thrown value %o', async (thrown, message) => {
    expect((await capture(thrown, true, null)).results).toEqual({ a: { [thrownKey]: message } })
  })

  const consume = async <T>(response: T, use: (response: T) => unknown): Promise<T> => Promise.resolve(use(response)).then(() => response)
  it.each<[string, () => unknown, Json]>([
    ['a Response', () => new Response('[1]', { status: 201 }), { status: 201, body: [1] }],
    ['a Response without a body', () => new Response(null, { status: 204 }), { status: 204, body: '' }],
    ['a Response that the call has read', () => consume(new Response('a'), (response) => response.text()), { status: 200 }],
    ['a Response that the call is reading', () => consume(new Response('a'), ({ body }) => body?.getReader()), { status: 200 }],
    ["another library's response", () => ({ status: 201, bodyUsed: false, text: async () => 'a' }), { status: 201, body: 'a' }],
    ["another library's response that the call has read", () => ({ status: 201, bodyUsed: true, text: async () => 'a' }), { status: 201 }],
    [
      'a response that breaks off',
      () => ({ status: 200, bodyUsed: false, text: () => Promise.reject(new Error('reset')) }),
      { status: 200, body: '<incomplete>' },
    ],
    ['a message of node:http', () => createMessage('a'), { status: 201, body: 'a' }],
    ['a message that the call has read', () => consume(createMessage('a'), (message) => message.read()), { status: 201 }],
  ])('copies %s', async (_, create, expected) => {
    expect((await capture(await create())).results).toStrictEqual({ a: expected })
  })

  it('rejects a response whose body does not end', async () => {
    const spy = vi.spyOn(realTimers, 'setTimeout').mockImplementation(((callback: () => void) => setTimeout(callback, 0)) as never)
    onTestFinished(() => spy.mockRestore())
    await expect(capture(new Response(new ReadableStream()))).rejects.toThrow('the body of a returned response does not end')
  })
})
