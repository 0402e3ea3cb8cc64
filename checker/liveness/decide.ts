/**
 * Decides properties of whole executions (`eventually`, `leadsTo`, `alwaysEventually`, `stabilizes`) after a search that
 * saw every state. Each is violated iff some fair execution owes something for ever, that is, iff the graph has a lasso:
 * a prefix that leads to a fair component in which the execution can stay and owe.
 *
 * Fairness is that of TLA+ (Lamport, Specifying Systems, 2002, chapter 8): an execution may stutter anywhere for ever, unless
 * that passes over a fair unit.
 *
 * An execution that leaves the boundary leaves the question open, unless its path up to there satisfies the property whatever follows.
 * Only `eventually` can be satisfied by a path: by one that has reached its goal. For the other kinds, every step out of the boundary
 * counts, since a request without an answer, or the last state that satisfies the goal, may be outside. Weak and strong fairness make no
 * difference: they exclude infinite executions, and every path can be continued fairly (Lamport, section 8.9.2, machine closure). So
 * the space outside is one more state in which an execution may stop and that satisfies nothing.
 */
import { isOutOfMemory } from '../../core/budget.ts'
import { isLiveness, type LivenessKind, type LivenessProperty, requireJudgement, type StepProperty } from '../language/properties.ts'
import type { MemoizedFunction } from '../memo/memo.ts'
import type { Limit, Progress } from '../search/result.ts'
import type { Exploration, Search } from '../search/search.ts'
import { fairComponents } from './fair-components.ts'
import { buildGraph, graphBytes, type StateGraph, type StepTest, without } from './graph.ts'
import { Loops } from './loops.ts'
import { beginning, type PhaseOf, type Prefix, Prefixes } from './prefixes.ts'

/** A counterexample, as instances of actions. */
export interface Lasso {
  readonly property: string
  readonly kind: LivenessKind
  readonly initial: number
  readonly prefix: readonly number[]
  /** Repeated for ever; nothing at all where the execution stops. */
  readonly loop: readonly number[]
}

export interface Liveness {
  /** What ended the work before every property was decided. */
  readonly limit: Limit | null
  /** Per property that was decided, a counterexample, or `null` where no execution within the boundary is one. */
  readonly decided: ReadonlyMap<string, Lasso | null>
  /** Per property without a counterexample that an execution outside the boundary may violate, a shortest path there. */
  readonly leaving: ReadonlyMap<string, Prefix>
  /** Those that hold since no state satisfies their first condition. */
  readonly unasked: readonly string[]
  /** Whether no execution is fair, which makes every property true that is about fair ones. */
  readonly isVacuous: boolean
  /** Whether a fair execution stays within the boundary. Otherwise, ignoring those that leave it would make every property true. */
  readonly stays: boolean
  readonly graphBytes: number
}

/**
 * Decides all liveness properties of a program; the exploration must have been complete.
 * @param size looks at the states before this number only: a lasso among them is one; that there is none says nothing
 */
export function* decideLiveness(
  search: Search,
  exploration: Exploration,
  size: number = search.space.table.size,
): Generator<Progress, Liveness, void> {
  const decided = new Map<string, Lasso | null>()
  const leaving = new Map<string, Prefix>()
  const unasked: string[] = []
  const claims = claimsOf(search)
  let bytes = 0
  const result = (limit: Limit | null): Liveness => {
    const stays = decided.get(anyExecution) !== null
    const isVacuous = !stays && !leaving.has(anyExecution)
    for (const found of [decided, leaving]) found.delete(anyExecution)
    return { limit, decided, leaving, unasked, isVacuous, stays, graphBytes: bytes }
  }
  try {
    const graph = yield* buildGraph(
      search,
      exploration,
      claims.flatMap(({ tests }) => tests),
      claims.flatMap(({ step }) => step ?? []),
      size,
    )
    if (typeof graph === 'string') return result(graph)
    bytes = graphBytes(graph)
    const { limits } = search
    for (const [i, claim] of claims.entries()) {
      const first = claims.slice(0, i).reduce((sum, { tests }) => sum + tests.length, 0)
      const steps =
        claim.step === null ? null : (graph.satisfying[claims.slice(0, i).filter(({ step }) => step !== null).length] as Uint8Array)
      if (steps !== null) limits.reserve(graphBytes(graph))
      const lingering = steps === null ? graph : without(graph, steps)
      const run = decide(graph, lingering, claim, graph.satisfied.slice(first, first + claim.tests.length), limits.reserve)
      for (let next = run.next(); ; next = run.next()) {
        const limit = limits.exceeded()
        if (limit !== null) return result(limit)
        if (next.done) {
          const { lasso, exit } = next.value
          decided.set(claim.property, lasso)
          if (exit !== null) leaving.set(claim.property, exit)
          const isAsked = claim.kind !== 'leadsTo' || (graph.satisfied[first] as Uint8Array).subarray(0, graph.outside).includes(1)
          if (lasso === null && exit === null && !isAsked) unasked.push(claim.property)
          break
        }
        const [distinct, seconds, memoryBytes] = [size, limits.seconds(), limits.memoryBytes()]
        yield { distinct, generated: exploration.generated, frontier: 0, depth: exploration.depth, seconds, memoryBytes }
      }
    }
  } catch (error) {
    if (!isOutOfMemory(error)) throw error
    return result('memory')
  }
  return result(null)
}

interface Claim {
  readonly property: string
  readonly kind: LivenessKind
  /** What satisfies it, and before that, if anything, what asks for it. */
  readonly tests: readonly MemoizedFunction<boolean>[]
  /** Steps that an execution cannot go on taking if it violates the property. */
  readonly step: StepTest | null
}

/** The name of a claim that every fair execution violates. */
const anyExecution = ''

function claimsOf({ space: { machine, cut } }: Search): Claim[] {
  const { properties, fairSteps, ignoreOutside } = machine.program
  const stepTest = (what: string, check: unknown): StepTest =>
    machine.successors.entries.wholeSteps.test(what, check as StepProperty['check'])
  const last = fairSteps.flatMap(({ name, strength, test }) => (strength === 'last' ? [stepTest(`fair steps ${name}`, test)] : []))
  const ending = (step: StepTest | null): StepTest | null =>
    last.length === 0 ? step : (before, after) => last.some((isLast) => !isLast(before, after)) || step?.(before, after) === true
  const never = (): Claim => {
    const test = machine.predicate('fairness', () => false)
    return { property: anyExecution, kind: 'alwaysEventually', tests: [test], step: ending(null) }
  }
  const claims = [...properties].flatMap(([property, definition]): Claim[] => {
    if (!isLiveness(definition)) return []
    const { kind, from, check, step } = definition
    const test = (asked: LivenessProperty['check']): MemoizedFunction<boolean> =>
      machine.predicate(`property ${property}`, () => requireJudgement(asked(machine.view), kind) === true)
    const taking = step === null ? null : stepTest(`property ${property}`, step)
    return [{ property, kind, tests: from === null ? [test(check)] : [test(from), test(check)], step: ending(taking) }]
  })
  const mayBeVacuous = fairSteps.length > 0 || (ignoreOutside !== null && cut > 0)
  return mayBeVacuous ? [...claims, never()] : claims
}

/** @param lingering the graph without the steps that satisfy the property, in which an execution must stay to violate it */
function* decide(
  graph: StateGraph,
  lingering: StateGraph,
  { property, kind }: Claim,
  satisfied: readonly Uint8Array[],
  reserve: (bytes: number) => void,
): Generator<void, { readonly lasso: Lasso | null; readonly exit: Prefix | null }, void> {
  const { outside } = graph
  const goal = satisfied.at(-1) as Uint8Array
  const from = satisfied.length === 1 ? new Uint8Array(graph.size).fill(1) : (satisfied[0] as Uint8Array)
  from[outside] = 1
  const owes = (state: number): boolean => goal[state] === 0
  const prefixes = (): Prefixes => new Prefixes(graph, monitorOf(kind, goal, from), reserve)
  // Where the whole space is of interest, paths are only needed for a counterexample.
  const early = kind === 'alwaysEventually' || kind === 'stabilizes' ? null : prefixes()
  const region = early?.region() ?? (kind === 'stabilizes' ? new Uint8Array(graph.size).fill(1) : goal.map((bit) => 1 - bit))
  const wanted = kind === 'stabilizes' ? owes : () => true
  const components = yield* fairComponents(lingering, { region, wanted, reserve })
  const isViolated = components.subarray(0, outside).some((number) => number < 0)
  if (!isViolated && !graph.hasExits) return { lasso: null, exit: null }
  const paths = early ?? prefixes()
  if (!isViolated) return { lasso: null, exit: paths.reaches(outside) ? paths.to(outside) : null }
  const loops = new Loops({ graph: lingering, components, wanted, reserve })
  const lassos = paths
    .nearest((state) => state !== outside && (components[state] as number) < 0, entriesMax)
    .map((state) => ({ state, loop: loops.through(state) }))
    .sort((a, b) => a.loop.length - b.loop.length)
  const { state, loop } = lassos[0] as { state: number; loop: number[] }
  const { initial, instances: prefix } = paths.to(state)
  return { lasso: { property, kind, initial, prefix, loop }, exit: null }
}

/** Of equally near states to begin a loop in, so many are tried. */
const entriesMax = 8

function monitorOf(kind: LivenessKind, goal: Uint8Array, from: Uint8Array): PhaseOf {
  switch (kind) {
    case 'eventually':
      return (phase, state) => (goal[state] === 1 || (phase === beginning && from[state] === 0) ? -1 : 1)
    case 'remains':
      return (phase, state) => (phase === beginning && from[state] === 0 ? -1 : phase === 1 || goal[state] === 0 ? 1 : 0)
    case 'leadsTo':
      return (phase, state) => (goal[state] === 1 ? 0 : phase === 1 || from[state] === 1 ? 1 : 0)
    case 'alwaysEventually':
    case 'stabilizes':
      return () => 1
  }
}
