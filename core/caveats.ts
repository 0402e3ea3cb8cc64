/**
 * Collects, formats and prints the statements that qualify the verdict of a check. There are three kinds: a gap keeps the check from
 * passing, `untested` states its scope, and a warning cannot change its verdict.
 */

import type { SharedCheckOptions } from './check-options.ts'
import { uniqBy } from './collections.ts'
import type { Gap } from './gaps.ts'
import { suggest } from './names.ts'
import { redact } from './redact.ts'
import { joinWithAnd, plural } from './text/quantities.ts'
import { shellQuote } from './text/shell-quote.ts'
import { visible } from './text/text.ts'

/** The members of the result of every check. */
export interface SharedCheckResult {
  /** The reasons why the check has not tested its claim. It passes only if each of them is accepted. */
  readonly gaps: readonly Gap[]
  /** Complete sentences that cannot change the verdict, such as that an option had no effect. */
  readonly warnings: readonly string[]
  /** The scope of the check and the size of its sample, as the cases that it did not cover. */
  readonly untested: readonly string[]
  /** The verdict, any limit that was reached, `gaps`, `untested` and `warnings`, as text for people. */
  readonly summary: string
}

/** The statements that qualify a verdict; see `SharedCheckResult`. */
export interface Caveats {
  readonly gaps?: readonly Gap[] | undefined
  readonly warnings?: readonly string[] | undefined
  readonly untested?: readonly string[] | undefined
}

export type MergedCaveats = Omit<SharedCheckResult, 'summary'>

/** Collects caveats while a check runs. */
export class CaveatLog {
  readonly #gaps: Map<string, Gap> = new Map()
  readonly #warnings: Set<string> = new Set()
  readonly #untested: Set<string> = new Set()

  addGap(gap: Gap): void {
    this.#gaps.set(identifyGap(gap), gap)
  }

  addWarning(text: string): void {
    this.#warnings.add(text)
  }

  addUntested(text: string): void {
    this.#untested.add(text)
  }

  list(): MergedCaveats {
    return { gaps: [...this.#gaps.values()], warnings: [...this.#warnings], untested: [...this.#untested] }
  }
}

function identifyGap({ name, cause }: Gap): string {
  return `${name} ${cause}`
}

/** Merges the caveats of several results, without duplicates. */
export function mergeCaveats(results: readonly Caveats[]): MergedCaveats {
  // Every check calls this several times, and most have no caveat.
  if (!results.some(({ gaps, untested, warnings }) => gaps?.length || untested?.length || warnings?.length))
    return { gaps: [], untested: [], warnings: [] }
  return {
    gaps: uniqBy(
      results.flatMap(({ gaps = [] }) => gaps),
      identifyGap,
    ),
    untested: [...new Set(results.flatMap(({ untested = [] }) => untested))],
    warnings: [...new Set(results.flatMap(({ warnings = [] }) => warnings))],
  }
}

/**
 * Marks the gaps that `accept` names.
 * @param isPass whether the check passes but for its gaps. Only then has it found all of them, and warns of the other entries.
 */
export function acceptGaps(caveats: Caveats, accept: readonly string[] | undefined, isPass: boolean): MergedCaveats {
  const { gaps, warnings, untested } = mergeCaveats([caveats])
  const names = gaps.map(({ name }) => name)
  const unused = isPass ? (accept ?? []).filter((name) => !names.includes(name)) : []
  return mergeCaveats([
    { gaps: gaps.map((gap) => (accept?.includes(gap.name) ? { ...gap, isAccepted: true } : gap)), warnings, untested },
    { warnings: unused.map((name) => `--accept (accept) ${name} has no effect: the check has no such gap${suggest(name, names) || '.'}`) },
  ])
}

/** Returns the reason why a check without a violation is inconclusive, or `null` if all of its gaps are accepted. */
export function describeOpenGaps({ gaps = [] }: Caveats): string | null {
  const names = [...new Set(gaps.flatMap(({ name, isAccepted }) => (isAccepted ? [] : name)))]
  return names.length === 0 ? null : `no violation, but the check has the ${names.length === 1 ? 'gap' : 'gaps'} ${joinWithAnd(names)}`
}

export interface LabelledCaveat {
  readonly label: 'gap' | 'accepted gap' | 'not tested' | 'warning'
  readonly text: string
}

/**
 * Returns the caveats in the order in which they are shown, with their control characters escaped.
 * @param reader how the reader would accept a gap
 */
export function labelCaveats({ gaps = [], untested = [], warnings = [] }: Caveats, reader: 'command' | 'code'): LabelledCaveat[] {
  const labelGap = ({ name, cause, remedy, isAccepted }: Gap): LabelledCaveat => {
    if (isAccepted) return { label: 'accepted gap', text: `${name}: ${cause}` }
    const option = reader === 'command' ? `--accept ${shellQuote(name)}` : `accept: [${JSON.stringify(name)}]`
    return { label: 'gap', text: `${cause} ${remedy} If it is intended, add ${option}` }
  }
  const labelled: LabelledCaveat[] = [
    ...gaps.map(labelGap),
    ...untested.map((text) => ({ label: 'not tested' as const, text })),
    ...warnings.map((text) => ({ label: 'warning' as const, text })),
  ]
  return labelled.map(({ label, text }) => ({ label, text: visible(text) }))
}

/** Returns one line for each caveat. */
export function formatCaveats(caveats: Caveats, reader: 'command' | 'code' = 'code'): string[] {
  return labelCaveats(caveats, reader).map(({ label, text }) => `${label}: ${text}`)
}

/**
 * Builds the shared members of a result, without secrets.
 * @param verdictLines the start of the summary: the verdict, and how far the check got
 */
export function summarize(verdictLines: readonly string[], ...sources: readonly Caveats[]): SharedCheckResult {
  const { gaps, untested, warnings } = mergeCaveats(sources)
  const caveats = {
    gaps: gaps.map((gap) => ({ ...gap, cause: redact(gap.cause), remedy: redact(gap.remedy) })),
    untested: untested.map((text) => redact(text)),
    warnings: warnings.map((text) => redact(text)),
  }
  return Object.assign(caveats, { summary: [...verdictLines.map((line) => visible(redact(line))), ...formatCaveats(caveats)].join('\n  ') })
}

/** Prints each caveat on a line of the console, since a test that passes shows no message. */
export function printCaveats(subject: string, caveats: Caveats): void {
  for (const line of formatCaveats(caveats)) console.warn(redact(`${subject}: ${line}`))
}

type WarningPolicy = Pick<SharedCheckOptions, 'failOnWarning'>

/** Returns the message with which `failOnWarning` fails a check, or `null` if it does not. */
export function describeWarningFailure(subject: string, { warnings = [] }: Caveats, { failOnWarning }: WarningPolicy): string | null {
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
