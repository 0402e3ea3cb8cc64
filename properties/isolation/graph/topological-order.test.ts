import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { effort } from '../../../core/testing/effort.ts'
import { BareEdgeList } from './edge-list.ts'
import { strongComponents } from './strong-components.ts'
import { topologicalOrder } from './topological-order.ts'

type Pairs = readonly (readonly [number, number])[]

function graphOf(nodes: number, pairs: Pairs) {
  const edges = new BareEdgeList()
  for (const [from, to] of pairs) edges.add(from, to)
  return edges.toCsr(nodes)
}

const graphs = fc
  .integer({ min: 1, max: 12 })
  .chain((nodes) =>
    fc.tuple(fc.constant(nodes), fc.array(fc.tuple(fc.nat({ max: nodes - 1 }), fc.nat({ max: nodes - 1 })), { maxLength: 14 })),
  )

describe('a topological order', () => {
  it('puts every node after its predecessors, and is null for a cyclic graph', () => {
    fc.assert(
      fc.property(graphs, ([nodes, pairs]) => {
        const order = topologicalOrder(graphOf(nodes, pairs))
        const hasLoop = pairs.some(([from, to]) => from === to)
        expect(order !== null).toBe(!hasLoop && strongComponents(graphOf(nodes, pairs)).count === nodes)
        if (order === null) return
        expect([...order].sort((a, b) => a - b)).toEqual(Array.from({ length: nodes }, (_, node) => node))
        for (const [from, to] of pairs) expect(order.indexOf(from)).toBeLessThan(order.indexOf(to))
      }),
      { numRuns: effort(1000) },
    )
  })

  it('follows node order as far as the edges allow', () => {
    expect([
      ...(topologicalOrder(
        graphOf(5, [
          [0, 4],
          [1, 2],
          [0, 3],
        ]),
      ) as Int32Array),
    ]).toEqual([0, 1, 2, 3, 4])
    expect([
      ...(topologicalOrder(
        graphOf(5, [
          [3, 0],
          [0, 1],
        ]),
      ) as Int32Array),
    ]).toEqual([2, 3, 0, 1, 4])
  })
})
