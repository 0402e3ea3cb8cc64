/** Suggestions for misspelled names in error messages. */
import { closest, distance } from 'fastest-levenshtein'

/** The length from which a name that is close to another is probably a typo. Any two shorter names are close. */
export const typoLengthMin = 4

/** Returns the candidate closest to `name` by edit distance, or `null` if none is close enough to be a likely misspelling. */
export function nearest(name: string, candidates: readonly string[]): string | null {
  if (candidates.length === 0) return null
  // Ignore case.
  const [lowerName, ...lowerCandidates] = [name, ...candidates].map((one) => one.toLowerCase()) as [string, ...string[]]
  const near = closest(lowerName, lowerCandidates)
  return distance(lowerName, near) <= Math.max(2, name.length / 3) ? (candidates[lowerCandidates.indexOf(near)] ?? null) : null
}

/**
 * Returns the end of an error message: `; did you mean "x"?` if a candidate is close, and otherwise a list of the candidates.
 * @param listedMax the maximum number of candidates to list
 */
export function suggest(name: string, candidates: readonly string[], listedMax: number = 10): string {
  if (candidates.length === 0) return '; none are declared'
  const near = nearest(name, candidates)
  if (near !== null) return `; did you mean "${near}"?`
  const rest = candidates.length - listedMax
  return `; expected ${candidates.length > 1 ? 'one of ' : ''}${candidates.slice(0, listedMax).join(', ')}${rest > 0 ? ` or ${rest} more` : ''}`
}
