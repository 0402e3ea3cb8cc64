/** Checks a history again with the alternative meaning of each ambiguity, so that no verdict rests on a guess. */
import { HistoryError, isHistoryError } from '../../core/history-error.ts'
import type { ConsistencyResult } from '../../properties/index.ts'
import { UnexplainedResultsError } from '../../properties/review/update-results.ts'
import { type Ambiguity, describeAmbiguity, ReadNotes } from '../formats/read-notes.ts'

type LevelVerdict = ConsistencyResult['verdict']

export interface AmbiguityReview {
  readonly warnings: readonly string[]
  /** The reason why each level's verdict must become unknown, or null if the verdict stands. */
  readonly doubts: readonly (string | null)[]
}

/**
 * Finds the verdicts that would change if an ambiguous part of the file had its other meaning.
 * @param notes of the pass that gave `verdicts`, one for each level
 * @param recheck reads and checks the history again with other notes
 * @param observesFailures whether the reading treats any failure as observed
 * @param requireValid throws if the history is invalid under its first meaning too. It is needed if that pass stopped early.
 * @throws HistoryError `history-events` if a verdict depends on the meaning of a field
 */
export function reviewAmbiguities(
  notes: ReadNotes,
  verdicts: readonly LevelVerdict[],
  recheck: (notes: ReadNotes) => readonly LevelVerdict[],
  observesFailures = false,
  requireValid: () => void = () => {},
): AmbiguityReview {
  const ambiguities = notes.ambiguities.filter(({ isAboutObservedFailure }) => observesFailures || !isAboutObservedFailure)
  const doubts: (string | null)[] = verdicts.map(() => null)
  const threatening = (verdict: Ambiguity['threatens']): Ambiguity[] => ambiguities.filter(({ threatens }) => threatens === verdict)
  // Alternatives that pull in the same direction are tried together, since it may take all of them to overturn a verdict.
  const directed = [threatening('violated'), threatening('holds')].filter((group) => group.length > 0)
  const groups = [...directed, ...threatening('both').flatMap((one) => [[one], ...directed.map((group) => [...group, one])])]
  for (const group of groups) {
    const [first] = group
    if (first === undefined) continue
    const isAtStake = (verdict: LevelVerdict): boolean => first.threatens === 'both' || first.threatens === verdict
    if (!verdicts.some(isAtStake)) continue
    const others = tryAlternatives(notes, group, recheck)
    if (others === null) requireValid()
    if (others === null && group.length > 1) groups.push(...group.map((one) => [one]))
    const overturned = verdicts.flatMap((verdict, i) => (others !== null && isAtStake(verdict) && others[i] !== verdict ? [i] : []))
    if (overturned.length === 0) continue
    const problem = group.map(({ question, remedy }) => `the verdict depends on ${question}; ${remedy}`).join('. Also, ')
    if (!group.every(({ isAboutObservedFailure }) => isAboutObservedFailure))
      throw new HistoryError('history-events', `${first.place}: ${problem}`)
    for (const i of overturned) doubts[i] = `${problem} (${first.place})`
  }
  // The other kinds are reported as ignored fields, or are routine.
  const unclear = threatening('holds').filter(({ isRoutine }) => !isRoutine)
  return { doubts, warnings: unclear.map(describeAmbiguity) }
}

/**
 * Checks the history under some alternative meanings, and returns its verdicts, which may be none. Returns null if the file is not a valid
 * history under those meanings, which rules them out.
 */
function tryAlternatives(
  { context }: ReadNotes,
  ambiguities: readonly Ambiguity[],
  recheck: (notes: ReadNotes) => readonly LevelVerdict[],
): readonly LevelVerdict[] | null {
  try {
    return recheck(new ReadNotes({ ...context, alternatives: new Set(ambiguities.map(({ id }) => id)) }))
  } catch (error) {
    if (error instanceof UnexplainedResultsError) return []
    if (isHistoryError(error)) return null
    throw error
  }
}
