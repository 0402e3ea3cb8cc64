import fc from 'fast-check'
import { describe, expect, it, vi } from 'vitest'
import { Budget } from '../../core/budget.ts'
import { effort } from '../../core/testing/effort.ts'
import type { Value } from '../../core/value.ts'
import { type Apply, defineSpec, type Operation, type Spec } from '../spec.ts'
import { register } from '../specs/index.ts'
import { isLinearizable } from '../testing/brute-force.ts'
import { histories } from '../testing/histories.ts'
import { parseHistoryLine } from '../testing/recorded.ts'
import { sequenceOf } from '../testing/verdict-of.ts'
import { untimed } from '../testing/workloads.ts'
import { verifyOperations } from '../verify.ts'
import { findPlainLinearization } from './plain-search.ts'
import { witnessError } from './witness.ts'

const seed = Number(process.env['FUZZ_SEED'] ?? 2026)

/** Returns whether the search finds an order, and asserts that the order is a linearization. */
function findsOrder(operations: readonly Operation[], spec: Spec, initial: Value = spec.initial): boolean {
  const order = findPlainLinearization(operations, spec, initial, new Budget())
  if (order !== null) expect(witnessError(order, operations, spec, initial)).toBeNull()
  return order !== null
}

/** Returns concurrent writes of the numbers below `count`, and a later read. */
function createWrites(count: number, read: number): readonly Operation[] {
  const ids = Array.from({ length: count }, (_, id) => id)
  return parseHistoryLine([...ids.map((id) => `${id} write ${id}`), ...ids.map((id) => `${id} ok`), `0 read, 0 ok ${read}`].join(', '))
}

function defineCell(write: Apply): Spec {
  return defineSpec<Value>({ name: 'cell', initial: null, operations: { ...register.operations, write }, observers: ['read'] })
}

describe('the plain search', () => {
  it.each(untimed)('agrees with brute force on short histories of a $name', { tags: 'slow' }, (object) => {
    const { spec, initial = spec.initial } = object
    for (const operations of fc.sample(histories(object, { processes: 3, ticks: 22, changes: 2 }), { seed, numRuns: effort(200) })) {
      const isFound = findsOrder(operations, spec, initial)
      // With more operations, the search may run out of steps.
      if (isFound || operations.length <= 5) expect(isFound).toBe(isLinearizable(operations, spec, initial))
    }
  })

  it('reuses the bits of operations that have returned', () => {
    const script = Array.from({ length: 100 }, (_, i) => `write ${i}; read = ${i}`).join('; ')
    expect(findsOrder(parseHistoryLine(sequenceOf(script)), register)).toBe(true)
    expect(findsOrder(parseHistoryLine(sequenceOf(`${script}; read = 98`)), register)).toBe(false)
  })

  it('tries every outcome of a nondeterministic operation', () => {
    const lossy = defineCell((_, value: Value) => [{ state: value }, {}])
    expect(findsOrder(parseHistoryLine(sequenceOf('write 1; write 2; read = 1')), lossy)).toBe(true)
  })

  it('gives up if more than 30 operations are pending', () => {
    expect([30, 31].map((count) => findsOrder(createWrites(count, count - 1), register))).toEqual([true, false])
  })

  it('leaves a valid history to the other searches if it runs out of steps', () => {
    const write = vi.fn((_: Value, value: Value) => ({ state: value }))
    expect(findsOrder(createWrites(10, 0), defineCell(write))).toBe(false)
    expect(write.mock.calls.length).toBeLessThanOrEqual(256 + 16 * 10)
    expect(verifyOperations(createWrites(10, 0), defineCell(write)).verdict).toBe('holds')
  })

  it.each<[string, Apply, string]>([
    ['modifies its state', (state) => ({ state: Object.assign(state ?? {}, { n: 1 }) as Value }), 'must not modify the state'],
    ['returns a state that is not plain data', () => ({ state: Number.NaN }), 'a state of cell is NaN'],
    ['misspells a field', () => ({ state: 1, result: 1 }), 'unknown field "result"'],
  ])('does not hide the error if the specification %s', (_, write, message) => {
    expect(() => verifyOperations(createWrites(2, 1).slice(0, 2), defineCell(write))).toThrow(message)
  })

  it('does not hide the error if an observer changes the state', () => {
    const spec = { ...defineCell(() => ({ state: 1 })), observers: new Set(['write']) }
    expect(() => verifyOperations(parseHistoryLine('0 write 1, 0 ok'), spec)).toThrow('is declared an observer but changes the state')
  })
})
