import { describe, expect, it } from 'vitest'
import type { HistoryEvent } from '../history.ts'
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
    expect(verify(events, keyValue, { initial: '' }).verdict).toBe(verdict)
  })
})
