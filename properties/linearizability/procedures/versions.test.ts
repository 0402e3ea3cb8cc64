import { describe, expect, it } from 'vitest'
import { type Random, seeded } from '../../../core/random.ts'
import type { Value } from '../../../core/value.ts'
import type { Operation, Spec } from '../../spec.ts'
import { versionedKeyValue } from '../../specs/index.ts'
import { isLinearizable } from '../../testing/brute-force.ts'
import { witnessError } from '../witness.ts'
import { versionOrder } from './versions.ts'

const spec = versionedKeyValue as unknown as Spec

/** Simulates an atomic store with timeouts and repeated values, and forges about one result in `forgeryPeriod`. */
function simulate(
  random: Random,
  length: number,
  width: number,
  initial: readonly [number, number] | null,
  forgeryPeriod: number,
): Operation[] {
  let [value, version] = initial ?? [0, 0]
  const operations = Array.from({ length }, (_, i): Omit<Operation, 'id'> => {
    const [before, after] = [random(width), random(width)]
    const times = { process: i, key: undefined, call: (i - before) * 2 * length + i, return: (i + after) * 2 * length + length + i }
    const isForged = forgeryPeriod > 0 && random(forgeryPeriod) === 0
    if (random(3) === 0) {
      const output = isForged ? [random(2), Math.max(0, version - 1 + random(3))] : [value, version]
      return { ...times, f: 'get', input: null, output, completion: 'ok' }
    }
    const input = [random(2), Math.max(0, version + ([0, 0, 0, -1, 1][random(5)] as number))] as const
    const isCrashed = random(4) === 0
    const refusal = version === 0 && initial === null && random(2) === 0 ? 'ErrNoKey' : false
    const applies = input[1] === version && (!isCrashed || random(2) === 0)
    if (applies) [value, version] = [input[0], version + 1]
    if (isCrashed) return { ...times, f: 'put', input, output: undefined, completion: 'info', return: Number.POSITIVE_INFINITY }
    const output: Value = random(4) === 0 ? 'ErrMaybe' : applies !== isForged || refusal
    return { ...times, f: 'put', input, output, completion: 'ok' }
  })
  return operations.sort((a, b) => a.call - b.call).map((operation, id) => ({ ...operation, id }))
}

describe('the procedure for versioned puts', () => {
  it('agrees with brute force on small histories with timeouts and forged results', { tags: 'slow' }, () => {
    const random = seeded(Number(process.env['FUZZ_SEED'] ?? 1))
    const counts = { holds: 0, violated: 0, inapplicable: 0 }
    for (let run = 0; run < 3000 * Number(process.env['EFFORT'] ?? 1); run++) {
      const initial = random(4) === 0 ? ([1, random(2)] as const) : null
      const operations = simulate(random, 2 + random(7), 1 + random(3), initial, 3)
      const decision = versionOrder.judge(operations, initial)
      counts[decision.verdict]++
      const shown = JSON.stringify({ initial, operations })
      expect(decision.verdict, shown).toBe(isLinearizable(operations, spec, initial) ? 'holds' : 'violated')
      if (decision.verdict === 'holds') expect(witnessError(decision.order, operations, spec, initial), shown).toBeNull()
      if (decision.verdict === 'violated') expect(decision.core, shown).toContain(decision.failing)
    }
    expect(Math.min(counts.holds, counts.violated)).toBeGreaterThan(500)
  })

  it('linearizes long histories with many concurrent and indeterminate puts', () => {
    for (const width of [2, 10, 50]) {
      const operations = simulate(seeded(width), 3000, width, null, 0)
      const decision = versionOrder.judge(operations, null)
      expect(decision.verdict === 'holds' ? witnessError(decision.order, operations, spec, null) : decision).toBeNull()
    }
  })
})
