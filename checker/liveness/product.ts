/**
 * Builds the product of the state graph and a tableau. The product is itself a state graph, whose fair executions are the fair executions
 * of the model that satisfy one case of a formula. Acceptance is expressed by additional fairness units:
 * - An eventuality is a weakly fair unit that is enabled while it is pending, and never taken.
 * - An acceptance condition is a strongly fair unit that is enabled outside its `unless`, and taken by its states and steps.
 * - One weakly fair unit is always enabled and taken by every edge, which rules out stuttering.
 *
 * If stuttering forever at a node is fair and satisfies the case, the node has no edges and enables no unit. Other stuttering steps need no
 * edges, since they do not affect the truth of a formula.
 */
import { LimitReached } from '../../core/budget.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import { PairMap } from '../../core/pair-map.ts'
import { StateIntArray } from '../search/search.ts'
import { type StateGraph, unitsWithStrength } from './graph.ts'
import type { FormulaCase, NormalFormula } from './normal-form.ts'
import { holdsWhenStuttering, Tableau } from './tableau.ts'

/** The truth values of a formula's predicates: per state for those of states, and per edge for those of steps. */
export type PredicateValues = Pick<StateGraph, 'satisfied' | 'satisfying'>

export interface ProductGraph {
  readonly graph: StateGraph
  /** Maps each node of the product to its state in the original graph. */
  readonly states: Int32Array
  /** Maps each edge of the product to its index in the original graph. */
  readonly edges: Int32Array
}

/**
 * Builds the reachable part of the product, yielding periodically so that the caller can check its limits.
 * @param label names the formula in errors
 * @throws UserError `bad-model` if the tableau is too large
 * @throws LimitReached if the product does not fit in memory
 */
export function* buildProduct(
  graph: StateGraph,
  { conditions, remainder }: FormulaCase,
  { satisfied, satisfying }: PredicateValues,
  { label, reserve }: { readonly label: string; readonly reserve: (bytes: number) => void },
): Generator<void, ProductGraph, void> {
  const tableau = new Tableau(remainder, label)
  const valuesIn = (state: number) => (predicate: number) => satisfied[predicate]?.[state] === 1
  const statesWith = (formulas: readonly NormalFormula[]): Uint8Array => {
    reserve(graph.size)
    return new Uint8Array(graph.size).map((_, state) => (formulas.some((one) => holdsWhenStuttering(one, valuesIn(state))) ? 1 : 0))
  }
  const acceptance: { readonly visited: Uint8Array; readonly exempt: Uint8Array; readonly steps: readonly Uint8Array[] }[] = []
  for (const { states, steps, unless } of conditions) {
    const exempt = statesWith(unless === null ? [] : [unless])
    acceptance.push({ visited: statesWith(states), exempt, steps: steps.map((step) => satisfying[step] as Uint8Array) })
    yield
  }
  const canStop = (state: number, node: number): boolean => {
    for (let word = 0; word < graph.words; word++) if (graph.enabled[graph.words * state + word] !== 0) return false
    return (
      acceptance.every(({ visited, exempt }) => visited[state] === 1 || exempt[state] === 1) &&
      tableau.obligations(node).every((formula) => holdsWhenStuttering(formula, valuesIn(state)))
    )
  }

  const columns = (values: readonly Uint8Array[], kinds: readonly NormalFormula['kind'][]): Uint8Array[] =>
    tableau.formulas.flatMap(({ kind, predicate }) => (kinds.includes(kind) ? [values[predicate] as Uint8Array] : []))
  const edgeCount = graph.starts[graph.size] as number
  reserve(4 * (graph.size + edgeCount))
  const stateClasses = classifyRows(columns(satisfied, ['holds', 'fails']), graph.size)
  const edgeClasses = classifyRows(columns(satisfying, ['occurs', 'never']), edgeCount)
  /** Caches the successors of each tableau node, keyed by the classes of the state and the edge. */
  const transitions: Map<number, readonly number[]>[] = []
  const follow = (node: number, state: number, edge: number): readonly number[] => {
    transitions[node] ??= new Map()
    const isExit = graph.targets[edge] === graph.outside
    const key = (stateClasses[state] as number) * (edgeCount + 1) + (isExit ? edgeCount : (edgeClasses[edge] as number))
    return getOrMake(transitions[node], key, () =>
      tableau.successors(node, { state: valuesIn(state), step: isExit ? null : (predicate) => satisfying[predicate]?.[edge] === 1 }),
    )
  }

  const ids = new PairMap()
  const [stateOf, nodeOf, starts] = [new StateIntArray(), new StateIntArray(), new StateIntArray()]
  const [targets, origins] = [new StateIntArray(), new StateIntArray()]
  let stopping = -1
  let [count, edges, hasExits] = [0, 0, false]
  /** Returns the ID of a product node, or -1 for the outside, whose ID is not known yet. */
  const visit = (state: number, node: number): number => {
    hasExits ||= state === graph.outside
    const known = state === graph.outside ? -1 : ids.get(state, node)
    if (known >= 0 || state === graph.outside) return known
    ids.set(state, node, count)
    stateOf.set(count, state)
    nodeOf.set(count, node)
    return count++
  }
  const initial = graph.initial.map((state) => visit(state, 0))
  for (let id = 0; id < count; id++) {
    if (id % yieldInterval === yieldInterval - 1) yield
    if (edges >= 2 ** 30) throw new LimitReached('memory')
    const [state, node] = [stateOf.get(id), nodeOf.get(id)]
    starts.set(id, edges)
    if (canStop(state, node)) {
      stopping = id
      // This is a counterexample already, and the search is breadth-first, so later nodes cannot end a shorter one.
      for (let later = id + 1; later < count; later++) starts.set(later, edges)
      break
    }
    for (let edge = graph.starts[state] as number; edge < (graph.starts[state + 1] as number); edge++) {
      for (const next of follow(node, state, edge)) {
        targets.set(edges, visit(graph.targets[edge] as number, next))
        origins.set(edges++, edge)
      }
    }
  }
  starts.set(count, edges)
  starts.set(count + 1, edges)

  const [weak, strong] = [{ strength: 'weak' }, { strength: 'strong' }] as const
  const units = [...graph.units, weak, ...acceptance.map(() => strong), ...tableau.eventualities.map(() => weak)]
  const words = Math.ceil(units.length / 32)
  reserve(4 * (2 + words) * count + (14 + graph.taking.length + acceptance.length) * edges)
  const states = toArray(stateOf, count)
  const originalEdges = toArray(origins, edges)
  const enabled = new Int32Array(words * (count + 1))
  const enable = (id: number, unit: number): void => {
    enabled[words * id + (unit >> 5)] = (enabled[words * id + (unit >> 5)] as number) | (1 << (unit & 31))
  }
  const progressUnit = graph.units.length
  const eventualityUnits = new Map(tableau.eventualities.map((formula, i) => [formula, progressUnit + 1 + acceptance.length + i]))
  const accepting = acceptance.map(() => new Uint8Array(edges))
  for (let id = 0; id < count; id++) {
    if (id % yieldInterval === yieldInterval - 1) yield
    if (id === stopping) continue
    const state = states[id] as number
    for (let word = 0; word < graph.words; word++) enabled[words * id + word] = graph.enabled[graph.words * state + word] as number
    enable(id, progressUnit)
    for (const formula of tableau.obligations(nodeOf.get(id))) {
      const unit = eventualityUnits.get(formula)
      if (unit !== undefined) enable(id, unit)
    }
    for (const [i, { visited, exempt, steps }] of acceptance.entries()) {
      if (exempt[state] === 0) enable(id, progressUnit + 1 + i)
      for (let edge = starts.get(id); edge < starts.get(id + 1); edge++)
        if (visited[state] === 1 || steps.some((step) => step[originalEdges[edge] as number] === 1)) (accepting[i] as Uint8Array)[edge] = 1
    }
  }
  const noEdges = new Uint8Array(edges)
  const resolveOutside = (id: number): number => (id < 0 ? count : id)
  return {
    states,
    edges: originalEdges,
    graph: {
      size: count + 1,
      outside: count,
      hasExits,
      isMerged: graph.isMerged === true,
      initial: initial.map(resolveOutside),
      starts: toArray(starts, count + 2),
      targets: toArray(targets, edges).map(resolveOutside),
      instances: originalEdges.map((edge) => graph.instances[edge] as number),
      unitOf: graph.unitOf,
      units,
      taking: [
        ...graph.taking.map((taken) => noEdges.map((_, edge) => taken[originalEdges[edge] as number] as number)),
        new Uint8Array(edges).fill(1),
        ...accepting,
        ...tableau.eventualities.map(() => noEdges),
      ],
      words,
      enabled,
      weak: unitsWithStrength(units, words, 'weak'),
      strong: unitsWithStrength(units, words, 'strong'),
      satisfied: [],
      satisfying: [],
    },
  }
}

const yieldInterval = 1 << 12

/** Numbers the rows of a table of bits, so that two rows have the same number if and only if they are equal. Numbers are below `rows`. */
function classifyRows(columns: readonly Uint8Array[], rows: number): Int32Array {
  const classes = new Int32Array(rows)
  for (const column of columns) {
    const refined = new Map<number, number>()
    const nextClass = (): number => refined.size
    for (let row = 0; row < rows; row++)
      classes[row] = getOrMake(refined, 2 * (classes[row] as number) + (column[row] as number), nextClass)
  }
  return classes
}

function toArray(values: StateIntArray, length: number): Int32Array {
  const array = new Int32Array(length)
  values.copy(0, array)
  return array
}
