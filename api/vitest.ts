/**
 * `counterpoint/vitest`: matchers for models and for recorded histories. Importing this module adds them to vitest's `expect`.
 *
 * @example
 * import 'counterpoint/vitest'
 * expect(raft).toHold({ constants: { servers: 2 } })
 * expect(raft).toBreak('electionSafety', { bugs: ['vote-not-persisted'] })
 * expect(record.history).toBeLinearizable(register, { save: 'history.edn' })
 * expect(log).toBeExplainedBy(raft, { hidden: ['receive'] })
 */
import { type AsymmetricMatchersContaining, expect, type MatcherState } from 'vitest'
import { type CheckOptions, type CheckResult, check, isModel, type Model, type Verdict } from '../checker/index.ts'
import { workloadLevel } from '../histories/drawing/show-workload.ts'
import {
  type ConsistencyLevel,
  type ConsistencyOptions,
  checkRecordedConsistency,
  type RecordingVerdict,
} from '../histories/verdicts/consistency.ts'
import { checkRecordedInvariant, type InvariantOptions } from '../histories/verdicts/invariant.ts'
import { checkRecordedIsolation, type IsolationMatcherOptions } from '../histories/verdicts/isolation.ts'
import type { IsolationLevel, Spec, Value, WorkloadName } from '../properties/index.ts'
import { showTrace } from '../traces/drawing/show.ts'
import type { LogEvent } from '../traces/validation/log.ts'
import { showValidation } from '../traces/validation/show-validation.ts'
import { type ValidateOptions, validate } from '../traces/validation/validate.ts'

export type { ConsistencyLevel, ConsistencyOptions } from '../histories/verdicts/consistency.ts'
export type { InvariantOptions } from '../histories/verdicts/invariant.ts'
export type { IsolationMatcherOptions } from '../histories/verdicts/isolation.ts'

// Type parameters are omitted: they differ between vitest 4 and 5, and all have defaults.
declare module 'vitest' {
  interface Matchers {
    /**
     * Asserts that every property of the model holds. Fails if a limit stops the search.
     *
     * @example
     * expect(raft).toHold({ constants: { servers: 2 } })
     */
    toHold(options?: CheckOptions): void
    /**
     * Asserts that the model violates the named property.
     *
     * @example
     * expect(raft).toBreak('electionSafety', { bugs: ['vote-not-persisted'] })
     */
    toBreak(property: string, options?: CheckOptions): void
    /**
     * Asserts that a path of the model matches the events logged by a real run. Fails if a limit stops the search.
     *
     * @example
     * expect(log).toBeExplainedBy(raft, { hidden: ['receive'] })
     */
    toBeExplainedBy(model: Model, options?: ValidateOptions): void
    /**
     * Asserts that each operation of a history or recorder appears to take effect at one moment between its call and its return.
     *
     * @example
     * expect(record).toBeLinearizable(register, { save: 'history.edn' })
     */
    toBeLinearizable<S extends Value>(spec: Spec<S>, options?: ConsistencyOptions): void
    /**
     * Asserts that one total order, consistent with the order of each process, explains a history or recorder.
     *
     * @example
     * expect(record).toBeSequentiallyConsistent(register)
     */
    toBeSequentiallyConsistent<S extends Value>(spec: Spec<S>, options?: ConsistencyOptions): void
    /**
     * Asserts that some serial order explains the transactions of a history or recorder.
     *
     * @example
     * expect(transactions).toBeSerializable()
     */
    toBeSerializable(options?: IsolationMatcherOptions): void
    /**
     * Asserts that some serial order that respects real time explains the transactions of a history or recorder.
     *
     * @example
     * expect(transactions).toBeStrictSerializable()
     */
    toBeStrictSerializable(options?: IsolationMatcherOptions): void
    /**
     * Asserts that each transaction read from a snapshot, and that no two concurrent writers of a key both committed.
     *
     * @example
     * expect(transactions).toBeSnapshotIsolated()
     */
    toBeSnapshotIsolated(options?: IsolationMatcherOptions): void
    /**
     * Asserts that the transactions of a history or recorder satisfy an isolation level.
     *
     * @example
     * expect(transactions).toSatisfyIsolation('read-committed')
     */
    toSatisfyIsolation(level: IsolationLevel, options?: IsolationMatcherOptions): void
    /**
     * Asserts that a history or recorder satisfies the invariant of a Jepsen workload, such as the constant total of a bank.
     *
     * @example
     * expect(record).toKeepInvariant('bank', { total: 100 })
     */
    toKeepInvariant<Name extends WorkloadName>(workload: Name, options?: InvariantOptions<Name>): void
  }
  interface Assertion {
    /**
     * Asserts that a history or recorder satisfies a consistency level. With a predicate, it behaves as vitest's own matcher.
     *
     * @example
     * expect(record).toSatisfy('causal', register)
     */
    toSatisfy: AsymmetricMatchersContaining['toSatisfy'] & ToSatisfyLevel
  }
}

type ToSatisfyLevel = <S extends Value>(level: ConsistencyLevel, spec: Spec<S>, options?: ConsistencyOptions) => void

interface MatcherResult {
  readonly pass: boolean
  readonly message: () => string
}

/** `expect(model).toHold(options)` */
export function toHold(this: unknown, model: unknown, options: CheckOptions = {}): MatcherResult {
  const result = check(requireModel(model), options)
  printWarnings(requireModel(model).name, result.warnings)
  return { pass: passes(this, result.verdict, 'holds'), message: () => describeCheck(requireModel(model), result) }
}

/** `expect(model).toBreak(property, options)` */
export function toBreak(this: unknown, model: unknown, property: string, options: CheckOptions = {}): MatcherResult {
  const result = check(requireModel(model), { ...options, properties: [property] })
  printWarnings(requireModel(model).name, result.warnings)
  const { verdict = 'inconclusive' } = result.properties[property] ?? {}
  return { pass: passes(this, verdict, 'violated'), message: () => describeCheck(requireModel(model), result) }
}

/** A test that passes shows no message, so warnings go to the console. */
function printWarnings(subject: string, warnings: readonly string[]): void {
  for (const warning of warnings) console.warn(`${subject}: warning: ${warning}`)
}

/** Returns the `pass` value of a matcher, chosen so that an inconclusive check fails both with and without `.not`. */
function passes(matcher: unknown, verdict: Verdict, wanted: Verdict): boolean {
  return verdict === wanted || (verdict === 'inconclusive' && (matcher as Partial<MatcherState> | undefined)?.isNot === true)
}

/** `expect(log).toBeExplainedBy(model, options)` */
export function toBeExplainedBy(this: MatcherState, log: unknown, model: Model, options: ValidateOptions = {}): MatcherResult {
  if (!Array.isArray(log)) throw new TypeError('expected a list of events, such as { action, args, state }')
  const validation = validate(requireModel(model), log as readonly LogEvent[], options)
  // An inconclusive search fails both ways. Without `.not`, `isNot` is undefined.
  const pass = validation.verdict === 'explained' || (validation.verdict === 'inconclusive' && this.isNot === true)
  return { pass, message: () => showValidation(validation, options.where === undefined ? {} : { where: options.where }) }
}

/** `expect(history).toBeLinearizable(spec, options)` */
export function toBeLinearizable(this: MatcherState, recorded: unknown, spec: Spec, options?: ConsistencyOptions): MatcherResult {
  return toMatcherResult(this, 'linearizable', checkRecordedConsistency(recorded, 'linearizable', spec, options))
}

/** `expect(history).toBeSequentiallyConsistent(spec, options)` */
export function toBeSequentiallyConsistent(this: MatcherState, recorded: unknown, spec: Spec, options?: ConsistencyOptions): MatcherResult {
  return toMatcherResult(this, 'sequential', checkRecordedConsistency(recorded, 'sequential', spec, options))
}

/**
 * `expect(history).toSatisfy(level, spec, options)`, or vitest's own `expect(value).toSatisfy(predicate, message)`, which this overrides.
 */
export function toSatisfy(
  this: MatcherState,
  received: unknown,
  level: ConsistencyLevel | ((value: unknown) => boolean),
  spec?: Spec | string,
  options?: ConsistencyOptions,
): MatcherResult {
  if (typeof level === 'function') return matchPredicate(this, received, level, spec)
  return toMatcherResult(this, level, checkRecordedConsistency(received, level, spec as Spec, options))
}

/** `expect(history).toBeSerializable(options)` */
export function toBeSerializable(this: MatcherState, recorded: unknown, options?: IsolationMatcherOptions): MatcherResult {
  return toMatcherResult(this, 'serializable', checkRecordedIsolation(recorded, 'serializable', options))
}

/** `expect(history).toBeStrictSerializable(options)` */
export function toBeStrictSerializable(this: MatcherState, recorded: unknown, options?: IsolationMatcherOptions): MatcherResult {
  return toMatcherResult(this, 'strict-serializable', checkRecordedIsolation(recorded, 'strict-serializable', options))
}

/** `expect(history).toBeSnapshotIsolated(options)` */
export function toBeSnapshotIsolated(this: MatcherState, recorded: unknown, options?: IsolationMatcherOptions): MatcherResult {
  return toMatcherResult(this, 'snapshot-isolation', checkRecordedIsolation(recorded, 'snapshot-isolation', options))
}

/** `expect(history).toSatisfyIsolation(level, options)` */
export function toSatisfyIsolation(
  this: MatcherState,
  recorded: unknown,
  level: IsolationLevel,
  options?: IsolationMatcherOptions,
): MatcherResult {
  return toMatcherResult(this, level, checkRecordedIsolation(recorded, level, options))
}

/** `expect(history).toKeepInvariant(workload, options)` */
export function toKeepInvariant<Name extends WorkloadName>(
  this: MatcherState,
  recorded: unknown,
  workload: Name,
  options: InvariantOptions<Name> = {} as InvariantOptions<Name>,
): MatcherResult {
  return toMatcherResult(this, workloadLevel(workload), checkRecordedInvariant(recorded, workload, options))
}

expect.extend({
  toHold,
  toBreak,
  toBeExplainedBy,
  toBeLinearizable,
  toBeSequentiallyConsistent,
  toSatisfy,
  toBeSerializable,
  toBeStrictSerializable,
  toBeSnapshotIsolated,
  toSatisfyIsolation,
  toKeepInvariant,
})

/** Builds the matcher's result. An unknown, inapplicable or vacuous verdict fails both with and without `.not`. */
function toMatcherResult(
  { isNot }: MatcherState,
  level: string,
  { verdict, text, save, warnings, vacuity }: RecordingVerdict,
): MatcherResult {
  // Without `.not`, `isNot` is undefined.
  const negated = isNot === true
  const isVacuous = verdict === 'holds' && vacuity !== null
  const pass = isVacuous ? negated : verdict === 'holds' || (verdict !== 'violated' && negated)
  const saved = pass === negated ? save() : ''
  if (isVacuous) return { pass, message: () => `nothing was checked, because ${vacuity}; await the calls, or fix their errors\n${saved}` }
  printWarnings(level, warnings)
  const expected = verdict === 'holds' ? `expected a history that does not satisfy ${level}, but this one does\n` : ''
  return { pass, message: () => `${expected}${text()}${saved}` }
}

function matchPredicate(
  { isNot, utils }: MatcherState,
  received: unknown,
  predicate: (value: unknown) => boolean,
  message: unknown,
): MatcherResult {
  const satisfies = typeof message === 'string' ? message : utils.printExpected(predicate)
  const expected = `expected the value ${isNot ? 'not ' : ''}to satisfy: ${satisfies}\nreceived: ${utils.printReceived(received)}`
  return {
    pass: predicate(received),
    message: () => `${utils.matcherHint(`${isNot ? '.not' : ''}.toSatisfy`, 'received', '')}\n\n${expected}`,
  }
}

function requireModel(model: unknown): Model {
  if (isModel(model)) return model
  throw new TypeError('expected a model created by defineModel')
}

function describeCheck(model: Model, result: CheckResult): string {
  const verdicts = Object.entries(result.properties).map(
    ([name, { verdict, message }]) => `${name}: ${verdict}${verdict === 'holds' || message === null ? '' : ` (${message})`}`,
  )
  const [violation] = result.violations
  const why =
    result.reason !== null ? `; ${result.reason}` : result.limit === null ? '' : `; the search stopped at the ${result.limit} limit`
  return [
    `${model.name}: ${result.verdict}, ${result.distinct} states${why}`,
    ...verdicts,
    ...(violation ? ['', showTrace(model, violation.trace)] : []),
  ].join('\n')
}
