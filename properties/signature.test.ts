import { describe, expect, it } from 'vitest'
import type { Value } from '../core/value.ts'
import type { HistoryEvent } from './history.ts'
import { LinearizabilityStream } from './linearizability/stream.ts'
import { defineSpec, type Spec } from './spec.ts'
import { specs } from './specs/index.ts'
import { type VerifyOptions, verify } from './verify.ts'

/** Builds a sequential history of one client from rows of name, argument and result. */
function history(...rows: readonly (readonly [f: string, input: Value, output?: Value])[]): HistoryEvent<Value>[] {
  return rows.flatMap(([f, input, output = null], i) => [
    { index: 2 * i, process: 0, type: 'invoke', f, value: input, time: 20 * i },
    { index: 2 * i + 1, process: 0, type: 'ok', f, value: output, time: 20 * i + 10 },
  ])
}

function named(name: string): Spec {
  return specs.get(name) as Spec
}

function verifyCase(name: string, events: readonly HistoryEvent[], options: VerifyOptions = {}): string {
  return verify(events, named(name), { accept: ['no-reads', 'no-updates', 'unread-updates'], ...options }).verdict
}

describe('signature validation', () => {
  it.each<[model: string, f: string, input: Value, output: Value, message: string]>([
    ['register', 'read', 'x', 1, 'event 0: read takes no argument (the key of an event names its object), found x'],
    ['register', 'write', 1, false, 'event 1: write returns anything but false'],
    ['cas-register', 'cas', ['x', 0, 1], true, 'event 0: cas takes two values [from to], found [x 0 1]'],
    ['cas-register', 'cas', 5, true, 'event 0: cas takes two values'],
    ['cas-register', 'cas', { from: null, to: 1 }, true, 'event 0: cas takes two values'],
    ['cas-register', 'cas', [null, 1], { succeeded: false }, 'event 1: cas returns true or false, or nothing, found {succeeded: false}'],
    ['multi-register', 'txn', { x: 1 }, null, 'event 0: txn takes a list of steps'],
    ['multi-register', 'txn', [['read', 'x', null]], { x: 1 }, 'event 1: txn returns a list of steps'],
    ['key-value', 'get', 'x', 1, 'event 0: get takes no argument'],
    ['key-value', 'append', 1, null, 'event 0: append takes a string, found 1'],
    ['key-value', 'delete', 'x', null, 'event 0: delete takes no argument'],
    ['key-value', 'put', 1, false, 'event 1: put returns anything but false'],
    ['counter', 'add', '5', null, 'event 0: add takes a number up to 2^53, or nothing, found "5"'],
    ['counter', 'increment', null, '1', 'event 1: increment returns a number, or nothing, found "1"'],
    ['counter', 'decrement', [1], null, 'event 0: decrement takes'],
    ['counter', 'read', null, '0', 'event 1: read returns a number'],
    ['grow-only-set', 'read', null, 3, 'event 1: read returns a list, found 3'],
    ['set', 'contains', 1, 0, 'event 1: contains returns true or false, found 0'],
    ['set', 'insert', 5, 1, 'event 1: insert returns true or false, or nothing, found 1'],
    ['set', 'remove', 5, 'gone', 'event 1: remove returns'],
    ['queue', 'dequeue', 'jobs', 1, 'event 0: dequeue takes no argument'],
    ['queue', 'drain', null, 1, 'event 1: drain returns a list'],
    ['stack', 'pop', 2, 1, 'event 0: pop takes no argument'],
    ['deque', 'peek-back', 'left', 1, 'event 0: peek-back takes no argument'],
    ['priority-queue', 'insert', ['urgent', 3], null, 'event 0: insert takes a number'],
    ['min-priority-queue', 'poll', null, ['urgent', 3], 'event 1: poll returns a number, or nothing'],
    ['log', 'append', 'a', { offset: 0 }, 'event 1: append returns a non-negative integer, or nothing'],
    ['log', 'get', '0', null, 'event 0: get takes a non-negative integer, found "0"'],
    ['log', 'read', null, 'a', 'event 1: read returns a list'],
    [
      'fenced-lock',
      'acquire',
      'client 1',
      { token: 3 },
      'event 1: acquire returns a fencing token, a number, or nothing, found {token: 3}',
    ],
    ['fenced-lock', 'use', { token: 3 }, null, 'event 0: use takes a number'],
    ['lease', 'acquire', 'client 1', null, 'event 0: acquire takes a number from 0'],
    ['lease', 'renew', null, null, 'event 0: renew takes a number from 0'],
    ['semaphore', 'acquire', 'client 1', null, 'event 0: acquire takes a non-negative integer, or nothing, found "client 1"'],
    ['semaphore', 'release', -1, null, 'event 0: release takes a non-negative integer'],
    ['bank', 'transfer', ['a', 'b', 5], null, 'event 0: transfer takes a record {from, to, amount}'],
    ['bank', 'transfer', { from: 'a', to: 'b', amount: '5' }, null, 'event 0: transfer takes a record'],
    ['bank', 'read', null, [10, 10], 'event 1: read returns a record of balances'],
  ])('rejects %s: %s %j = %j', (model, f, input, output, message) => {
    const events = history([f, input, output])
    expect(() => verify(events, named(model))).toThrow(message)
    expect(() => verify(events, named(model), { level: 'sequential' })).toThrow(`choose a model other than ${model}`)
    const stream = new LinearizabilityStream(named(model))
    expect(() => {
      for (const event of events) stream.push(event)
    }).toThrow(message)
  })

  it('ignores the result of a failed operation and the argument of a crashed read', () => {
    const events = history(['cas', [0, 1]], ['read', 'x'], ['write', 1])
    const ends = ['fail', 'info', 'ok'] as const
    expect(
      verifyCase(
        'cas-register',
        events.map((event) =>
          event.index % 2 === 0
            ? { ...event, process: event.index }
            : { ...event, process: event.index - 1, type: ends[(event.index - 1) / 2] as 'ok', value: { any: 'thing' } },
        ),
      ),
    ).toBe('holds')
  })
})

describe('acknowledgements', () => {
  it.each<[string, string, Value, readonly Value[]]>([
    ['register', 'write', 1, [null, 1, true, 'OK', { rows: 1 }]],
    ['register', 'write', false, [false]],
    ['cas-register', 'cas', [null, 1], [null, true, [null, 1], 'ok', ':ok']],
    ['set', 'insert', 1, [null, true, 1, 'OK']],
    ['log', 'append', 'a', [null, 0, 'a', true]],
    ['counter', 'increment', null, [null, 1, true, 'OK']],
    ['queue', 'enqueue', 1, [null, 1, true, 7]],
    ['fenced-lock', 'acquire', 'client 1', [null, 4]],
    ['semaphore', 'acquire', null, [null, true]],
  ])('%s: %s %j accepts each of the results %j', (model, f, input, outputs) => {
    for (const output of outputs) expect(verifyCase(model, history([f, input, output])), JSON.stringify(output)).toBe('holds')
  })

  it.each<[string, string, Value]>([
    ['mutex', 'acquire', null],
    ['fenced-lock', 'acquire', null],
    ['semaphore', 'acquire', 1],
    ['queue', 'enqueue', 1],
    ['bank', 'transfer', { from: 'a', to: 'b', amount: 1 }],
  ])('%s: %s that returns false is treated as a failure', (model, f, input) => {
    const events = history([f, input, false])
    expect(verify(events, named(model))).toMatchObject({ verdict: 'unknown', operations: 0 })
    const initial = model === 'bank' ? { a: 1, b: 0 } : undefined
    expect(verifyCase(model, events, { reading: { fail: 'observed' }, ...(initial && { initial }) })).toBe('violated')
  })
})

it('the initial state of a set or priority queue is sorted, and that of a set is deduplicated', () => {
  const verdict = (model: string, initial: Value, f: string, ...outputs: readonly Value[]): string =>
    verifyCase(model, history(...outputs.map((output) => [f, null, output] as const)), { initial })
  expect(verdict('grow-only-set', ['b', 'a', 'b'], 'read', ['a', 'b'])).toBe('holds')
  expect(verdict('set', [2, 1], 'read', [1, 2])).toBe('holds')
  expect(verdict('set', [2, 1], 'read', [1])).toBe('violated')
  expect(verdict('priority-queue', [1, 3, 2], 'poll', 3, 2, 1, null)).toBe('holds')
  expect(verdict('min-priority-queue', [3, 1, 2], 'poll', 1, 2, 3, null)).toBe('holds')
  expect(verdict('queue', [3, 1], 'dequeue', 3, 1)).toBe('holds')
})

describe('an initial state of the wrong shape', () => {
  it.each<[string, Value]>([
    ['counter', '5'],
    ['set', 5],
    ['queue', null],
    ['priority-queue', ['a']],
    ['semaphore', 'two'],
    ['bank', [10, 10]],
    ['multi-register', 0],
  ])('is rejected for %s: %j', (model, initial) => {
    expect(() => verify([], named(model), { initial })).toThrow(`initial: the initial value of a ${model} must be`)
    expect(() => new LinearizabilityStream(named(model), { reading: { initial } })).toThrow(`the initial value of a ${model} must be`)
  })
})

describe('user-defined specifications', () => {
  const operations = { read: (value: Value) => ({ returns: value }), write: (_: Value, value: Value) => ({ state: value }) }

  it('accept any values if they declare no signatures', () => {
    const spec = defineSpec<Value>({ name: 'anything', initial: null, operations })
    expect(verify(history(['write', { a: 1 }, false], ['read', 'x', { a: 1 }]), spec).verdict).toBe('holds')
  })

  it('can declare signatures like the built-in ones', () => {
    const even = { expected: 'an even number', fits: (value: Value) => typeof value === 'number' && value % 2 === 0 }
    const spec = defineSpec<Value>({
      name: 'even',
      initial: 0,
      operations,
      signatures: { write: { takes: even }, read: { returns: even } },
    })
    expect(verify(history(['write', 2], ['read', null, 2]), spec).verdict).toBe('holds')
    expect(() => verify(history(['write', 3]), spec)).toThrow('event 0: write takes an even number, found 3')
    expect(() => defineSpec<Value>({ name: 'odd', initial: 0, operations, signatures: { wriet: {} } })).toThrow(
      'signatures: unknown operation "wriet"',
    )
  })
})
