/** Lets lazy sets and functions run compiled code after the expression that created them has returned. */
import { isUserError } from '../../core/errors.ts'
import { TlaEvaluationError } from '../values/value.ts'
import type { TlaMachine } from './machine.ts'
import type { Code } from './scope.ts'

/** What a piece of code needs from the machine. It reads the outer locals `from..first-1`, and owns the locals `first..last-1`. */
interface CodeExtent extends Pick<Code, 'level' | 'from'> {
  readonly first: number
  readonly last: number
}

/** Returns a function that calls `run` with the outer locals and the state that the machine has now. */
export function closeOver<A, R>(
  machine: TlaMachine,
  { level, from, first, last }: CodeExtent,
  run: (argument: A) => R,
): (argument: A) => R {
  const { locals, store } = machine
  const start = Math.min(from, first)
  const captured = locals.slice(start, first)
  const install = (values: typeof locals): void => {
    for (let i = 0; i < values.length; i++) locals[start + i] = values[i]
  }
  return (argument) => {
    const [saved, current] = [locals.slice(start, last), machine.store]
    const hasMoved = level > 0 && current !== store
    install(captured)
    if (hasMoved) machine.store = store
    try {
      return run(argument)
    } finally {
      install(saved)
      if (hasMoved) machine.store = current
    }
  }
}

/** The errors that a lazy value has thrown. Deferring them again would take time exponential in the depth of a recursion. */
const repeatedErrors = new WeakSet<object>()

/**
 * Returns true if an error in one element of a function or filter should make it lazy. TLC evaluates only the elements that are used, so
 * the error is reported only if that element is.
 */
export function canDefer(error: unknown): boolean {
  return (isUserError(error) || error instanceof TlaEvaluationError) && !repeatedErrors.has(error)
}

/** Wraps the code of a lazy value, so that `canDefer` rejects its errors. */
export function withFinalErrors<A, R>(run: (argument: A) => R): (argument: A) => R {
  return (argument) => {
    try {
      return run(argument)
    } catch (error) {
      if (error instanceof Error) repeatedErrors.add(error)
      throw error
    }
  }
}
