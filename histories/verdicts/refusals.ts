/** Accounts for the failures in a table that a custom specification was not seen to define. Unlike events, rows do not say that a failure had no effect. */

import { shellQuote } from '../../core/text/shell-quote.ts'
import type { Reading, Spec } from '../../properties/index.ts'
import { withObservedFailures } from '../../properties/review/refusals.ts'
import type { ReadNotes } from '../formats/read-notes.ts'

/**
 * Raises an ambiguity for each operation. A refusal that is wrong need not occur in any run of the specification.
 * @param omitted the operations whose failures were omitted by default
 */
export function noteRefusals(omitted: readonly string[], file: string, spec: Spec, notes: ReadNotes): void {
  for (const f of omitted)
    notes.raise(refusalId(f), () => ({
      place: file,
      question: `whether the failures of ${f} are refusals that ${spec.name} defines`,
      remedy: `add --fail ${shellQuote(`${f}=observed`)} to check them, or --fail ${shellQuote(`${f}=did-not-happen`)}`,
      threatens: 'holds',
      isRoutine: true,
    }))
}

function refusalId(f: string): string {
  return `refusal ${f}`
}

/** Treats the failures of an operation as observed in the pass that tries that alternative. */
export function withRefusals(reading: Reading, spec: Spec, notes: ReadNotes): Reading {
  const refused = Object.keys(spec.operations).filter((f) => notes.usesAlternative(refusalId(f)))
  return refused.length === 0 ? reading : withObservedFailures(reading, refused)
}
