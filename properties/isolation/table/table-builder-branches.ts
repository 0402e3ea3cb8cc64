/**
 * Deduplicates the lists read from a key. A branch is a set of lists that are all prefixes of its longest one, so only that one is stored.
 * A list that is neither a prefix nor an extension of an existing branch starts a new one.
 */
import { equal, type Value } from '../../../core/value.ts'

export interface Branch {
  readonly number: number
  readonly key: number
  /** The branch's longest list. */
  elements: readonly Value[]
  /** The sequence number, across all keys, of the read that returned `elements`. */
  since: number
}

/** The maximum number of branches that a list is compared with. Without a limit, many incompatible reads would take quadratic time. */
const comparedMax = 8

/** Returns a branch of which `list` is a prefix or an extension, extending it if necessary, or undefined if none is found. */
export function extendMatchingBranch(branches: readonly Branch[], list: readonly Value[], since: number): Branch | undefined {
  const compared = Math.min(branches.length, comparedMax)
  for (let i = 0; i < compared; i++) {
    // Try the oldest branches and the newest, which are the most likely to match.
    const branch = branches[i === comparedMax - 1 ? branches.length - 1 : i] as Branch
    const { elements } = branch
    const length = Math.min(elements.length, list.length)
    if (commonPrefixLength(elements, list) < length) continue
    if (list.length > elements.length) {
      branch.elements = list
      branch.since = since
    }
    return branch
  }
  return undefined
}

/** Returns the branch with the longest list. The list that was read first wins a tie. */
export function longestBranch(branches: readonly Branch[]): Branch | undefined {
  let longest: Branch | undefined
  for (const branch of branches) {
    const more = branch.elements.length - (longest?.elements.length ?? -1)
    if (more > 0 || (more === 0 && branch.since < (longest?.since ?? 0))) longest = branch
  }
  return longest
}

export function commonPrefixLength(a: readonly Value[], b: readonly Value[]): number {
  const length = Math.min(a.length, b.length)
  for (let i = 0; i < length; i++) if (a[i] !== b[i] && !equal(a[i], b[i])) return i
  return length
}
