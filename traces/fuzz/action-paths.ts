/**
 * Searches a model for a path to each of some actions, which random walks have missed.
 *
 * The search alternates between breadth-first order and the states in which a slot has a value for the first time, so that it also reaches
 * an action at the end of a long count (Lipovetzky & Geffner, Width and Serialization of Classical Planning Problems, ECAI 2012). The order
 * does not depend on which actions are wanted, so the path to an action is always the same.
 */
import type { Simulation, State } from '../../checker/index.ts'
import { enumerateInitialStates, initialStateOf, iterateWithWrappers, limits, Machine, Space } from '../../checker/internal.ts'
import { invariant } from '../../core/invariant.ts'
import { PairMap } from '../../core/pair-map.ts'
import { yieldToEventLoop } from '../../core/timers.ts'
import { appendStep, lastStateOf, type StatePath } from './path.ts'

const maxStates = 100_000
/** States that grow with every step would otherwise take quadratic time. */
const maxDepth = 300
const expansionsPerSlice = 1000

export interface ActionPaths {
  /** A path that ends with the action, for each one that was reached. */
  readonly paths: ReadonlyMap<string, StatePath>
  /** The actions that the model cannot take within its boundary, and without the skipped actions. */
  readonly impossible: readonly string[]
}

export interface ActionQuery {
  readonly wanted: readonly string[]
  readonly skipped: readonly string[]
  readonly mustStop: () => boolean
}

interface SearchNode {
  readonly state: number
  readonly parent: SearchNode | null
  /** The action instance that leads here from `parent`. */
  readonly instance: number
  readonly depth: number
}

/** Resolves with what it has found. An action is in neither member of the result if the search gave up on it. */
export async function findActionPaths(sim: Simulation, query: ActionQuery): Promise<ActionPaths> {
  const run = iterateWithWrappers(searchActions(sim, query))
  for (let slice = run.next(); ; slice = run.next()) {
    if (slice.done) return slice.value
    await yieldToEventLoop()
  }
}

function* searchActions(sim: Simulation, { wanted, skipped, mustStop }: ActionQuery): Generator<void, ActionPaths, void> {
  const { actions } = sim.program
  const paths = new Map<string, StatePath>()
  const absent = wanted.filter((name) => actions.every((action) => action.name !== name || action.each.length === 0))
  const missing = new Set(wanted.filter((name) => !absent.includes(name)))
  if (missing.size === 0) return { paths, impossible: absent }
  const bounds = limits({ maxStates })
  const machine = new Machine({ ...sim.program, direct: null, properties: new Map() }, { checkPurity: true, memoize: true })
  const initial = machine.initialStates()
  let isComplete = (yield* enumerateInitialStates(sim.program, initial, bounds, () => {})) === null
  const space = new Space(machine, bounds.reserve)
  const [reached, seenValues] = [new Set<number>(), new PairMap()]
  const [novel, others] = [0, 1].map(() => ({ nodes: [] as SearchNode[], next: 0 })) as [Queue, Queue]
  const reach = (node: SearchNode): void => {
    if (node.state < 0 || reached.has(node.state)) return
    reached.add(node.state)
    let isNovel = false
    for (const [slot, value] of space.peek(node.state).entries()) {
      if (seenValues.get(slot, value) >= 0) continue
      seenValues.set(slot, value, 0)
      isNovel = true
    }
    if (node.depth < maxDepth) (isNovel ? novel : others).nodes.push(node)
    else isComplete = false
  }
  for (const state of initial) reach({ state: space.add(state), parent: null, instance: -1, depth: 0 })
  for (let turn = 1; missing.size > 0; turn++) {
    const queue = (turn % 2 === 0 ? [novel, others] : [others, novel]).find(({ nodes, next }) => next < nodes.length)
    if (queue === undefined) break
    if (turn % expansionsPerSlice === 0) yield
    if (reached.size > maxStates || mustStop()) return { paths, impossible: absent }
    const parent = queue.nodes[queue.next++] as SearchNode
    space.load(parent.state)
    const count = space.expand(false)
    for (const [i, state] of space.successors.slice(0, count).entries()) {
      const node = { state, parent, instance: space.instances[i] as number, depth: parent.depth + 1 }
      const name = actions[machine.actions.describeStep(node.instance).action]?.name as string
      if (state < 0 || skipped.includes(name)) continue
      if (missing.delete(name)) paths.set(name, buildPath(sim, space, node))
      reach(node)
    }
  }
  return { paths, impossible: isComplete ? [...absent, ...missing] : absent }
}

interface Queue {
  readonly nodes: SearchNode[]
  next: number
}

function buildPath(sim: Simulation, space: Space, { state, parent, instance }: SearchNode): StatePath {
  const { machine } = space
  if (parent === null) return { states: [initialStateOf(sim, machine.record(space.peek(state))) as State], transitions: [] }
  const path = buildPath(sim, space, parent)
  const { action, args } = machine.actions.describeStep(instance)
  const taken = sim.take(lastStateOf(path), { action: sim.program.actions[action]?.name as string, args })
  invariant('after' in taken, 'the interpreter can take every step of the search')
  return appendStep(path, taken)
}
