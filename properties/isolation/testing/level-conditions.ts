/** The conditions of level.ts, transcribed into relational algebra for a few transactions. */
import type { LevelBase } from '../level.ts'
import { closure, compose, isAcyclic, isIrreflexive, optional, type Relation, union, within } from './reference-relations.ts'

export interface LevelRelations {
  readonly WW: Relation
  readonly WR: Relation
  readonly RW: Relation
  /** The order that the variant adds. For causal consistency it includes session order. */
  readonly O: Relation
  readonly isUpdate: (transaction: number) => boolean
  /** Returns whether a transaction reads from S and later reads a version that precedes S's write of that key. */
  readonly hasStaleRead: () => boolean
}

/** The levels that are defined by a condition on dependencies. */
export type DependencyBase = Exclude<LevelBase, 'item-cut-isolation'>

const committed = ({ WR, WW, O }: LevelRelations): Relation => union(WR, WW, O)
const isSerializable = (s: LevelRelations): boolean => isAcyclic(union(committed(s), s.RW))

const conditions: Readonly<Record<Exclude<DependencyBase, 'read-uncommitted'>, (relations: LevelRelations) => boolean>> = {
  'read-committed': () => true,
  'monotonic-atomic-view': (s) => !s.hasStaleRead(),
  'read-atomic': (s) => isIrreflexive(compose(union(s.WR, s.O), s.RW)),
  causal: (s) => {
    const H = closure(union(s.WR, s.O))
    return isAcyclic(union(H, s.WW)) && isIrreflexive(compose(H, s.RW))
  },
  prefix: (s) => isAcyclic(union(compose(union(s.WR, s.O), optional(s.RW)), s.WW)),
  'parallel-snapshot-isolation': (s) => isIrreflexive(compose(closure(committed(s)), optional(s.RW))),
  'snapshot-isolation': (s) => isAcyclic(compose(committed(s), optional(s.RW))),
  'update-serializable': (s) =>
    s.WW.every((_, reader) => isAcyclic(within(union(committed(s), s.RW), (t) => t === reader || s.isUpdate(t)))),
  'repeatable-read': isSerializable,
  serializable: isSerializable,
}

export function meetsCondition(base: DependencyBase, relations: LevelRelations): boolean {
  if (base === 'read-uncommitted') return isAcyclic(union(relations.WW, relations.O))
  return isAcyclic(committed(relations)) && conditions[base](relations)
}
