/**
 * Validates the proof of a weak level's violation: its edges must exist, its orders must be forced, and the level must forbid its cycle.
 */
import type { CycleStep } from '../anomaly.ts'
import { rw, wr, ww } from '../edge.ts'
import { type Facts, initialSlot } from '../facts.ts'
import type { LevelOrder } from '../level.ts'
import type { ForcedOrder, WeakDecision } from '../weak-levels/weak-levels.ts'
import { isDependency } from './is-dependency.ts'
import type { DependencyBase } from './level-conditions.ts'
import { orderOf, readsOf, slotsOfKey } from './literal-levels.ts'

/** Returns a description of each flaw in the proof, or an empty array if it is valid. */
export function flawsOf(facts: Facts, base: DependencyBase, order: LevelOrder, decision: WeakDecision): string[] {
  if (decision.holds || decision.proof !== 'cycle') return ['no cycle']
  const { cycle, forced } = decision
  const isAmongForced = (step: CycleStep, to: number): boolean =>
    forced.some(({ before, after, key }) => step.kind === ww && step.transaction === before && to === after && step.key === key)
  const ends = cycle.map((_, i) => (cycle[(i + 1) % cycle.length] as CycleStep).transaction)
  return [
    ...cycle.flatMap((step, i) => (isAmongForced(step, ends[i] as number) ? [] : flawsOfEdge(facts, base, order, step, ends[i] as number))),
    ...forced.flatMap((one) => flawsOfForced(facts, base, order, one)),
    ...forced
      .filter((one) => !cycle.some(({ transaction, key }, i) => transaction === one.before && ends[i] === one.after && key === one.key))
      .map(() => 'a forced order that is not in the cycle'),
    ...(new Set(ends).size < cycle.length ? ['a cycle that goes through a transaction twice'] : []),
    ...(isForbidden(base, cycle) ? [] : [`a cycle that the level permits: ${JSON.stringify(cycle)}`]),
  ]
}

function flawsOfEdge(
  facts: Facts,
  base: DependencyBase,
  order: LevelOrder,
  { transaction: from, kind, key }: CycleStep,
  to: number,
): string[] {
  const edge = { from, to, kind, key }
  return isDependency(facts, orderOf(base, order), edge) ? [] : [`no edge: ${JSON.stringify(edge)}`]
}

function flawsOfForced(
  facts: Facts,
  base: DependencyBase,
  order: LevelOrder,
  { before, after, key, reader, because }: ForcedOrder,
): string[] {
  const { writer } = facts
  const reads = readsOf(facts).filter((read) => read.reader === reader)
  const seeing = reads.findLast((read) => read.key === key && read.seen !== initialSlot && writer[read.seen] === after)
  const [first] = because
  const earlier = reads.find((read) => read.key === first?.key && read.seen !== initialSlot && writer[read.seen] === before)
  const isLate = base === 'monotonic-atomic-view' && !((earlier?.read ?? Number.NaN) < (seeing?.read ?? Number.NaN))
  return [
    ...(before !== after && slotsOfKey(facts, key).some((slot) => writer[slot] === before) ? [] : ['two writers of a key are expected']),
    ...(seeing ? [] : ['the reader has not read from the later one']),
    ...(first?.transaction === before ? [] : ['a path from the earlier one is expected']),
    ...(because.some(({ kind }) => kind === ww || kind === rw) ? ['such an edge makes nothing visible'] : []),
    ...(base !== 'causal' && because.length > 1 ? ['it is visible only directly'] : []),
    ...(isLate ? ['it was read from only later'] : []),
    ...because.flatMap((step, i) => flawsOfEdge(facts, base, order, step, because[i + 1]?.transaction ?? reader)),
  ]
}

function isForbidden(base: DependencyBase, cycle: readonly CycleStep[]): boolean {
  const kinds = cycle.map(({ kind }) => kind)
  if (!kinds.includes(rw)) return base !== 'read-uncommitted' || !kinds.includes(wr)
  if (kinds.indexOf(rw) < kinds.length - 1 || kinds.includes(ww)) return false
  if (base === 'causal') return true
  return kinds.length === 2 && (base === 'read-atomic' || (base === 'monotonic-atomic-view' && kinds[0] === wr))
}
