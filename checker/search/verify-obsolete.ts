/** Applies `ObsoleteCheck` to the states on which a verdict depends. */
import { recoverLimit } from '../../core/halt.ts'
import { replayStates, simulation } from '../interpreter/simulation.ts'
import type { Trace } from '../language/trace.ts'
import { ObsoleteCheck } from '../reduction/obsolete-check.ts'
import type { Limit, Progress } from './result.ts'
import { type Exploration, ProgressTimer, progressOf, type Search } from './search.ts'

/** Verifies all states and steps of a complete search. Returns the limit that prevented this, if any. */
export function* verifyObsoleteInSpace(search: Search, { generated, depth }: Exploration): Generator<Progress, Limit | null, void> {
  const { space, limits } = search
  const { actions, program } = space.machine
  const timer = new ProgressTimer(limits.clock)
  try {
    for (const check of listPasses(search))
      for (let id = 0; id < space.table.size; id++) {
        check.checkState(space.peek(id))
        space.visitSteps(id, (instance, after) =>
          check.checkStep(program.actions[actions.instances[instance]?.action as number]?.name as string, after),
        )
        if (!timer.due()) continue
        yield progressOf(search, { generated, frontier: 0, depth })
        const limit = limits.exceeded()
        if (limit !== null) return limit
      }
    return null
  } catch (error) {
    return recoverLimit(error)
  }
}

/** Verifies the states of a counterexample, which could otherwise be caused by the loss of a message that mattered. */
export function verifyObsoleteInTrace(search: Search, trace: Trace): void {
  const { machine } = search.space
  if (machine.obsolete === null) return
  const interpreter = simulation(machine.given)
  const { initial, transitions } = replayStates(interpreter, trace)
  // Random walks discard messages on machines of their own.
  for (const effect of transitions.flatMap(({ effects }) => effects)) {
    const message = effect.kind === 'operate' && machine.obsolete.findMessage(effect.slot, machine.values.argument(effect.argument))
    if (message) machine.obsolete.discarded.add(message)
  }
  for (const check of listPasses(search)) {
    check.checkState(machine.encode(interpreter.record(initial)))
    for (const { action, after } of transitions) {
      const state = machine.encode(interpreter.record(after))
      check.checkStep(action, state)
      check.checkState(state)
    }
  }
}

function* listPasses({ space: { machine }, reduction }: Search): Generator<ObsoleteCheck, void, void> {
  while (machine.obsolete !== null) {
    const check = new ObsoleteCheck(machine, machine.obsolete, reduction?.transpositions ?? null)
    yield check
    if (!check.isOutdated) return
  }
}
