/** Building and shrinking paths through a model. */
import type { Json, Simulation, State, Transition } from '../../checker/index.ts'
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

/** Returns all one-step extensions of a path that stay within the boundary. */
export function continuations(sim: Simulation, path: StatePath): readonly StatePath[] {
  return sim
    .transitions(lastStateOf(path))
    .filter(({ after }) => sim.inside(after))
    .map((transition) => appendStep(path, transition))
}

export function pathPrefix(path: StatePath, steps: number): StatePath {
  return { states: path.states.slice(0, steps + 1), transitions: path.transitions.slice(0, steps) }
}

/** Extends a path with `steps`, skipping any that are disabled or leave the boundary. */
function applySteps(sim: Simulation, path: StatePath, steps: readonly Transition[]): StatePath {
  return follow(sim, path, steps, () => null)
}

/**
 * Like `applySteps`, but replaces an impossible step with another of the same action and process if there is one. A step that is
 * marked as disabled stays in the path.
 */
export function applySimilarSteps(sim: Simulation, path: StatePath, steps: readonly Transition[]): StatePath {
  return follow(sim, path, steps, (before, step) => {
    const { action, process, disabled } = step
    if (disabled !== undefined) return appendStep(before, { ...step, after: lastStateOf(before) })
    const similar = continuations(sim, before).find(({ transitions }) => {
      const last = transitions.at(-1)
      return last?.action === action && last.process === process
    })
    return similar ?? null
  })
}

function follow(
  sim: Simulation,
  path: StatePath,
  steps: readonly Transition[],
  fallback: (before: StatePath, step: AdaptedTransition) => StatePath | null,
): StatePath {
  return steps.reduce((before, step: AdaptedTransition) => {
    const taken = sim.take(lastStateOf(before), step)
    const isPossible = !('refused' in taken) && sim.inside(taken.after)
    return isPossible ? appendStep(before, { ...taken, ...pick(step, ['isRequired']) }) : (fallback(before, step) ?? before)
  }, path)
}

/** Returns a key that identifies a path by its initial state and steps. */
export function pathKey({ states, transitions }: StatePath): string {
  return canonicalKey([states[0] as readonly Json[], transitions.map(({ action, args }) => [action, args])])
}

/**
 * Yields distinct shorter paths, roughly shortest first. It first removes ranges of steps, halving the range size down to 1; later steps
 * that become impossible are dropped or replaced with similar ones. It then replaces two consecutive steps with one.
 *
 * @param isThorough Also replace three or four steps with two, which yields many candidates.
 */
export function* shrinkPath(sim: Simulation, path: StatePath, isThorough: boolean): Generator<StatePath, void, undefined> {
  const { transitions } = path
  const count = transitions.length
  const seen = new Set([pathKey(path)])
  const isNew = (candidate: StatePath): boolean => {
    const key = pathKey(candidate)
    return candidate.transitions.length < count && !seen.has(key) && seen.add(key) !== undefined
  }
  for (let size = count; size >= 1; size = Math.floor(size / 2))
    for (let end = count; end > 0; end -= size) {
      const from = Math.max(0, end - size)
      for (const apply of [applySteps, applySimilarSteps]) {
        const candidate = apply(sim, pathPrefix(path, from), transitions.slice(end))
        if (isNew(candidate)) yield candidate
      }
    }
  for (let at = 0; at + 2 <= count; at++)
    for (const other of continuations(sim, pathPrefix(path, at))) {
      const candidate = applySteps(sim, other, transitions.slice(at + 2))
      if (isNew(candidate)) yield candidate
    }
  if (!isThorough) return
  for (let at = 0; at + 3 <= count; at++)
    for (const one of continuations(sim, pathPrefix(path, at)))
      for (const other of continuations(sim, one))
        for (const size of [4, 3]) {
          const candidate = applySteps(sim, other, transitions.slice(at + size))
          if (candidate.transitions.length === count - size + 2 && isNew(candidate)) yield candidate
        }
}

export function lastStateOf({ states }: StatePath): State {
  return states.at(-1) as State
}

export function appendStep({ states, transitions }: StatePath, transition: Transition): StatePath {
  return { states: [...states, transition.after], transitions: [...transitions, transition] }
}
