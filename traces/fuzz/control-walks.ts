/**
 * Tests whether the refusal of a step says anything about the trace's bug. Code that refuses every call, as after a failed login, refuses
 * the decisive one too. A **control walk** is a short path of the correct design that ends with the refused action.
 */
import { program, type Simulation, simulation, type Transition } from '../../checker/index.ts'
import { createGap, type Gap } from '../../core/gaps.ts'
import { canonicalKey, type Json, sameJson } from '../../core/json.ts'
import type { Replay } from '../document/replay.ts'
import { outcomeText } from '../replay/replayer.ts'
import type { ReplayedStep } from '../replay/scenario.ts'
import { isEffective } from './call-step.ts'
import { applySimilarSteps, continuations, lastStateOf, type StatePath } from './path.ts'
import type { WalkResult } from './take-walk.ts'

const maxControls = 8
/** The most states that are searched for them. */
const maxStates = 5000

/**
 * Returns the gap of a run whose last step was refused, unless that action succeeds elsewhere.
 * @param walk resets the system and takes a path. It resolves with `null` if it cannot
 */
export async function findRefusalGaps(
  replayed: Replay,
  steps: readonly ReplayedStep[],
  walk: (sim: Simulation, path: StatePath) => Promise<WalkResult | null>,
): Promise<Gap[]> {
  const refused = steps.at(-1)
  const action = refused && replayed.transitions[refused.planned.of - 1]?.action
  if (refused === undefined || action === undefined) return []
  const { planned, outcome } = refused
  const hasSuccess = (taken: readonly ReplayedStep[], { transitions }: Pick<StatePath, 'transitions'>): boolean =>
    taken.some(
      (step) =>
        transitions[step.planned.of - 1]?.action === action &&
        step.outcome.kind === 'ok' &&
        (outcome.kind !== 'ok' || (step.isAllowed && !sameJson(step.outcome.value, outcome.value))),
    )
  if (hasSuccess(steps, replayed)) return []

  const sim = createCorrectSimulation(replayed)
  let failure: string | undefined
  for (const path of listControls(sim, replayed, action)) {
    const control = await walk(sim, path)
    if (control === null || control.verdict === 'stopped') break
    if (hasSuccess(control.steps, control.path)) return []
    if (control.verdict === 'prevented' || control.verdict === 'diverged') failure ??= control.reason
  }
  // The correct design may never take the action. The steps before it then have to show that the system works.
  if (failure === undefined && steps.some(isEffective)) return []
  const cause =
    failure === undefined
      ? `No call succeeded, so the refusal of ${action} shows nothing: ${outcomeText(outcome, planned)}.`
      : `${action} did not succeed where the correct design allows it either: ${failure}.`
  return [createGap('always-refused', { subject: action, cause })]
}

/** Lists the paths of the correct design that take the first `count` steps of a trace, as far as they can, and then one more. */
export function listSequels(replayed: Replay, count: number): { readonly sim: Simulation; readonly paths: readonly StatePath[] } {
  const sim = createCorrectSimulation(replayed)
  const start: StatePath = { states: replayed.states.slice(0, 1), transitions: [] }
  return { sim, paths: continuations(sim, applySimilarSteps(sim, start, replayed.transitions.slice(0, count))) }
}

/** Returns the simulation of a trace's model without its bugs, which accepts the trace's states. */
function createCorrectSimulation({ trace, program: { model, registry }, simulation: own }: Replay): Simulation {
  if (trace.bugs.length === 0) return own
  const correct = simulation(program(model, { constants: trace.constants, bugs: [] }))
  correct.program.registry.peer = registry
  return correct
}

/**
 * Lists the shortest paths that end with an action. If it lies too deep, they are the trace without one of its steps.
 *
 * The last control is the trace without overlap, in which the refused process starts after the others. Code that is stricter than the
 * design, such as a store with snapshots, may refuse the action in all the other controls.
 */
function listControls(sim: Simulation, { states, transitions }: Replay, action: string): StatePath[] {
  const start: StatePath = { states: states.slice(0, 1), transitions: [] }
  const endsWithAction = (path: StatePath): boolean => path.transitions.at(-1)?.action === action
  const [queue, controls, seen] = [[start], [] as StatePath[], new Set<string>()]
  for (const path of queue) {
    if (controls.length >= maxControls || seen.size >= maxStates) break
    for (const next of continuations(sim, path)) {
      const key = canonicalKey(lastStateOf(next) as readonly Json[])
      if (endsWithAction(next)) controls.push(next)
      else if (!seen.has(key)) queue.push(next)
      seen.add(key)
    }
  }
  const prefix = transitions
    .slice(0, transitions.findLastIndex((step) => step.action === action) + 1)
    .filter((step) => !('disabled' in step))
  const shortened = controls.length > 0 ? [] : prefix.map((_, i) => applySimilarSteps(sim, start, prefix.toSpliced(i, 1)))
  const isOwn = ({ process }: Transition): boolean => process === prefix.at(-1)?.process
  const serial = prefix.every(isOwn)
    ? []
    : [applySimilarSteps(sim, start, [...prefix.filter((step) => !isOwn(step)), ...prefix.filter(isOwn)])]
  return [...[...controls, ...shortened.filter(endsWithAction)].slice(0, maxControls), ...serial.filter(endsWithAction)]
}
