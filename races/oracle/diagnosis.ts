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
import type { SerialOutcome } from './serial-orders.ts'

export interface Diagnosis {
  /** Whether the data and effects are those of a serial order, also for the calls that were refused. */
  readonly hasSerialData?: boolean
  /** Sentences that name the cause, or the option that accepts the outcome. */
  readonly remedies?: readonly string[]
}

/** The inputs of a diagnosis: the options and serial outcomes of the search, and callbacks that repeat the comparison. */
export interface DiagnosisContext {
  readonly options: AnyRaceOptions
  readonly rules: ComparisonRules
  /** The outcomes of the serial orders that have all calls. */
  readonly patterns: readonly RaceOutcomePattern[]
  /** The latest runs of those orders in which no key expires. */
  readonly serialOutcomes: readonly SerialOutcome[]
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
  const hasSerialData = violation.isMinor === true && !rules.hasCheck
  // Ignoring the results would hide that a server has turned a request down.
  const isUsual = (status: number): boolean => context.serialOutcomes.some(({ log }) => log.some((step) => step.status === status))
  const failed = hasSerialData ? run.log.find(({ status = 0 }) => status >= 400 && !isUsual(status)) : undefined
  if (failed !== undefined && !listStatuses(outcome.results[failed.call]).includes(failed.status as number))
    return {
      remedies: [...remedies, `${failed.call} gets status ${failed.status} for ${failed.text}, which no request does in a serial order.`],
    }
  if (hasSerialData && context.passesIgnoringResults())
    return {
      hasSerialData,
      remedies: readsBack(execution, context.serialOutcomes) ? [...remedies, suggestIgnoringResults(options)] : remedies,
    }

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
    return { hasSerialData, remedies: [...remedies, suggestConflict(example.name, example.outcome?.value)] }

  const unexplained = run.fault === undefined ? conflicts.find(isNew) : undefined
  if (unexplained !== undefined && listOmittable(execution, rules).length === 0)
    remedies.push('Every call is refused, but one must win a conflict.')
  else if (unexplained !== undefined && violation.kind === 'outcome')
    remedies.push(`${unexplained} is refused as a conflict and so must change nothing, but no order without it has this outcome either.`)
  return { hasSerialData: hasSerialData && conflicts.length === 0 && example === undefined, remedies }
}

/**
 * Returns whether the results of a run differ because a call has read back a value that another has changed meanwhile. Such a call sees too
 * much. If several calls have the results that they get only by coming first, as when a limiter admits two, they have seen too little.
 */
function readsBack({ run, outcome }: RaceExecution, serial: readonly SerialOutcome[]): boolean {
  const listOrders = (name: string): (readonly string[])[] =>
    serial.flatMap(({ order, pattern }) => (pattern.compare(outcome).results.includes(name) ? [] : [order]))
  const names = serial[0]?.order ?? []
  const isFirst = (name: string): boolean =>
    listOrders(name).some((order) => order[0] === name) && !listOrders(name).some((order) => order.at(-1) === name)
  if (names.filter(isFirst).length > 1) return false
  const followsOwnWrite = ({ call, request }: RaceLogEntry, at: number): boolean =>
    request?.writes.length === 0 &&
    run.log.slice(0, at).some((earlier) => earlier.call === call && earlier.request?.writes.some((name) => request.reads.includes(name)))
  // The steps do not show a value in memory, but each call then has a result that it gets in some order.
  return run.log.some(followsOwnWrite) || (names.length > 0 && names.every((name) => listOrders(name).length > 0))
}
