import { UserError } from '../../core/errors.ts'
import { checkLasso } from '../interpreter/check-lasso.ts'
import { initialStateOf, type State, simulation } from '../interpreter/simulation.ts'
import type { Trace } from '../language/trace.ts'
import { traceHeaderOf } from '../language/trace-model.ts'
import type { Search } from '../search/search.ts'
import { type SearchProvenance, stateRecord, stepOf } from '../search/traces.ts'
import type { Lasso } from './decide.ts'

/**
 * Converts a lasso to a trace. Replays it in the unmemoized simulation, which confirms the violation and supplies its message.
 * @throws UserError `impure` if the replay differs
 */
export function lassoTrace(lasso: Lasso, search: Search, provenance: SearchProvenance): Trace {
  const { space } = search
  const program = space.machine.given
  const { model, fairness } = program
  const initial = stateRecord(search, space.peek(lasso.initial))
  const steps = [...lasso.prefix, ...lasso.loop].map((instance) => stepOf(search, instance))
  const sim = simulation(program)
  const first = initialStateOf(sim, initial)
  if (first === null) throw impureModelError(model.name, 'its first state is no longer an initial state')
  const states: State[] = [first]
  for (const step of steps) {
    const taken = sim.take(states.at(-1) as State, step)
    if ('refused' in taken) throw impureModelError(model.name, taken.refused)
    states.push(taken.after)
  }
  const loop = lasso.prefix.length
  const violation = checkLasso(sim, lasso.property, { states, steps, loop })
  if ('refused' in violation) throw impureModelError(model.name, violation.refused)
  return {
    ...traceHeaderOf(program),
    ...provenance,
    property: lasso.property,
    kind: lasso.kind,
    message: violation.message,
    ...(!fairness && { fairness: false as const }),
    loop,
    initial,
    steps,
  }
}

function impureModelError(model: string, reason: string): UserError {
  return new UserError(
    'impure',
    `model ${model}: an execution ran differently when replayed (${reason}); a function of the model is impure`,
  )
}
