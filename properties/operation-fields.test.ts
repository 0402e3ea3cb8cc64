import { describe, expect, it } from 'vitest'
import type { Value } from '../core/value.ts'
import type { History } from './history.ts'
import { LinearizabilityStream } from './linearizability/stream.ts'
import { type Apply, defineSpec, type Spec } from './spec.ts'
import { verify } from './verify.ts'

type Call = readonly [process: number, f: string, output: Value | 'timeout']

/** Returns the events of calls that run one after the other, 100 ns apart. */
function listEvents(calls: readonly Call[]): History {
  return calls.flatMap(([process, f, value], i) => [
    { index: 2 * i, process, type: 'invoke', f, value: null, time: 100 * i },
    { index: 2 * i + 1, process, type: value === 'timeout' ? 'info' : 'ok', f, value, time: 100 * i + 10 },
  ])
}

/** Returns a new specification without flags, whose `stamp` stores a field of its operation. */
function defineStamp(field: 'process' | 'callTime' | 'call'): Spec {
  const stamp: Apply = (_state, _input, operation) => ({ state: operation[field] ?? null })
  return defineSpec<Value>({
    name: 'stamp',
    initial: null,
    operations: { stamp, read: (state) => ({ returns: state }) },
    observers: ['read'],
  })
}

function checkStream(events: History, spec: Spec): string {
  const stream = new LinearizabilityStream(spec)
  for (const event of events) stream.push(event)
  return stream.end().verdict
}

const checkers: Record<string, (events: History, spec: Spec) => string> = {
  'the first search': (events, spec) => verify(events, spec).verdict,
  'the general search': (events, spec) => verify(events, spec, { algorithm: 'general' }).verdict,
  'sequential consistency': (events, spec) => verify(events, spec, { level: 'sequential' }).verdict,
  'a stream': checkStream,
}

describe.each(Object.entries(checkers))('%s, given a specification without flags,', (_, check) => {
  // The values are those of the first and the second call.
  const fields = [
    ['process', 0, 1],
    ['callTime', 0, 100],
    ['call', 0, 2],
  ] as const

  it.each(fields)('distinguishes completed calls by their %s', (field, first, second) => {
    const verdictOf = (value: number): string =>
      check(
        listEvents([
          [0, 'stamp', null],
          [1, 'stamp', null],
          [1, 'read', value],
          [1, 'read', second],
        ]),
        defineStamp(field),
      )
    expect(verdictOf(second)).toBe('holds')
    expect(verdictOf(first)).toBe('violated')
  })

  it.each(fields)('distinguishes calls that timed out by their %s', (field, first, second) => {
    const events = listEvents([
      [0, 'stamp', 'timeout'],
      [1, 'stamp', 'timeout'],
      [2, 'read', second],
      [2, 'read', first],
    ])
    expect(check(events, defineStamp(field))).toBe('holds')
  })

  it('lets a call that timed out fail, if failures change the state', () => {
    const login = defineSpec<Value>({
      name: 'login',
      initial: 0,
      failuresChange: true,
      operations: { login: (count) => ({ state: Number(count) + 1, completes: 'fail' }), count: (count) => ({ returns: count }) },
      observers: ['count'],
    })
    const verdictOf = (count: number): string =>
      check(
        listEvents([
          [0, 'login', 'timeout'],
          [1, 'count', 0],
          [1, 'count', count],
        ]),
        login,
      )
    expect([1, 2].map(verdictOf)).toEqual(['holds', 'violated'])
  })
})

it('a stream refuses a specification that first reads the process after its events have been dropped', { tags: 'slow' }, () => {
  const reads = Array.from({ length: 9000 }, (): Call => [0, 'read', null])
  expect(() => checkStream(listEvents([...reads, [0, 'stamp', null]]), defineStamp('process'))).toThrow('add "perProcess: true"')
})
