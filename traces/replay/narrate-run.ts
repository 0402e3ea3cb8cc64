/** Adds a model's sentences to the table of a replay. */
import type { ExecutedStep } from '../document/execution-types.ts'
import type { RecordedRun } from '../document/recorded-run.ts'
import { stepText } from '../document/replay.ts'

/** Targets number transactions from T1 and models from 0, so a sentence beside such a row would seem to be about another transaction. */
const transactionLabel = /\bT\d+\b/

/**
 * Returns a run for display. A row that only names an action and its arguments gets the sentence as its text. A row that describes an
 * operation on the real system keeps its text, and the first such row of each step gets the sentence beside it.
 */
export function narrateRun(run: RecordedRun, steps: readonly ExecutedStep[]): RecordedRun {
  const seen = new Set<number>()
  const rows = run.rows.map((row) => {
    const step = steps[row.of - 1]
    if (step?.sentence === undefined || seen.has(row.of) || transactionLabel.test(row.text)) return row
    seen.add(row.of)
    return row.text === stepText(step) ? { ...row, text: step.sentence } : { ...row, sentence: step.sentence }
  })
  return { ...run, rows }
}
