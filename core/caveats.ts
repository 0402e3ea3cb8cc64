/** Collects, formats and prints the statements that qualify the verdict of a check. */

import type { SharedCheckOptions } from './check-options.ts'
import { redact } from './redact.ts'
import { plural } from './text/quantities.ts'
import { visible } from './text/text.ts'

/** The members of the result of every check. */
export interface SharedCheckResult {
  /** Complete sentences about anything that may make the verdict mean less than it seems, such as an option that had no effect. */
  readonly warnings: readonly string[]
  /** The cases that the check did not cover. Unlike `warnings`, they need not be a sign of a mistake. */
  readonly untested: readonly string[]
  /** The verdict, any limit that was reached, `untested` and `warnings`, as text for people. */
  readonly summary: string
}

/** The statements that qualify a verdict; see `SharedCheckResult`. */
export interface Caveats {
  readonly warnings: readonly string[]
  readonly untested?: readonly string[]
}

/** Merges the caveats of several results, without duplicates. */
export function mergeCaveats(results: readonly Caveats[]): Required<Caveats> {
  return {
    untested: [...new Set(results.flatMap(({ untested = [] }) => untested))],
    warnings: [...new Set(results.flatMap(({ warnings }) => warnings))],
  }
}

/** Returns the caveats in the order in which they are shown, with their control characters escaped. */
export function labelCaveats({ untested = [], warnings }: Caveats): { readonly label: 'not tested' | 'warning'; readonly text: string }[] {
  return [
    ...untested.map((text) => ({ label: 'not tested' as const, text: visible(text) })),
    ...warnings.map((text) => ({ label: 'warning' as const, text: visible(text) })),
  ]
}

function formatCaveats(caveats: Caveats): string[] {
  return labelCaveats(caveats).map(({ label, text }) => `${label}: ${text}`)
}

/**
 * Builds the shared members of a result, without secrets.
 * @param verdictLines the start of the summary: the verdict, and how far the check got
 */
export function summarize(verdictLines: readonly string[], ...sources: readonly Caveats[]): SharedCheckResult {
  const { untested, warnings } = mergeCaveats(sources)
  const caveats = { untested: untested.map((text) => redact(text)), warnings: warnings.map((text) => redact(text)) }
  return Object.assign(caveats, { summary: [...verdictLines.map((line) => visible(redact(line))), ...formatCaveats(caveats)].join('\n  ') })
}

/** Prints each caveat on a line of the console, since a test that passes shows no message. */
export function printCaveats(subject: string, caveats: Caveats): void {
  for (const line of formatCaveats(caveats)) console.warn(redact(`${subject}: ${line}`))
}

type WarningPolicy = Pick<SharedCheckOptions, 'failOnWarning'>

/** Returns the message with which `failOnWarning` fails a check, or `null` if it does not. */
export function describeWarningFailure(subject: string, { warnings }: Caveats, { failOnWarning }: WarningPolicy): string | null {
  if (!failOnWarning || warnings.length === 0) return null
  return redact([`${subject}: ${plural(warnings.length, 'warning')}, and failOnWarning is set`, ...formatCaveats({ warnings })].join('\n'))
}

/**
 * Applies `failOnWarning` to a check that has passed.
 * @throws Error with the warnings
 */
export function enforceFailOnWarning(subject: string, caveats: Caveats, options: WarningPolicy): void {
  const failure = describeWarningFailure(subject, caveats, options)
  if (failure !== null) throw new Error(failure)
}
