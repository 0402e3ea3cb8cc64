/**
 * Accounts for the failures that were omitted from a history, although a custom specification may define them as refusals. It does not
 * declare which operations it can refuse, and checking a failure that it never produces would always be a violation.
 */

import type { FailReading } from '../../core/history-options.ts'
import { shellQuote } from '../../core/text/shell-quote.ts'
import type { Reading, Spec } from '../../properties/index.ts'
import { describeOmittedFailures } from '../../properties/review/objects.ts'
import { isRowFormat } from '../formats/formats.ts'
import type { ReadNotes } from '../formats/read-notes.ts'
import type { HistoryFiles } from '../reading/history-files.ts'

/**
 * Raises an ambiguity for each operation whose failures may be refusals. In a table, any may be: a refusal that is wrong need not occur
 * in any run of the specification. Other formats define a failure as having no effect, so they only get a warning.
 * @param omitted the operations whose failures were omitted by default
 */
export function noteRefusals(omitted: readonly string[], { file, format }: HistoryFiles, spec: Spec, notes: ReadNotes): void {
  const refused = omitted.filter((f) => isRowFormat(format) || notes.context.usesField?.('completes', f))
  for (const f of refused)
    notes.raise(refusalId(f), () => ({
      place: file,
      question: `whether the failures of ${f} are refusals that ${spec.name} defines`,
      remedy: `add ${formatFailOptions([f], 'observed')} to check them, or ${formatFailOptions([f], 'did-not-happen')}`,
      threatens: 'holds',
      isRoutine: true,
      isConvention: !isRowFormat(format),
    }))
  const others = omitted.filter((f) => !refused.includes(f))
  const remedy = `add ${formatFailOptions(others, 'observed')}; otherwise ${formatFailOptions(others, 'did-not-happen')}`
  if (others.length > 0) notes.warn('omitted failures', () => describeOmittedFailures(spec, others, remedy))
}

function formatFailOptions(operations: readonly string[], meaning: FailReading): string {
  return operations.map((f) => `--fail ${shellQuote(`${f}=${meaning}`)}`).join(' ')
}

function refusalId(f: string): string {
  return `refusal ${f}`
}

/** Treats the failures of an operation as observed in the pass that tries that alternative. */
export function withRefusals(reading: Reading, spec: Spec, notes: ReadNotes): Reading {
  const refused = Object.keys(spec.operations).filter((f) => notes.usesAlternative(refusalId(f)))
  if (refused.length === 0) return reading
  const others = typeof reading.fail === 'object' ? reading.fail : {}
  return { ...reading, fail: { ...others, ...Object.fromEntries(refused.map((f) => [f, 'observed' as const])) } }
}
