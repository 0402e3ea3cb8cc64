/**
 * Merkle trees over the keys of a range (the paper, section 4.7). Two nodes compare roots and descend into differing subtrees until they
 * reach the leaves that are out of sync.
 *
 * A hash is modelled by the content itself, so there are no collisions.
 */

/** The hash of a leaf (a key's content) or of a subtree (its leaves in order). */
type Hash = string

/** Returns the indices of the leaves that differ. */
export function differingLeaves(mine: readonly unknown[], theirs: readonly unknown[]): number[] {
  return descend(mine.map(leaf), theirs.map(leaf), 0)
}

/** Returns the differing leaves of a subtree whose first leaf has index `first`. */
function descend(mine: readonly Hash[], theirs: readonly Hash[], first: number): number[] {
  if (root(mine) === root(theirs)) return []
  if (mine.length <= 1) return [first]
  const half = Math.ceil(mine.length / 2)
  return [...descend(mine.slice(0, half), theirs.slice(0, half), first), ...descend(mine.slice(half), theirs.slice(half), first + half)]
}

function leaf(content: unknown): Hash {
  return JSON.stringify(content)
}

function root(leaves: readonly Hash[]): Hash {
  return leaves.join()
}
