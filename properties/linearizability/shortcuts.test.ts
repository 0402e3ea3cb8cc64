/** Tests the one-sided checks against brute force, and on histories that the complete searches cannot decide. */
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { Budget } from '../../core/budget.ts'
import { effort } from '../../core/testing/effort.ts'
import type { Value } from '../../core/value.ts'
import { defineSpec, type Spec } from '../spec.ts'
import { casRegister } from '../specs/register.ts'
import { isLinearizable } from '../testing/brute-force.ts'
import { simulateRegister } from '../testing/busy-register.ts'
import { histories, relax } from '../testing/histories.ts'
import { untimed } from '../testing/workloads.ts'
import { verify } from '../verify.ts'
import { GuidedSearch } from './guided.ts'
import { SpecMachine } from './machine.ts'
import { isRefutedByBounds } from './search.ts'
import { findStaleRead } from './stale-read.ts'
import { entriesOf } from './testing/fixtures.ts'
import { witnessError } from './witness.ts'

const seed = Number(process.env['FUZZ_SEED'] ?? 2026)
const shape = { processes: 3, ticks: 22, changes: 2 }

describe('the state approximation', () => {
  it('refutes only histories that brute force refutes, for every specification', { tags: 'slow' }, () => {
    let refuted = 0
    for (const object of untimed) {
      const { spec, initial = spec.initial } = object
      // Unbounded types run until the approximation gives up, which is much slower.
      const numRuns = effort(/register$|mutex/.test(spec.name) ? 60 : 3)
      for (const operations of fc.sample(histories(object, shape), { seed, numRuns })) {
        const machine = new SpecMachine(spec)
        if (!isRefutedByBounds(machine, entriesOf(machine, operations), initial, new Budget())) continue
        refuted++
        expect(isLinearizable(operations, spec, initial), object.name).toBe(false)
      }
    }
    expect(refuted).toBeGreaterThan(20)
  })
})

describe('the checks for registers', () => {
  it('agree with brute force when they reach a verdict', { tags: 'slow' }, () => {
    const counts = { stale: 0, found: 0 }
    for (const object of untimed) {
      const { spec, initial = spec.initial } = object
      if (spec.access === null) continue
      for (const operations of fc.sample(histories(object, shape), { seed, numRuns: effort(200) })) {
        const stale = findStaleRead(spec, operations, initial)
        if (stale !== null) {
          counts.stale++
          const core = [stale.failing, ...(stale.suspects ?? [])]
          const earlier = operations.filter((operation) => operation.call < stale.failing.return && !core.includes(operation))
          const relaxed = earlier.filter(({ f }) => !spec.observers.has(f)).map(relax)
          expect(isLinearizable(operations, spec, initial)).toBe(false)
          if (relaxed.length < 5) expect(isLinearizable([...relaxed, ...core], spec, initial)).toBe(false)
        }
        const machine = new SpecMachine(spec)
        const start = machine.stateId(initial)
        const search = new GuidedSearch(spec.access, machine, operations, entriesOf(machine, operations), start, new Budget())
        for (const found of [search.run(10_000), search.run(10_000)]) {
          if (found === null) continue
          counts.found++
          expect(witnessError(found.order, operations, spec, initial)).toBeNull()
        }
      }
    }
    expect(counts.stale).toBeGreaterThan(20)
    expect(counts.found).toBeGreaterThan(100)
  })
})

describe('a register with many clients and timeouts', () => {
  const limits = { timeMs: 30_000 }

  it.each([0, 5])('holds if it is valid, with %i values (0: unique)', (values) => {
    const history = simulateRegister({ clients: 40, operations: 1000, timeouts: 0.1, values })
    expect(verify(history, casRegister, { ...limits, reading: { fail: 'observed' } }).verdict).toBe('holds')
  })

  it('holds if failed comparisons must be explained by timed-out updates', { tags: 'slow' }, () => {
    const history = simulateRegister({ clients: 5, operations: 5000, timeouts: 0.3, values: 0 })
    expect(verify(history, casRegister, { ...limits, reading: { fail: 'observed' } }).verdict).toBe('holds')
  })

  const custom = defineSpec<Value>({ name: 'cell', initial: null, operations: { ...casRegister.operations }, observers: ['read'] })

  it.each<[string, Spec, number]>([
    ['unique values', casRegister, 0],
    ['repeated values', casRegister, 5],
    ['a custom specification', custom, 5],
  ])('has a conflict of three operations after a late stale read, with %s', { tags: 'slow' }, (_, spec, values) => {
    const history = simulateRegister({ clients: 10, operations: 1000, timeouts: 0.1, values, endsStale: true })
    expect(verify(history, spec, limits).decision).toMatchObject({
      verdict: 'violated',
      core: [{ input: -1 }, { input: -2 }, { output: -1 }],
      prefix: history.length,
    })
  })
})
