import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { Json } from '../../core/json.ts'
import { type AccumulatorKind, bagKind, inboxKind, setKind, sorted } from './collections.ts'
import { set } from './slots.ts'

const number = fc.constantFrom(0, 1)
const field = fc.record({ k: number, v: number }, { requiredKeys: [] })
const element: fc.Arbitrary<Json> = fc.oneof(number, field, fc.constant(null))

describe.each<[AccumulatorKind, (elements: readonly Json[]) => Json]>([
  [bagKind, (elements) => sorted(elements)],
  [setKind, (elements) => set(elements).initial()],
  [inboxKind, (elements) => set(elements).initial()],
])('a $name', ({ operations, queries, concerns }, valueOf) => {
  it('keeps the result of a query after an operation that concerns() reports as irrelevant', () => {
    let unconcerned = 0
    fc.assert(
      fc.property(fc.array(element), element, element, field, (elements, changed, asked, pattern) => {
        const value = valueOf([...elements, changed])
        for (const operation of Object.values(operations)) {
          const after = operation(value, changed)
          for (const [name, query] of Object.entries(queries)) {
            const argument = name === 'where' ? pattern : asked
            if (concerns?.(name, argument, changed) !== false) continue
            expect(query(after, argument), name).toEqual(query(value, argument))
            unconcerned++
          }
        }
      }),
      { seed: 2026, numRuns: 30 },
    )
    expect(unconcerned).toBeGreaterThan(50)
  })
})
