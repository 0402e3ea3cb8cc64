import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { effort } from '../../../core/testing/effort.ts'
import { findExamples, withExamples } from '../../../core/testing/examples.ts'
import { keyValueWithEmptyAsMissing } from '../../empty-as-missing.ts'
import type { Operation, Spec } from '../../spec.ts'
import { counter, keyValue, queue } from '../../specs/index.ts'
import { isLinearizable } from '../../testing/brute-force.ts'
import { type Clients, type HistoryShape, histories } from '../../testing/histories.ts'
import { witnessError } from '../witness.ts'

const get = ['get', null] as const
const dequeue = ['dequeue', null] as const

/** `isExact`: the procedures decide every history of the workload. */
const workloads: Record<string, Clients & { readonly isExact?: boolean }> = {
  'unique appends': {
    spec: keyValue,
    calls: [(n) => ['append', `a${n} `], (n) => ['append', `b${n} `], (n) => ['put', `p${n} `], get, get],
  },
  'repeated appends': { spec: keyValue, initial: '', calls: [['append', 'a'], ['append', 'b'], ['put', 'p'], ['put', 'q'], get, get] },
  'ambiguous appends': {
    spec: keyValue,
    calls: [['append', 'a'], ['append', 'aa'], ['put', 'a'], ['put', ''], ['delete', null], get, get],
  },
  'appends where a missing key is empty': {
    spec: keyValueWithEmptyAsMissing,
    initial: '',
    calls: [(n) => ['append', `a${n} `], ['put', null], ['put', 'p'], ['delete', null], get, get],
  },
  'a queue of unique items': { spec: queue as unknown as Spec, calls: [(n) => ['enqueue', n], dequeue], isExact: true },
  'a queue of repeated items': { spec: queue as unknown as Spec, calls: [['enqueue', 1], ['enqueue', 2], dequeue, dequeue] },
  'a counter': { spec: counter as unknown as Spec, calls: [(n) => ['add', n % 4], ['read', null]] },
}

/** Gives one read or dequeue the result of another, which is often stale or premature. */
function copyResult(operations: readonly Operation[], choice: number): readonly Operation[] {
  const reads = operations.filter(({ f, completion }) => completion === 'ok' && ['get', 'read', 'dequeue'].includes(f))
  const target = reads[choice % reads.length]
  const source = reads[Math.floor(choice / reads.length) % reads.length]
  return operations.map((operation) => (operation === target ? { ...operation, output: source?.output } : operation))
}

/** Checks each decision against its witness or brute force, and returns how often each verdict occurred. */
function countVerdicts(object: Clients, shape: HistoryShape, runs: number): Record<'holds' | 'violated' | 'inapplicable', number> {
  const { spec, initial = spec.initial } = object
  const counts = { holds: 0, violated: 0, inapplicable: 0 }
  const changed = fc
    .tuple(histories(object, shape), fc.noBias(fc.nat(999)))
    .map(([generated, choice]) => (shape.changes > 0 && choice % 2 === 0 ? copyResult(generated, choice / 2) : generated))
  const decide = (operations: readonly Operation[]) =>
    spec.monitors.map((procedure) => procedure.judge(operations, initial)).find(({ verdict }) => verdict !== 'inapplicable')
  const violations =
    shape.changes > 0 ? findExamples(fc.tuple(changed), Math.floor(0.005 * runs) + 1, ([one]) => decide(one)?.verdict === 'violated') : []
  fc.assert(
    fc.property(changed, (operations) => {
      const decision = decide(operations)
      counts[decision?.verdict ?? 'inapplicable']++
      if (decision?.verdict === 'holds') expect(witnessError(decision.order, operations, spec, initial)).toBeNull()
      if (decision?.verdict !== 'violated') return
      expect(isLinearizable(operations, spec, initial)).toBe(false)
      expect(isLinearizable(decision.core, spec, initial)).toBe(false)
      expect(decision.core).toContain(decision.failing)
      expect(decision.core.every((operation) => operations.includes(operation))).toBe(true)
    }),
    withExamples(runs, violations),
  )
  return counts
}

describe.each(Object.entries(workloads))('the procedures for %s', (_, object) => {
  it('agree with brute force on short histories with timeouts and changed results', () => {
    const runs = effort(600)
    const counts = countVerdicts(object, { processes: 3, ticks: 28, changes: 2, crashes: 7 }, runs)
    expect(counts.holds).toBeGreaterThan(0.3 * runs)
    expect(counts.violated).toBeGreaterThan(0.005 * runs)
    if (object.isExact) expect(counts.inapplicable).toBe(0)
  })

  it('linearize long valid histories with timeouts', () => {
    const runs = effort(10)
    expect(countVerdicts(object, { processes: 8, ticks: 1500, changes: 0, crashes: 31 }, runs).holds).toBeGreaterThanOrEqual(0.8 * runs)
  })
})
