/** Identifies the action call that threw at the end of a trace. A search knows only the state, so the interpreter runs its actions again. */
import { isUserError, type UserError } from '../../core/errors.ts'
import { createInterpreter, initialStateOf, type State, simulation } from '../interpreter/simulation.ts'
import type { Program } from '../language/program.ts'
import type { Trace, TraceStep } from '../language/trace.ts'

type Path = Pick<Trace, 'initial' | 'steps'>

/** The maximum number of calls to try. A random walk can pass through a state that has too many successors to list. */
const callsMax = 20_000

/** Returns the first call in the last state of `path` that throws `error`. There is none if, for example, a property threw it. */
export function findFailedStep(program: Program, path: Path, error: UserError): TraceStep | undefined {
  const state = findLastState(program, path)
  if (state === null) return undefined
  let failedStep: TraceStep | undefined
  let calls = 0
  const interpreter = createInterpreter(program, (step, run) => {
    if (failedStep !== undefined || ++calls > callsMax) return []
    try {
      return run()
    } catch (thrown) {
      if (!isUserError(thrown)) throw thrown
      if (isSameFailure(error, thrown)) failedStep = step
      return []
    }
  })
  interpreter.transitions(state)
  return failedStep
}

/**
 * Returns whether two errors report one failure, although their texts may differ. The search may append a hint to the interpreter's
 * message. It also applies operations after the effect, where they have no location.
 */
function isSameFailure(original: UserError, repeated: UserError): boolean {
  return `${original.message}; `.startsWith(`${repeated.message}; `) || repeated.message.endsWith(`: ${original.message}`)
}

/** Returns the state in which a path ends, or `null` if the path cannot be repeated, as in an impure model. */
function findLastState(program: Program, { initial, steps }: Path): State | null {
  const interpreter = simulation(program)
  let state = initialStateOf(interpreter, initial)
  for (const step of steps) {
    if (state === null) break
    const taken = interpreter.take(state, step)
    state = 'after' in taken ? taken.after : null
  }
  return state
}
