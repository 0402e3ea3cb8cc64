/** Collects what the runs of a search of `operations` have exercised, and turns that into the result of a pass. */

import { pick } from '../../core/collections.ts'
import { badOption, thrownText } from '../../core/errors.ts'
import { createGap, describeGap, type Gap } from '../../core/gaps.ts'
import { redact } from '../../core/redact.ts'
import { formatCount, joinWithAnd, plural } from '../../core/text/quantities.ts'
import { findVacuity } from '../../properties/review/sample.ts'
import type { RequestGuard } from '../adapters/http/request-guard.ts'
import { concludeSearch, RunCaveats } from '../coverage.ts'
import { listUntriedStarts } from '../scheduler/microtasks.ts'
import type { ScenarioExecution, ScenarioExecutor } from './executor.ts'
import type { FindingSet } from './findings.ts'
import { DuplicateInvocations } from './invocations.ts'
import type { ScenarioJudge } from './judge.ts'
import type { OperationsPlan, RaceOperationsResult } from './options.ts'

const noEvidence = 'The operations return and store nothing, so only errors and hangs could be found.'

export class OperationsCoverage extends RunCaveats {
  scenarios = 0
  schedules = 0
  readonly #plan: OperationsPlan
  readonly #guard: RequestGuard
  /** Maps the name of each operation that has run to a clause about its first failure, or to `null` once it has succeeded. */
  readonly #failures: Map<string, string | null> = new Map()
  /** Maps the delay of each timeout to whether one has fired. */
  readonly #timeouts: Map<number, boolean> = new Map()
  readonly #duplicates: DuplicateInvocations = new DuplicateInvocations()
  /** Whether a call has overlapped another, or work that another has left behind. */
  #hasOverlap = false
  /** Whether any run has had something that can be wrong, other than an error. */
  #hasEvidence: boolean

  constructor(plan: OperationsPlan, guard: RequestGuard) {
    // Unlike with `calls`, `check` does not replace the comparison of stored data.
    super(pick(plan, 'observe', 'replay'))
    this.#plan = plan
    this.#guard = guard
    this.#hasEvidence = plan.check !== undefined
  }

  addExecution(execution: ScenarioExecution): void {
    const { steps, calls } = execution
    this.#duplicates.add(execution)
    this.schedules++
    this.add(steps.run)
    for (const [delayMs, hasFired] of steps.timeouts) this.#timeouts.set(delayMs, hasFired || this.#timeouts.get(delayMs) === true)
    for (const [index, { call, outcome, returnedAt }] of calls.entries()) {
      const { name } = call.operation
      if (outcome?.isError === false) this.#failures.set(name, null)
      else if (!this.#failures.has(name)) this.#failures.set(name, outcome ? `it throws "${thrownText(outcome.value)}"` : 'it blocks')
      this.#hasOverlap ||= (calls[index + 1]?.invokedAt ?? returnedAt) < returnedAt
      this.#hasEvidence ||= outcome === undefined || (!outcome.isError && outcome.result !== null)
    }
    this.#hasOverlap ||= steps.run.trace.some(({ kind }) => kind !== 'start')
    this.#hasEvidence ||= steps.hasSection || Object.keys(execution.outcome.state).length > 0
  }

  /**
   * Returns the result, and prints its caveats.
   * @throws UserError if an operation or the whole object was not checked
   * @throws Error if a gap is not accepted, or `failOnWarning` is not met
   */
  conclude(executor: ScenarioExecutor, judge: ScenarioJudge, findings: FindingSet): RaceOperationsResult {
    const { scenarios, schedules, isReplay } = this
    if (!isReplay) this.#requireChecked(judge)
    const { teardownFailure } = executor
    if (teardownFailure !== undefined && findings.all.length === 0) throw teardownFailure.error
    const gaps = this.#listGaps(judge, findings)
    const unusedEntries = findings.unusedEntries.filter(
      (entry) => !this.#guard.usedEntries.has(String(entry)) && !gaps.some(({ name }) => name === entry),
    )
    const warnings = [
      ...this.warnings,
      ...(isReplay ? [] : judge.review.warnings),
      ...describeAny(isReplay ? [] : unusedEntries, (list) => `These entries of accept match no finding; remove them: ${list}.`),
      ...(teardownFailure === undefined ? [] : [`teardown failed: ${thrownText(teardownFailure.error)}`]),
      ...(executor.hasTeardownHung ? ['teardown did not always finish; if it must, make it an operation to see why.'] : []),
    ]
    const accepted = findings.all.map(({ name }) => name)
    const fired = Math.max(0, ...[...this.#timeouts].flatMap(([delayMs, hasFired]) => (hasFired ? [delayMs] : [])))
    const unfired = [...this.#timeouts.keys()].filter((delayMs) => delayMs > 2 * fired)
    const timeouts = describeAny(
      isReplay ? [] : unfired,
      () => `A timer of ${formatCount(Math.min(...unfired))} ms never fired; if it is a timeout, shorten it to 500 ms.`,
    )
    const untested = [
      ...this.listUntested(),
      ...listUntriedStarts(),
      ...judge.review.untested,
      ...timeouts,
      ...this.assumptions,
      ...describeVarying(judge.varyingFields.texts),
      ...(this.#plan.check === undefined ? [] : describeVarying(judge.varyingFields.numbers)),
      ...[...this.#duplicates.names].map(
        (name) =>
          `Whether ${name} may run twice at once with equal arguments, as it did although sequential calls need it once; if not, give it { effect: true }.`,
      ),
      ...(this.#hasReference ? [] : ['Bugs that also occur without concurrency; give a reference to find them.']),
    ]
    const verdict = `No race in ${plural(schedules, 'schedule')} of ${plural(scenarios, 'scenario')}`
    const exception = accepted.length === 0 ? '' : `, apart from ${plural(accepted.length, 'accepted finding')}`
    const printed = [...timeouts, ...this.assumptions]
    const shared = concludeSearch(`${verdict}${exception}, but one may remain.`, { gaps, warnings, untested }, printed, this.#plan)
    const notes = [...new Set([...this.notes, ...gaps.map(describeGap), ...untested, ...warnings])].map((note) => redact(note))
    const uncontrolled = [...this.uncontrolled].map((io) => redact(io))
    return { scenarios, schedules, accepted, exhausted: false, uncontrolled, notes, ...shared }
  }

  get #hasReference(): boolean {
    return (this.#plan.createReference ?? this.#plan.spec) !== undefined
  }

  #requireChecked(judge: ScenarioJudge): void {
    for (const name of new Set([...this.#plan.operations.map((operation) => operation.name), ...this.#failures.keys()])) {
      const failure = this.#failures.get(name)
      if (failure === undefined) throw badOption(`checkRaces: ${name} was not checked, because it never ran; raise schedules or timeMs`)
      if (failure !== null)
        throw badOption(`checkRaces: ${name} was not checked, because it never succeeds: ${failure}; fix it, or catch an expected error`)
    }
    const vacuity = findVacuity(judge.review)
    if (vacuity !== undefined) throw badOption(`checkRaces: nothing was checked. ${vacuity.cause}`)
  }

  #listGaps(judge: ScenarioJudge, findings: FindingSet): Gap[] {
    const gaps = this.listGaps()
    // A `check` of the user's may see the updates that no result shows.
    if (!this.isReplay && this.#plan.check === undefined) gaps.push(...judge.review.gaps.filter(({ name }) => name === 'unread-updates'))
    if (!this.isReplay && !this.#hasEvidence)
      gaps.push(
        createGap('nothing-ran', { cause: noEvidence, remedy: 'Return their results, give observe or check, or use criticalSection().' }),
      )
    for (const cause of this.#plan.check === undefined ? describeVarying(judge.varyingFields.numbers) : [])
      gaps.push(createGap('not-compared', { cause, remedy: 'Leave them out of the results and of observe, or give check.' }))
    if (!this.isReplay && this.#hasEvidence && !this.#hasOverlap && !this.#hasReference)
      gaps.push(createGap('no-overlap', { cause: 'No two calls overlapped, so no race was possible.' }))
    const undecided = [...judge.undecided].filter((scenario) => !findings.explains(scenario)).length
    if (undecided > 0)
      gaps.push(
        createGap('undecided-scenarios', {
          cause: `Runs of ${plural(undecided, 'scenario')} had too many sequential orders to be judged.`,
        }),
      )
    const failures = joinWithAnd([...judge.unrepeatable].map(String))
    const cause = `These failures did not recur, so they need state that setup does not reset, such as a cache that the first call fills: ${failures}.`
    return failures === '' ? gaps : [...gaps, createGap('unrepeatable-failure', { cause })]
  }
}

function describeVarying(fields: ReadonlySet<string>): string[] {
  return describeAny(fields, (list) => `The parts of ${list} that vary between sequential runs were not compared.`)
}

/** Returns a sentence about the items, unless there are none. */
function describeAny(items: Iterable<unknown>, describe: (list: string) => string): string[] {
  const texts = [...items].map(String)
  return texts.length === 0 ? [] : [describe(joinWithAnd(texts))]
}
