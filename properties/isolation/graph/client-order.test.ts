import fc from 'fast-check'
import { describe, expect, it, vi } from 'vitest'
import { Budget } from '../../../core/budget.ts'
import { effort } from '../../../core/testing/effort.ts'
import { findCycleAnomalies } from '../cycles/cycle-anomalies.ts'
import { dependencyGraph } from '../cycles/dependency-graph.ts'
import type { Facts } from '../facts.ts'
import { infer } from '../inference/infer.ts'
import { decideStrong } from '../order-search/strong-levels.ts'
import { TableBuilder } from '../table/table-builder.ts'
import type { Transaction, TransactionStatus } from '../table/transaction.ts'
import { arbitraryFacts } from '../testing/arbitrary-facts.ts'
import { decideWeak } from '../weak-levels/weak-levels.ts'
import { successorsInTime } from './client-order.ts'

/** The consumers of real-time order. Each returns whether it finds a violation. */
const users: Readonly<Record<string, (facts: Facts) => boolean>> = {
  'the search for cycles': (facts) => findCycleAnomalies(facts, { order: 'real-time' }).length > 0,
  'weak levels': (facts) => !decideWeak(facts, 'read-atomic', 'real-time').holds,
  'causal consistency': (facts) => !decideWeak(facts, 'causal', 'real-time').holds,
  'the search for an order': (facts) => decideStrong(facts, 'serializable', 'real-time', new Budget()).verdict === 'violated',
}

/** A write of x ends, then one transaction misses it and a later one observes it. */
function lateWrite(status: TransactionStatus): Facts {
  const builder = new TableBuilder()
  builder.add({ process: 0, status, steps: [{ f: 'write', key: 'x', value: 1 }], began: 0, ended: 1 })
  builder.add({ process: 1, status: 'committed', steps: [{ f: 'read', key: 'x', value: null }], began: 2, ended: 3 })
  builder.add({ process: 2, status: 'committed', steps: [{ f: 'read', key: 'x', value: 1 }], began: 4, ended: 5 })
  return infer(builder.finish(), {}, new Budget()).facts
}

describe('real-time order', () => {
  it.each(Object.entries(users))('ignores the end of an indeterminate transaction: %s', (_, isWrong) => {
    expect(isWrong(lateWrite('committed'))).toBe(true)
    expect(isWrong(lateWrite('unknown'))).toBe(false)
  })

  it('decomposes into as many chains as the peak concurrency', () => {
    fc.assert(
      fc.property(arbitraryFacts({ count: 10, keys: 1, readsMax: 0, writesMax: 0 }), (facts) => {
        const { began, ended } = facts.table
        const happened = [...facts.happened.keys()].filter((t) => facts.happened[t] === 1)
        const next = successorsInTime(facts)
        const followed = happened.filter((t) => next[t] !== -1)
        for (const t of followed) expect(ended[t]).toBeLessThan(began[next[t] as number] as number)
        expect(new Set(followed.map((t) => next[t])).size).toBe(followed.length)
        const openAt = (moment: number): number =>
          happened.filter((t) => (began[t] as number) <= moment && (ended[t] === -1 || (ended[t] as number) >= moment)).length
        expect(happened.length - followed.length).toBe(Math.max(0, ...happened.map((t) => openAt(began[t] as number))))
      }),
      { numRuns: effort(300) },
    )
  })
})

/** Returns the facts of three batches of parallel transactions of one client. */
function createBatches(width: number, listSteps: (t: number) => Transaction['steps']): Facts {
  const builder = new TableBuilder()
  for (let t = 0; t < 3 * width; t++) {
    const began = t + Math.floor(t / width) * width
    const span = { began, ended: began + width }
    builder.add({ process: 0, status: 'committed', steps: listSteps(t), ...span, sessionSpan: span })
  }
  return infer(builder.finish(), {}, new Budget()).facts
}

it('session order has linear size if a client runs batches of parallel transactions', () => {
  const facts = createBatches(300, (key) => [{ f: 'write', key, value: 1 }])
  expect(dependencyGraph(facts, 'session').csr.to.length).toBeLessThanOrEqual(2 * facts.table.count)
})

it('causal consistency takes linear work if parallel transactions increment one key', () => {
  const countSteps = (width: number): number => {
    const facts = createBatches(width, (t) => [
      { f: 'read', key: 0, value: t === 0 ? null : t },
      { f: 'write', key: 0, value: t + 1 },
    ])
    const budget = new Budget()
    const spend = vi.spyOn(budget, 'spend')
    expect(decideWeak(facts, 'causal', 'session', budget).holds).toBe(true)
    return spend.mock.calls.reduce((sum, [steps]) => sum + steps, 0)
  }
  expect(countSteps(200)).toBeLessThanOrEqual(2.1 * countSteps(100))
})
