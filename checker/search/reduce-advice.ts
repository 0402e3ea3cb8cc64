/**
 * Estimates whether a search would gain from the option `reduce`, by counting the idle steps of a few states.
 *
 * A step is idle if its only effect is to remove a message from a network; see `IdleSteps`.
 */
import { isUserError } from '../../core/errors.ts'
import { recoverLimit, runHaltable } from '../../core/halt.ts'
import { IdleSteps } from '../engine/idle-steps.ts'
import { Machine } from '../engine/machine.ts'
import type { Search } from './search.ts'

const sampleStates = 32
/** The share of idle steps from which the reduction typically removes most states. */
const idleShareMin = 1 / 5

/**
 * Returns whether many steps are idle. Returns false if the model fails, or a limit ends the count.
 * @param end the sample is spread over the later half of the states before this ID
 */
export function hasManyIdleSteps(search: Search, end: number): boolean {
  try {
    return runHaltable(search.limits, () => measureIdleShare(search, end)) >= idleShareMin
  } catch (error) {
    // A depth-first search may not have expanded these states, and reports the model's errors when it does.
    if (!isUserError(error) || error.code === 'bad-driver') recoverLimit(error)
    return false
  }
}

function measureIdleShare({ space }: Search, end: number): number {
  const { given, settings } = space.machine
  // The clock decides when this runs, so it must not touch the caches and counts of the search's machine.
  const machine = new Machine(given, { checkPurity: false, memoize: false, settings })
  const { actions } = machine
  const idleSteps = new IdleSteps(machine.program, machine.values)
  const stride = Math.ceil(end / 2 / sampleStates)
  let [steps, idle] = [0, 0]
  for (let id = Math.floor(end / 2); id < end; id += stride) {
    const state = machine.encode(space.machine.record(space.peek(id)))
    for (const instance of actions.instancesOf(actions.groups.flat(), state, null)) {
      if (!actions.isEnabled(instance, state, null)) continue
      actions.eachOutcome(instance, state, null, (chosen, effect) => {
        const changes = actions.changesOf(chosen, effect, state)
        if (changes.length > 0) steps++
        if (idleSteps.isIdle(actions.describeStep(chosen).action, changes, state)) idle++
      })
    }
  }
  return idle / Math.max(1, steps)
}
