import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { effort } from '../../../core/testing/effort.ts'
import { BareEdgeList } from '../graph/edge-list.ts'
import { topologicalOrder } from '../graph/topological-order.ts'
import { IncrementalDag } from './incremental-dag.ts'

const nodes = 9

/** Returns the nodes reachable from `from`, including itself. */
function reachedBy(arcs: readonly (readonly [number, number])[], from: number): Set<number> {
  const reached = new Set([from])
  for (const node of reached) for (const [tail, head] of arcs) if (tail === node) reached.add(head)
  return reached
}

const arc = fc.tuple(fc.nat(nodes - 1), fc.nat(nodes - 1))
const change = fc.oneof(
  { weight: 4, arbitrary: fc.record({ kind: fc.constant('add' as const), arc }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('shrink' as const), share: fc.double({ min: 0, max: 1, noNaN: true }) }) },
)

describe('the incremental DAG', () => {
  it('rejects exactly the arcs that close a cycle, and maintains topological order and reachability', { tags: 'slow' }, () => {
    fc.assert(
      fc.property(fc.array(arc, { maxLength: 8 }), fc.array(change, { maxLength: 30 }), (drawn, changes) => {
        const known = drawn.filter(([tail, head]) => tail < head)
        const list = new BareEdgeList()
        for (const [tail, head] of known) list.add(tail, head)
        const order = topologicalOrder(list.toCsr(nodes)) as Int32Array
        const graph = new IncrementalDag(list.toCsr(nodes), list.toReversedCsr(nodes), order)
        const added: [number, number][] = []
        for (const one of changes) {
          if (one.kind === 'shrink') {
            added.length = Math.floor(one.share * added.length)
            graph.shrinkTo(added.length)
          } else {
            const [tail, head] = one.arc
            const closes = reachedBy([...known, ...added], head).has(tail)
            expect(graph.add(tail, head, added.length)).toBe(!closes)
            if (!closes) added.push([tail, head])
          }
          const all = [...known, ...added]
          expect(graph.added).toBe(added.length)
          expect(Array.from(graph.position).sort((a, b) => a - b)).toEqual(Array.from({ length: nodes }, (_, i) => i))
          for (const [tail, head] of all) expect(graph.position[tail]).toBeLessThan(graph.position[head] as number)
          for (let from = 0; from < nodes; from++) {
            const reached = reachedBy(all, from)
            for (let to = 0; to < nodes; to++) expect(graph.reaches(from, to)).toBe(reached.has(to))
          }
        }
      }),
      { numRuns: effort(150) },
    )
  })

  it('returns the labels of a cheapest path', () => {
    const list = new BareEdgeList()
    list.add(0, 1)
    const graph = new IncrementalDag(list.toCsr(5), list.toReversedCsr(5), Int32Array.of(0, 1, 2, 3, 4))
    for (const [i, [tail, head]] of (
      [
        [1, 2],
        [2, 3],
        [3, 4],
        [1, 4],
      ] as const
    ).entries())
      graph.add(tail, head, i)
    expect(graph.labelsOfWalk(0, 4, () => 1)).toEqual([3])
    expect(graph.labelsOfWalk(0, 4, (label) => (label === 3 ? 1 : 0)).sort()).toEqual([0, 1, 2])
  })

  it('records repositioned nodes until they are cleared', () => {
    const list = new BareEdgeList()
    const graph = new IncrementalDag(list.toCsr(3), list.toReversedCsr(3), Int32Array.of(0, 1, 2))
    const moved = (): number[] => Array.from(graph.moved.array.subarray(0, graph.moved.length)).sort()
    graph.add(0, 1, 0)
    expect(moved()).toEqual([])
    graph.add(2, 0, 1)
    const first = moved()
    expect(first).toContain(2)
    graph.clearMoves()
    expect(moved()).toEqual([])
    graph.add(1, 2, 2)
    expect(graph.added).toBe(2)
  })
})
