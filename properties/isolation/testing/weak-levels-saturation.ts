/**
 * Naive saturation as defined by Biswas and Enea (OOPSLA 2019): add every forced order, then test for cycles. For up to 30 transactions.
 */
import { rt, rw, so, wr, ww } from '../edge.ts'
import { type Facts, initialSlot } from '../facts.ts'
import type { LevelOrder } from '../level.ts'
import type { DependencyBase } from './level-conditions.ts'
import { type Dependency, type FactsRead, literalDependencies, orderOf, readsOf, relationOf, slotsOfKey } from './literal-levels.ts'
import { closure, compose, has, isAcyclic, isIrreflexive, type Relation, relation } from './reference-relations.ts'

export function bySaturation(facts: Facts, base: DependencyBase, order: LevelOrder): boolean {
  const { table, writer, extra } = facts
  const { count } = table
  const reads = readsOf(facts)
  const known = literalDependencies(facts, orderOf(base, order))
  const isRead = ({ reader, read }: FactsRead, t: number): boolean =>
    reads.some((other) => other.reader === reader && other.read < read && other.seen !== initialSlot && writer[other.seen] === t)
  /** The edges that make one transaction directly visible to another. */
  const direct = relationOf(known, count, wr | so | rt)
  const visible: Relation = base === 'read-atomic' ? direct : base === 'causal' ? closure(direct) : relation(count, () => false)
  const isVisibleAt = (read: FactsRead, t: number): boolean =>
    t !== read.reader && (base === 'monotonic-atomic-view' ? isRead(read, t) : has(visible, t, read.reader))
  const missed = reads.flatMap((read) =>
    slotsOfKey(facts, read.key)
      .filter((slot) => slot !== read.seen && isVisibleAt(read, writer[slot] as number))
      .map(
        (slot): Dependency => ({
          from: writer[slot] as number,
          to: read.seen === initialSlot ? -1 : (writer[read.seen] as number),
          kind: ww,
        }),
      ),
  )
  if (missed.some(({ to }) => to === -1)) return false
  const dependencies = relationOf([...known, ...missed], count, base === 'read-uncommitted' ? ww | so | rt : ww | wr | so | rt)
  return isAcyclic(dependencies) && isIrreflexive(compose(visible, relationOf(extra, count, rw)))
}
