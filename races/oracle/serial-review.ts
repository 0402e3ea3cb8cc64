/** Examines what the serial runs of a search have shown: whether they test anything, and where a race could hide from the comparison. */

import type { MergedCaveats } from '../../core/caveats.ts'
import type { RaceExecution, RaceExecutor } from '../executor.ts'
import type { AnyRaceOptions } from '../options.ts'
import type { RaceLogEntry } from '../scheduler/types.ts'
import { listChangedNumbers } from './changed-numbers.ts'
import { type ComparisonRules, hasState, type SerialViolation } from './comparison.ts'
import { isEffectName } from './effects.ts'
import type { OracleFindings } from './findings.ts'
import { type FirstUseWork, findFirstUseViolation, listFirstUseWork } from './first-use.ts'
import type { RaceOutcome } from './outcome.ts'
import type { OutcomeDifference } from './outcome-pattern.ts'
import type { SerialOrders } from './serial-orders.ts'
import type { SerialPatterns } from './serial-patterns.ts'
import type { SerialRunner } from './serial-runs.ts'

/** The parts of a `SerialOracle` that a review reads. */
interface OracleParts {
  readonly options: AnyRaceOptions
  readonly rules: ComparisonRules
  readonly executor: RaceExecutor
  readonly runner: SerialRunner
  readonly serial: SerialPatterns
  readonly orders: SerialOrders
  readonly findings: OracleFindings
}

export class SerialReview {
  readonly #options: AnyRaceOptions
  readonly #rules: ComparisonRules
  readonly #executor: RaceExecutor
  readonly #runner: SerialRunner
  readonly #serial: SerialPatterns
  readonly #orders: SerialOrders
  readonly #findings: OracleFindings

  constructor({ options, rules, executor, runner, serial, orders, findings }: OracleParts) {
    this.#options = options
    this.#rules = rules
    this.#executor = executor
    this.#runner = runner
    this.#serial = serial
    this.#orders = orders
    this.#findings = findings
  }

  /** Whether all of the outcomes is compared. */
  get isComplete(): boolean {
    return this.#serial.isComplete
  }

  /** @param isBrief whether the notes are for the report of a race */
  listNotes(isBrief: boolean): string[] {
    return this.#findings.listNotes(this.#rules.hasCheck ? [] : this.#orders.listPatterns(), isBrief)
  }

  /** Returns the caveats of a search without a race, and the writes that it has not compared, as noun phrases. */
  async listCaveats(): Promise<MergedCaveats & { readonly unseen: readonly string[] }> {
    const numbers = await this.#listHiddenNumbers()
    const unseen = [...this.#serial.unseen, ...numbers.map((name) => `${name}, a number that varies between serial runs`)]
    const expiry = this.#orders.describeExpiryLimit()
    return {
      gaps: [...this.#findings.listGaps(this.#rules.hasCheck), ...(expiry.gaps ?? [])],
      warnings: [],
      untested: [...this.#serial.listUntested(numbers), ...(expiry.untested ?? [])],
      unseen,
    }
  }

  /** Lists the varying fields in which a race can hide. */
  async #listHiddenNumbers(): Promise<string[]> {
    const { offset } = this.#serial.ties
    if (this.#rules.hasCheck || !this.#orders.listPatterns().some(({ outcome }) => hasState(outcome))) return [...offset]
    const runSerially = async (): Promise<RaceExecution> =>
      (await this.#runner.run(this.#rules.calls, [], { observesSetup: true })).execution
    return listChangedNumbers(
      this.#serial.varying.all.map(({ name }) => name),
      this.#orders.listPatterns().flatMap(({ presumedIds }) => [...presumedIds]),
      runSerially,
    )
  }

  /**
   * Returns whether the data depends on whether the timers that a call leaves behind fire before the next call or after it, although the
   * results do not. Both are serial orders, so a lost update would pass for one of them.
   */
  async dependsOnLeftovers(): Promise<boolean> {
    for (const { order } of this.#rules.hasCheck ? [] : this.#orders.serialOutcomes) {
      const outcome = this.#serial.restrict((await this.#runner.run(order, [], { awaitsLeftovers: true })).execution.outcome)
      const differences = this.#orders.listPatterns().map((pattern) => pattern.compare(outcome))
      const comparable = differences.filter(({ results }) => results.length === 0)
      // A write that is debounced has fewer effects.
      const hasOtherData = ({ actualState, expectedState }: OutcomeDifference): boolean =>
        ![...actualState, ...expectedState].every(isEffectName)
      if (comparable.length > 0 && comparable.every(hasOtherData)) return true
    }
    return false
  }

  /** Returns whether the calls change anything: stored data, effects, or what an operation or a call returns in another order. */
  async findsChange(): Promise<boolean> {
    const patterns = this.#orders.serialOutcomes.map(({ pattern }) => pattern)
    const [first] = patterns
    if (first === undefined) return true
    const differs = (outcome: RaceOutcome, ignoresResults: boolean): boolean =>
      !this.#serial.matches(first, outcome, ignoresResults) ||
      first.listDifferingNumbers(outcome, first.outcome, ignoresResults).some((path) => this.#serial.varying.timed.has(path))
    if (patterns.some(({ outcome }) => differs(outcome, false))) return true
    if (Object.keys(first.outcome.state).some((name) => name !== 'observed')) return true
    if (this.#options.observe === undefined && !this.#rules.hasCheck) return false
    const isStored = ({ request, error, isEmpty }: RaceLogEntry): boolean =>
      request?.kind !== 'function' && request?.kind !== 'url' && Boolean(request?.writes.length) && error === undefined && !isEmpty
    if (this.#rules.hasCheck && this.#orders.serialOutcomes.some(({ log }) => log.some(isStored))) return true
    // The calls may preserve the observed value, as they do a total.
    if (this.#orders.doOperationsDependOnOrder) return true
    const settings = { isSerial: true, omitted: this.#rules.calls, limitsObserve: true }
    // `observe` may fail without the data that the calls create.
    const idle = await this.#executor.tolerateFailure(this.#executor.execute({ choose: () => 0 }, settings))
    return idle === undefined || idle.checkFailure !== null || differs(idle.outcome, true)
  }

  /**
   * Returns why the first run of a search is a race, or `null`, and the work that only it has done.
   * @param again a later run of the same schedule. Its work is normal too, such as an insertion that a conflict undoes.
   */
  judgeFirstRun(
    execution: RaceExecution,
    again?: RaceExecution,
  ): { readonly violation: SerialViolation | null; readonly work: readonly FirstUseWork[] } {
    const first = { ...execution, outcome: this.#serial.restrict(execution.outcome) }
    const serial = this.#orders.serialOutcomes.map(({ pattern, log }) => ({ outcome: pattern.outcome, log }))
    if (again !== undefined) serial.push({ outcome: this.#serial.restrict(again.outcome), log: again.run.log })
    const work = listFirstUseWork({ outcome: first.outcome, log: first.run.log }, serial)
    return { violation: findFirstUseViolation(first, work, this.#serial.list(), this.#rules), work }
  }
}
