/** Finds out which option would accept a failed run, by comparing it again as if that option were set. */
import { describeGap } from '../../core/gaps.ts'
import type { RaceExecution } from '../executor.ts'
import type { AnyRaceOptions } from '../options.ts'
import { leasesOf } from '../scheduler/leases.ts'
import type { RaceLogEntry } from '../scheduler/types.ts'
import { type ComparisonRules, listOmittable, type SerialViolation } from './comparison.ts'
import { createLateUnlockGap } from './late-unlock.ts'
import type { RaceOutcomePattern } from './outcome-pattern.ts'
import { hasStatus, isDefect, isRejection, listStatuses } from './refusal.ts'
import { explainRetries, suggestConflict, suggestIgnoringResults } from './remedies.ts'

export interface Diagnosis {
  /** Whether the data and effects are known to be right, also for the calls that were refused. */
  readonly hasRightData?: boolean
  /** Sentences that name the cause, or the option that accepts the outcome. */
  readonly remedies?: readonly string[]
}

/** The inputs of a diagnosis: the options and serial outcomes of the search, and callbacks that repeat the comparison. */
export interface DiagnosisContext {
  readonly options: AnyRaceOptions
  readonly rules: ComparisonRules
  /** The outcomes of the serial orders that have all calls. */
  readonly patterns: readonly RaceOutcomePattern[]
  /** The steps of the serial orders. */
  readonly serialSteps: readonly RaceLogEntry[]
  /** Returns whether the run would pass with `results: { ignore: true }`. */
  readonly passesIgnoringResults: () => boolean
  /** Returns whether the run would pass if these calls had been refused with a busy reply. It may run further serial orders. */
  readonly passesWithConflicts: (names: readonly string[]) => Promise<boolean>
}

export async function diagnose(execution: RaceExecution, violation: SerialViolation, context: DiagnosisContext): Promise<Diagnosis> {
  const { run, conflicts, outcome } = execution
  const { options, rules, patterns } = context
  const isNew = (name: string): boolean => !patterns.some((pattern) => pattern.hasResult(outcome.results[name] ?? null, outcome.clock))
  const { lateUnlock } = leasesOf(run)
  const remedies = lateUnlock === undefined ? [] : [describeGap(createLateUnlockGap(lateUnlock))]
  if (violation.kind === 'stuck') return { remedies }
  if (run.fault !== undefined && rules.retries) remedies.push(...explainRetries(execution, isNew(run.fault.call.name)))
  if (violation.kind === 'check') return { remedies }
  const hasRightData = violation.isMinor === true && !rules.hasCheck
  // Ignoring the results would hide that a server has turned a request down.
  const isUsual = (status: number): boolean => context.serialSteps.some((step) => step.status === status)
  const failed = hasRightData ? run.log.find(({ status = 0 }) => status >= 400 && !isUsual(status)) : undefined
  if (failed !== undefined && !listStatuses(outcome.results[failed.call]).includes(failed.status as number))
    return {
      remedies: [...remedies, `${failed.call} gets status ${failed.status} for ${failed.text}, which no request does in a serial order.`],
    }
  if (hasRightData && context.passesIgnoringResults()) return { hasRightData, remedies: [...remedies, suggestIgnoringResults(options)] }

  // SQLite reports a conflict with other codes than its generic one.
  const refused = run.calls.filter(({ name, outcome: result }) => {
    const isRefused = isRejection(outcome.results[name]) || (!rules.hasCheck && isNew(name) && !hasStatus(result?.value, 200))
    return (
      isRefused &&
      rules.calls.includes(name) &&
      !conflicts.includes(name) &&
      !isDefect(result?.value) &&
      Object(result?.value).code !== 'SQLITE_ERROR'
    )
  })
  const example = refused.find(({ name }) => isNew(name)) ?? refused[0]
  if (example !== undefined && (await context.passesWithConflicts([...conflicts, ...refused.map(({ name }) => name)])))
    return { hasRightData, remedies: [...remedies, suggestConflict(example.name, example.outcome?.value)] }

  const unexplained = run.fault === undefined ? conflicts.find(isNew) : undefined
  if (unexplained !== undefined && listOmittable(execution, rules).length === 0)
    remedies.push('Every call is refused, but one must win a conflict.')
  else if (unexplained !== undefined && violation.kind === 'outcome')
    remedies.push(`${unexplained} is refused as a conflict and so must change nothing, but no order without it has this outcome either.`)
  return { hasRightData: hasRightData && conflicts.length === 0 && example === undefined, remedies }
}
