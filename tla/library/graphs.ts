/** The modules Graphs and UndirectedGraphs. A graph is a record with the fields `node` and `edge`. */
import {
  asFunction,
  asSequence,
  elementsOf,
  isIn,
  materialize,
  productOf,
  recordsOf,
  sequencesOver,
  setUnion,
  subsets,
} from '../values/operators.ts'
import { FunctionValue, LazySet, type Operand, sequence, setOf, type TlaValue } from '../values/value.ts'
import { type BuiltinModule, type BuiltinOperators, constant, defineModule, defineOperators } from './module.ts'
import { recordOf, valueAt } from './operands.ts'
import { tabulateRelation } from './relation.ts'

/** The successors of each node. Edges with an end outside the graph are left out. */
type Adjacency = ReadonlyMap<TlaValue, ReadonlySet<TlaValue>>
type Ends = readonly [from: TlaValue, to: TlaValue]

const nodesOf = (graph: Operand): readonly TlaValue[] => elementsOf(valueAt(graph, 'node'))
const edgesOf = (graph: Operand): readonly TlaValue[] => elementsOf(valueAt(graph, 'edge'))
const graphOf = (nodes: Operand, edges: Operand): TlaValue => recordOf({ node: materialize(nodes), edge: materialize(edges) })

/** Returns the ends of an edge, which is a pair or a set of one or two nodes. */
function endsOf(edge: TlaValue): Ends {
  const [from, to] = edge instanceof FunctionValue ? edge.values : elementsOf(edge)
  return [from as TlaValue, to ?? (from as TlaValue)]
}

/** Returns a cached function that indexes a graph, with the given directions for each edge. */
function indexBy(directions: (edge: TlaValue) => readonly Ends[]): (graph: Operand) => Adjacency {
  const cache = new WeakMap<FunctionValue, Adjacency>()
  return (graph) => {
    const record = asFunction(graph)
    const cached = cache.get(record)
    if (cached !== undefined) return cached
    const next = new Map(nodesOf(record).map((node) => [node, new Set<TlaValue>()]))
    for (const [from, to] of edgesOf(record).flatMap(directions)) if (next.has(to)) next.get(from)?.add(to)
    cache.set(record, next)
    return next
  }
}

const isPair = (edge: TlaValue): boolean => edge instanceof FunctionValue && edge.isSequence && edge.values.length === 2
const reverseEnds = ([from, to]: Ends): Ends => [to, from]
const forward = indexBy((edge) => (isPair(edge) ? [endsOf(edge)] : []))
const backward = indexBy((edge) => (isPair(edge) ? [reverseEnds(endsOf(edge))] : []))
const bothWays = indexBy((edge) => [endsOf(edge), reverseEnds(endsOf(edge))])

const neighboursOf = (node: Operand, next: Adjacency): TlaValue[] => [...(next.get(materialize(node)) ?? [])]

/** Returns the nodes at the end of paths of zero or more edges from `starts`. */
function reachFrom(starts: readonly TlaValue[], next: Adjacency): ReadonlySet<TlaValue> {
  const reached = new Set(starts.filter((start) => next.has(start)))
  for (const node of reached) for (const other of next.get(node) ?? []) reached.add(other)
  return reached
}

/** Returns the nodes at the end of paths of one or more edges from `node`. */
const reachBeyond = (node: Operand, next: Adjacency): ReadonlySet<TlaValue> => reachFrom(neighboursOf(node, next), next)

function definePathOperators(index: (graph: Operand) => Adjacency): BuiltinOperators {
  return defineOperators({
    Path: (graph: Operand) => {
      const [next, all] = [index(graph), sequencesOver(valueAt(graph, 'node'))]
      const has = (path: TlaValue): boolean =>
        isIn(path, all) &&
        asSequence(path).length > 0 &&
        asSequence(path).every((node, i, nodes) => i === 0 || next.get(nodes[i - 1] as TlaValue)?.has(node) === true)
      return new LazySet('Path(G)', has, null, () => Number.NaN)
    },
    SimplePath: (graph: Operand) => {
      const extend = (path: readonly TlaValue[]): TlaValue[] => [
        sequence(path),
        ...neighboursOf(path.at(-1) as TlaValue, index(graph)).flatMap((node) => (path.includes(node) ? [] : extend([...path, node]))),
      ]
      return setOf(nodesOf(graph).flatMap((node) => extend([node])))
    },
    AreConnectedIn: (from: Operand, to: Operand, graph: Operand) => reachFrom([materialize(from)], index(graph)).has(materialize(to)),
  })
}

function isGraph(operand: Operand, isEdge: (edge: TlaValue) => boolean): boolean {
  const graph = materialize(operand)
  if (!(graph instanceof FunctionValue) || graph.domain !== setOf(['edge', 'node'])) return false
  const nodes = new Set(nodesOf(graph))
  return edgesOf(graph).every((edge) => isEdge(edge) && endsOf(edge).every((end) => nodes.has(end)))
}

function listSubgraphs(graph: Operand): TlaValue[] {
  return elementsOf(subsets(valueAt(graph, 'node'))).flatMap((nodes) => {
    const inside = edgesOf(graph).filter((edge) => endsOf(edge).every((end) => isIn(end, nodes)))
    return elementsOf(subsets(setOf(inside))).map((edges) => graphOf(nodes, edges))
  })
}

const graphsOn = (nodes: Operand, edges: Operand): Operand =>
  recordsOf([
    ['node', setOf([materialize(nodes)])],
    ['edge', subsets(edges)],
  ])

const isDirected = (graph: Operand): boolean => isGraph(graph, isPair)
const reverseEdge = (edge: TlaValue): TlaValue => sequence(reverseEnds(endsOf(edge)))
const isSymmetric = (graph: Operand): boolean =>
  isDirected(graph) && edgesOf(graph).every((edge) => isIn(reverseEdge(edge), valueAt(graph, 'edge')))
const hasCycle = (graph: Operand): boolean => nodesOf(graph).some((node) => reachBeyond(node, forward(graph)).has(node))

export const graphs: BuiltinModule = defineModule({
  operators: {
    ...definePathOperators(forward),
    IsDirectedGraph: isDirected,
    IsUndirectedGraph: isSymmetric,
    DirectedSubgraph: (graph: Operand) => setOf(listSubgraphs(graph)),
    UndirectedSubgraph: (graph: Operand) => setOf(listSubgraphs(graph).filter(isSymmetric)),
    Transpose: (graph: Operand) => graphOf(valueAt(graph, 'node'), setOf(edgesOf(graph).map(reverseEdge))),
    ConnectionsIn: (graph: Operand) => {
      const reached = new Map(nodesOf(graph).map((node) => [node, reachFrom([node], forward(graph))]))
      return tabulateRelation(nodesOf(graph), (from, to) => reached.get(from)?.has(to) === true)
    },
    IsStronglyConnected: (graph: Operand) =>
      nodesOf(graph).every((node) => reachFrom([node], forward(graph)).size === nodesOf(graph).length),
    // Edges point towards the root.
    IsTreeWithRoot: (graph: Operand, root: Operand) =>
      isDirected(graph) &&
      [...forward(graph)].every(([node, parents]) => parents.size === (node === materialize(root) ? 0 : 1)) &&
      reachFrom([materialize(root)], backward(graph)).size === nodesOf(graph).length,
  },
  optional: {
    extends: ['Naturals', 'Sequences', 'FiniteSets', 'SequencesExt', 'Relation'],
    operators: {
      EmptyGraph: constant(graphOf(setOf([]), setOf([]))),
      Graphs: (nodes: Operand) => graphsOn(nodes, productOf([nodes, nodes])),
      GraphUnion: (a: Operand, b: Operand) =>
        graphOf(setUnion(valueAt(a, 'node'), valueAt(b, 'node')), setUnion(valueAt(a, 'edge'), valueAt(b, 'edge'))),
      IsBipartiteWithPartitions: (graph: Operand, left: Operand, right: Operand) =>
        elementsOf(left).every((node) => !isIn(node, right)) &&
        nodesOf(graph).every((node) => isIn(node, left) || isIn(node, right)) &&
        edgesOf(graph).every((edge) => [left, right].every((side) => endsOf(edge).some((end) => isIn(end, side)))),
      HasCycle: hasCycle,
      IsDag: (graph: Operand) => isDirected(graph) && !hasCycle(graph),
      Successors: (graph: Operand, node: Operand) => setOf(neighboursOf(node, forward(graph))),
      Predecessors: (graph: Operand, node: Operand) => setOf(neighboursOf(node, backward(graph))),
      AllSuccessors: (graph: Operand, nodes: Operand) => setOf(elementsOf(nodes).flatMap((node) => neighboursOf(node, forward(graph)))),
      AllPredecessors: (graph: Operand, nodes: Operand) => setOf(elementsOf(nodes).flatMap((node) => neighboursOf(node, backward(graph)))),
      Descendants: (graph: Operand, node: Operand) => setOf([...reachBeyond(node, forward(graph))]),
      Ancestors: (graph: Operand, node: Operand) => setOf([...reachBeyond(node, backward(graph))]),
      OutDegree: (graph: Operand, node: Operand) => neighboursOf(node, forward(graph)).length,
      InDegree: (graph: Operand, node: Operand) => neighboursOf(node, backward(graph)).length,
      Roots: (graph: Operand) => setOf(nodesOf(graph).filter((node) => neighboursOf(node, backward(graph)).length === 0)),
      Leaves: (graph: Operand) => setOf(nodesOf(graph).filter((node) => neighboursOf(node, forward(graph)).length === 0)),
    },
  },
})

const componentsOf = (graph: Operand): TlaValue => setOf(nodesOf(graph).map((node) => setOf([...reachFrom([node], bothWays(graph))])))

export const undirectedGraphs: BuiltinModule = defineModule({
  operators: {
    ...definePathOperators(bothWays),
    IsUndirectedGraph: (graph: Operand) => isGraph(graph, (edge) => [1, 2].includes(elementsOf(edge).length)),
    IsLoopFreeUndirectedGraph: (graph: Operand) => isGraph(graph, (edge) => elementsOf(edge).length === 2),
    UndirectedSubgraph: (graph: Operand) => setOf(listSubgraphs(graph)),
    ConnectedComponents: componentsOf,
    IsStronglyConnected: (graph: Operand) => elementsOf(componentsOf(graph)).length === 1,
  },
  optional: {
    operators: {
      UndirectedGraphs: (nodes: Operand) =>
        graphsOn(nodes, setOf(elementsOf(nodes).flatMap((a) => elementsOf(nodes).map((b) => setOf([a, b]))))),
    },
  },
})
