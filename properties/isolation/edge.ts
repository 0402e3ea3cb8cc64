/**
 * The kinds of dependency between transactions, as bit flags (Adya, Weak Consistency, MIT 1999, section 3.1; Cerone and Gotsman, PODC
 * 2016).
 */

/** Write dependency: the target overwrites a version that the source wrote. */
export const ww = 1
/** Read dependency: the target reads a version that the source wrote. */
export const wr = 2
/** Anti-dependency: the target overwrites a version that the source read. */
export const rw = 4
/** Session order: the source precedes the target in the same session. */
export const so = 8
/** Real-time order: the source ended before the target began. */
export const rt = 16

export type EdgeKind = typeof ww | typeof wr | typeof rw | typeof so | typeof rt

/** A dependency between two transactions. */
export interface Edge {
  readonly from: number
  readonly to: number
  readonly kind: EdgeKind
  /** The key of a ww, wr or rw edge; otherwise -1. */
  readonly key: number
}
