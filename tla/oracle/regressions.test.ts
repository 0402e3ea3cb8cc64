/** Reduced cases on which the comparison with TLC once failed. The expected results are TLC's. */
import { expect, it } from 'vitest'
import { check } from '../../checker/index.ts'
import { specification } from '../testing/specification.ts'

const tla = String.raw

function assume(formula: string, strict: boolean): string {
  return check(specification(`ASSUME ${formula}`, '', {}, {}, { strict })).verdict
}

it.each([
  [tla`{} # Nat`, 'one is infinite'],
  [tla`3 \in UNION {{1}, Nat}`, 'one is infinite'],
  [tla`[{1} -> {2}] # Nat`, 'one is infinite'],
  [tla`{1, 2} \ STRING = {1, 2}`, 'cannot be compared'],
  [tla`{{<<>>}} \ {{2}} # {}`, 'cannot be compared'],
  [tla`({1} \X {2}) \cap SUBSET Nat = {}`, 'cannot be compared'],
  [tla`Seq({1}) # {<<1>>}`, 'one is infinite'],
])('%s is true, but fails in strict mode', (formula, message) => {
  expect(assume(formula, false)).toBe('holds')
  expect(() => assume(formula, true)).toThrow(message)
})
