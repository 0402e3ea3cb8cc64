import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { type HistoryEvent, operations } from './history.ts'

const event = (index: number, process: number, type: HistoryEvent['type'], f = 'read'): HistoryEvent => ({
  index,
  process,
  type,
  f,
  value: null,
})

describe('operations', () => {
  it('pairs invocations with their completions, in invocation order', () => {
    const history = [event(0, 1, 'invoke'), event(1, 2, 'invoke'), event(2, 2, 'ok'), event(3, 1, 'fail'), event(4, 2, 'invoke')]
    expect(operations(history).map(({ invocation, completion }) => [invocation.index, completion?.index ?? null])).toEqual([
      [0, 3],
      [1, 2],
      [4, null],
    ])
  })

  it('rejects an invocation by a process that has crashed', () => {
    const history = [event(0, 1, 'invoke', 'write'), event(1, 1, 'info', 'write'), event(2, 1, 'invoke')]
    expect(() => operations(history)).toThrow('event 2: process 1 invokes read while its write is still pending')
  })

  it('rejects a completion without an invocation, and a second completion', () => {
    expect(() => operations([event(0, 1, 'ok')])).toThrow('event 0: process 1 completes read, which it did not invoke')
    expect(() => operations([event(0, 1, 'invoke'), event(1, 1, 'ok'), event(2, 1, 'ok')])).toThrow('event 2')
  })

  it('rejects an unknown event type and a result in a field other than value', () => {
    const done = { ...event(1, 1, 'ok'), type: 'done' } as unknown as HistoryEvent
    expect(() => operations([event(0, 1, 'invoke'), done])).toThrow('event 1: its type is "done"; expected invoke, ok, fail or info')
    const { value: _, ...without } = event(1, 1, 'ok')
    const misnamed = { ...without, result: 99 } as unknown as HistoryEvent
    expect(() => operations([event(0, 1, 'invoke'), misnamed])).toThrow(
      'event 1: it has the field "result" but no value; rename the field to value',
    )
  })

  it('returns one operation per invocation for any interleaving', () => {
    fc.assert(
      fc.property(fc.array(fc.nat({ max: 3 }), { maxLength: 60 }), (processes) => {
        const open = new Set<number>()
        const history = processes.map((process, index) => {
          const type = open.has(process) ? 'ok' : 'invoke'
          if (type === 'ok') open.delete(process)
          else open.add(process)
          return event(index, process, type)
        })
        const found = operations(history)
        expect(found.length).toBe(history.filter(({ type }) => type === 'invoke').length)
        expect(found.filter(({ completion }) => completion === null).length).toBe(open.size)
        for (const { invocation, completion } of found) if (completion) expect(completion.process).toBe(invocation.process)
      }),
    )
  })
})
