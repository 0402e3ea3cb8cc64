import { describe, expect, it } from 'vitest'
import type { CycleStep } from '../anomaly.ts'
import { type EdgeKind, rt, rw, so, wr, ww } from '../edge.ts'
import { EdgeList } from '../graph/edge-list.ts'
import { CycleSearch, simpleCycle, sourceOf } from './cycles.ts'
import { cycleAutomaton, patternAutomaton } from './cycles-class.ts'
import { type CyclicSubgraph, through } from './cyclic-subgraph.ts'

const names: Readonly<Record<number, string>> = {
  [ww]: 'ww',
  [wr]: 'wr',
  [rw]: 'rw',
  [so]: 'so',
  [rt]: 'rt',
  [through | rw]: 'rw>',
  [through | rt]: 'rt>',
}

/**
 * Parses edges such as "0 ww 1" or, with a key, "0 ww x 1". Nodes from `transactions` on are helpers. Node n has original index 10n + 10.
 */
function partOf(transactions: number, nodes: number, ...lines: readonly string[]): CyclicSubgraph {
  const list = new EdgeList()
  for (const line of lines) {
    const words = line.split(' ')
    const kind = Number(Object.keys(names).find((number) => names[Number(number)] === words[1]))
    list.add(Number(words[0]), Number(words.at(-1)), kind, words.length === 4 ? (words[2] as string).charCodeAt(0) : -1)
  }
  return { graph: list.toCsr(nodes), transactions, original: Int32Array.from({ length: nodes }, (_, node) => 10 * node + 10) }
}

function formatCycle(cycle: readonly CycleStep[] | null): string | null {
  return cycle === null ? null : cycle.map(({ transaction, kind }) => `${transaction} ${names[kind]}`).join(' ')
}

function singleComponent(nodes: number): Int32Array {
  return new Int32Array(nodes)
}

function walk(text: string): CycleStep[] {
  return text.split(' ').flatMap((word, i, words) =>
    i % 2 === 0
      ? [
          {
            transaction: Number(word),
            kind: Number(Object.keys(names).find((kind) => names[Number(kind)] === words[i + 1])) as EdgeKind,
            key: -1,
          },
        ]
      : [],
  )
}

describe('the search for a cycle through an edge', () => {
  const single = cycleAutomaton('one', ww | wr, [])

  it('returns a shortest cycle in original indices, with the start edge last', () => {
    const part = partOf(5, 5, '0 rw 1', '1 ww 2', '2 ww 3', '3 wr 0', '1 wr 4', '4 ww 0')
    expect(formatCycle(new CycleSearch(part).findThrough(0, single, singleComponent(5)))).toBe('20 wr 50 ww 10 rw')
  })

  it('follows only the edge kinds that the class allows', () => {
    const part = partOf(4, 4, '0 rw 1', '1 rw 0', '1 so 0', '1 ww 2', '2 ww 3', '3 ww 0')
    expect(formatCycle(new CycleSearch(part).findThrough(0, single, singleComponent(4)))).toBe('20 ww 30 ww 40 ww 10 rw')
    const session = cycleAutomaton('one', ww | wr | so, [so])
    expect(formatCycle(new CycleSearch(part).findThrough(0, session, singleComponent(4)))).toBe('20 so 10 rw')
    const nothing = partOf(2, 2, '0 rw 1', '1 rw 0')
    expect(new CycleSearch(nothing).findThrough(0, single, singleComponent(2))).toBeNull()
  })

  it("stays within the start edge's component", () => {
    const part = partOf(3, 3, '0 rw 1', '1 ww 2', '2 ww 0')
    expect(new CycleSearch(part).findThrough(0, single, Int32Array.of(0, 0, 1))).toBeNull()
  })

  it('does not count helper nodes or include them in the result', () => {
    const part = partOf(4, 8, '0 rw 1', '1 rt 4', '4 rt> 5', '5 rt> 6', '6 rt> 7', '7 rt> 0', '1 ww 2', '2 ww 0', '3 ww 3')
    const realTime = cycleAutomaton('one', ww | wr | rt, [])
    expect(formatCycle(new CycleSearch(part).findThrough(0, realTime, singleComponent(8)))).toBe('20 rt 10 rw')
    const first = partOf(2, 4, '0 rw 2', '2 rw> 3', '3 rw> 1', '1 ww 0')
    expect(formatCycle(new CycleSearch(first).findThrough(0, single, singleComponent(4)))).toBe('20 ww 10 rw')
  })

  it("enforces a pattern's constraint that keys differ", () => {
    const skew = patternAutomaton([{ kind: rw }, { kind: rw, key: 'other' }])
    const same = partOf(2, 2, '0 rw x 1', '1 rw x 0')
    expect(new CycleSearch(same).findThrough(0, skew, singleComponent(2))).toBeNull()
    const different = partOf(2, 2, '0 rw x 1', '1 rw x 0', '1 rw y 0')
    expect(new CycleSearch(different).findThrough(0, skew, singleComponent(2))).toEqual([
      { transaction: 20, kind: rw, key: 121 },
      { transaction: 10, kind: rw, key: 120 },
    ])
  })

  it("enforces a pattern's constraint that keys match", () => {
    const fork = patternAutomaton([{ kind: rw }, { kind: wr, key: 'first' }, { kind: rw, key: 'other' }, { kind: wr, key: 'previous' }])
    const sameNever = partOf(4, 4, '0 rw x 1', '1 wr z 2', '2 rw y 3', '3 wr y 0')
    expect(new CycleSearch(sameNever).findThrough(0, fork, singleComponent(4))).toBeNull()
    const sameThroughout = partOf(4, 4, '0 rw x 1', '1 wr x 2', '2 rw x 3', '3 wr x 0')
    expect(new CycleSearch(sameThroughout).findThrough(0, fork, singleComponent(4))).toBeNull()
    for (const others of [
      [],
      // Add parallel edges that are tried first but are dead ends.
      ['1 wr z 2', '2 rw z 3', '3 wr u 0'],
      ['2 rw u 3', '2 rw z 3'],
    ]) {
      const forked = partOf(4, 4, '0 rw x 1', ...others, '1 wr x 2', '2 rw y 3', '3 wr y 0')
      expect(new CycleSearch(forked).findThrough(0, fork, singleComponent(4))?.map(({ key }) => key)).toEqual([120, 121, 121, 120])
    }
  })

  it('finds a simple cycle when the shortest closed walk is not simple', () => {
    // The session edge from 2 to 3 gives a five-edge walk that visits 2 twice.
    const part = partOf(7, 7, '0 rw 1', '1 ww 2', '2 so 3', '3 ww 2', '2 ww 0', '1 ww 4', '4 so 5', '5 ww 6', '6 ww 0', '1 ww 0')
    const session = cycleAutomaton('one', ww | wr | so, [so])
    expect(formatCycle(new CycleSearch(part).findThrough(0, session, singleComponent(7)))).toBe('20 ww 50 so 60 ww 70 ww 10 rw')
  })

  it('does not revisit the node between two adjacent rw edges, however many paths return to it', () => {
    const layers = 20
    // Each layer offers two routes from node 2 back to node 1.
    const ways = Array.from({ length: layers }, (_, i) => {
      const [at, left, right, next] = [i === 0 ? 2 : 3 * i + 5, 3 * i + 6, 3 * i + 7, i === layers - 1 ? 1 : 3 * i + 8]
      return [`${at} ww ${left}`, `${at} ww ${right}`, `${left} ww ${next}`, `${right} ww ${next}`]
    }).flat()
    const nodes = 3 * layers + 6
    const part = partOf(nodes, nodes, '0 rw 1', '1 rw 2', ...ways, '2 wr 1', '1 wr 0', '2 ww 3', '3 ww 4', '4 ww 5', '5 ww 0')
    const adjacent = cycleAutomaton('adjacent', ww | wr, [])
    const cycle = new CycleSearch(part).findThrough(0, adjacent, singleComponent(nodes))
    expect(formatCycle(cycle)).toBe('20 rw 30 ww 40 ww 50 ww 60 ww 10 rw')
  })

  it('resets its state between searches and accumulates the count of edges examined', () => {
    const part = partOf(3, 3, '0 rw 1', '1 ww 2', '1 ww 0', '2 ww 0')
    const search = new CycleSearch(part)
    const many = cycleAutomaton('nonadjacent', ww | wr, [])
    for (let i = 0; i < 3; i++) {
      expect(formatCycle(search.findThrough(0, single, singleComponent(3)))).toBe('20 ww 10 rw')
      expect(search.findThrough(0, many, singleComponent(3))).toBeNull()
    }
    expect(search.edgesExamined).toBeGreaterThan(6)
  })
})

describe('simpleCycle', () => {
  it('reduces a closed walk to a simple cycle of the same class', () => {
    expect(formatCycle(simpleCycle(walk('1 ww 2 ww 3 ww 2 wr')))).toBe('1 ww 2 wr')
    expect(formatCycle(simpleCycle(walk('1 ww 2 wr 3 ww 2 ww')))).toBe('2 wr 3 ww')
    expect(formatCycle(simpleCycle(walk('1 ww 2 ww')))).toBe('1 ww 2 ww')
  })

  it("returns null when no sub-cycle has the walk's class", () => {
    expect(simpleCycle(walk('1 rw 2 so 3 ww 2 ww'))).toBeNull()
  })
})

describe('sourceOf', () => {
  it('returns the node whose row contains the edge', () => {
    const { graph } = partOf(4, 4, '1 ww 0', '1 ww 2', '3 ww 0')
    expect([0, 1, 2].map((edge) => sourceOf(edge, graph.from))).toEqual([1, 1, 3])
  })
})
