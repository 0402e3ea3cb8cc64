import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { effort } from '../../core/testing/effort.ts'
import { formatOperations, problemOf, registerHistories } from '../testing/levels-histories.ts'
import { unambiguousHistory } from './register-history.ts'
import { type SaturationRules, saturate } from './saturation.ts'

describe('saturation', () => {
  it.each([1, 2, 3])('reaches the same verdict with a block width of %i', (blockWidth) => {
    const seen = new Set<boolean>()
    const shape = { operations: 14, processes: 4, keys: 2, lag: 1 }
    fc.assert(
      fc.property(
        registerHistories(shape),
        fc.boolean(),
        fc.constantFrom('once' as const, 'fixpoint' as const),
        (operations, antidependencies, depth) => {
          const history = unambiguousHistory(problemOf(operations))
          if (history === null || 'verdict' in history) return
          const everything = (): boolean => true
          const rules: SaturationRules = { follows: everything, forces: everything, antidependencies, depth }
          const whole = saturate(history, rules).contradiction === null
          expect(`${saturate(history, { ...rules, blockWidth }).contradiction === null}: ${formatOperations(operations)}`).toBe(
            `${whole}: ${formatOperations(operations)}`,
          )
          seen.add(whole)
        },
      ),
      { numRuns: effort(1000) },
    )
    expect(seen.size).toBe(2)
  })
})
