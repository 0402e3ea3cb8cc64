/** The result of checking a weak level. */
import type { CycleStep } from '../anomaly.ts'

/** The levels that can be checked in polynomial time even if the version order is unknown. */
export const weakBases = [
  'read-uncommitted',
  'read-committed',
  'monotonic-atomic-view',
  'item-cut-isolation',
  'read-atomic',
  'causal',
] as const
export type WeakBase = (typeof weakBases)[number]

/** A write order that the level forces: the write of `before` was visible to a reader that observed the write of `after`. */
export interface ForcedOrder {
  /** The two writers of `key`, in the forced order. */
  readonly before: number
  readonly after: number
  readonly key: number
  /** The transaction that read the key from `after`. */
  readonly reader: number
  /**
   * The dependency path that makes `before` visible, whose last step leads to the reader. It is an earlier read for monotonic atomic view,
   * one edge for read atomic, and any number of edges for causal consistency.
   */
  readonly because: readonly CycleStep[]
}

/** @hidden */
export type WeakDecision =
  | { readonly holds: true }
  /**
   * A cycle that the level forbids. Each ww edge that is not in the facts has a matching entry in `forced`. If the last edge is rw, the
   * path before it shows that the missed write was visible.
   */
  | { readonly holds: false; readonly proof: 'cycle'; readonly cycle: readonly CycleStep[]; readonly forced: readonly ForcedOrder[] }
  /** A violation of item cut isolation: two steps of one transaction read different versions of a key. */
  | {
      readonly holds: false
      readonly proof: 'reads'
      readonly transaction: number
      readonly key: number
      readonly steps: readonly [number, number]
    }
