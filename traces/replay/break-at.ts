/** The option `breakAt` of a replay on an implementation. */
import type { State } from '../../checker/index.ts'
import { badOption } from '../../core/errors.ts'
import { type Replay, stepText } from '../document/replay.ts'
import { removeTags } from '../drawing/tagged-values.ts'
import type { ReplayedStep, Scenario } from './scenario.ts'
import type { Target } from './target.ts'

type DebuggedTarget = Pick<Target, 'name' | 'isInProcess' | 'isImplementation'>

/** Returns whether the target's steps begin in the user's code. */
export function isDebuggable({ isInProcess, isImplementation }: DebuggedTarget): boolean {
  return Boolean(isInProcess && isImplementation)
}

/** @throws UserError `bad-option` unless the target is debuggable */
export function requireDebuggable(target: DebuggedTarget): void {
  if (isDebuggable(target)) return
  throw badOption(
    `cannot stop before a step of ${target.name}; give an implementation or the options of checkCluster, or remove the breakpoint`,
  )
}

/** Makes a scenario stop in the debugger before step `number` of its trace, if it has that step. */
export function addBreakpoint(scenario: Scenario, { simulation, states, transitions }: Replay, number: number | undefined): Scenario {
  const index = scenario.steps.findIndex(({ of }) => of === number)
  const [planned, transition] = [scenario.steps[index], transitions[(number ?? 0) - 1]]
  if (number === undefined || planned === undefined || transition === undefined) return scenario
  const describeState = (state: State | undefined): object =>
    Object.fromEntries(Object.entries(simulation.record(state ?? [])).map(([slot, value]) => [slot, removeTags(value)]))
  const { action, args } = transition
  const step = { number, text: stepText(transition, Number.POSITIVE_INFINITY), action, args: args.map((arg) => removeTags(arg)) }
  const locals = { step, before: describeState(states[number - 1]), expected: describeState(states[number]) }
  return { ...scenario, steps: scenario.steps.with(index, { ...planned, breakpoint: { number, locals } }) }
}

/** Returns a warning if a run has ended before its breakpoint. */
export function warnOfMissedBreakpoint(steps: readonly ReplayedStep[], number: number | undefined): string[] {
  if (number === undefined || steps.some(({ planned }) => planned.of === number)) return []
  return [`The run ended before step ${number}, so it did not stop in the debugger.`]
}
