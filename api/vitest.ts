/**
 * `counterpoint/vitest`: matchers for models and for recorded histories. Importing this module adds them to vitest's `expect`.
 *
 * @example
 * import 'counterpoint/vitest'
 * expect(raft).toHold({ constants: { servers: 2 } })
 * expect(raft).toBreak('electionSafety', { bugs: ['vote-not-persisted'] })
 * expect(record.history).toBeLinearizable(register, { save: 'history.edn' })
 * expect(log).toBeExplainedBy(raft, { hidden: ['drop'] })
 */
import { type AsymmetricMatchersContaining, expect, type MatcherState } from 'vitest'
import { type CheckOptions, type CheckResult, check, isModel, type Model, type Verdict } from '../checker/index.ts'
import { workloadLevel } from '../histories/drawing/show-workload.ts'
import { type ConsistencyLevel, type ConsistencyOptions, consistency, type JudgedRecording } from '../histories/verdicts/consistency.ts'
import { type InvariantOptions, invariantOf } from '../histories/verdicts/invariant.ts'
import { type IsolationMatcherOptions, isolation } from '../histories/verdicts/isolation.ts'
import type { IsolationLevel, Spec, Value, WorkloadName } from '../properties/index.ts'
import { showTrace } from '../traces/drawing/show.ts'
import type { LogEvent } from '../traces/validation/log.ts'
import { showValidation } from '../traces/validation/show-validation.ts'
import { type ValidateOptions, validate } from '../traces/validation/validate.ts'

export type { ConsistencyLevel, ConsistencyOptions } from '../histories/verdicts/consistency.ts'
export type { InvariantOptions } from '../histories/verdicts/invariant.ts'
export type { IsolationMatcherOptions } from '../histories/verdicts/isolation.ts'

// Without type parameters, since vitest 4 and 5 have different ones, all of them with defaults.
declare module 'vitest' {
  interface Matchers {
    /** Every property of the model holds; a search that a limit has ended is not enough. */
    toHold(options?: CheckOptions): void
    /** The property is violated. */
    toBreak(property: string, options?: CheckOptions): void
    /** Of the events that a real run has logged: a path of the model explains them; a search that a limit has ended is not enough. */
    toBeExplainedBy(model: Model, options?: ValidateOptions): void
    /** Of a history or its recorder: each operation seems to happen at one moment between its call and its return. */
    toBeLinearizable<S extends Value>(spec: Spec<S>, options?: ConsistencyOptions): void
    /** Of a history or its recorder: one order of all operations, which keeps the order of each process, explains it. */
    toBeSequentiallyConsistent<S extends Value>(spec: Spec<S>, options?: ConsistencyOptions): void
    /** Of a history of transactions or its recorder: some serial order of the transactions explains it. */
    toBeSerializable(options?: IsolationMatcherOptions): void
    /** Of a history of transactions or its recorder: some serial order explains it, in which what ended earlier comes earlier. */
    toBeStrictSerializable(options?: IsolationMatcherOptions): void
    /** Of a history of transactions or its recorder: each read a snapshot, and of two at the same time that write a key one aborted. */
    toBeSnapshotIsolated(options?: IsolationMatcherOptions): void
    /** Of a history of transactions or its recorder: it is at this isolation level. */
    toSatisfyIsolation(level: IsolationLevel, options?: IsolationMatcherOptions): void
    /** Of a history or its recorder: its reads keep the invariant of this workload of Jepsen's, such as the total of a bank. */
    toKeepInvariant<Name extends WorkloadName>(workload: Name, options?: InvariantOptions<Name>): void
  }
  interface Assertion {
    /** Of a history or its recorder, with a level and a specification: it is consistent at this level. With a function: vitest's own. */
    toSatisfy: AsymmetricMatchersContaining['toSatisfy'] & ToSatisfyLevel
  }
}

type ToSatisfyLevel = <S extends Value>(level: ConsistencyLevel, spec: Spec<S>, options?: ConsistencyOptions) => void

interface Matched {
  readonly pass: boolean
  readonly message: () => string
}

/** `expect(model).toHold(options)` */
export function toHold(this: unknown, model: unknown, options: CheckOptions = {}): Matched {
  const result = check(requireModel(model), options)
  printWarnings(requireModel(model).name, result.warnings)
  return { pass: passes(this, result.verdict, 'holds'), message: () => told(requireModel(model), result) }
}

/** `expect(model).toBreak(property, options)` */
export function toBreak(this: unknown, model: unknown, property: string, options: CheckOptions = {}): Matched {
  const result = check(requireModel(model), { ...options, properties: [property] })
  printWarnings(requireModel(model).name, result.warnings)
  const { verdict = 'inconclusive' } = result.properties[property] ?? {}
  return { pass: passes(this, verdict, 'violated'), message: () => told(requireModel(model), result) }
}

/** A test that passes shows no message, so warnings go to the console. */
function printWarnings(subject: string, warnings: readonly string[]): void {
  for (const warning of warnings) console.warn(`${subject}: warning: ${warning}`)
}

/** An inconclusive check fails with `.not`, too. */
function passes(matcher: unknown, verdict: Verdict, wanted: Verdict): boolean {
  return verdict === wanted || (verdict === 'inconclusive' && (matcher as Partial<MatcherState> | undefined)?.isNot === true)
}

/** `expect(log).toBeExplainedBy(model, options)` */
export function toBeExplainedBy(this: MatcherState, log: unknown, model: Model, options: ValidateOptions = {}): Matched {
  if (!Array.isArray(log)) throw new TypeError('expected a list of events, such as { action, args, state }')
  const validation = validate(requireModel(model), log as readonly LogEvent[], options)
  // Vitest leaves it undefined where there is no `.not`; an inconclusive search fails both ways.
  const pass = validation.verdict === 'explained' || (validation.verdict === 'inconclusive' && this.isNot === true)
  return { pass, message: () => showValidation(validation, options.where === undefined ? {} : { where: options.where }) }
}

/** `expect(history).toBeLinearizable(spec, options)` */
export function toBeLinearizable(this: MatcherState, recorded: unknown, spec: Spec, options?: ConsistencyOptions): Matched {
  return outcome(this, 'linearizable', consistency(recorded, 'linearizable', spec, options))
}

/** `expect(history).toBeSequentiallyConsistent(spec, options)` */
export function toBeSequentiallyConsistent(this: MatcherState, recorded: unknown, spec: Spec, options?: ConsistencyOptions): Matched {
  return outcome(this, 'sequential', consistency(recorded, 'sequential', spec, options))
}

/** `expect(history).toSatisfy(level, spec, options)`; and `expect(value).toSatisfy(predicate, message)`, which vitest has had before. */
export function toSatisfy(
  this: MatcherState,
  received: unknown,
  level: ConsistencyLevel | ((value: unknown) => boolean),
  spec?: Spec | string,
  options?: ConsistencyOptions,
): Matched {
  if (typeof level === 'function') return satisfied(this, received, level, spec)
  return outcome(this, level, consistency(received, level, spec as Spec, options))
}

/** `expect(history).toBeSerializable(options)` */
export function toBeSerializable(this: MatcherState, recorded: unknown, options?: IsolationMatcherOptions): Matched {
  return outcome(this, 'serializable', isolation(recorded, 'serializable', options))
}

/** `expect(history).toBeStrictSerializable(options)` */
export function toBeStrictSerializable(this: MatcherState, recorded: unknown, options?: IsolationMatcherOptions): Matched {
  return outcome(this, 'strict-serializable', isolation(recorded, 'strict-serializable', options))
}

/** `expect(history).toBeSnapshotIsolated(options)` */
export function toBeSnapshotIsolated(this: MatcherState, recorded: unknown, options?: IsolationMatcherOptions): Matched {
  return outcome(this, 'snapshot-isolation', isolation(recorded, 'snapshot-isolation', options))
}

/** `expect(history).toSatisfyIsolation(level, options)` */
export function toSatisfyIsolation(
  this: MatcherState,
  recorded: unknown,
  level: IsolationLevel,
  options?: IsolationMatcherOptions,
): Matched {
  return outcome(this, level, isolation(recorded, level, options))
}

/** `expect(history).toKeepInvariant(workload, options)` */
export function toKeepInvariant<Name extends WorkloadName>(
  this: MatcherState,
  recorded: unknown,
  workload: Name,
  options: InvariantOptions<Name> = {} as InvariantOptions<Name>,
): Matched {
  return outcome(this, workloadLevel(workload), invariantOf(recorded, workload, options))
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

/** A verdict that is unknown, does not apply, or holds only because every read failed, fails both the matcher and its `.not`. */
function outcome({ isNot }: MatcherState, level: string, { verdict, text, save, warnings, vacuity }: JudgedRecording): Matched {
  // Vitest leaves it undefined if there is no `.not`.
  const negated = isNot === true
  const isVacuous = verdict === 'holds' && vacuity !== null
  const pass = isVacuous ? negated : verdict === 'holds' || (verdict !== 'violated' && negated)
  const saved = pass === negated ? save() : ''
  if (isVacuous) return { pass, message: () => `nothing was checked, because ${vacuity}; await the calls, or fix their errors\n${saved}` }
  printWarnings(level, warnings)
  const expected = verdict === 'holds' ? `expected a history that does not satisfy ${level}, but this one does\n` : ''
  return { pass, message: () => `${expected}${text()}${saved}` }
}

function satisfied({ isNot, utils }: MatcherState, received: unknown, predicate: (value: unknown) => boolean, message: unknown): Matched {
  const satisfies = typeof message === 'string' ? message : utils.printExpected(predicate)
  const expected = `expected the value ${isNot ? 'not ' : ''}to satisfy: ${satisfies}\nreceived: ${utils.printReceived(received)}`
  return {
    pass: predicate(received),
    message: () => `${utils.matcherHint(`${isNot ? '.not' : ''}.toSatisfy`, 'received', '')}\n\n${expected}`,
  }
}

function requireModel(model: unknown): Model {
  if (isModel(model)) return model
  throw new TypeError('expected a model, made by defineModel')
}

function told(model: Model, result: CheckResult): string {
  const verdicts = Object.entries(result.properties).map(
    ([name, { verdict, message }]) => `${name}: ${verdict}${verdict === 'holds' || message === null ? '' : ` (${message})`}`,
  )
  const [violation] = result.violations
  const why =
    result.reason !== null ? `; ${result.reason}` : result.limit === null ? '' : `; the search ended at its limit on ${result.limit}`
  return [
    `${model.name}: ${result.verdict}, ${result.distinct} states${why}`,
    ...verdicts,
    ...(violation ? ['', showTrace(model, violation.trace)] : []),
  ].join('\n')
}
