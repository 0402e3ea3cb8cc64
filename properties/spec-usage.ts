/**
 * Finds out which fields of a history's values a custom specification uses, by running it on the operations in the order of their
 * completions. That order need not be a linearization, so a field that is seen is used, but one that is not seen may be used too.
 */
import { Budget, LimitReached } from '../core/budget.ts'
import { getOrMake } from '../core/get-or-make.ts'
import { isHistoryError } from '../core/history-error.ts'
import { type LimitOptions, resolveLimits } from '../core/history-options.ts'
import { isRecord, type Value } from '../core/value.ts'
import type { HistoryEvent } from './history.ts'
import { deepFreeze } from './linearizability/plain-values.ts'
import { allowsOutput } from './outcomes.ts'
import { objectNameOf } from './partition.ts'
import { resolveInitialState } from './signature.ts'
import type { Operation, Spec } from './spec.ts'
import { listOutcomes, SpecTimer } from './spec-call.ts'

/**
 * Returns a function that tells whether the operation `f`, or any, reads a field of its argument or result by name, or returns a result
 * with that field. An operation that refuses a call uses the field `completes`. The history is read at the first question.
 * @param onLimit called if that reaches one of the `limits`. If it returns, the answers cover only a part of the history.
 */
export function watchFieldUsage(
  spec: Spec,
  initial: Value | undefined,
  read: () => Iterable<HistoryEvent<Value>>,
  limits: LimitOptions,
  onLimit: (limit: 'time' | 'memory') => void,
): (name: string, f?: string) => boolean {
  let run: ObservedRun | undefined
  return (name, f) => {
    if (run === undefined) {
      const started = new ObservedRun(spec, resolveInitialState(spec, initial))
      run = started
      const timed = new SpecTimer(new Budget(resolveLimits(limits))).run(() => started.addAll(read))
      if ('limit' in timed) onLimit(timed.limit)
    }
    return [...run.fields].some(([user, names]) => (f === undefined || f === user) && names.has(name))
  }
}

class ObservedRun {
  /** The fields that each operation has used. */
  readonly fields = new Map<string, Set<string>>()
  readonly #spec: Spec
  readonly #initial: Value
  /** The current state of each object. */
  readonly #states = new Map<string, Value>()
  /** The latest failure of each operation. */
  readonly #failures = new Map<string, Operation>()
  readonly #open = new Map<number | string, HistoryEvent<Value>>()

  constructor(spec: Spec, initial: Value) {
    this.#spec = spec
    this.#initial = deepFreeze(initial)
  }

  addAll(read: () => Iterable<HistoryEvent<Value>>): void {
    try {
      for (const event of read()) this.#add(event)
    } catch (error) {
      // The check itself reports a damaged file, unless it finds a violation first.
      if (!isHistoryError(error)) throw error
    }
  }

  #add(event: HistoryEvent<Value>): void {
    const { process, type, index } = event
    const invocation = this.#open.get(process)
    if (type === 'invoke') this.#open.set(process, event)
    else this.#open.delete(process)
    if (type === 'invoke' || invocation === undefined || !Object.hasOwn(this.#spec.operations, invocation.f)) return
    const { f, key, value: input = null, index: call } = invocation
    const output = type === 'ok' ? (event.value ?? null) : undefined
    const times = invocation.time === undefined || event.time === undefined ? {} : { callTime: invocation.time, returnTime: event.time }
    const operation: Operation = { id: 0, process, key, f, input, output, completion: type, call, return: index, ...times }
    const object = objectNameOf(operation, this.#spec)
    const next = this.#apply(this.#states.has(object) ? (this.#states.get(object) as Value) : this.#initial, operation)
    // A call that failed wrongly is not refused in the current state, so it is also tried in the initial state and in later ones.
    if (type === 'fail') {
      this.#apply(this.#initial, operation)
      this.#failures.set(f, operation)
    } else if (type === 'ok' && next !== undefined) {
      this.#states.set(object, next)
      for (const failure of this.#failures.values()) if (!this.fields.get(failure.f)?.has('completes')) this.#apply(next, failure)
    }
  }

  /** Records the fields that the operation uses, and returns the next state if it changes. */
  #apply(state: Value, operation: Operation): Value | undefined {
    const { f } = operation
    const used = getOrMake(this.fields, f, () => new Set<string>())
    const input = watchReads(operation.input, used)
    const output = operation.output === undefined ? undefined : watchReads(operation.output, used)
    try {
      const outcomes = listOutcomes(state, { ...operation, input, output }, this.#spec)
      if (typeof outcomes === 'string') return undefined
      for (const { completes, returns = null } of outcomes) {
        if (completes === 'fail') used.add('completes')
        if (typeof returns !== 'function' && isRecord(returns)) for (const name of Object.keys(returns)) used.add(name)
      }
      const successes = outcomes.filter(({ completes }) => completes !== 'fail')
      // Only a predicate may see the watched result, since a comparison reads all of its fields.
      const matching = successes.find(
        (outcome) =>
          output !== undefined &&
          allowsOutput(outcome, typeof outcome.returns === 'function' ? output : (operation.output as Value), f, this.#spec),
      )
      return (matching ?? successes[0])?.state
    } catch (error) {
      if (error instanceof LimitReached) throw error
      // The operation need not be able to run in this state, or on values in this form. If it should be, the check reports the error.
      return undefined
    }
  }
}

/** Returns a record that adds the names of the fields that are read to `names`, until it is enumerated. Returns other values unchanged. */
function watchReads(value: Value, names: Set<string>): Value {
  if (!isRecord(value)) return value
  let isEnumerated = false
  const note = (name: string | symbol): void => {
    if (!isEnumerated && typeof name === 'string') names.add(name)
  }
  return new Proxy(value, {
    get(target, name) {
      note(name)
      return Reflect.get(target, name)
    },
    has(target, name) {
      note(name)
      return Reflect.has(target, name)
    },
    ownKeys(target) {
      isEnumerated = true
      return Reflect.ownKeys(target)
    },
  })
}
