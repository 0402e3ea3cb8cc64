import { expect, it } from 'vitest'
import { defineSpec, type HistoryEvent, register, type Spec, type Value, verify } from '../index.ts'

type Call = readonly [f: string, input: Value, output: Value]

const refusal = { error: 'busy' }
const cell: Spec = defineSpec<Value>({
  name: 'cell',
  initial: null,
  operations: {
    write: (_, value: Value) => ({ state: value }),
    claim: (state) => (state === null ? { state: 1, returns: true } : { returns: refusal }),
    read: (state) => ({ returns: state }),
  },
  observers: ['read'],
})

function isWarned(spec: Spec, ...calls: readonly Call[]): boolean {
  const history = calls.flatMap(([f, input, output], i): HistoryEvent[] => [
    { index: 2 * i, process: 0, type: 'invoke', f, value: input },
    { index: 2 * i + 1, process: 0, type: 'ok', f, value: output },
  ])
  return verify(history, spec).warnings.some((warning) => warning.includes('counts as a success'))
}

it('warns if a violation depends on a returned refusal', () => {
  expect(isWarned(cell, ['write', 1, refusal], ['read', null, null])).toBe(true)
  expect(isWarned(register, ['write', 1, null], ['read', null, refusal])).toBe(true)
})

it('does not warn if the verdict is the same without the refusal', () => {
  expect(isWarned(cell, ['write', 1, refusal], ['read', null, 1])).toBe(false)
  expect(isWarned(cell, ['write', 1, refusal], ['read', null, 2])).toBe(false)
})

it('does not warn about stored data, or about a result that the specification prescribes', () => {
  expect(isWarned(register, ['write', refusal, null], ['write', 1, null], ['read', null, refusal])).toBe(false)
  expect(isWarned(cell, ['read', null, null], ['claim', null, refusal])).toBe(false)
})
