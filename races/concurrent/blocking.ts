/**
 * Decides whether the operations that a run has left unfinished may stay blocked. They may exactly if some linearization of the other
 * operations ends in a state in which the specification forbids each of them.
 */
import type { Value } from '../../core/value.ts'
import { type History, operations } from '../../properties/history.ts'
import { operationsOf } from '../../properties/operation.ts'
import { type Apply, defineSpec, type Operation, type Outcome, type Spec } from '../../properties/spec.ts'
import { listOutcomes } from '../../properties/spec-call.ts'
import { specs } from '../../properties/specs/index.ts'
import { resolveLockExpiry } from '../../properties/specs/lock.ts'
import { type VerifyOptions, verifyOperations } from '../../properties/verify.ts'
import type { ClientCall } from './program.ts'

/**
 * The name of a synthetic read-only operation that is placed after all others. Its input is the index of a blocked operation, and it is
 * legal if the specification forbids that operation in the final state.
 */
const staysBlocked = '~stays blocked'

export class BlockingJudge {
  /** Records whether each kind of removal waited, instead of returning null, when it was tried on an empty system. */
  readonly waitsIfEmpty: Map<string, boolean> = new Map()
  /** The state of each object before any operation. */
  readonly initial: Value
  readonly #spec: Spec
  readonly #reading: VerifyOptions['reading']

  constructor(spec: Spec, { reading, initial = reading?.initial }: Pick<VerifyOptions, 'reading' | 'initial'>) {
    this.#spec = spec
    this.#reading = reading
    this.initial = initial === undefined ? spec.initial : (spec.normalize?.(initial) ?? initial)
  }

  /** Whether a call returns null in the initial state and changes nothing, as a removal from an empty queue does. */
  findsEmpty({ f, input, key }: ClientCall): boolean {
    if (this.#spec.observers.has(f) || this.#spec.timed) return false
    const outcomes = listLegalOutcomes(this.#spec, this.initial, createOperation({ f, input, key, process: 0 }, 0))
    return outcomes.length > 0 && outcomes.every(isEmptyAnswer)
  }

  /** Returns an unfinished operation that should have finished, or `null` if there is none. */
  findStuck(history: History): Operation | null {
    const blocked = operations(history).flatMap(({ invocation, completion }) => {
      const { f, value = null, key, clientProcess: process = invocation.process, index, time } = invocation
      if (completion !== null) return []
      return [{ ...createOperation({ f, input: value as Value, key, process }, index), callTime: Number(time) }]
    })
    if (blocked.length === 0) return null
    // A blocked operation has had no effect. A waiter that was granted a lock, but never woken, has not acquired it.
    const finished = operationsOf(history, this.#spec, this.#reading).filter(({ call }) => !blocked.some((one) => one.call === call))
    if (this.#mayBlock(finished, blocked, history)) return null
    return blocked.find((one) => !this.#mayBlock(finished, [one], history)) ?? (blocked[0] as Operation)
  }

  #mayBlock(finished: readonly Operation[], blocked: readonly Operation[], history: History): boolean {
    const spec = resolveLockExpiry(this.#spec, (name) => history.some(({ f }) => f === name))
    const observe: Apply = (state, index: number) =>
      listLegalOutcomes(spec, state, blocked[index] as Operation).some((outcome) =>
        this.#mustReturn(outcome, (blocked[index] as Operation).f),
      )
        ? 'it can finish'
        : {}
    const { name, partition, observers, perProcess, timed, failuresChange = false } = spec
    const extended = defineSpec<Value>({
      name,
      initial: this.initial,
      operations: { ...spec.operations, [staysBlocked]: observe },
      observers: [...observers, staysBlocked],
      perProcess,
      timed,
      failuresChange,
      ...(partition && { partition: (call) => partition(call.f === staysBlocked ? (blocked[call.input as number] as Operation) : call) }),
    })
    const last = blocked.map((one, index): Operation => {
      const call = history.length + 2 * index
      return { ...one, f: staysBlocked, input: index, output: null, completion: 'ok', call, return: call + 1 }
    })
    const all = [...finished, ...last].map((operation, id) => ({ ...operation, id }))
    return verifyOperations(all, extended).verdict === 'holds'
  }

  /** Whether an operation with this outcome must return. A lock may wait instead of refusing, but a built-in compare-and-set may not. */
  #mustReturn(outcome: Outcome, f: string): boolean {
    if (outcome.completes === 'fail') return f !== 'acquire' && specs.get(this.#spec.name)?.operations === this.#spec.operations
    return !(isEmptyAnswer(outcome) && this.waitsIfEmpty.get(f) === true)
  }
}

/** Returns an operation whose result is unknown. */
function createOperation(call: Pick<Operation, 'f' | 'input' | 'key' | 'process'>, index: number): Operation {
  return { ...call, id: 0, output: undefined, completion: 'info', call: index, return: Number.POSITIVE_INFINITY }
}

function listLegalOutcomes(spec: Spec, state: Value, operation: Operation): readonly Outcome[] {
  const outcomes = listOutcomes(state, operation, spec)
  return typeof outcomes === 'string' ? [] : outcomes
}

function isEmptyAnswer({ state, returns, completes }: Outcome): boolean {
  return state === undefined && returns === null && completes !== 'fail'
}
