import fc from 'fast-check'
import { expect, it } from 'vitest'
import { parseValueText } from './stored.ts'
import { functionOf, modelValue, sequence, setOf, type TlaValue, textOf } from './value.ts'

const names = fc.constantFrom('r1', '1a', 'true', '_').map(modelValue)
const texts = fc.oneof(fc.string({ unit: 'binary' }), fc.constantFrom('a', 'TRUE', '1', '>>', '", "', '\\', '|->'))
const { value } = fc.letrec<{ value: TlaValue }>((tie) => {
  // Wrapping values in sequences makes different kinds comparable.
  const elements = fc.array(
    tie('value').map((one) => sequence([one])),
    { maxLength: 3 },
  )
  const keys = fc.oneof(...[texts, names, fc.integer()].map((key) => fc.array<TlaValue>(key, { maxLength: 3 })), elements)
  return {
    value: fc.oneof(
      { maxDepth: 3 },
      fc.oneof(fc.maxSafeInteger(), fc.boolean(), texts, names),
      keys.map(setOf),
      fc.array(tie('value'), { maxLength: 3 }).map(sequence),
      fc.tuple(keys, tie('value')).map(([all, one]) => functionOf(all.map((key, i) => [key, i === 0 ? one : i]))),
    ),
  }
})

it('round-trips every value through its text', () => {
  fc.assert(
    fc.property(value, (one) => {
      expect(parseValueText(textOf(one))).toBe(one)
    }),
    { seed: 1, numRuns: 2000 },
  )
})
