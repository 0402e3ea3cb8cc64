/** Judges a counterexample on an adapter that has no client history, and only compares its observations with the model. */
import type { TraceDocument } from '../document/format.ts'
import type { HistoryFinding } from '../replay/scenario.ts'

/**
 * Decides whether a run that matched the trace at every step demonstrates the violation. The model's message is not repeated, because it
 * may mention values that were never observed.
 *
 * @param isShown Whether the observations differ from those of a correct model, or include state that the property depends on.
 * @param remedy What to do if they do not.
 */
export function assessMatchingRun({ loop, bugs, property }: TraceDocument, isShown: boolean, remedy: string): HistoryFinding {
  const open = (text: string): HistoryFinding => ({ violated: false, isOpen: true, text: `every step matched the model, but ${text}` })
  if (loop !== undefined) return open('a finite run cannot confirm that the loop repeats forever')
  if (isShown) return { violated: true, text: `${property} is violated, as in the counterexample` }
  if (bugs.length === 0) return open(`${property} depends on variables that were not compared; ${remedy}`)
  return open(`the observations would be the same without ${bugs.join(' and ')}; ${remedy}`)
}
