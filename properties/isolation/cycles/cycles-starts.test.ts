import { describe, expect, it } from 'vitest'
import { so, wr, ww } from '../edge.ts'
import { EdgeList } from '../graph/edge-list.ts'
import { chooseStartEdges } from './cycles-starts.ts'
import type { CyclicSubgraph } from './cyclic-subgraph.ts'

/** Builds two-node components, each with a ww edge and a return edge of kind `back(pair)`. */
function pairs(count: number, back: (pair: number) => number): CyclicSubgraph {
  const list = new EdgeList()
  for (let pair = 0; pair < count; pair++) {
    list.add(2 * pair, 2 * pair + 1, ww, -1)
    list.add(2 * pair + 1, 2 * pair, back(pair), -1)
  }
  return { graph: list.toCsr(2 * count), transactions: 2 * count, original: new Int32Array(2 * count) }
}

const inside = (node: number): number => node >> 1

describe('start edges of cycle searches', () => {
  it('begin with one edge of the first kind per component', () => {
    const part = pairs(5, () => wr)
    const { edges, distinct } = chooseStartEdges({ part, first: wr, required: [], inside, components: 5 })
    expect(edges.slice(0, distinct)).toEqual([1, 3, 5, 7, 9])
    expect(edges.slice(distinct)).toEqual([1, 3, 5, 7, 9])
  })

  it('come only from components that contain every required kind', () => {
    const part = pairs(5, (pair) => (pair === 3 ? so : wr))
    const { edges } = chooseStartEdges({ part, first: ww, required: [so], inside, components: 5 })
    expect([...new Set(edges)]).toEqual([6])
    expect(chooseStartEdges({ part, first: ww, required: [so, wr], inside, components: 5 }).edges).toEqual([])
  })

  it('exclude edges outside the components', () => {
    const part = pairs(5, () => wr)
    const question = { part, first: ww, required: [], inside: (node: number) => (node < 4 ? -1 : node >> 1), components: 5 }
    expect([...new Set(chooseStartEdges(question).edges)]).toEqual([4, 6, 8])
  })

  it('are sampled evenly when there are many', () => {
    const part = pairs(10_000, () => wr)
    const { edges, distinct } = chooseStartEdges({ part, first: ww, required: [], inside, components: 10_000 })
    expect(edges.length).toBeLessThan(400)
    const samples = edges.slice(distinct)
    expect(samples.length).toBeGreaterThanOrEqual(128)
    const gaps = new Set(samples.slice(1).map((edge, i) => edge - (samples[i] as number)))
    expect(gaps.size).toBe(1)
    expect(samples.at(-1)).toBeGreaterThan(20_000 - 2 * (20_000 / 128))
  })
})
