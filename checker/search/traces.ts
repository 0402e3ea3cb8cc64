/**
 * Rebuilds the trace to a finding, from a recorded walk or from parent pointers. Steps are not stored, so each parent is expanded again.
 */
import { invariant } from '../../core/invariant.ts'
import type { Json } from '../../core/json.ts'
import { outside } from '../engine/space.ts'
import { replayStates, simulation } from '../interpreter/simulation.ts'
import { seedSlot } from '../language/search-hooks.ts'
import type { Strategy, Trace, TraceStep } from '../language/trace.ts'
import { traceHeaderOf } from '../language/trace-model.ts'
import type { PathEnd, RecordedWalk, SearchFinding } from './findings.ts'
import type { Search, StateIntArray } from './search.ts'

/** The strategy and seed that produced a trace. */
export interface SearchProvenance {
  readonly strategy: Strategy
  readonly seed: number | null
}

/** A walk in progress. Its action instances belong to the machine that takes the steps. */
export interface WalkPath {
  readonly initial: number
  readonly instances: number[]
}

/** Copies a path into a form that stays valid when its machine is discarded. */
export function recordWalk(walking: Pick<Search, 'space'>, { initial, instances }: WalkPath): RecordedWalk {
  return { initial, steps: instances.map((instance) => stepOf(walking, instance)) }
}

export function traceOf(found: SearchFinding, search: Search, parents: StateIntArray | null, provenance: SearchProvenance): Trace {
  if (found.place.trace !== undefined) return found.place.trace
  const { walk } = found.place
  return {
    ...traceHeaderOf(search.space.machine.program),
    ...provenance,
    property: found.property,
    kind: found.kind,
    message: found.part === null ? found.message : `${found.part}: ${found.message}`,
    ...(walk ? pathOfWalk(search, walk) : describePath(search, pathTo(found.place, search, parents))),
  }
}

/**
 * Makes a trace ignore the boundary if it has a state outside. The search stores such a state because it violates an invariant, which a
 * replay for another property does not evaluate.
 */
export function markExit(trace: Trace, { space: { machine }, findings }: Search): Trace {
  const { keeps, tlc } = machine.given
  const hasOther = [...findings.first.values()].some(({ property, kind }) => kind === 'always' && property !== trace.property)
  if (keeps === null || tlc !== null || !hasOther) return trace
  const interpreter = simulation(machine.given)
  const { initial, transitions } = replayStates(interpreter, trace)
  const states = [initial, ...transitions.map(({ after }) => after)]
  return states.every((state) => interpreter.observe(state, 'boundary', keeps.inside).result) ? trace : { ...trace, boundary: false }
}

export function pathOfWalk(search: Search, { initial, seed, steps }: RecordedWalk): Pick<Trace, 'initial' | 'steps'> {
  return { initial: { ...stateRecord(search, search.initial.at(initial)), ...(seed !== undefined && { [seedSlot]: seed }) }, steps }
}

function describePath(search: Search, { initial, instances }: ReturnType<typeof pathTo>): Pick<Trace, 'initial' | 'steps'> {
  return { initial: stateRecord(search, initial), steps: instances.map((instance) => stepOf(search, instance)) }
}

/** Returns the action instances of the first path that left the boundary. Empty if an initial state is outside, or no path left it. */
export function firstBoundaryExit(search: Search, parents: StateIntArray | null): readonly number[] {
  const { space } = search
  if (space.startsOutside || space.firstPrunedParent === outside) return []
  space.load(space.firstPrunedParent)
  const at = space.successors.subarray(0, space.revisit()).indexOf(outside)
  return pathTo({ state: space.firstPrunedParent, instance: space.instances[at] as number }, search, parents).instances
}

function pathTo(place: PathEnd, search: Search, parents: StateIntArray | null): { initial: ArrayLike<number>; instances: number[] } {
  const { space } = search
  invariant(parents !== null, 'a search must record either walks or parents')
  const instances = place.instance === undefined ? [] : [place.instance]
  let state = place.state
  for (let parent = parents.get(state); parent >= 0; parent = parents.get(state)) {
    instances.push(space.instanceBetween(parent, state))
    state = parent
  }
  return { initial: space.peek(state).slice(), instances: instances.reverse() }
}

export function stateRecord({ space: { machine } }: Search, state: ArrayLike<number>): Record<string, Json> {
  return machine.record(state)
}

export function stepOf({ space: { machine } }: Pick<Search, 'space'>, instance: number): TraceStep {
  const { action, args, process } = machine.actions.instances[instance] as { action: number; args: readonly Json[]; process: number | null }
  return { action: machine.program.actions[action]?.name as string, args, process }
}
