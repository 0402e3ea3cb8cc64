/**
 * Matchers for models and for recorded histories. Importing this module adds them to vitest's `expect`; it also exports each of them in the
 * form that `expect.extend` takes.
 *
 * @example
 * import 'counterpoint/vitest'
 * import { raft } from 'counterpoint/models'
 * import { expect, test } from 'vitest'
 *
 * test('votes must be persisted', () => {
 *   expect(raft).toBreak('electionSafety', { bugs: ['vote-not-persisted'] })
 * })
 * @module
 */
import { type AsymmetricMatchersContaining, expect } from 'vitest'
import type { Model, ModelNames } from '../checker/index.ts'
import type { KnownName, WithKnownNames } from '../checker/internal.ts'
import type { ConsistencyLevel, ConsistencyOptions } from '../histories/verdicts/consistency.ts'
import type { InvariantOptions } from '../histories/verdicts/invariant.ts'
import type { IsolationMatcherOptions } from '../histories/verdicts/isolation.ts'
import type { IsolationLevel, Spec, Value, WorkloadName } from '../properties/index.ts'
import type { ValidateOptions } from '../traces/validation/validate.ts'
import {
  type AssertionOutcome,
  evaluateBreaks,
  evaluateConsistency,
  evaluateExplainedBy,
  evaluateHolds,
  evaluateInvariant,
  evaluateIsolation,
  type ModelAssertionOptions,
} from './assertions/evaluate.ts'

export type { ConsistencyLevel, ConsistencyOptions } from '../histories/verdicts/consistency.ts'
export type { InvariantOptions } from '../histories/verdicts/invariant.ts'
export type { IsolationMatcherOptions } from '../histories/verdicts/isolation.ts'

// Type parameters are omitted: they differ between versions of vitest, and all have defaults.
declare module 'vitest' {
  interface CounterpointMatchers {
    /**
     * Asserts that every property of the model holds. Fails if a limit stops the search. With `requireExhaustive: false`, an accepted
     * sample passes too.
     *
     * @example
     * expect(raft).toHold({ constants: { servers: 2 } })
     */
    toHold<Names extends ModelNames, C extends string, P extends string, B extends string>(
      this: ModelAssertion<Names>,
      options?: WithKnownNames<ModelAssertionOptions, Names, C, P, B>,
    ): void
    /**
     * Asserts that the model violates the named property.
     *
     * @example
     * expect(raft).toBreak('electionSafety', { bugs: ['vote-not-persisted'] })
     */
    toBreak<Names extends ModelNames, C extends string, P extends string, B extends string>(
      this: ModelAssertion<Names>,
      property: KnownName<P, Names['property']>,
      options?: WithKnownNames<ModelAssertionOptions, Names, C, P, B>,
    ): void
    /**
     * Asserts that a path of the model matches the events logged by a real run. Fails if a limit stops the search.
     *
     * @example
     * expect(log).toBeExplainedBy(raft, { hidden: ['receive'] })
     */
    toBeExplainedBy<Names extends ModelNames, C extends string, B extends string>(
      model: Model<Names>,
      options?: WithKnownNames<ValidateOptions, Names, C, never, B>,
    ): void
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
  interface Matchers extends CounterpointMatchers {}
  // Before vitest 3.2, `Assertion` does not extend `Matchers`.
  interface Assertion extends CounterpointMatchers {
    /**
     * Asserts that a history or recorder satisfies a consistency level. With a predicate, it behaves as vitest's own matcher.
     *
     * @example
     * expect(record).toSatisfy('causal', register)
     */
    toSatisfy: ToSatisfy
  }
}

/** The type of `expect(model)` in any version of vitest, from which a matcher infers the model's names. `object` admits other subjects. */
type ModelAssertion<Names extends ModelNames> = ReturnType<typeof expect<Model<Names>>> | object

/** The `this` of a matcher. vitest 3 does not export this type. */
type MatcherState = ReturnType<typeof expect.getState>

/** Vitest 2 declares `toSatisfy` on `Assertion` itself, so an augmentation can only repeat its type. */
type ToSatisfy = AsymmetricMatchersContaining extends { toSatisfy: infer Own }
  ? Own & ToSatisfyLevel
  : <E>(matcher: (value: E) => boolean, message?: string) => void

type ToSatisfyLevel = <S extends Value>(level: ConsistencyLevel, spec: Spec<S>, options?: ConsistencyOptions) => void

/** @hidden `expect(model).toHold(options)` */
export function toHold(this: unknown, model: unknown, options: ModelAssertionOptions = {}): AssertionOutcome {
  return evaluateHolds(isNegated(this), model, options)
}

/** @hidden `expect(model).toBreak(property, options)` */
export function toBreak(this: unknown, model: unknown, property: string, options: ModelAssertionOptions = {}): AssertionOutcome {
  return evaluateBreaks(isNegated(this), model, property, options)
}

/** @hidden `expect(log).toBeExplainedBy(model, options)` */
export function toBeExplainedBy(this: MatcherState, log: unknown, model: Model, options: ValidateOptions = {}): AssertionOutcome {
  return evaluateExplainedBy(isNegated(this), log, model, options)
}

/** @hidden `expect(history).toBeLinearizable(spec, options)` */
export function toBeLinearizable(this: MatcherState, recorded: unknown, spec: Spec, options?: ConsistencyOptions): AssertionOutcome {
  return evaluateConsistency(isNegated(this), recorded, 'linearizable', spec, options)
}

/** @hidden `expect(history).toBeSequentiallyConsistent(spec, options)` */
export function toBeSequentiallyConsistent(
  this: MatcherState,
  recorded: unknown,
  spec: Spec,
  options?: ConsistencyOptions,
): AssertionOutcome {
  return evaluateConsistency(isNegated(this), recorded, 'sequential', spec, options)
}

/**
 * Implements `expect(history).toSatisfy(level, spec, options)`, and vitest's own `expect(value).toSatisfy(predicate, message)`, which this
 * overrides.
 * @hidden
 */
export function toSatisfy(
  this: MatcherState,
  received: unknown,
  level: ConsistencyLevel | ((value: unknown) => boolean),
  spec?: Spec | string,
  options?: ConsistencyOptions,
): AssertionOutcome {
  if (typeof level === 'function') return matchPredicate(this, received, level, spec)
  return evaluateConsistency(isNegated(this), received, level, spec as Spec, options)
}

/** @hidden `expect(history).toBeSerializable(options)` */
export function toBeSerializable(this: MatcherState, recorded: unknown, options?: IsolationMatcherOptions): AssertionOutcome {
  return evaluateIsolation(isNegated(this), recorded, 'serializable', options)
}

/** @hidden `expect(history).toBeStrictSerializable(options)` */
export function toBeStrictSerializable(this: MatcherState, recorded: unknown, options?: IsolationMatcherOptions): AssertionOutcome {
  return evaluateIsolation(isNegated(this), recorded, 'strict-serializable', options)
}

/** @hidden `expect(history).toBeSnapshotIsolated(options)` */
export function toBeSnapshotIsolated(this: MatcherState, recorded: unknown, options?: IsolationMatcherOptions): AssertionOutcome {
  return evaluateIsolation(isNegated(this), recorded, 'snapshot-isolation', options)
}

/** @hidden `expect(history).toSatisfyIsolation(level, options)` */
export function toSatisfyIsolation(
  this: MatcherState,
  recorded: unknown,
  level: IsolationLevel,
  options?: IsolationMatcherOptions,
): AssertionOutcome {
  return evaluateIsolation(isNegated(this), recorded, level, options)
}

/** @hidden `expect(history).toKeepInvariant(workload, options)` */
export function toKeepInvariant<Name extends WorkloadName>(
  this: MatcherState,
  recorded: unknown,
  workload: Name,
  options: InvariantOptions<Name> = {} as InvariantOptions<Name>,
): AssertionOutcome {
  return evaluateInvariant(isNegated(this), recorded, workload, options)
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

/** Returns whether a matcher was called through `.not`. Without `.not`, `isNot` is undefined. */
function isNegated(matcher: unknown): boolean {
  return (matcher as Partial<MatcherState> | undefined)?.isNot === true
}

function matchPredicate(
  { isNot, utils }: MatcherState,
  received: unknown,
  predicate: (value: unknown) => boolean,
  message: unknown,
): AssertionOutcome {
  const satisfies = typeof message === 'string' ? message : utils.printExpected(predicate)
  const expected = `expected the value ${isNot ? 'not ' : ''}to satisfy: ${satisfies}\nreceived: ${utils.printReceived(received)}`
  return {
    pass: predicate(received),
    message: () => `${utils.matcherHint(`${isNot ? '.not' : ''}.toSatisfy`, 'received', '')}\n\n${expected}`,
  }
}
