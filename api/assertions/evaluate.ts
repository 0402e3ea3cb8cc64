/**
 * Evaluates the assertions of `counterpoint/assert` and `counterpoint/vitest`, independently of any test runner.
 *
 * Each function takes `isNegated`, which is true under `.not`. An assertion fails if `pass === isNegated`, and a check that decides nothing
 * sets `pass` so that it fails both ways.
 */

import { type CheckOptions, type CheckResult, check, isModel, type Model, type Verdict } from '../../checker/index.ts'
import {
  describeDefaultBounds,
  describeLowestBounds,
  describeNeedlessFaults,
  describeVerdict,
  probeCounterexample,
} from '../../checker/internal.ts'
import { acceptGaps, type Caveats, describeOpenGaps, describeWarningFailure, formatCaveats, printCaveats } from '../../core/caveats.ts'
import type { AcceptOptions, SharedCheckOptions } from '../../core/check-options.ts'
import { clock } from '../../core/clock.ts'
import { badArgument } from '../../core/errors.ts'
import { withPrintedProgress } from '../../core/progress.ts'
import { redact } from '../../core/redact.ts'
import { visible } from '../../core/text/text.ts'
import type { DatabaseCheckOptions } from '../../databases/check-database.ts'
import { workloadLevel } from '../../histories/drawing/show-workload.ts'
import {
  type ConsistencyLevel,
  type ConsistencyOptions,
  checkRecordedConsistency,
  type RecordingVerdict,
} from '../../histories/verdicts/consistency.ts'
import { checkRecordedInvariant, type InvariantOptions } from '../../histories/verdicts/invariant.ts'
import { checkRecordedIsolation, type IsolationMatcherOptions } from '../../histories/verdicts/isolation.ts'
import type { IsolationLevel, Spec, Value, WorkloadName } from '../../properties/index.ts'
import { minimizationLimits, minimizeFindings, needsMinimization } from '../../traces/document/minimize.ts'
import { showTrace } from '../../traces/drawing/show.ts'
import type { FuzzOptions } from '../../traces/fuzz/fuzz.ts'
import type { LogEvent } from '../../traces/validation/log.ts'
import { showValidation } from '../../traces/validation/show-validation.ts'
import { type ValidateOptions, validate } from '../../traces/validation/validate.ts'

export interface AssertionOutcome {
  readonly pass: boolean
  /** Formats the failure message. */
  readonly message: () => string
}

/** The options of the assertions and matchers for models. */
export interface ModelAssertionOptions extends CheckOptions {
  /** Whether any warning fails the assertion, negated or not. By default, warnings are printed. */
  readonly failOnWarning?: boolean
}

export function evaluateHolds(isNegated: boolean, subject: unknown, options: ModelAssertionOptions = {}): AssertionOutcome {
  return evaluateCheck(isNegated, subject, options, 'holds', ({ verdict }) => verdict)
}

export function evaluateBreaks(
  isNegated: boolean,
  subject: unknown,
  property: string,
  options: ModelAssertionOptions = {},
): AssertionOutcome {
  return evaluateCheck(isNegated, subject, { ...options, properties: [property] }, 'violated', (result) => {
    const verdict = result.properties[property]?.verdict ?? 'inconclusive'
    return verdict === 'holds' && describeOpenGaps(result) !== null ? 'inconclusive' : verdict
  })
}

const sampleAdvice = 'If the search cannot finish, accept a sample: pass { requireExhaustive: false } in place of limits and a strategy.'

function evaluateCheck(
  isNegated: boolean,
  subject: unknown,
  given: ModelAssertionOptions,
  wanted: Verdict,
  verdictOf: (result: CheckResult) => Verdict,
): AssertionOutcome {
  const model = requireModel(subject)
  const result = check(model, toCheckOptions(model.name, given))
  const isSampled = result.sample?.isAccepted === true
  const pass = passes(isNegated, isSampled ? 'holds' : verdictOf(result), wanted)
  // A test that passes shows no message, and this one must not be mistaken for a proof.
  if (isSampled && pass !== isNegated) console.warn(visible(describeVerdict(result)))
  const expectsSuccess = (wanted === 'holds') !== isNegated
  const isUnfinished = result.verdict === 'inconclusive' && result.limit !== null
  const advice = expectsSuccess && isUnfinished && given.requireExhaustive === undefined ? `\n${sampleAdvice}` : ''
  const outcome = { pass, message: () => `${describeCheck(model, shortenTrace(model, result), given)}${advice}` }
  return applyCaveats(isNegated, model.name, outcome, { ...result, gaps: result.gaps.filter(({ isAccepted }) => isAccepted) }, given)
}

/** @param callerFiles the files that the entries of programs are relative to */
export async function evaluateConforms(
  model: Model,
  target: object,
  callerFiles: readonly string[],
  options: FuzzOptions = {},
): Promise<AssertionOutcome> {
  const [{ resolveTarget }, { fuzz }, { showFuzz }] = await Promise.all([
    import('../clusters/targets.ts'),
    import('../../traces/fuzz/fuzz.ts'),
    import('../../traces/fuzz/show-fuzz.ts'),
  ])
  const result = await fuzz(model, await resolveTarget(model, target, callerFiles), toCheckOptions('fuzz', options))
  const repeat = result.divergence === null ? '' : `To repeat the walk, add the options { seed: ${result.divergence.seed}, runs: 1 }.`
  const gaps = formatCaveats({ gaps: result.gaps }).join('\n')
  const outcome = { pass: result.verdict === 'conforms', message: () => `${showFuzz(result)}${repeat || gaps}` }
  return applyCaveats(false, 'fuzz', outcome, result, options)
}

export async function evaluateDatabase(target: string, options: DatabaseCheckOptions = {}): Promise<AssertionOutcome> {
  const { checkDatabase } = await import('../../databases/check-database.ts')
  const result = await checkDatabase(target, toCheckOptions('checkDatabase', options))
  const anomalies = result.guarantees.flatMap(({ workloads }) => workloads.flatMap((workload) => workload.anomalies))
  const proofs = anomalies.filter(({ breaksPromise }) => breaksPromise).map(({ proof }) => proof)
  const outcome = { pass: result.verdict === 'holds', message: () => [result.summary, ...proofs].join('\n\n') }
  return applyCaveats(false, 'checkDatabase', outcome, result, options)
}

export function evaluateExplainedBy(isNegated: boolean, log: unknown, model: Model, options: ValidateOptions = {}): AssertionOutcome {
  if (!Array.isArray(log)) throw badArgument('expected a list of events, such as { action, args, state }')
  const validation = validate(requireModel(model), log as readonly LogEvent[], options)
  // A log that violates a property is not impossible, so it fails both ways.
  const pass = validation.verdict === 'explained' || (validation.verdict !== 'impossible' && isNegated)
  return { pass, message: () => showValidation(validation, options.where === undefined ? {} : { where: options.where }) }
}

export function evaluateConsistency<S extends Value>(
  isNegated: boolean,
  recorded: unknown,
  level: ConsistencyLevel,
  spec: Spec<S>,
  options: ConsistencyOptions = {},
): AssertionOutcome {
  return toOutcome(isNegated, level, checkRecordedConsistency(recorded, level, spec, toCheckOptions(level, options)), options)
}

export function evaluateIsolation(
  isNegated: boolean,
  recorded: unknown,
  level: IsolationLevel,
  options: IsolationMatcherOptions = {},
): AssertionOutcome {
  return toOutcome(isNegated, level, checkRecordedIsolation(recorded, level, options), options)
}

export function evaluateInvariant<Name extends WorkloadName>(
  isNegated: boolean,
  recorded: unknown,
  workload: Name,
  options: InvariantOptions<Name> = {} as InvariantOptions<Name>,
): AssertionOutcome {
  return toOutcome(isNegated, workloadLevel(workload), checkRecordedInvariant(recorded, workload, options), options)
}

function passes(isNegated: boolean, verdict: Verdict, wanted: Verdict): boolean {
  return verdict === wanted || (verdict === 'inconclusive' && isNegated)
}

/** Converts the verdict on a history to the outcome of an assertion. An unknown or inapplicable verdict, or an open gap, fails both ways. */
function toOutcome(
  isNegated: boolean,
  level: string,
  { verdict, text, save, caveats: found }: RecordingVerdict,
  options: ReportingOptions & AcceptOptions,
): AssertionOutcome {
  const caveats = acceptGaps(verdict === 'violated' ? { ...found, gaps: [] } : found, options.accept, verdict === 'holds')
  const openGaps = describeOpenGaps(caveats)
  const pass = openGaps === null && verdict === 'holds' ? true : verdict !== 'violated' && isNegated
  const saved = pass === isNegated || (options.failOnWarning && caveats.warnings.length > 0) ? save() : ''
  const expected = verdict === 'holds' && isNegated ? `expected a history that does not satisfy ${level}, but this one does\n` : ''
  const describe = (): string => (verdict === 'holds' && openGaps !== null ? `? unknown: ${openGaps}\n` : `${expected}${text()}`)
  if (pass !== isNegated) return applyCaveats(isNegated, level, { pass, message: () => `${describe()}${saved}` }, caveats, options)
  return { pass, message: () => redact([describe(), ...formatCaveats(caveats).map((line) => `${line}\n`), saved].join('')) }
}

type ReportingOptions = Pick<SharedCheckOptions, 'failOnWarning' | 'onProgress'>

/** Returns the options for the check behind an assertion, which prints progress and leaves `failOnWarning` to `applyCaveats`. */
function toCheckOptions<Options extends ReportingOptions>(subject: string, options: Options): Options {
  return withPrintedProgress(subject, Object.assign({}, options, { failOnWarning: false }))
}

/** Fails the assertion both ways if `failOnWarning` applies, and otherwise prints the caveats. */
function applyCaveats(
  isNegated: boolean,
  subject: string,
  outcome: AssertionOutcome,
  caveats: Caveats,
  options: ReportingOptions,
): AssertionOutcome {
  const failure = describeWarningFailure(subject, caveats, options)
  if (failure !== null) return { pass: isNegated, message: () => redact(`${failure}\n${outcome.message()}`) }
  printCaveats(subject, caveats)
  return { pass: outcome.pass, message: () => redact(outcome.message()) }
}

function requireModel(model: unknown): Model {
  if (isModel(model)) return model
  throw badArgument('expected a model created by defineModel')
}

/** Minimizes the counterexample that a failure message shows, within the same limits as the command line. */
function shortenTrace(model: Model, result: CheckResult): CheckResult {
  if (!needsMinimization(result)) return result
  const end = clock.now() + minimizationLimits.timeMs
  const run = minimizeFindings(model, { ...result, violations: result.violations.slice(0, 1) })
  for (;;) {
    const slice = run.next(clock.now() > end ? 'stop' : undefined)
    if (slice.done) return slice.value.result
  }
}

function describeCheck(model: Model, result: CheckResult, options: CheckOptions): string {
  const verdicts = Object.entries(result.properties).map(
    ([name, { verdict, message }]) => `${name}: ${verdict}${verdict === 'holds' || message === null ? '' : ` (${message})`}`,
  )
  const [violation] = result.violations
  // Only a test that fails pays for these searches, so they run by default.
  const probed = options.probeBounds === undefined ? probeCounterexample(model, result, options) : result
  const gaps = result.gaps.flatMap((gap) => {
    const command = gap.options === undefined ? [] : `To test it, add the options ${JSON.stringify(gap.options)}.`
    return gap.isAccepted ? [] : formatCaveats({ gaps: [gap] }).concat(command)
  })
  return [
    describeVerdict(result),
    ...describeDefaultBounds(result),
    ...gaps,
    ...verdicts,
    ...describeNeedlessFaults(probed),
    ...describeLowestBounds(probed),
    ...(violation ? ['', showTrace(model, violation.trace)] : []),
  ].join('\n')
}
