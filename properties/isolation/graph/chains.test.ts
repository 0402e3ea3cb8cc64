import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { Budget } from '../../../core/budget.ts'
import { effort } from '../../../core/testing/effort.ts'
import { Clocks, chainsOf, latestFirst } from './chains.ts'
import { BareEdgeList } from './edge-list.ts'
import { topologicalOrder } from './topological-order.ts'

type Arcs = readonly (readonly [from: number, to: number])[]

/** Returns the nodes reachable from each node, including itself. */
function closure(nodes: number, arcs: Arcs): readonly ReadonlySet<number>[] {
  return Array.from({ length: nodes }, (_, node) => {
    const reached = new Set([node])
    for (const at of reached) for (const [from, to] of arcs) if (from === at) reached.add(to)
    return reached
  })
}

/** Asserts that the clocks match the transitive closure for every source. Returns whether single-node chains were used. */
function expectReachability(nodes: number, arcs: Arcs, isSource: Uint8Array, bytes: number): boolean {
  const edges = new BareEdgeList()
  for (const [from, to] of arcs) edges.add(from, to)
  const graph = edges.toCsr(nodes)
  const order = topologicalOrder(graph) as Int32Array
  const chains = chainsOf(graph, order, isSource, new Int32Array(nodes).fill(-1))
  const width = Clocks.width(chains, nodes, bytes)
  const memory = new Int32Array(Clocks.bytes(chains, nodes, width) / 4)
  const found = new Set<string>()
  for (let first = 0; first < chains.count; first += width) {
    const clocks = new Clocks(chains, first, width, memory)
    clocks.fill(latestFirst(graph, order), order, new Budget())
    for (let a = 0; a < nodes; a++) for (let b = 0; b < nodes; b++) if (isSource[a] && clocks.reaches(a, b)) found.add(`${a} ${b}`)
    clocks.clear(order)
  }
  expect(memory.every((word) => word === 0)).toBe(true)
  const expected = closure(nodes, arcs).flatMap((reached, a) => (isSource[a] ? [...reached].map((b) => `${a} ${b}`) : []))
  expect([...found].sort()).toEqual(expected.sort())
  return chains.areSingle
}

describe('chain clocks', () => {
  it('match the transitive closure under any memory limit', () => {
    const node = fc.nat({ max: 11 })
    fc.assert(
      fc.property(
        fc.array(fc.tuple(node, node), { maxLength: 30 }),
        fc.array(fc.nat({ max: 1 })),
        fc.nat({ max: 400 }),
        (pairs, sources, bytes) => {
          const arcs = pairs.filter(([from, to]) => from < to)
          const isSource = Uint8Array.from({ length: 12 }, (_, i) => sources[i] ?? 1)
          expect(expectReachability(12, arcs, isSource, bytes)).toBe(false)
        },
      ),
      { numRuns: effort(300) },
    )
  })

  it('match the transitive closure when they fall back to bitsets', () => {
    const arc = fc.tuple(fc.nat({ max: 99 }), fc.integer({ min: 100, max: 119 }))
    fc.assert(
      fc.property(fc.array(arc, { maxLength: 200, size: 'max' }), fc.constantFrom(1, 2 ** 10, 2 ** 20), (arcs, bytes) => {
        expect(expectReachability(120, arcs, new Uint8Array(120).fill(1), bytes)).toBe(true)
      }),
      { numRuns: effort(20) },
    )
  })
})
