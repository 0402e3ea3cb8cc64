/**
 * Symmetries that are defined on values instead of slots, as TLC's SYMMETRY is. Values are interned, so equal ones are identical.
 *
 * The image of a value or state is the result of applying a permutation to it.
 */
import type { SuccessorSink, ValueIds } from './direct-evaluator.ts'
import type { StateObject } from './state.ts'

export interface ValuePermutation {
  /** Describes the permutation as a clause that can follow "when" in a message, such as "a and b are swapped". */
  readonly description: string
  apply(value: unknown): unknown
  /** Returns a function that emits the image of a state as its only successor. The permutation need not map slots to slots. */
  onVectors(values: ValueIds): (state: Int32Array, sink: SuccessorSink) => void
}

/** A function of a model whose symmetry can be verified separately. */
export type SymmetrySubject =
  | { readonly kind: 'action' | 'property'; readonly name: string }
  | { readonly kind: 'done' | 'boundary' | 'view' }

/** Builds terms: non-negative integers that are equal exactly if they denote the same structure. */
export interface TermBuilder {
  /** Returns a term that no permutation moves. Keys are compared by identity. */
  atom(key: unknown): number
  process(id: number): number
  tuple(members: readonly number[]): number
  /** Returns the term of a set. The members must be distinct. */
  set(members: readonly number[]): number
  /** Returns whether a term contains no process. */
  isFixed(term: number): boolean
}

/** A permutation of process IDs. */
type ProcessMap = (id: number) => number

export interface ValueSymmetry {
  /** Whether the user has asked to skip the verification. */
  readonly isTrusted: boolean
  /** Whether the group consists of all permutations within the lists `ids` of the enclosing `Symmetry`. */
  readonly isProduct: boolean
  /** Permutations whose products form the group. */
  readonly generators: readonly ValuePermutation[]
  /** Returns the whole group, or `null` if it has more than `max` permutations. */
  listGroup(max: number): readonly ProcessMap[] | null
  /** Returns a function that applies a permutation to the decoded value of a slot. */
  permuteDecoded(to: ProcessMap): (value: unknown) => unknown
  /** Returns an injective function from components and the decoded values of slots to terms. It commutes with the permutations. */
  createEncoder(terms: TermBuilder): (value: unknown) => number
  /** The values that identify a state: the components of the VIEW if there is one, and otherwise the variables. */
  readonly components: readonly ((s: StateObject) => unknown)[]
  /**
   * Returns `null` if the subject is symmetric by construction. Otherwise returns a test that is false as long as all evaluations of the
   * subject so far are known to commute with the permutations. Once the test is true, it stays true.
   */
  watch(subject: SymmetrySubject): (() => boolean) | null
  /** Returns a test that is true only if the subject commutes with the permutations in the whole orbit of a state, or `null`. */
  createShortcut(subject: SymmetrySubject, values: ValueIds): ((state: Int32Array) => boolean) | null
}
