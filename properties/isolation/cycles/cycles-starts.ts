/** Chooses the edges at which cycle searches start: one in each eligible component, plus an evenly spaced sample. */
import type { CyclicSubgraph } from './cyclic-subgraph.ts'

/** The maximum number of components that get a dedicated start edge. */
const componentsMax = 64
/** The minimum number of sampled edges, if that many exist. The sample always has fewer than twice as many. */
const samplesMin = 128

export interface StartEdgeQuery {
  readonly part: CyclicSubgraph
  /** A mask of the kinds that a start edge may have. */
  readonly first: number
  /** The kinds of edge that a component needs. It is eligible only if it contains an edge of each kind. */
  readonly required: readonly number[]
  /** Returns the component that contains the edge, or -1 if it crosses components. */
  inside(node: number, edge: number): number
  /** The number of components. */
  readonly components: number
}

export interface StartEdges {
  readonly edges: readonly number[]
  /** The number of leading entries of `edges` that are each from a different component. */
  readonly distinct: number
}

export function chooseStartEdges({ part, first, required, inside, components }: StartEdgeQuery): StartEdges {
  const { graph, transactions } = part
  const forEach = (kinds: number, visit: (edge: number, component: number) => void): void => {
    for (let node = 0; node < transactions; node++) {
      for (let edge = graph.from[node] as number; edge < (graph.from[node + 1] as number); edge++) {
        if (!((graph.kind[edge] as number) & kinds)) continue
        const component = inside(node, edge)
        if (component !== -1) visit(edge, component)
      }
    }
  }
  const missing = new Uint8Array(components).fill(required.reduce((all, kind) => all | kind, 0))
  if (required.length > 0) {
    forEach(missing[0] as number, (edge, component) => {
      missing[component] = (missing[component] as number) & ~(graph.kind[edge] as number)
    })
  }
  const isTaken = new Uint8Array(components)
  const distinct: number[] = []
  let samples: number[] = []
  let stride = 1
  let seen = 0
  forEach(first, (edge, component) => {
    if (missing[component] !== 0) return
    if (isTaken[component] === 0 && distinct.length < componentsMax) {
      isTaken[component] = 1
      distinct.push(edge)
    }
    if (seen++ % stride !== 0) return
    samples.push(edge)
    if (samples.length < 2 * samplesMin) return
    samples = samples.filter((_, i) => i % 2 === 0)
    stride *= 2
  })
  return { edges: [...distinct, ...samples], distinct: distinct.length }
}
