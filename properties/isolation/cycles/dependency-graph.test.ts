import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { effort } from '../../../core/testing/effort.ts'
import { type EdgeKind, rt, rw, so, wr, ww } from '../edge.ts'
import { type Facts, initialSlot } from '../facts.ts'
import { topologicalOrder } from '../graph/topological-order.ts'
import type { LevelOrder } from '../level.ts'
import { arbitraryFacts } from '../testing/arbitrary-facts.ts'
import { dependenciesOf } from '../testing/dependencies-of.ts'
import { factsOf } from '../testing/facts-of.ts'
import { dependencyGraph, startCommitGraph } from './dependency-graph.ts'

const names: Readonly<Record<EdgeKind, string>> = { [ww]: 'ww', [wr]: 'wr', [rw]: 'rw', [so]: 'so', [rt]: 'rt' }

/** Formats every transaction-to-transaction dependency, such as "0 ww x 1". */
function dependencies(facts: Facts, order: LevelOrder): string[] {
  return dependenciesOf(dependencyGraph(facts, order))
    .map(({ from, to, kind, key }) => `${from} ${names[kind]}${key === -1 ? '' : ` ${facts.table.keys[key]}`} ${to}`)
    .sort()
}

/** Computes the dependencies directly from the definitions in level.ts and graph/dependencies.ts. */
function expected(facts: Facts, order: LevelOrder): string[] {
  const { table, slotsFrom, writer, place, readsFrom, readSlot, readKey, happened } = facts
  const found = new Set<string>()
  const add = (from: number, kind: EdgeKind, key: number, to: number) => {
    if (from !== to) found.add(`${from} ${names[kind]}${key === -1 ? '' : ` ${table.keys[key]}`} ${to}`)
  }
  const slotsOf = (key: number) =>
    [...writer.keys()].filter((slot) => slot >= (slotsFrom[key] as number) && slot < (slotsFrom[key + 1] as number))
  /** Returns the slots that may directly follow `slot`, excluding the reader's own. */
  const nextOf = (key: number, slot: number, reader: number): number[] => {
    const later = slotsOf(key).filter((other) => writer[other] !== reader && (place[other] === -1 || slot === initialSlot || other > slot))
    const placed = later.filter((other) => place[other] !== -1)
    if (slot !== initialSlot && place[slot] === -1) return []
    return placed.length > 0 ? placed.slice(0, 1) : later
  }
  for (const key of table.keys.keys()) {
    for (const slot of slotsOf(key)) for (const next of nextOf(key, slot, -1)) add(writer[slot] as number, ww, key, writer[next] as number)
  }
  for (let t = 0; t < table.count; t++) {
    for (let read = readsFrom[t] as number; read < (readsFrom[t + 1] as number); read++) {
      const slot = readSlot[read] as number
      const key = readKey[read] as number
      if (slot !== initialSlot) add(writer[slot] as number, wr, key, t)
      for (const next of nextOf(key, slot, t)) add(t, rw, key, writer[next] as number)
    }
    if (happened[t] === 0 || order === 'none') continue
    const following = [...happened.keys()].find((u) => u > t && happened[u] === 1 && table.session[u] === table.session[t])
    if (table.session[t] !== -1 && following !== undefined) add(t, so, -1, following)
    if (order !== 'real-time' || table.status[t] !== 0 || table.ended[t] === -1) continue
    for (let u = 0; u < table.count; u++)
      if (happened[u] === 1 && (table.ended[t] as number) < (table.began[u] as number)) add(t, rt, -1, u)
  }
  return [...found].sort()
}

describe('the dependency graph', () => {
  it('links consecutive ordered writes, and the last of them to each unordered write', () => {
    const facts = factsOf({ transactions: 5, keys: { x: { order: [2, 0], unplaced: [1, 4] }, y: { unplaced: [3, 4] } } })
    expect(dependencies(facts, 'none')).toEqual(['0 ww x 1', '0 ww x 4', '2 ww x 0'])
  })

  it('adds wr edges to readers and rw edges to the next writer, without self-loops', () => {
    const facts = factsOf({
      transactions: 5,
      keys: { x: { order: [0, 1, 2] }, y: { order: [3] } },
      reads: [
        [1, 'x', 0],
        [3, 'x', 0],
        [4, 'x', 2],
        [4, 'y', null],
        [3, 'y', null],
      ],
    })
    const ofWrites = ['0 ww x 1', '1 ww x 2']
    const ofReads = ['0 wr x 1', '1 rw x 2', '0 wr x 3', '3 rw x 1', '2 wr x 4', '4 rw y 3']
    expect(dependencies(facts, 'none')).toEqual([...ofWrites, ...ofReads].sort())
  })

  it('adds rw edges from a reader of the initial version to every writer when none is ordered', () => {
    const facts = factsOf({
      transactions: 4,
      keys: { x: { unplaced: [0, 1, 2] } },
      reads: [
        [3, 'x', null],
        [0, 'x', null],
        [1, 'x', 2],
      ],
    })
    expect(dependencies(facts, 'none')).toEqual(['0 rw x 1', '0 rw x 2', '2 wr x 1', '3 rw x 0', '3 rw x 1', '3 rw x 2'])
  })

  it('includes extra edges except self-loops', () => {
    const extra = [
      { from: 1, to: 0, kind: ww, key: 0 },
      { from: 1, to: 1, kind: ww, key: 0 },
    ] as const
    const facts = factsOf({ transactions: 2, keys: { x: {} }, extra })
    expect(dependencies(facts, 'none')).toEqual(['1 ww x 0'])
  })

  it('adds the requested client order, with no real-time edge out of an indeterminate transaction', () => {
    const facts = factsOf({
      transactions: [
        { session: 'a', began: 0, ended: 3 },
        { session: 'b', began: 1, ended: 2 },
        { session: 'a', began: 4, fate: 'never happened' },
        { session: 'a', began: 5, ended: 7, fate: 'unknown' },
        { session: 'b', began: 6, ended: 8 },
        { session: 'c', began: 9 },
      ],
    })
    const ofSessions = ['0 so 3', '1 so 4']
    const ofTime = ['0 rt 3', '0 rt 4', '0 rt 5', '1 rt 3', '1 rt 4', '1 rt 5', '4 rt 5']
    expect(dependencies(facts, 'none')).toEqual([])
    expect(dependencies(facts, 'session')).toEqual(ofSessions)
    expect(dependencies(facts, 'real-time')).toEqual([...ofTime, ...ofSessions].sort())
  })

  it('matches the definition on random facts', { tags: 'slow' }, () => {
    fc.assert(
      fc.property(
        arbitraryFacts({ count: 6, keys: 3, readsMax: 3, writesMax: 3 }),
        fc.constantFrom<LevelOrder>('none', 'session', 'real-time'),
        (facts, order) => {
          expect(dependencies(facts, order)).toEqual(expected(facts, order))
        },
      ),
      { numRuns: effort(1000) },
    )
  })

  it('has the same real-time order for dense and sparse positions', () => {
    fc.assert(
      fc.property(fc.array(fc.tuple(fc.nat({ max: 20 }), fc.nat({ max: 9 })), { minLength: 2, maxLength: 8 }), (lengths) => {
        const [near, far] = [1, 10_000].map((scale) =>
          factsOf({ transactions: lengths.map(([began, length]) => ({ began: scale * began, ended: scale * (began + length) })) }),
        ) as [Facts, Facts]
        expect(dependencies(near, 'real-time')).toEqual(expected(near, 'real-time'))
        expect(dependencies(far, 'real-time')).toEqual(expected(near, 'real-time'))
      }),
    )
  })

  it('stays linear with many readers of an initial version and many unordered writers', () => {
    const many = 60
    const both = 20
    const facts = factsOf({
      transactions: 2 * many,
      keys: { x: { unplaced: Array.from({ length: many }, (_, t) => t) } },
      reads: Array.from({ length: many }, (_, i) => [i < both ? i : i + many - both, 'x', null]),
    })
    const graph = dependencyGraph(facts, 'none')
    expect(graph.csr.to.length).toBeLessThan(6 * many)
    expect(dependencies(facts, 'none')).toEqual(expected(facts, 'none'))
  })

  it('stays linear when real-time order is total', () => {
    const facts = factsOf({ transactions: Array.from({ length: 200 }, (_, t) => ({ began: 2 * t, ended: 2 * t + 1 })) })
    const graph = dependencyGraph(facts, 'real-time')
    expect(graph.csr.to.length).toBeLessThan(3 * 200)
    expect(dependencies(facts, 'real-time')).toHaveLength((200 * 199) / 2)
  })
})

describe('the start/commit graph', () => {
  it('is acyclic exactly when D ; RW? is', { tags: 'slow' }, () => {
    let cyclic = 0
    fc.assert(
      fc.property(
        arbitraryFacts({ count: 6, keys: 3, readsMax: 3, writesMax: 3 }),
        fc.constantFrom(ww | wr | rw, ww | wr | rw | so, ww | wr | rw | so | rt),
        (facts, kinds) => {
          const graph = dependencyGraph(facts, 'real-time')
          const n = graph.transactions
          const composed = Array.from({ length: n }, () => new Array<boolean>(n).fill(false))
          const edges = dependenciesOf(graph)
          for (const { from, kind, to } of edges) {
            if (kind === rw || !(kind & kinds)) continue
            ;(composed[from] as boolean[])[to] = true
            for (const next of edges) if (next.kind === rw && next.from === to) (composed[from] as boolean[])[next.to] = true
          }
          for (let via = 0; via < n; via++) {
            for (const row of composed)
              if (row[via]) for (const [to, reached] of (composed[via] as boolean[]).entries()) row[to] ||= reached
          }
          const isFine = composed.every((row, t) => !row[t])
          if (!isFine) cyclic++
          expect(topologicalOrder(startCommitGraph(graph.csr, n, kinds)) !== null).toBe(isFine)
        },
      ),
      { numRuns: effort(1000) },
    )
    expect(cyclic).toBeGreaterThan(50)
    expect(cyclic).toBeLessThan(950)
  })
})
