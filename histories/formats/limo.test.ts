import { describe, expect, it } from 'vitest'
import { operations } from '../../properties/index.ts'
import { readText, summarizeEvents } from '../testing/read-text.ts'

describe('the LiMo reader', () => {
  it('leaves a call pending if its thread makes a second call', () => {
    const { history } = readText(
      '# @object atomic-queue\n[7] call add(1)\n[7] call add(2)\n[7] return\n[7] call remove\n[7] call remove\n[7] return 2\n',
    )
    expect(summarizeEvents(history)).toEqual([
      '7 invoke enqueue 1',
      "7'2 invoke enqueue 2",
      "7'2 ok enqueue null",
      "7'2 invoke dequeue null",
      "7'3 invoke dequeue null",
      "7'3 ok dequeue 2",
    ])
    expect(operations(history).map(({ completion }) => completion !== null)).toEqual([false, true, false, true])
  })

  it('translates method names according to the object', () => {
    const of = (object: string, ...calls: string[]): string[] =>
      summarizeEvents(readText(`# @object ${object}\n${calls.map((call, i) => `[${i}] call ${call}\n`).join('')}`).history)
    expect(of('atomic-queue', 'enq 1', 'deq()')).toEqual(['0 invoke enqueue 1', '1 invoke dequeue null'])
    expect(of('atomic-set', 'add(x)', 'delete(-3)', 'contains(9007199254740990)')).toEqual([
      '0 invoke insert "x"',
      '1 invoke remove -3',
      '2 invoke contains 9007199254740990',
    ])
    expect(of('atomic-deque', 'push_front(1)', 'pop_back')).toEqual(['0 invoke push-front 1', '1 invoke pop-back null'])
    expect(of('atomic-map', 'put(1, a)')).toEqual(['0 invoke put [1,"a"]'])
  })

  it('uses the argument of a removal as its result if the return has none', () => {
    const { history } = readText('# @object atomic-stack\n[1] call pop(c)\n[1] return\n[1] call pop(a)\n[1] return b\n')
    expect(summarizeEvents(history)).toEqual(['1 invoke pop null', '1 ok pop "c"', '1 invoke pop null', '1 ok pop "b"'])
  })

  it('leaves a removal pending if the file is truncated before its result', () => {
    const text = '# @object atomic-stack\n[1] call push(1)\n[1] return\n[2] call pop\n[2] return'
    expect(readText(text).history).toHaveLength(3)
    expect(readText(text).setAside).toEqual({ lines: 1, first: { line: 5, text: '[2] return' } })
    expect(readText(`${text}\n`).history).toHaveLength(4)
    expect(readText('[1] call push(1)\n[1] return')).toMatchObject({ history: { length: 2 }, setAside: null })
  })

  it('reads empty and missing results as null, and true as a boolean', () => {
    const { history, model } = readText('[a] call remove(1)\n[a] return true\n[a] call pop\n[a] return empty\n[a] call pop\n[a] return\n')
    expect(summarizeEvents(history.filter(({ type }) => type === 'ok'))).toEqual(['a ok remove true', 'a ok pop null', 'a ok pop null'])
    expect(model).toBeNull()
  })
})
