/** Adds a model's sentences to the table of a replay. */
import type { RecordedRun } from '../document/recorded-run.ts'
import { type Replay, stepText } from '../document/replay.ts'
import { type Drawable, drawable } from '../drawing/drawable.ts'
import { findRequirement } from '../drawing/headline.ts'

/** Targets number transactions from T1 and models from 0, so a sentence beside such a row would seem to be about another transaction. */
const transactionLabel = /\bT\d+\b/

/**
 * Returns a run for display. A row that only names an action and its arguments gets the sentence as its text. A row that describes an
 * operation on the real system keeps its text, and the first such row of each step gets the sentence beside it. A reproduced run also
 * gets what its property requires.
 */
export function narrateRun(run: RecordedRun, replayed: Replay | Drawable, drawn: Drawable = drawable(replayed)): RecordedRun {
  const seen = new Set<number>()
  const rows = run.rows.map((row) => {
    const step = drawn.execution.steps[row.of - 1]
    if (step?.sentence === undefined || seen.has(row.of) || transactionLabel.test(row.text)) return row
    seen.add(row.of)
    return row.text === stepText(step) ? { ...row, text: step.sentence } : { ...row, sentence: step.sentence }
  })
  const property = run.otherProperty ?? drawn.trace.property
  // A trace without its model knows only the sentence of its own property.
  const other = 'program' in replayed ? replayed.program.properties.get(property)?.sentence : undefined
  const requirement = run.verdict === 'reproduced' && findRequirement(property, run.otherProperty === undefined ? drawn.sentence : other)
  return { ...run, rows, ...(requirement && { requirement }) }
}
