import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { effort } from '../../../core/testing/effort.ts'
import { rt, so, wr, ww } from '../edge.ts'
import { arbitraryFacts } from '../testing/arbitrary-facts.ts'
import { factsOf } from '../testing/facts-of.ts'
import { literalDependencies, relationOf } from '../testing/literal-levels.ts'
import { has, type Relation, within } from '../testing/reference-relations.ts'
import { flawsOf } from '../testing/weak-levels-proof.ts'
import { writtenSlots } from '../written-slots.ts'
import { ForcedOrders } from './forced-orders.ts'
import { VisibilityPaths } from './paths.ts'

/** Returns the length of a shortest non-empty path in a relation, or Infinity. */
function distance(relation: Relation, source: number, target: number): number {
  let reached = new Set([source])
  for (let steps = 1; steps <= relation.length; steps++) {
    const before = reached
    reached = new Set([...relation.keys()].filter((t) => [...before].some((s) => has(relation, s, t))))
    if (reached.has(target)) return steps
  }
  return Number.POSITIVE_INFINITY
}

describe('the shortest-path search', () => {
  it('matches distances in the full relations across repeated searches', { tags: 'slow' }, () => {
    fc.assert(
      fc.property(arbitraryFacts({ count: 7, keys: 3, readsMax: 2, writesMax: 4, hasExtra: true }), (facts) => {
        const { count } = facts.table
        const paths = new VisibilityPaths(facts, writtenSlots(facts), ww | wr | so | rt, new ForcedOrders(facts))
        const relation = relationOf(literalDependencies(facts, 'real-time'), count, ww | wr | so | rt)
        const happened = (t: number): boolean => facts.happened[t] === 1
        for (let s = 0; s < count; s++)
          for (let t = 0; t < count; t++) {
            if (!happened(s) || !happened(t)) continue
            const path = paths.shortest(s, t)
            expect(path?.length ?? Number.POSITIVE_INFINITY).toBe(distance(relation, s, t))
            // A path back to its source is a cycle, so the proof checker can validate its edges.
            if (s !== t || path === null) continue
            expect(flawsOf(facts, 'read-committed', 'real-time', { holds: false, proof: 'cycle', cycle: path, forced: [] })).toEqual([])
          }
      }),
      { numRuns: effort(200) },
    )
  })

  it('stays within the given component', () => {
    fc.assert(
      fc.property(
        arbitraryFacts({ count: 7, keys: 3, readsMax: 2, writesMax: 4, hasExtra: true }),
        fc.array(fc.nat({ max: 1 }), { minLength: 7, maxLength: 7 }),
        (facts, groups) => {
          const paths = new VisibilityPaths(facts, writtenSlots(facts), ww | wr | so | rt, new ForcedOrders(facts))
          const component = Int32Array.from(groups, (group, t) => group * (facts.happened[t] as number))
          const all = relationOf(literalDependencies(facts, 'real-time'), 7, ww | wr | so | rt)
          const relation = within(all, (t) => component[t] === 1)
          for (const s of groups.keys())
            for (const t of groups.keys()) {
              if (component[s] !== 1 || component[t] !== 1) continue
              const path = paths.shortest(s, t, { component, number: 1 })
              expect(path?.length ?? Number.POSITIVE_INFINITY).toBe(distance(relation, s, t))
            }
        },
      ),
      { numRuns: effort(200) },
    )
  })

  it('visits each transaction a constant number of times in a total order', () => {
    const count = 400
    const transactions = Array.from({ length: count }, (_, t) => ({ session: 'a', began: 2 * t, ended: 2 * t + 1 }))
    const facts = factsOf({ transactions, keys: { x: { order: [...transactions.keys()] } } })
    const paths = new VisibilityPaths(facts, writtenSlots(facts), ww | wr | so | rt, new ForcedOrders(facts))
    expect(paths.shortest(0, 0)).toBeNull()
    expect(paths.visits).toBeLessThan(4 * count)
  })
})
