/** Proofs that no version order satisfies a level, in a form that is both readable and machine-checkable. */
import type { CycleStep } from '../anomaly.ts'

export type OrderProof = CycleProof | EitherProof | SearchedProof

/**
 * A cycle that the level forbids. Its ww and rw edges follow from the known version order, from `orders`, or from the cases of enclosing
 * `either` proofs.
 */
export interface CycleProof {
  readonly kind: 'cycle'
  readonly cycle: readonly CycleStep[]
  /** Derived orders. Each follows from the facts, the earlier entries and the enclosing cases. */
  readonly orders: readonly ForcedWrites[]
}

/** States that transaction `first` wrote `key` before `second` did, because the opposite order would close a forbidden cycle. */
export interface ForcedWrites {
  readonly key: number
  readonly first: number
  readonly second: number
  /** The forbidden cycle that arises if `second` wrote first. */
  readonly otherwise: readonly CycleStep[]
}

/** A case split on the order of two writes to a key, with a refutation of each case. */
export interface EitherProof {
  readonly kind: 'either'
  readonly key: number
  readonly first: number
  readonly second: number
  /** The refutation of the case in which `first` wrote before `second`. */
  readonly ifBefore: OrderProof
  readonly ifAfter: OrderProof
}

/** An exhaustive search refuted every version order, but no explicit proof could be built within the limits. */
export interface SearchedProof {
  readonly kind: 'searched'
  /** The number of solver conflicts. Each one excludes a family of version orders. */
  readonly conflicts: number
}

/** Returns a copy of the proof with its transaction and key indices mapped through the given arrays. */
export function renumberProof(proof: OrderProof, transactions: Int32Array, keys: Int32Array): OrderProof {
  const transaction = (t: number): number => transactions[t] as number
  const key = (k: number): number => (k === -1 ? -1 : (keys[k] as number))
  const steps = (cycle: readonly CycleStep[]): CycleStep[] =>
    cycle.map((step) => ({ ...step, transaction: transaction(step.transaction), key: key(step.key) }))
  switch (proof.kind) {
    case 'cycle':
      return {
        kind: 'cycle',
        cycle: steps(proof.cycle),
        orders: proof.orders.map((order) => ({
          key: key(order.key),
          first: transaction(order.first),
          second: transaction(order.second),
          otherwise: steps(order.otherwise),
        })),
      }
    case 'either':
      return {
        kind: 'either',
        key: key(proof.key),
        first: transaction(proof.first),
        second: transaction(proof.second),
        ifBefore: renumberProof(proof.ifBefore, transactions, keys),
        ifAfter: renumberProof(proof.ifAfter, transactions, keys),
      }
    case 'searched':
      return proof
  }
}
