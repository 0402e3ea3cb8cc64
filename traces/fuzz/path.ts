/** Building and shrinking paths through a model. */
import type { Json, Simulation, State, Transition } from '../../checker/index.ts'
import { createInterpreter } from '../../checker/internal.ts'
import { pick } from '../../core/collections.ts'
import { canonicalKey } from '../../core/json.ts'
import type { AdaptedTransition } from '../document/adapt-trace.ts'

export interface StatePath {
  /** The initial state, followed by the state after each step. */
  readonly states: readonly State[]
  readonly transitions: readonly AdaptedTransition[]
}

export function initialPaths(sim: Simulation): readonly StatePath[] {
  return sim
    .initialStates()
    .filter(sim.inside)
    .map((state) => ({ states: [state], transitions: [] }))
}

/** Returns the steps from a state that stay within the boundary. */
export function listSteps(sim: Simulation, state: State): readonly Transition[] {
  return sim.transitions(state).filter(({ after }) => sim.inside(after))
}

/** Returns a simulation that lists only the selected steps. It does not call the model for the others. */
export function selectSteps(sim: Simulation, isSelected: (step: Pick<Transition, 'action' | 'process'>) => boolean): Simulation {
  const { transitions } = createInterpreter(sim.program, (step, run) => (isSelected(step) ? run() : []))
  return { ...sim, transitions }
}

/** Returns all one-step extensions of a path that stay within the boundary. */
export function continuations(sim: Simulation, path: StatePath): readonly StatePath[] {
  return listSteps(sim, lastStateOf(path)).map((transition) => appendStep(path, transition))
}

export function pathPrefix(path: StatePath, steps: number): StatePath {
  return { states: path.states.slice(0, steps + 1), transitions: path.transitions.slice(0, steps) }
}

/** Extends a path with `steps`, skipping any that are disabled or leave the boundary. */
function applySteps(sim: Simulation, path: StatePath, steps: readonly Transition[]): StatePath {
  return follow(sim, path, steps, () => undefined)
}

/**
 * Like `applySteps`, but replaces an impossible step with another of the same action and process if there is one. A step that is
 * marked as disabled stays in the path.
 */
export function applySimilarSteps(sim: Simulation, path: StatePath, steps: readonly Transition[]): StatePath {
  return follow(sim, path, steps, (before, step) =>
    step.disabled === undefined
      ? listSteps(sim, before).find(({ action, process }) => action === step.action && process === step.process)
      : { ...step, after: before },
  )
}

/** @param replace returns the step to take in place of an impossible one, if any */
function follow(
  sim: Simulation,
  path: StatePath,
  steps: readonly AdaptedTransition[],
  replace: (before: State, step: AdaptedTransition) => AdaptedTransition | undefined,
): StatePath {
  const followed = { states: [...path.states], transitions: [...path.transitions] }
  for (const step of steps) {
    const before = lastStateOf(followed)
    const taken = sim.take(before, step)
    const next = !('refused' in taken) && sim.inside(taken.after) ? { ...taken, ...pick(step, ['isRequired']) } : replace(before, step)
    if (next === undefined) continue
    followed.states.push(next.after)
    followed.transitions.push(next)
  }
  return followed
}

/** Returns a key that identifies a path by its initial state and steps. */
export function pathKey({ states, transitions }: StatePath): string {
  return canonicalKey([states[0] as readonly Json[], transitions.map(({ action, args }) => [action, args])])
}

/** The removal of the `size` steps that end just before index `end`. */
interface Removal {
  readonly size: number
  readonly end: number
}

/** A shorter path, and the removal that has produced it, if any. */
interface ShorterPath extends StatePath {
  readonly removal?: Removal
  /** The number of candidates that have been built from the long paths among its ancestors. */
  readonly attempts?: number
}

/** Up to this many steps, it is cheap to start over with the largest ranges after each success. */
const restartLength = 30
/** Each candidate takes linear time, so at most `longAttemptsMax` are built from paths of over `longLength` steps in one shrinking. */
const longLength = 100
const longAttemptsMax = 2000

/**
 * Yields distinct shorter paths, roughly shortest first. It first removes ranges of steps, halving the range size down to 1; later steps
 * that become impossible are dropped or replaced with similar ones. It then replaces two consecutive steps with one.
 *
 * A long path that came from a removal goes on from there, and tries the earlier removals last. Otherwise each removed step would cost
 * as many attempts as the path has steps.
 *
 * @param isThorough Also replace three or four steps of a short path with two, which yields many candidates.
 */
export function* shrinkPath(sim: Simulation, path: ShorterPath, isThorough: boolean): Generator<ShorterPath, void, undefined> {
  const count = path.transitions.length
  const seen = new Set([pathKey(path)])
  let { attempts = 0 } = path
  for (const candidate of listCandidates(sim, path, isThorough && count <= restartLength)) {
    if (count > longLength && ++attempts > longAttemptsMax) return
    const key = pathKey(candidate)
    if (candidate.transitions.length >= count || seen.has(key)) continue
    seen.add(key)
    yield { ...candidate, attempts }
  }
}

function* listCandidates(sim: Simulation, path: ShorterPath, isThorough: boolean): Generator<ShorterPath, void, undefined> {
  const { transitions } = path
  const count = transitions.length
  for (const removal of listRemovals(count, count > restartLength ? path.removal : undefined)) {
    const [prefix, rest] = [pathPrefix(path, Math.max(0, removal.end - removal.size)), transitions.slice(removal.end)]
    const candidate = applySteps(sim, prefix, rest)
    yield { ...candidate, removal }
    if (candidate.transitions.length < prefix.transitions.length + rest.length) yield { ...applySimilarSteps(sim, prefix, rest), removal }
  }
  for (let at = 0; at + 2 <= count; at++)
    for (const other of continuations(sim, pathPrefix(path, at))) yield applySteps(sim, other, transitions.slice(at + 2))
  if (!isThorough) return
  for (let at = 0; at + 3 <= count; at++)
    for (const one of continuations(sim, pathPrefix(path, at)))
      for (const other of continuations(sim, one))
        for (const size of [4, 3]) {
          const candidate = applySteps(sim, other, transitions.slice(at + size))
          if (candidate.transitions.length === count - size + 2) yield candidate
        }
}

/** Returns the removals from `count` steps, largest and last first, but beginning after `previous`. */
function listRemovals(count: number, previous: Removal | undefined): Removal[] {
  const all: Removal[] = []
  for (let size = count; size >= 1; size = Math.floor(size / 2)) for (let end = count; end > 0; end -= size) all.push({ size, end })
  const isPending = ({ size, end }: Removal): boolean =>
    previous === undefined || size < previous.size || (size === previous.size && end <= previous.end - size)
  return [...all.filter(isPending), ...all.filter((removal) => !isPending(removal))]
}

export function lastStateOf({ states }: StatePath): State {
  return states.at(-1) as State
}

export function appendStep({ states, transitions }: StatePath, transition: Transition): StatePath {
  return { states: [...states, transition.after], transitions: [...transitions, transition] }
}
