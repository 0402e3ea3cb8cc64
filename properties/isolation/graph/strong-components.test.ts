import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { effort } from '../../../core/testing/effort.ts'
import { BareEdgeList, type Csr, EdgeList } from './edge-list.ts'
import { strongComponents } from './strong-components.ts'

interface Graph {
  readonly nodes: number
  readonly edges: readonly (readonly [from: number, to: number, kind: number])[]
}

/** Graphs that range from sparse, with many components, to dense, with few. */
const graphs: fc.Arbitrary<Graph> = fc.integer({ min: 1, max: 9 }).chain((nodes) => {
  const node = fc.nat({ max: nodes - 1 })
  return fc.record({
    nodes: fc.constant(nodes),
    edges: fc.array(fc.tuple(node, node, fc.constantFrom(1, 2, 4)), { maxLength: 2 * nodes, size: 'max' }),
  })
})

function csrOf({ nodes, edges }: Graph): Csr {
  const list = new EdgeList()
  for (const [from, to, kind] of edges) list.add(from, to, kind, -1)
  return list.toCsr(nodes)
}

/** Computes the transitive closure by Warshall's algorithm. */
function closure({ nodes, edges }: Graph): boolean[][] {
  const reaches = Array.from({ length: nodes }, () => new Array<boolean>(nodes).fill(false))
  for (const [from, to] of edges) (reaches[from] as boolean[])[to] = true
  for (let via = 0; via < nodes; via++) {
    for (const row of reaches) {
      if (row[via]) for (const [to, reached] of (reaches[via] as boolean[]).entries()) row[to] ||= reached
    }
  }
  return reaches
}

function only({ nodes, edges }: Graph, kinds: number): Graph {
  return { nodes, edges: edges.filter(([, , kind]) => kind & kinds) }
}

/** Builds one cycle through all nodes. The closing edge has kind 2, and the others kind 1. */
function ring(nodes: number): Csr {
  const list = new EdgeList(nodes)
  for (let node = 0; node < nodes; node++) list.add(node, (node + 1) % nodes, node === nodes - 1 ? 2 : 1, -1)
  return list.toCsr(nodes)
}

describe('strongly connected components', () => {
  it('group exactly the mutually reachable nodes', { tags: 'slow' }, () => {
    fc.assert(
      fc.property(graphs, fc.constantFrom(1, 3, 5, 7), (graph, kinds) => {
        const { component, count } = strongComponents(csrOf(graph), kinds)
        const reaches = closure(only(graph, kinds))
        for (let a = 0; a < graph.nodes; a++) {
          for (let b = 0; b < graph.nodes; b++) {
            expect(component[a] === component[b]).toBe(a === b || Boolean(reaches[a]?.[b] && reaches[b]?.[a]))
          }
        }
        expect(new Set(component)).toEqual(new Set(Array.from({ length: count }, (_, i) => i)))
      }),
      { numRuns: effort(500) },
    )
  })

  it('are numbered in reverse topological order', () => {
    fc.assert(
      fc.property(graphs, (graph) => {
        const { component } = strongComponents(csrOf(graph))
        for (const [from, to] of graph.edges) expect(component[from]).toBeGreaterThanOrEqual(component[to] as number)
      }),
    )
  })

  it('report their members and sizes', () => {
    fc.assert(
      fc.property(graphs, (graph) => {
        const found = strongComponents(csrOf(graph))
        for (let c = 0; c < found.count; c++) {
          const expected = [...found.component.keys()].filter((node) => found.component[node] === c)
          expect([...found.members(c)]).toEqual(expected)
          expect(found.size(c)).toBe(expected.length)
        }
      }),
    )
  })

  it('follow all edges of an unlabelled graph', () => {
    fc.assert(
      fc.property(graphs, (graph) => {
        const bare = new BareEdgeList()
        for (const [from, to] of graph.edges) bare.add(from, to)
        expect(strongComponents(bare.toCsr(graph.nodes)).component).toEqual(strongComponents(csrOf(graph)).component)
      }),
    )
  })

  it('are found in a million-node ring without overflowing the stack', { tags: 'slow' }, () => {
    const graph = ring(1_000_000)
    expect(strongComponents(graph).count).toBe(1)
    expect(strongComponents(graph, 1).count).toBe(1_000_000)
  })

  it('are empty for an empty graph', () => {
    expect(strongComponents(new EdgeList().toCsr(0)).count).toBe(0)
  })
})
