/** Tests of what a term contains at any depth. */
import { extended } from '../../core/growing-array.ts'
import { formatLiteral, stateRoot, tags } from '../../core/value-tags.ts'
import { noTerm, type TermTable } from './terms.ts'

export type TermTest = (term: number) => boolean

export const sharingTags: readonly string[] = [tags.anchor, tags.reference]

/** Returns a test of whether a term contains an anchor or a reference. */
export function createSharingTest(table: TermTable): TermTest {
  return createSearch(table, sharingTags, noTerm)
}

/** Returns a test of whether a term stands for a tree of extensible objects, none of which is shared or refers to the state object. */
export function createTreeTest(table: TermTable): TermTest {
  const isFound = createSearch(table, [...sharingTags, tags.integrity], table.of({ [tags.literal]: formatLiteral(stateRoot) }))
  return (term) => !isFound(term)
}

/** Returns a memoized test of whether a term contains one of some tags, or the term `wanted`. */
function createSearch(table: TermTable, wantedTags: readonly string[], wanted: number): TermTest {
  const keys = wantedTags.map((tag) => table.key(tag))
  /** The results by term: 1 for true, -1 for false, and 0 if not yet computed. */
  let results: Int8Array = new Int8Array(0)
  const contains = (term: number): boolean => {
    if (term <= 0) return false
    if (term >= results.length) results = extended(results, 2 * term)
    if (results[term] !== 0) return results[term] === 1
    let isFound = term === wanted || keys.findIndex((key) => table.member(term, key) !== noTerm) >= 0
    for (let i = 1; i <= table.length(term) && !isFound; i++) isFound = contains(table.words[term + i] as number)
    results[term] = isFound ? 1 : -1
    return isFound
  }
  return contains
}
