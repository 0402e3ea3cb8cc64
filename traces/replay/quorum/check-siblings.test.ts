import { expect, it } from 'vitest'
import type { HistoryEvent, Value } from '../../../properties/index.ts'
import { checkSiblings } from './check-siblings.ts'

/** Parses operations such as `a write 1` and `b read 1 2`. `a try 1` is a write that is not acknowledged. */
function parseHistory(script: string): readonly HistoryEvent<Value>[] {
  return script.split(', ').flatMap((operation, i) => {
    const [process = '', verb, ...values] = operation.split(' ')
    const call = verb === 'read' ? { process, f: 'read', value: values.map(Number) } : { process, f: 'write', value: Number(values[0]) }
    return [
      { ...call, type: 'invoke', index: 2 * i },
      { ...call, type: verb === 'try' ? 'info' : 'ok', index: 2 * i + 1 },
    ]
  })
}

it.each([
  ['freshReads', 'a write 1, b write 2, c read 2', 'a write 1, b read 1, b write 2, b read 2, b write 3, c read 3'],
  ['freshReads', 'a write 1, b read', 'a try 1, b read'],
  ['readYourWrites', 'a write 1, a read', 'a write 1, b read'],
  ['monotonicReads', 'a try 1, b read 1, b read', 'a try 1, b read 1, c read'],
  ['monotonicWrites', 'a write 1, a write 2, b read 2', 'a write 1, a write 2, b read 1'],
  ['writesFollowReads', 'a write 1, b read 1, b read, b write 2, c read 2', 'a write 1, b read 1, b write 2, c read 2'],
  ['durability', 'a write 1, auditor read, auditor read', 'a write 1, auditor read'],
  ['durability', 'a write 1, b try 2, auditor read 2, auditor read 2', 'a write 1, b read 1, b try 2, auditor read 2, auditor read 2'],
  [
    'noResurrection',
    'a write 1, a read 1, a write 2, auditor read 1 2, auditor read 1 2',
    'a write 1, a read 1, a write 2, auditor read 1, auditor read 2',
  ],
])('%s is violated by "%s", but not by "%s"', (property, ...scripts) => {
  expect(scripts.map((script) => checkSiblings(parseHistory(script), property, 2).violated)).toEqual([true, false])
})
