/**
 * Checks liveness properties (`eventually`, `leadsTo`, `alwaysEventually`, `stabilizes`, `remains`) on the complete state graph.
 *
 * A property is violated if and only if some fair execution leaves an obligation unmet forever. In a finite graph that is a lasso: a prefix
 * to a fair component, and a loop within it. Each property is checked in three steps:
 * 1. Compute the region of states in which the obligation is pending (`prefixes.ts`).
 * 2. Find the fair components of that region (`fair-components.ts`).
 * 3. If there is one, build a shortest prefix to it and a short fair loop through it (`loops.ts`).
 *
 * Fairness is that of TLA+ (Lamport, Specifying Systems, 2002, chapter 8): an execution may stutter forever in any state, unless that
 * starves a fairness unit.
 *
 * An execution that leaves the boundary makes a property inconclusive, unless its prefix satisfies the property whatever follows. For
 * `eventually`, that is a prefix that has reached the goal. For `leadsTo`, `alwaysEventually` and `stabilizes`, every exit counts, since an
 * unanswered request or the last goal state may lie outside. Fairness makes no difference, because every prefix has a fair continuation
 * (machine closure; Lamport, section 8.9.2). The outside is therefore modelled as one extra state that may stutter and satisfies nothing.
 */
import { isOutOfMemory } from '../../core/budget.ts'
import { isLiveness, type LivenessKind, type LivenessProperty, requireJudgement, type StepProperty } from '../language/properties.ts'
import type { MemoizedFunction } from '../memo/memo.ts'
import type { Limit, Progress } from '../search/result.ts'
import type { Exploration, Search } from '../search/search.ts'
import { fairComponents } from './fair-components.ts'
import { buildGraph, graphBytes, type StateGraph, type StepTest, withoutEdges } from './graph.ts'
import { LoopBuilder } from './loops.ts'
import { initialPhase, type PhaseMonitor, type Prefix, PrefixSearch } from './prefixes.ts'

/** A liveness counterexample: an initial state ID, then the action instances of the prefix and of the loop. */
export interface Lasso {
  readonly property: string
  readonly kind: LivenessKind
  readonly initial: number
  readonly prefix: readonly number[]
  /** The instances that repeat forever. Empty if the execution ends by stuttering. */
  readonly loop: readonly number[]
}

/** The result of checking all liveness properties. */
export interface Liveness {
  /** The limit that stopped the check before every property was decided, or `null`. */
  readonly limit: Limit | null
  /** For each decided property, its counterexample, or `null` if there is none inside the boundary. */
  readonly decided: ReadonlyMap<string, Lasso | null>
  /** For each property that has no counterexample but could be violated outside the boundary, a shortest path to the outside. */
  readonly leaving: ReadonlyMap<string, Prefix>
  /** The `leadsTo` properties that hold vacuously, because no state satisfies their trigger. */
  readonly unasked: readonly string[]
  /** Whether the model has no fair execution, so that every liveness property would hold vacuously. */
  readonly isVacuous: boolean
  /**
   * Whether some fair execution stays inside the boundary. If none does, ignoring those that leave would make every property hold
   * vacuously.
   */
  readonly stays: boolean
  readonly graphBytes: number
}

/**
 * Checks all liveness properties of a program, yielding progress. The exploration must be complete.
 * @param size restricts the graph to states with lower IDs. A lasso found there is real, but finding none proves nothing.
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
    const stays = decided.get(fairExecutionClaim) !== null
    const isVacuous = !stays && !leaving.has(fairExecutionClaim)
    for (const found of [decided, leaving]) found.delete(fairExecutionClaim)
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
      const loopGraph = steps === null ? graph : withoutEdges(graph, steps)
      const run = checkClaim(graph, loopGraph, claim, graph.satisfied.slice(first, first + claim.tests.length), limits.reserve)
      for (let next = run.next(); ; next = run.next()) {
        const limit = limits.exceeded()
        if (limit !== null) return result(limit)
        if (next.done) {
          const { lasso, exit } = next.value
          decided.set(claim.property, lasso)
          if (exit !== null) leaving.set(claim.property, exit)
          const isTriggered = claim.kind !== 'leadsTo' || (graph.satisfied[first] as Uint8Array).subarray(0, graph.outside).includes(1)
          if (lasso === null && exit === null && !isTriggered) unasked.push(claim.property)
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

/** A liveness property with its predicates memoized. */
interface LivenessClaim {
  readonly property: string
  readonly kind: LivenessKind
  /** The state predicates: `[goal]` or `[trigger, goal]`. */
  readonly tests: readonly MemoizedFunction<boolean>[]
  /** A predicate for steps that a violating loop must not contain, or `null`. */
  readonly step: StepTest | null
}

/** The name of a synthetic claim that every fair execution violates. It detects whether one exists. */
const fairExecutionClaim = ''

function claimsOf({ space: { machine, prunedCount: cut } }: Search): LivenessClaim[] {
  const { properties, fairSteps, ignoreOutside } = machine.program
  const stepTest = (label: string, check: unknown): StepTest =>
    machine.successors.entries.actionProperties.memoizePredicate(label, check as StepProperty['check'])
  const last = fairSteps.flatMap(({ name, strength, test }) => (strength === 'last' ? [stepTest(`fair steps ${name}`, test)] : []))
  const withFinalSteps = (step: StepTest | null): StepTest | null =>
    last.length === 0 ? step : (before, after) => last.some((isLast) => !isLast(before, after)) || step?.(before, after) === true
  const never = (): LivenessClaim => {
    const test = machine.predicate('fairness', () => false)
    return { property: fairExecutionClaim, kind: 'alwaysEventually', tests: [test], step: withFinalSteps(null) }
  }
  const claims = [...properties].flatMap(([property, definition]): LivenessClaim[] => {
    if (!isLiveness(definition)) return []
    const { kind, from, check, step } = definition
    const test = (predicate: LivenessProperty['check']): MemoizedFunction<boolean> =>
      machine.predicate(`property ${property}`, () => requireJudgement(predicate(machine.view), kind) === true)
    const stepPredicate = step === null ? null : stepTest(`property ${property}`, step)
    return [{ property, kind, tests: from === null ? [test(check)] : [test(from), test(check)], step: withFinalSteps(stepPredicate) }]
  })
  const mayBeVacuous = fairSteps.length > 0 || (ignoreOutside !== null && cut > 0)
  return mayBeVacuous ? [...claims, never()] : claims
}

/**
 * Checks one property. Returns a counterexample, or else a path on which its obligation is pending when it leaves the boundary.
 * @param loopGraph `graph` without the steps that a violating loop must not contain
 * @param satisfied the truth values of the claim's state predicates, per state
 */
function* checkClaim(
  graph: StateGraph,
  loopGraph: StateGraph,
  { property, kind }: LivenessClaim,
  satisfied: readonly Uint8Array[],
  reserve: (bytes: number) => void,
): Generator<void, { readonly lasso: Lasso | null; readonly exit: Prefix | null }, void> {
  const { outside } = graph
  const goal = satisfied.at(-1) as Uint8Array
  const trigger = satisfied.length === 1 ? new Uint8Array(graph.size).fill(1) : (satisfied[0] as Uint8Array)
  trigger[outside] = 1
  const missesGoal = (state: number): boolean => goal[state] === 0
  const prefixes = (): PrefixSearch => new PrefixSearch(graph, monitorOf(kind, goal, trigger), reserve)
  // These two kinds have regions that do not depend on the prefix, so paths are only computed if they have to be reported.
  const eagerPrefixes = kind === 'alwaysEventually' || kind === 'stabilizes' ? null : prefixes()
  const region = eagerPrefixes?.region() ?? (kind === 'stabilizes' ? new Uint8Array(graph.size).fill(1) : goal.map((bit) => 1 - bit))
  const wanted = kind === 'stabilizes' ? missesGoal : () => true
  const components = yield* fairComponents(loopGraph, { region, wanted, reserve })
  const isViolated = components.subarray(0, outside).some((number) => number < 0)
  if (!isViolated && !graph.hasExits) return { lasso: null, exit: null }
  const paths = eagerPrefixes ?? prefixes()
  if (!isViolated) return { lasso: null, exit: paths.reaches(outside) ? paths.pathTo(outside) : null }
  const loops = new LoopBuilder({ graph: loopGraph, components, wanted, reserve })
  const lassos = paths
    .nearest((state) => state !== outside && (components[state] as number) < 0, maxLoopEntries)
    .map((state) => ({ state, loop: loops.through(state) }))
    .sort((a, b) => a.loop.length - b.loop.length)
  const { state, loop } = lassos[0] as { state: number; loop: number[] }
  const { initial, instances: prefix } = paths.pathTo(state)
  return { lasso: { property, kind, initial, prefix, loop }, exit: null }
}

/** The maximum number of equally near entry states whose loops are compared to find the shortest. */
const maxLoopEntries = 8

/**
 * Returns the monitor for a kind of property. Phase 1 means that an execution which stays in the region from here on can be a violation.
 */
function monitorOf(kind: LivenessKind, goal: Uint8Array, trigger: Uint8Array): PhaseMonitor {
  switch (kind) {
    case 'eventually':
      return (phase, state) => (goal[state] === 1 || (phase === initialPhase && trigger[state] === 0) ? -1 : 1)
    case 'remains':
      return (phase, state) => (phase === initialPhase && trigger[state] === 0 ? -1 : phase === 1 || goal[state] === 0 ? 1 : 0)
    case 'leadsTo':
      return (phase, state) => (goal[state] === 1 ? 0 : phase === 1 || trigger[state] === 1 ? 1 : 0)
    case 'alwaysEventually':
    case 'stabilizes':
      return () => 1
  }
}
