/** The community modules Graphs, UndirectedGraphs and SVG. Their names clash with others, so they are not in the global scope. */
import { applyExcept, asFunction, elementsOf, isIn, materialize, sequencesOver } from '../values/operators.ts'
import { FunctionValue, functionOf, LazySet, type Operand, sequence, setOf, type TlaValue } from '../values/value.ts'
import { applyFunction } from './machine.ts'
import { type Binding, plain } from './scope.ts'
import { createStubs } from './standard.ts'

/** A graph record, indexed for traversal. */
interface Graph {
  readonly nodes: readonly TlaValue[]
  readonly edges: readonly TlaValue[]
  /** The successors of each node. */
  readonly next: ReadonlyMap<TlaValue, ReadonlySet<TlaValue>>
}

/** Returns the endpoints of an edge, which is a pair or a set of one or two nodes. */
const endsOf = (edge: TlaValue): readonly TlaValue[] => {
  if (edge instanceof FunctionValue) return edge.values
  const [a, b] = elementsOf(edge)
  return [a as TlaValue, b ?? (a as TlaValue)]
}

const graphCache = new WeakMap<object, Graph>()

function graphOf(value: Operand, isDirected: boolean): Graph {
  const record = asFunction(value)
  const found = graphCache.get(record)
  if (found !== undefined) return found
  const [edges, nodes] = ['edge', 'node'].map((field) => elementsOf(applyFunction(record, field))) as [TlaValue[], TlaValue[]]
  const next = new Map(nodes.map((node) => [node, new Set<TlaValue>()]))
  for (const [from, to] of edges.map(endsOf) as [TlaValue, TlaValue][]) {
    if (!next.has(from) || !next.has(to)) continue
    next.get(from)?.add(to)
    if (!isDirected) next.get(to)?.add(from)
  }
  const made = { nodes, edges, next }
  graphCache.set(record, made)
  return made
}

function reachedFrom(start: TlaValue, { next }: Graph): ReadonlySet<TlaValue> {
  const reached = new Set(next.has(start) ? [start] : [])
  for (const node of reached) for (const other of next.get(node) ?? []) reached.add(other)
  return reached
}

function simplePaths(graph: Graph): TlaValue[] {
  const further = (path: readonly TlaValue[]): (readonly TlaValue[])[] => [
    path,
    ...[...(graph.next.get(path.at(-1) as TlaValue) ?? [])]
      .filter((node) => !path.includes(node))
      .flatMap((node) => further([...path, node])),
  ]
  return graph.nodes.flatMap((node) => further([node])).map(sequence)
}

function paths(graph: Graph): LazySet {
  const all = sequencesOver(setOf(graph.nodes))
  const has = (value: TlaValue): boolean =>
    isIn(value, all) &&
    asFunction(value).values.length > 0 &&
    asFunction(value).values.every((node, i, nodes) => i === 0 || graph.next.get(nodes[i - 1] as TlaValue)?.has(node) === true)
  return new LazySet('Path(G)', has, null, () => Number.NaN)
}

function pathOperators(isDirected: boolean): Record<string, Binding> {
  const of = (value: Operand): Graph => graphOf(value, isDirected)
  const isJoined = (from: TlaValue, to: TlaValue, graph: Graph): boolean => reachedFrom(from, graph).has(to)
  return {
    Path: plain((g: Operand) => paths(of(g))),
    SimplePath: plain((g: Operand) => setOf(simplePaths(of(g)))),
    AreConnectedIn: plain((m: Operand, n: Operand, g: Operand) => isJoined(materialize(m), materialize(n), of(g))),
  }
}

const isGraph = (g: Operand, isEdge: (edge: TlaValue, nodes: readonly TlaValue[]) => boolean): boolean => {
  if (!(g instanceof FunctionValue) || g.domain !== setOf(['edge', 'node'])) return false
  const [edges, nodes] = g.values.map(elementsOf) as [readonly TlaValue[], readonly TlaValue[]]
  return edges.every((edge) => isEdge(edge, nodes))
}
const isPair = (edge: TlaValue, nodes: readonly TlaValue[]): boolean =>
  edge instanceof FunctionValue && edge.isSequence && edge.values.length === 2 && edge.values.every((node) => nodes.includes(node))
const isUndirectedEdge = (edge: TlaValue, nodes: readonly TlaValue[]): boolean =>
  [1, 2].includes(elementsOf(edge).length) && elementsOf(edge).every((node) => nodes.includes(node))
const reverseEdge = (edge: TlaValue): TlaValue => sequence([...endsOf(edge)].reverse())

const directed: Readonly<Record<string, Binding>> = {
  ...pathOperators(true),
  IsDirectedGraph: plain((g: Operand) => isGraph(g, isPair)),
  IsUndirectedGraph: plain(
    (g: Operand) => isGraph(g, isPair) && graphOf(g, true).edges.every((edge) => graphOf(g, true).edges.includes(reverseEdge(edge))),
  ),
  Transpose: plain((g: Operand) => applyExcept(g, ['edge'], (edges) => setOf(elementsOf(edges).map(reverseEdge)))),
  ConnectionsIn: plain((g: Operand) => {
    const graph = graphOf(g, true)
    return functionOf(
      graph.nodes.flatMap((from) => {
        const reached = reachedFrom(from, graph)
        return graph.nodes.map((to) => [sequence([from, to]), reached.has(to)] as const)
      }),
    )
  }),
  IsStronglyConnected: plain((g: Operand) => {
    const graph = graphOf(g, true)
    return graph.nodes.every((node) => reachedFrom(node, graph).size === graph.nodes.length)
  }),
  IsTreeWithRoot: plain((g: Operand, r: Operand) => {
    if (!isGraph(g, isPair)) return false
    const graph = graphOf(g, true)
    const starts = graph.edges.map((edge) => endsOf(edge)[0] as TlaValue)
    const root = materialize(r)
    return (
      !starts.includes(root) && new Set(starts).size === starts.length && graph.nodes.every((node) => reachedFrom(node, graph).has(root))
    )
  }),
}

function components(g: Operand): TlaValue[] {
  const graph = graphOf(g, false)
  return [...new Set(graph.nodes.map((node) => setOf([...reachedFrom(node, graph)])))]
}

const undirected: Readonly<Record<string, Binding>> = {
  ...pathOperators(false),
  IsUndirectedGraph: plain((g: Operand) => isGraph(g, isUndirectedEdge)),
  IsLoopFreeUndirectedGraph: plain((g: Operand) =>
    isGraph(g, (edge, nodes) => isUndirectedEdge(edge, nodes) && elementsOf(edge).length === 2),
  ),
  ConnectedComponents: plain((g: Operand) => setOf(components(g))),
  IsStronglyConnected: plain((g: Operand) => components(g).length === 1),
}

const svgAdvice = 'use show --html to draw a trace'
/** Stubs, so that specifications that use SVG in an ALIAS can load. */
const svgStubs = createStubs({
  Line: [5, svgAdvice],
  Circle: [4, svgAdvice],
  Rect: [5, svgAdvice],
  Text: [4, svgAdvice],
  Group: [2, svgAdvice],
  SVGElemToString: [1, svgAdvice],
})

/** Built-in modules whose operators are in scope only where the module is extended. */
export const libraries: ReadonlyMap<string, Readonly<Record<string, Binding>>> = new Map([
  ['Graphs', directed],
  ['UndirectedGraphs', undirected],
  ['SVG', svgStubs],
])
