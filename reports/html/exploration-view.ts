/** Builds the exploration tab of a report. */
import { type CheckResult, type Program, type Simulation, type State, simulation, type TraceStep } from '../../checker/index.ts'
import { livenessKinds, statesSeen } from '../../checker/internal.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import { canonicalKey } from '../../core/json.ts'
import { type Replay, stepText } from '../../traces/document/replay.ts'
import { listVisibleSlots, withoutInternalArguments } from '../../traces/drawing/internal-state.ts'
import { literal } from '../../traces/drawing/literal.ts'
import type { DrawnGraph, ExplorationView, StateNode } from './document.ts'

/** The most states for which the whole graph is drawn. With more, only the neighbourhood of the trace is. */
const maxFullGraphStates = 2000
/** The maximum number of states drawn in addition to the trace. */
const maxNeighbourStates = 400
/** The maximum length of a slot's value. */
const valueWidth = 1000

/**
 * Builds the report tab that shows a search's statistics and state graph.
 * @param replayed the counterexample or witness to highlight, if any
 */
export function explorationView(result: CheckResult, instance: Program, replayed: Replay | null): ExplorationView {
  const { levels, actions, properties } = result
  // A step of real nodes is slow unless the check has cached it, and only a check that holds has taken every step.
  const mayExplore = !('driver' in result) || result.verdict === 'holds'
  const whole = mayExplore && statesSeen(result) <= maxFullGraphStates ? wholeGraph(simulation(instance), replayed) : null
  return {
    kind: 'exploration',
    levels,
    actions: Object.entries(actions).map(([name, { taken, enabled }]) => ({ name, taken, enabled })),
    properties: Object.entries(properties).map(([name, { kind, verdict, sentence, message }]) => {
      // For liveness, the message explains an inconclusive verdict or lists ignored executions.
      const remark = verdict === 'violated' || !livenessKinds.some((known) => known === kind) ? null : message
      return { name, kind, verdict, sentence: remark === null ? sentence : `${sentence} (${remark})` }
    }),
    graph: whole ?? (replayed === null ? null : graphAround(replayed, mayExplore ? maxNeighbourStates : 0)),
  }
}

/** Accumulates the states and transitions of the graph to draw. */
class GraphBuilder {
  readonly #sim: Simulation
  readonly #ids = new Map<string, number>()
  readonly #edges = new Map<string, { from: number; to: number; text: string; isOnTrace: boolean }>()
  readonly nodes: { state: State; depth: number; isInitial: boolean; isOnTrace: boolean; isBad: boolean }[] = []

  constructor(sim: Simulation) {
    this.#sim = sim
  }

  add(state: State, depth: number): number {
    const node = () => ({ state, depth, isInitial: depth === 0, isOnTrace: false, isBad: this.#isBad(state) })
    return getOrMake(this.#ids, canonicalKey(this.#sim.record(state)), () => this.nodes.push(node()) - 1)
  }

  link(from: number, to: number, step: TraceStep): { isOnTrace: boolean } {
    const text = stepText(withoutInternalArguments(step, this.#sim.program.model.spec.internal))
    return getOrMake(this.#edges, `${from} ${to} ${text}`, () => ({ from, to, text, isOnTrace: false }))
  }

  /** Marks a trace's states and steps, adding any that are missing. */
  mark({ states, trace }: Replay): void {
    let previous: number | null = null
    for (const [i, state] of states.entries()) {
      const id = this.add(state, i)
      const node = this.nodes[id]
      if (node !== undefined) node.isOnTrace = true
      const step = trace.steps[i - 1]
      if (previous !== null && step !== undefined) this.link(previous, id, step).isOnTrace = true
      previous = id
    }
  }

  toGraph(isWhole: boolean): DrawnGraph {
    const nodes = this.nodes.map(
      ({ state, ...node }, id): StateNode => ({
        id,
        ...node,
        text: listVisibleSlots(this.#sim.program, state)
          .map(({ name, value }) => `${name}: ${literal(value, valueWidth)}`)
          .join('\n'),
      }),
    )
    return { isWhole, nodes, edges: [...this.#edges.values()] }
  }

  #isBad(state: State): boolean {
    return this.#sim.checkState(state).some(({ kind }) => kind !== 'sometimes')
  }
}

/** Builds the full state graph, or returns null if it is too large. The check's state count is only a lower bound if it stopped early. */
function wholeGraph(sim: Simulation, replayed: Replay | null): DrawnGraph | null {
  const graph = new GraphBuilder(sim)
  for (const state of sim.initialStates()) if (sim.inside(state)) graph.add(state, 0)
  for (let id = 0; id < graph.nodes.length; id++) {
    expand(graph, sim, id, Number.POSITIVE_INFINITY)
    if (graph.nodes.length > maxFullGraphStates) return null
  }
  if (replayed !== null) graph.mark(replayed)
  return graph.toGraph(true)
}

function graphAround(replayed: Replay, maxNeighbours: number): DrawnGraph {
  const { simulation: sim } = replayed
  const graph = new GraphBuilder(sim)
  graph.mark(replayed)
  const maxNodes = graph.nodes.length + maxNeighbours
  for (let id = 0, traceNodeCount = graph.nodes.length; id < traceNodeCount; id++) expand(graph, sim, id, maxNodes)
  return graph.toGraph(false)
}

/** Adds a state's successors until the graph has `maxNodes` nodes. */
function expand(graph: GraphBuilder, sim: Simulation, id: number, maxNodes: number): void {
  const node = graph.nodes[id]
  if (node === undefined || graph.nodes.length >= maxNodes) return
  for (const transition of sim.transitions(node.state)) {
    if (!sim.inside(transition.after) || graph.nodes.length >= maxNodes) continue
    graph.link(id, graph.add(transition.after, node.depth + 1), transition)
  }
}
