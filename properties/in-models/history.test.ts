import { describe, expect, it } from 'vitest'
import type { Value } from '../../core/value.ts'
import type { HistoryEvent } from '../history.ts'
import { defineSpec, type Spec } from '../spec.ts'
import { keyValue } from '../specs/index.ts'
import { verify } from '../verify.ts'
import { history } from './history.ts'
import { applyEvent } from './testing/feed.ts'

describe('the history monitor for a key-value that starts as ""', () => {
  it.each([
    ['accepts null for a missing key', 'get null', 'holds'],
    ['accepts "" and null for a deleted key', 'put "a", delete null, get "", get null', 'holds'],
    ['rejects "" for a key that has a value', 'put "a", get ""', 'violated'],
    ['accepts "" for a deleted key if "" is stored but null is never read', 'put "", delete null, get ""', 'holds'],
    ['rejects null for a stored ""', 'put "", get null', 'violated'],
    ['accepts a history that distinguishes a stored "" from null', 'put "", get "", delete null, get null, put "a", get "a"', 'holds'],
    ['rejects "" for a deleted key once the two are distinguished', 'put "", delete null, get null, get ""', 'violated'],
    ['rejects an earlier "" for a deleted key once the two are distinguished', 'delete null, get "", get null, put ""', 'violated'],
  ])('%s, as verify does', (_, text, verdict) => {
    const events = text.split(', ').flatMap((operation, i): HistoryEvent[] => {
      const [f = '', json = ''] = operation.split(' ')
      const value = JSON.parse(json)
      return [
        { index: 2 * i, process: 0, type: 'invoke', f, value: f === 'get' ? null : value },
        { index: 2 * i + 1, process: 0, type: 'ok', f, value },
      ]
    })
    const monitor = history(keyValue, { initial: '' })
    const last = events.reduce((value, event) => applyEvent(monitor.events, value, event), monitor.initial)
    expect(monitor.queries.linearizable(last) === true ? 'holds' : 'violated').toBe(verdict)
    expect(verify(events, keyValue, { initial: '', accept: ['unread-updates'] }).verdict).toBe(verdict)
  })
})

describe('the history monitor for a specification that reads other fields of its operations', () => {
  /** Returns the answer after process 7 has stamped the state with a field, and a read has returned 7. */
  function checkStamp(field: 'process' | 'callTime', ending: 'ok' | 'info', perProcess = false): unknown {
    const spec: Spec = defineSpec<Value>({
      name: 'stamp',
      initial: null,
      operations: { stamp: (_state, _input, operation) => ({ state: operation[field] ?? null }), read: (state) => ({ returns: state }) },
      observers: ['read'],
      perProcess,
    })
    const { initial, events, queries } = history(spec)
    const stamped = events[ending](events.invoke(initial, 7, 'stamp'), 7)
    return queries.linearizable(events.ok(events.invoke(stamped, 1, 'read'), 1, 7))
  }

  it('needs no flag for the process of a call that returns', () => {
    expect(checkStamp('process', 'ok')).toBe(true)
  })

  it('asks for perProcess once a call crashes', () => {
    expect(() => checkStamp('process', 'info')).toThrow('stamp: stamp reads the process of a call that crashed; add "perProcess: true"')
    expect(checkStamp('process', 'info', true)).toBe(true)
  })

  it('refuses times', () => {
    expect(() => checkStamp('callTime', 'ok')).toThrow('stamp uses the timestamps of operations, which models do not have')
  })
})
