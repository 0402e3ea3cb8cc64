import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { Budget } from '../../../core/budget.ts'
import { effort } from '../../../core/testing/effort.ts'
import { rt, so, wr } from '../edge.ts'
import type { Facts } from '../facts.ts'
import { successorsInSessions, successorsInTime } from '../graph/client-order.ts'
import { addDependencies } from '../graph/dependencies.ts'
import { type BareCsr, BareEdgeList } from '../graph/edge-list.ts'
import { topologicalOrder } from '../graph/topological-order.ts'
import { arbitraryFacts } from '../testing/arbitrary-facts.ts'
import { writtenSlots } from '../written-slots.ts'
import { ForcedOrders } from './forced-orders.ts'
import { buildHappensBefore, saturateCausal } from './saturate-causal.ts'

function dependencies(facts: Facts, kinds: number): BareCsr {
  const edges = new BareEdgeList()
  return edges.toCsr(addDependencies(facts, kinds, edges))
}

/** Returns the sorted forced orders, or the kind of violation. `ints` is the memory available for clocks, in 32-bit words. */
function forced(facts: Facts, kinds: number, ints: number): readonly string[] | 'missed' | 'cyclic' {
  const graph = dependencies(facts, kinds)
  const order = topologicalOrder(graph)
  if (order === null) return 'cyclic'
  const causes = buildHappensBefore(facts, graph, order, kinds & rt ? successorsInTime(facts) : successorsInSessions(facts))
  const orders = new ForcedOrders(facts)
  saturateCausal(facts, writtenSlots(facts), causes, orders, new Budget({ megabytes: (4 * 4 * ints) / 2 ** 20 }))
  if (orders.missed !== null) return 'missed'
  return Array.from({ length: orders.length }, (_, i) => `${orders.before[i]} ${orders.read[i]}`).sort()
}

describe('causal saturation', () => {
  it.each([
    ['session order', wr | so],
    ['real-time order', wr | so | rt],
  ])('forces the same orders under any memory limit: %s', (_, kinds) => {
    let orders = 0
    let missed = 0
    fc.assert(
      fc.property(
        arbitraryFacts({ count: 14, keys: 6, readsMax: 3, writesMax: 6, hasExtra: true }),
        fc.constantFrom(1, 40, 70),
        (facts, ints) => {
          const whole = forced(facts, kinds, 2 ** 20)
          expect(forced(facts, kinds, ints)).toEqual(whole)
          if (whole === 'missed') missed++
          else if (whole !== 'cyclic') orders += whole.length
        },
      ),
      { numRuns: effort(600) },
    )
    expect(orders).toBeGreaterThan(100)
    expect(missed).toBeGreaterThan(20)
  })
})
