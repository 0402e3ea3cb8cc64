/** Collects what the oracle learns beside its verdicts, and words it for a report. */
import { createGap, describeGap, type Gap } from '../../core/gaps.ts'
import { joinWithAnd } from '../../core/text/quantities.ts'
import type { LateUnlock } from '../scheduler/leases.ts'
import { createLateUnlockGap } from './late-unlock.ts'
import type { RaceOutcomePattern } from './outcome-pattern.ts'

/** The most generated values that a report lists by their paths. It shortens a longer list to as many names of fields. */
const maxGeneratedPaths: number = 6

export class OracleFindings {
  /** The calls that a schedule has refused in other words than the serial orders do. */
  readonly reworded: Set<string> = new Set()
  /** The calls that some schedule has passed without. */
  readonly aborted: Set<string> = new Set()
  /** The tables in which rows have changed in only some runs of one schedule. */
  readonly disturbed: Set<string> = new Set()
  /** The patterns that an outcome was assumed to match; see `RaceOutcomePattern.matches`. */
  readonly assumed: WeakSet<RaceOutcomePattern> = new WeakSet()
  /** The first case in the search in which a call deleted a lock that had already expired and passed to another call. */
  lateUnlock: LateUnlock | undefined
  /** The gaps of the calls that overlapped even in the serial runs, by their causes. */
  readonly #overlaps: Map<string, Gap> = new Map()

  /** Records that a call of a serial run was still under way when something else started. */
  addOverlap(name: string | undefined, awaited: 'a job' | 'another call'): void {
    const cause = `${name} seems to wait for ${awaited}, so the two overlap even in the serial orders.`
    this.#overlaps.set(cause, createGap('overlapping-calls', { subject: String(name), cause }))
  }

  /**
   * Returns the sentences that tell the user what the comparison has assumed.
   * @param patterns the serial outcomes with which the data was compared
   * @param isBrief whether the notes are for the report of a race
   */
  listNotes(patterns: readonly RaceOutcomePattern[], isBrief: boolean = false): string[] {
    const generated = new Set(patterns.flatMap((pattern) => [...pattern.generated]))
    return [
      ...[...this.disturbed].map(
        (name) =>
          `Another process, such as a parallel test, seems to write to ${name}; if its rows differ here, give this test its own schema.`,
      ),
      ...(generated.size > 0 ? [describeGenerated([...generated], isBrief)] : []),
      ...(this.reworded.size > 0
        ? [
            `Some schedules refuse ${joinWithAnd([...this.reworded].sort())} with an error that no serial order has. Any refusal is accepted; to require a certain one, test the results in check.`,
          ]
        : []),
      ...(this.aborted.size > 0
        ? [`These calls counted as aborted when they were refused as a conflict: ${[...this.aborted].sort().join(', ')}.`]
        : []),
      ...(patterns.some((pattern) => this.assumed.has(pattern)) ? ['Too many rows are alike to compare the references between them.'] : []),
      ...[...this.#overlaps.values()].map(describeGap),
    ]
  }

  /** An overlap is harmless if `check` judges the outcomes. */
  listGaps(hasCheck: boolean): Gap[] {
    return [...(hasCheck ? [] : this.#overlaps.values()), ...(this.lateUnlock === undefined ? [] : [createLateUnlockGap(this.lateUnlock)])]
  }
}

function describeGenerated(paths: readonly string[], isBrief: boolean): string {
  if (!isBrief || paths.length <= maxGeneratedPaths) return `These values were treated as generated: ${paths.join(', ')}.`
  const fields = [...new Set(paths.map((path) => path.slice(path.lastIndexOf('.') + 1)))]
  const omitted = fields.splice(maxGeneratedPaths).length
  return `${paths.length} values were treated as generated, in fields named ${joinWithAnd(omitted === 0 ? fields : [...fields, `${omitted} more`])}.`
}
