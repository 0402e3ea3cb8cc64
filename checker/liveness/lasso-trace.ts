import { UserError } from '../../core/errors.ts'
import { canonicalKey } from '../../core/json.ts'
import { checkLasso } from '../interpreter/check-lasso.ts'
import { initialStateOf, type State, simulation } from '../interpreter/simulation.ts'
import type { Trace, TraceStep } from '../language/trace.ts'
import { traceHeaderOf } from '../language/trace-model.ts'
import type { Search } from '../search/search.ts'
import { type SearchProvenance, stateRecord, stepOf } from '../search/traces.ts'
import type { Lasso } from './decide.ts'

/**
 * Converts a lasso to a trace. Replays it in the unmemoized simulation, which confirms the violation and supplies its message.
 * @throws UserError `impure` if the replay differs
 */
export function lassoTrace(lasso: Lasso, search: Search, provenance: SearchProvenance): Trace {
  const replayed = replayLasso(lasso, search, provenance, false)
  if ('refused' in replayed) throw impureModelError(search.space.machine.given.model.name, replayed.refused)
  return replayed
}

/**
 * Converts a lasso of a graph whose states a view has merged. Its loop returns only to an equivalent state, so it is repeated until a state
 * recurs. Returns `null` if that gives no real counterexample.
 */
export function confirmLasso(lasso: Lasso, search: Search, provenance: SearchProvenance): Trace | null {
  const replayed = replayLasso(lasso, search, provenance, true)
  return 'refused' in replayed ? null : replayed
}

/** The most steps for which a loop is repeated until it closes. A view often hides a counter or a history that grows forever. */
const repeatedStepsMax = 1_000

function replayLasso(lasso: Lasso, search: Search, provenance: SearchProvenance, isMerged: boolean): Trace | { readonly refused: string } {
  const { space } = search
  const program = space.machine.given
  const initial = stateRecord(search, space.peek(lasso.initial))
  const sim = simulation(program)
  const first = initialStateOf(sim, initial)
  if (first === null) return { refused: 'its first state is no longer an initial state' }
  const states: State[] = [first]
  const steps: TraceStep[] = []
  const isReal = (state: State): boolean => sim.inside(state) && program.alikeBy?.recorded?.isMerged(sim.view(state)) !== true
  /** The number of steps before each repetition of the loop, by the state in which it starts. */
  const starts = new Map<string, number>()
  let loop: number | undefined
  for (let instances = lasso.prefix; loop === undefined; instances = lasso.loop) {
    for (const instance of instances) {
      const step = stepOf(search, instance)
      const taken = sim.take(states.at(-1) as State, step)
      if ('refused' in taken) return taken
      if (isMerged && !isReal(taken.after)) return { refused: 'it leaves the explored states' }
      steps.push(step)
      states.push(taken.after)
    }
    const key = canonicalKey(states.at(-1) as State)
    loop = isMerged || starts.size === 0 ? starts.get(key) : lasso.prefix.length
    if (loop === undefined && steps.length - lasso.prefix.length > repeatedStepsMax) return { refused: 'its loop does not close' }
    starts.set(key, steps.length)
  }
  const violation = checkLasso(sim, lasso.property, { states, steps, loop })
  if ('refused' in violation) return violation
  return {
    ...traceHeaderOf(program),
    ...provenance,
    property: lasso.property,
    kind: lasso.kind,
    message: violation.message,
    ...(!program.fairness && { fairness: false as const }),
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
