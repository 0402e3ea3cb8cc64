import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { effort } from '../../../core/testing/effort.ts'
import { rt, so, wr, ww } from '../edge.ts'
import type { Facts } from '../facts.ts'
import { arbitraryFacts } from '../testing/arbitrary-facts.ts'
import { literalDependencies, relationOf } from '../testing/literal-levels.ts'
import { closure, has, type Relation, relation } from '../testing/reference-relations.ts'
import { addDependencies } from './dependencies.ts'
import { BareEdgeList } from './edge-list.ts'

const facts = arbitraryFacts({ count: 8, keys: 3, readsMax: 2, writesMax: 4, hasExtra: true })

function reached(all: Facts, kinds: number): Relation {
  const edges = new BareEdgeList()
  const nodes = addDependencies(all, kinds, edges)
  const { from, to } = edges.toCsr(nodes)
  return closure(relation(nodes, (s, t) => to.subarray(from[s], from[s + 1]).includes(t)))
}

describe('the known dependencies', () => {
  const relations: readonly (readonly [string, number])[] = [
    ['reads', wr],
    ['orders of writes', ww],
    ['session order', so],
    ['real-time order', rt],
    ['all', ww | wr | so | rt],
  ]

  it.each(relations)('have the same transitive closure as the full relations: %s', { tags: 'slow' }, (_, kinds) => {
    fc.assert(
      fc.property(facts, (all) => {
        const { count } = all.table
        const [found, expected] = [reached(all, kinds), closure(relationOf(literalDependencies(all, 'real-time'), count, kinds))]
        for (let s = 0; s < count; s++) for (let t = 0; t < count; t++) expect(has(found, s, t), `${s} ${t}`).toBe(has(expected, s, t))
      }),
      { numRuns: effort(300) },
    )
  })

  it('have a linear number of nodes and edges', () => {
    fc.assert(
      fc.property(facts, (all) => {
        const edges = new BareEdgeList()
        const nodes = addDependencies(all, ww | wr | so | rt, edges)
        const { count } = all.table
        expect(nodes).toBeLessThanOrEqual(2 * count)
        expect(edges.length).toBeLessThanOrEqual(all.readSlot.length + all.slots + count + 3 * count + all.extra.length)
      }),
    )
  })
})
