/** Determines which levels an anomaly violates, from the anomaly alone. level.ts defines the levels. */
import type { Anomaly, AnomalyName, CycleStep } from './anomaly.ts'
import { rt, rw, so, wr, ww } from './edge.ts'
import { type LevelBase, type LevelMeaning, levelBases } from './level.ts'

const fromReadCommitted = levelBases.filter((base) => base !== 'read-uncommitted' && base !== 'item-cut-isolation')
const fromReadUncommitted: readonly LevelBase[] = ['read-uncommitted', ...fromReadCommitted]
const fromAtomicView = fromReadCommitted.slice(1)
const fromReadAtomic = fromAtomicView.slice(1)
const noLostUpdates: readonly LevelBase[] = [
  'parallel-snapshot-isolation',
  'snapshot-isolation',
  'update-serializable',
  'repeatable-read',
  'serializable',
]

/** Maps each anomaly that is not a cycle to the base levels that forbid it, in all their variants. */
const ruledOut: Readonly<Partial<Record<AnomalyName, readonly LevelBase[]>>> = {
  'duplicate-elements': fromReadUncommitted,
  'cyclic-versions': fromReadUncommitted,
  G1a: fromReadCommitted,
  G1b: fromReadCommitted,
  'thin-air-read': fromReadCommitted,
  'future-read': fromReadCommitted,
  'dirty-update': fromReadCommitted,
  'incompatible-order': fromReadCommitted,
  internal: fromAtomicView,
  'non-repeatable-read': ['item-cut-isolation', ...fromReadAtomic],
  'changed-prefix': fromReadAtomic,
  'lost-update': noLostUpdates,
  phantom: fromReadAtomic.filter((base) => base !== 'repeatable-read'),
  'predicate-mismatch': fromReadCommitted,
  'missing-row': fromReadCommitted,
}

/**
 * Returns whether a level forbids an anomaly.
 * @param isReadOnly returns whether a transaction has no writes
 */
export function forbids(level: LevelMeaning, anomaly: Anomaly, isReadOnly: (transaction: number) => boolean): boolean {
  if (anomaly.cycle) return forbidsCycle(level, anomaly.cycle, isReadOnly)
  return ruledOut[anomaly.name]?.includes(level.base) ?? false
}

/** Returns whether a level forbids a cycle. Returns false if the edge kinds and read-only flags are not enough to decide. */
export function forbidsCycle(
  { base, order }: LevelMeaning,
  cycle: readonly CycleStep[],
  isReadOnly: (transaction: number) => boolean,
): boolean {
  const kinds = cycle.map(({ kind }) => kind)
  if (kinds.includes(rt) && order !== 'real-time') return false
  if (kinds.includes(so) && order === 'none' && base !== 'causal') return false
  const antiDependencies = kinds.filter((kind) => kind === rw).length
  const others = kinds.filter((kind) => kind !== rw)
  const before = (i: number): number => kinds.at(i - 1) as number
  switch (base) {
    case 'item-cut-isolation':
      return false
    case 'read-uncommitted':
      return !kinds.includes(rw) && !kinds.includes(wr)
    case 'read-committed':
    case 'monotonic-atomic-view':
      return antiDependencies === 0
    case 'read-atomic':
      // Session order and real-time order are each transitive, but their union is not.
      return (
        antiDependencies === 0 ||
        (antiDependencies === 1 &&
          !kinds.includes(ww) &&
          (others.length === 1 || others.every((kind) => (kind === so || kind === rt) && kind === others[0])))
      )
    case 'causal':
      return antiDependencies === 0 || (antiDependencies === 1 && !kinds.includes(ww))
    case 'prefix':
      return kinds.every((kind, i) => kind !== rw || (before(i) !== rw && before(i) !== ww))
    case 'parallel-snapshot-isolation':
      return antiDependencies <= 1
    case 'snapshot-isolation':
      return kinds.every((kind, i) => kind !== rw || before(i) !== rw)
    case 'update-serializable':
      // A cycle without rw edges violates read committed, however many read-only transactions it has.
      return antiDependencies === 0 || cycle.filter(({ transaction }) => isReadOnly(transaction)).length <= 1
    case 'repeatable-read':
    case 'serializable':
      return true
  }
}
