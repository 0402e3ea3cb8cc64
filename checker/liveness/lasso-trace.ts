import { UserError } from '../../core/errors.ts'
import { judgeLasso } from '../interpreter/check-lasso.ts'
import { initialStateOf, type State, simulation } from '../interpreter/simulation.ts'
import type { Trace } from '../language/trace.ts'
import type { Search } from '../search/search.ts'
import { type How, record, stepOf } from '../search/traces.ts'
import type { Lasso } from './decide.ts'

/**
 * Converts a lasso to a trace. Replays it in the unmemoized simulation, which confirms the violation and supplies its message.
 * @throws UserError `impure` if the replay differs
 */
export function lassoTrace(lasso: Lasso, search: Search, how: How): Trace {
  const { space } = search
  const program = space.machine.given
  const { model, constants, bugs, fairness } = program
  const initial = record(search, space.peek(lasso.initial))
  const steps = [...lasso.prefix, ...lasso.loop].map((instance) => stepOf(search, instance))
  const sim = simulation(program)
  const first = initialStateOf(sim, initial)
  if (first === null) throw impure(model.name, 'its initial state is no longer one')
  const states: State[] = [first]
  for (const step of steps) {
    const taken = sim.take(states.at(-1) as State, step)
    if ('refused' in taken) throw impure(model.name, taken.refused)
    states.push(taken.after)
  }
  const loop = lasso.prefix.length
  const judged = judgeLasso(sim, lasso.property, { states, steps, loop })
  if ('refused' in judged) throw impure(model.name, judged.refused)
  return {
    schema: 1,
    model: model.name,
    constants,
    bugs,
    ...how,
    property: lasso.property,
    kind: lasso.kind,
    message: judged.message,
    ...(!fairness && { fairness: false as const }),
    loop,
    initial,
    steps,
  }
}

function impure(model: string, what: string): UserError {
  return new UserError(
    'impure',
    `model ${model}: an execution ran differently when repeated (${what}); some function of the model is impure`,
  )
}
