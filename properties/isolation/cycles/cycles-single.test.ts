import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { effort } from '../../../core/testing/effort.ts'
import { rw, so, wr, ww } from '../edge.ts'
import { type Csr, EdgeList } from '../graph/edge-list.ts'
import { strongComponents } from '../graph/strong-components.ts'
import { sourceOf } from './cycles.ts'
import { forEachGSingleEdge } from './cycles-single.ts'
import type { CyclicSubgraph } from './cyclic-subgraph.ts'

type Line = readonly [from: number, to: number, kind: number]

function csrOf(nodes: number, lines: readonly Line[]): Csr {
  const list = new EdgeList()
  for (const [from, to, kind] of lines) list.add(from, to, kind, -1)
  return list.toCsr(nodes)
}

function found(graph: Csr, kinds: number, required: number, max = Number.POSITIVE_INFINITY): number[] {
  const part: CyclicSubgraph = { graph, transactions: graph.nodes, original: Int32Array.from({ length: graph.nodes }, (_, node) => node) }
  const all: number[] = []
  const query = { part, kinds, components: strongComponents(graph, kinds), closed: strongComponents(graph, kinds | rw), required }
  forEachGSingleEdge(query, (edge) => all.push(edge) < max)
  return all
}

/** The reference: searches from each rw edge's target, tracking whether a required edge has been traversed. */
function expected(graph: Csr, kinds: number, required: number): number[] {
  return [...graph.to.keys()].filter((first) => {
    if (graph.kind[first] !== rw) return false
    const reached = new Set([`${graph.to[first]} ${required === 0}`])
    for (const at of reached) {
      const [node, has] = at.split(' ') as [string, string]
      for (let edge = graph.from[Number(node)] as number; edge < (graph.from[Number(node) + 1] as number); edge++) {
        const kind = graph.kind[edge] as number
        if (kind & kinds) reached.add(`${graph.to[edge]} ${has === 'true' || (kind & required) !== 0}`)
      }
    }
    return reached.has(`${sourceOf(first, graph.from)} true`)
  })
}

function sorted(numbers: readonly number[]): number[] {
  return [...numbers].sort((a, b) => a - b)
}

describe('the search for G-single edges', () => {
  it('finds exactly the rw edges whose target reaches their source, through the required kind if any', () => {
    const node = fc.nat({ max: 11 })
    const lines = fc.array(fc.tuple(node, node, fc.constantFrom(ww, wr, rw, rw, so)), { maxLength: 30, size: 'max' })
    const queries = fc.constantFrom([ww | wr, 0], [ww | wr | so, 0], [ww | wr | so, so])
    let some = 0
    fc.assert(
      fc.property(lines, queries, (all, [kinds, required]) => {
        const graph = csrOf(
          12,
          all.filter(([from, to]) => from !== to),
        )
        const answer = sorted(found(graph, kinds as number, required as number))
        if (answer.length > 0) some++
        expect(answer).toEqual(expected(graph, kinds as number, required as number))
      }),
      { numRuns: effort(1000) },
    )
    expect(some).toBeGreaterThan(100)
  })

  it('handles more than 32 targets and long return paths', () => {
    const size = 300
    // A forward ww path, plus rw edges in both directions. The backward ones close a cycle.
    const path = Array.from({ length: size - 1 }, (_, t): Line => [t, t + 1, ww])
    const back = Array.from({ length: size }, (_, t): Line => [t, (7 * t) % size, rw])
    const graph = csrOf(size, [...path, ...back.filter(([from, to]) => from !== to)])
    const closing = found(graph, ww | wr, 0)
    expect(sorted(closing)).toEqual(expected(graph, ww | wr, 0))
    expect(closing.length).toBeGreaterThan(64)
  })

  it('rejects candidates that close no cycle in a large component', { tags: 'slow' }, () => {
    const size = 400
    const node = fc.nat({ max: size - 1 })
    const forwards = fc.array(fc.tuple(node, fc.integer({ min: 1, max: 40 })), { minLength: 500, maxLength: 500 })
    const around = fc.array(fc.tuple(node, fc.integer({ min: -100, max: 100 })), { minLength: 1200, maxLength: 1200 })
    fc.assert(
      fc.property(forwards, around, (near, reads) => {
        const writes = near.map(([from, step]): Line => [from, Math.min(from + step, size - 1), ww])
        const graph = csrOf(
          size,
          [...writes, ...reads.map(([from, step]): Line => [from, Math.max(0, Math.min(from + step, size - 1)), rw])].filter(
            ([from, to]) => from !== to,
          ),
        )
        expect(sorted(found(graph, ww, 0))).toEqual(expected(graph, ww, 0))
      }),
      { numRuns: effort(20) },
    )
  })

  it('stops when the callback returns false', () => {
    const graph = csrOf(4, [
      [0, 1, ww],
      [1, 0, rw],
      [2, 3, ww],
      [3, 2, rw],
      [3, 2, rw],
    ])
    expect(found(graph, ww, 0)).toHaveLength(3)
    expect(found(graph, ww, 0, 2)).toHaveLength(2)
  })
})
