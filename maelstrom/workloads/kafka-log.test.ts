import { describe, expect, it } from 'vitest'
import type { HistoryEvent, Value } from '../../properties/index.ts'
import { findKafkaProblems } from './kafka-log.ts'

type Call = readonly [process: string, event: { readonly f: string; readonly key?: string; readonly value: Value }, result: Value]

/** Builds a sequential history from the calls. */
function history(...calls: readonly Call[]): readonly HistoryEvent<Value>[] {
  return calls.flatMap(([process, event, result], i) => [
    { index: 2 * i, process, type: 'invoke', ...event },
    { index: 2 * i + 1, process, type: 'ok', ...event, value: result },
  ])
}
const send = (process: string, msg: number, offset: number): Call => [
  process,
  { f: 'send', key: 'k', value: msg },
  { key: 'k', msg, offset },
]
const poll = (process: string, from: number, ...messages: readonly (readonly [number, number])[]): Call => [
  process,
  { f: 'poll', value: null },
  { from: { k: from }, messages: { k: messages } },
]
const list = (process: string, committed: number): Call => [process, { f: 'list', value: null }, { k: committed }]
const two = [send('a', 1, 0), send('a', 2, 1)]

describe('the kafka log checker', () => {
  it('allows gaps between offsets, and polls that lag behind', () => {
    expect(
      findKafkaProblems(
        history(
          ...[send('a', 1, 0), send('b', 2, 5), poll('a', 0, [0, 1]), poll('a', 1), send('b', 3, 6)],
          ...[poll('a', 1, [5, 2], [6, 3]), list('b', 6), poll('c', 0, [0, 1])],
        ),
      ),
    ).toEqual([])
  })

  it.each([
    [
      'two messages at one offset',
      [send('a', 1, 0), send('b', 2, 0)],
      'process a sent 1 at offset 0 of k, but process b sent 2 at offset 0 of k',
    ],
    [
      'a message at two offsets',
      [send('a', 1, 0), poll('b', 0, [3, 1])],
      'duplicate message: process a sent 1 at offset 0 of k, and process b polled 1 at offset 3 of k',
    ],
    [
      'a message that was never sent',
      [send('a', 1, 0), poll('b', 0, [0, 1], [1, 9])],
      'thin-air read: process b polled 9 at offset 1 of k, but it was never sent',
    ],
    [
      'a poll that goes back',
      [...two, poll('b', 0, [1, 2], [0, 1])],
      'non-monotonic poll: process b polled 1 at offset 0 of k right after 2 at offset 1',
    ],
    [
      'a message that no poll returns',
      [...two, poll('b', 0, [1, 2])],
      'lost write: process a sent 1 at offset 0 of k, but it was never polled, although process b polled 2 at offset 1 of k',
    ],
    [
      'decreasing send offsets',
      [send('a', 1, 4), send('a', 2, 3)],
      'non-monotonic send: process a sent 2 at offset 3 of k right after 1 at offset 4',
    ],
    [
      'a poll that begins too early',
      [...two, poll('b', 1, [0, 1], [1, 2])],
      'the poll of k by b (event 5) begins at offset 0, before the requested offset 1',
    ],
    [
      'a poll that skips a message that others see',
      [...two, poll('b', 0, [1, 2]), poll('a', 0, [0, 1], [1, 2])],
      'the poll of k by b (event 5) begins at offset 1, but the first message from the requested offset 0 is at 0',
    ],
    [
      'a committed offset that was never polled',
      [...two, list('b', 1)],
      'b reads 1 as the committed offset of k, but no client has polled that far',
    ],
  ])('reports %s', (_, calls, sentence) => {
    expect(findKafkaProblems(history(...calls))[0]).toBe(sentence)
  })
})
