/**
 * Finds a shortest path from a state to a goal, for the explorer to replay in the interpreter. It does not use the checker's BFS driver,
 * because it checks no properties and evaluates its goal on batches of states.
 */

import type { Json, Limit, Program, State, TraceStep } from '../../checker/index.ts'
import type { SearchLimits } from '../../checker/internal.ts'
import { assertIndexed, iterateWithWrappers, Machine, ProgressTimer, Space, StateIntArray } from '../../checker/internal.ts'
import { isOutOfMemory } from '../../core/budget.ts'
import { invariant } from '../../core/invariant.ts'

export interface NearestOptions {
  readonly from: State
  /** Returns the index of the first goal state in a batch, or -1. */
  readonly accepts: (states: readonly State[]) => number
  readonly limits: SearchLimits
}

export interface NearestResult {
  /** The path to the goal; `null` if none was found. */
  readonly steps: readonly TraceStep[] | null
  /** The number of states tested. */
  readonly states: number
  /** The limit that ended the search; `null` if it found the goal or ran out of states. */
  readonly limit: Limit | null
}

/** The number of new states that accumulate before they are tested against the goal. */
const batchSize = 64

/** Runs the search, yielding periodically so that the caller stays responsive. */
export function findNearest(program: Program, options: NearestOptions): Generator<void, NearestResult, void> {
  return iterateWithWrappers(searchBreadthFirst(program, options))
}

function* searchBreadthFirst(program: Program, { from, accepts, limits }: NearestOptions): Generator<void, NearestResult, void> {
  const machine = new Machine({ ...program, properties: new Map(), done: null }, { checkPurity: false, memoize: true })
  const space = new Space(machine, limits.reserve)
  const parents = new StateIntArray()
  const timer = new ProgressTimer(machine.settings.clock)
  const { table } = space
  assertIndexed(table)
  let tested = 0
  try {
    const start = space.add(Int32Array.from(from, (value, slot) => machine.values.intern(slot, value)))
    invariant(start === 0, 'the explorer stays within the boundary')
    parents.set(start, -1)
    for (let head = 0; ; head++) {
      if (head === table.size || table.size - tested >= batchSize) {
        const untested = Array.from({ length: Math.min(table.size, limits.maxStates) - tested }, (_, i) => stateAt(space, tested + i))
        const at = accepts(untested)
        if (at >= 0) return { steps: stepsTo(space, parents, tested + at), states: tested + at + 1, limit: null }
        tested += untested.length
      }
      if (head === table.size) return { steps: null, states: tested, limit: null }
      if (tested >= limits.maxStates) return { steps: null, states: tested, limit: 'states' }
      if (timer.due()) {
        yield
        const limit = limits.exceeded()
        if (limit !== null) return { steps: null, states: tested, limit }
      }
      let firstNew = table.size
      space.load(head)
      const count = space.expand(false)
      for (let i = 0; i < count; i++) {
        const successor = space.successors[i] as number
        if (successor < firstNew) continue
        parents.set(successor, head)
        firstNew = successor + 1
      }
    }
  } catch (error) {
    if (!isOutOfMemory(error)) throw error
    return { steps: null, states: tested, limit: 'memory' }
  }
}

function stateAt(space: Space, id: number): State {
  return Array.from(space.peek(id), (value, slot): Json => space.machine.values.valueOf(slot, value))
}

function stepsTo(space: Space, parents: StateIntArray, found: number): TraceStep[] {
  const { actions, program } = space.machine
  const steps: TraceStep[] = []
  for (let state = found, parent = parents.get(state); parent >= 0; state = parent, parent = parents.get(state)) {
    const instance = actions.instances[space.instanceBetween(parent, state)]
    invariant(instance !== undefined, 'every transition belongs to an action instance')
    steps.push({ action: program.actions[instance.action]?.name as string, args: instance.args, process: instance.process })
  }
  return steps.reverse()
}
