/**
 * Checks a model with the constants of its known bugs if it is too large to finish with its own. Each of these is an ordinary check with a
 * counted budget, so it proves what the same check would by itself, inference included.
 *
 * A time limit leaves nothing for afterwards, and few users wait until memory runs out. So a search that has no end in sight is suspended
 * for these checks. Their results count only if it then ends undecided, so a verdict never depends on when they ran.
 */

import { pick } from '../core/collections.ts'
import { isUserError } from '../core/errors.ts'
import type { ProbeConclusion } from './bound-probes.ts'
import { isMeantToFail, listBugScopes } from './bug-scopes.ts'
import type { Model } from './language/model.ts'
import { programOptionNames } from './language/options.ts'
import { type Program, program } from './language/program.ts'
import { listProbeGaps } from './search/probe-findings.ts'
import { type CheckResult, holdsExceptWitnesses, type Progress, type ScopeProbe } from './search/result.ts'
import { settingsOf, withSettings } from './settings.ts'
import type { CheckOptions } from './strategies/check-options.ts'

type Run<Result> = Generator<Progress, Result, void>

export interface FinishedCheck {
  readonly result: CheckResult
  /** The compiled model, or `null` if a limit was reached before it was compiled. */
  readonly instance: Program | null
}

/** The seconds after which a search may be suspended, and the seconds within which its end counts as in sight. */
const patience = { start: 20, end: 120 } as const

/** The part of a time limit after which a search may be suspended, which is also the part that these checks may take. */
const timeShare = 1 / 3

/** The budget of the first check, in samples. It halves after each check that does not finish, so these take twice as much at most. */
const firstBudget = 2

export class ScopeChecks {
  readonly #model: Model
  readonly #options: CheckOptions
  readonly #check: (options: CheckOptions) => Run<FinishedCheck>
  #conclusion: ProbeConclusion | undefined

  /** @param check checks the model with other options, and without probes */
  constructor(model: Model, options: CheckOptions, check: (options: CheckOptions) => Run<FinishedCheck>) {
    this.#model = model
    this.#options = options
    this.#check = check
  }

  /** Runs a search, and makes the checks as soon as it seems too large. */
  *accompany<Result>(search: Run<Result>): Run<Result> {
    try {
      for (let step = search.next(); ; step = search.next()) {
        if (step.done) return step.value
        if (this.#conclusion === undefined && this.#seemsTooLarge(step.value)) this.#conclusion = yield* this.#checkAll(step.value)
        const scopeProbes = this.#conclusion?.results.scopeProbes
        yield { ...step.value, ...(scopeProbes && { scopeProbes }) }
      }
    } finally {
      search.return(undefined as Result)
    }
  }

  /** Returns the results of the checks for a search that has stopped at a limit, and makes them if necessary. */
  *conclude(result: CheckResult): Run<ProbeConclusion> {
    const progress = { ...pick(result, ['distinct', 'generated', 'depth', 'seconds', 'memoryBytes']), frontier: 0 }
    return this.#conclusion ?? (yield* this.#checkAll(progress))
  }

  #seemsTooLarge({ seconds, distinct, expected, budgetSpent }: Progress): boolean {
    const limit = (this.#options.timeMs ?? Infinity) / 1000
    // A sample ends by itself.
    if (budgetSpent !== undefined || seconds < Math.min(patience.start, timeShare * limit)) return false
    return !expected || (seconds * Math.sqrt(expected.least * expected.most)) / distinct > Math.min(patience.end, limit)
  }

  /** @param progress that of the search, which is reported in place of that of the checks */
  *#checkAll(progress: Progress): Run<ProbeConclusion> {
    const given = this.#options
    const { timeMs = Infinity } = given
    const settings = settingsOf(given)
    const deadline = settings.clock.now() + Math.min(timeShare * timeMs, timeMs - 1000 * progress.seconds)
    const programOptions = pick(given, programOptionNames)
    const common = { ...programOptions, ...pick(given, ['maxStates', 'memoryBytes', 'signal', 'memoize', 'checkPurity']) }
    const scopeProbes: ScopeProbe[] = []
    let sampleSeconds = firstBudget * settings.sampleSeconds
    for (const scope of listBugScopes(program(this.#model, programOptions), programOptions)) {
      const leftMs = deadline - settings.clock.now()
      if (leftMs <= 0 || given.signal?.aborted) break
      const options = { constants: { ...given.constants, ...scope.constants } }
      const limits = { requireExhaustive: false, ...(leftMs < Infinity && { timeMs: leftMs }) }
      const checked = yield* this.#run(withSettings({ ...settings, sampleSeconds }, { ...common, ...options, ...limits }), progress)
      const probe = pick(scope, ['bugs', 'constants'])
      if (checked === null) {
        scopeProbes.push({ ...probe, property: null, options })
        continue
      }
      const { result, instance } = checked
      const property = result.violations[0]?.property
      if (property === undefined) scopeProbes.push({ ...probe, isComplete: result.limit === null && holdsExceptWitnesses(result) })
      else if (!isMeantToFail(scope, (bug) => instance?.readBugs.has(bug) === true)) scopeProbes.push({ ...probe, property, options })
      if (property !== undefined && !scope.changesDesign) return { results: { scopeProbes }, caveats: {}, violation: { result, options } }
      if (result.limit !== null) sampleSeconds /= 2
    }
    const results = scopeProbes.length > 0 ? { scopeProbes } : {}
    return { results, caveats: { gaps: listProbeGaps(results) } }
  }

  /** Runs one check. Returns `null` if the model fails with an error. */
  *#run(options: CheckOptions, progress: Progress): Run<FinishedCheck | null> {
    const run = this.#check(options)
    try {
      for (let step = run.next(); ; step = run.next()) {
        if (step.done) return step.value
        yield { ...progress, isCheckingScopes: true }
      }
    } catch (error) {
      if (isUserError(error)) return null
      throw error
    } finally {
      run.return(undefined as never)
    }
  }
}
