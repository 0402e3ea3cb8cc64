/**
 * Checks liveness properties on the state graph.
 *
 * A property is violated if and only if some fair execution leaves an obligation unmet forever. In a finite graph that is a lasso: a prefix
 * to a fair component, and a loop within it. Each property is checked in three steps:
 * 1. Compute the region of states in which the obligation is pending (`prefixes.ts`).
 * 2. Find the fair components of that region (`fair-components.ts`).
 * 3. If there is one, build a shortest prefix to it and a short fair loop through it (`loops.ts`).
 *
 * A general temporal formula, or any property of a model with premises, is negated and split into cases (`normal-form.ts`). The same steps
 * then run on the product of the graph and the tableau of each case (`product.ts`).
 *
 * Fairness is that of TLA+ (Lamport, Specifying Systems, 2002, chapter 8): an execution may stutter forever in any state, unless that
 * starves a fairness unit.
 *
 * An execution that leaves the boundary makes a property inconclusive, unless its prefix satisfies the property whatever follows. For
 * `eventually`, that is a prefix that has reached the goal. For `leadsTo`, `alwaysEventually` and `stabilizes`, every exit counts, since an
 * unanswered request or the last goal state may lie outside. Fairness makes no difference, because every prefix has a fair continuation
 * (machine closure; Lamport, section 8.9.2). The outside is therefore modelled as one extra state that may stutter and satisfies nothing.
 *
 * A claim is a liveness property that has been prepared for this check.
 */
import { recoverLimit } from '../../core/halt.ts'
import type { Machine } from '../engine/machine.ts'
import {
  isLiveness,
  type LivenessKind,
  type LivenessProperty,
  requirePredicateResult,
  type StepProperty,
  type TemporalProperty,
} from '../language/properties.ts'
import { ltl, type StatePredicate, type StepPredicate, type TemporalFormula } from '../language/temporal.ts'
import type { MemoizedFunction } from '../memo/memo.ts'
import type { Limit, Progress } from '../search/result.ts'
import type { Exploration, Search } from '../search/search.ts'
import { fairComponents } from './fair-components.ts'
import { buildGraph, graphBytes, type StateGraph, type StepTest, withoutLoopsThrough } from './graph.ts'
import { LoopBuilder } from './loops.ts'
import { type FormulaCase, normalize } from './normal-form.ts'
import { initialPhase, type PhaseMonitor, type Prefix, PrefixSearch } from './prefixes.ts'
import { buildProduct, type PredicateValues } from './product.ts'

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
  /** Maps each decided property to its counterexample, or to `null` if there is none inside the boundary. */
  readonly decided: ReadonlyMap<string, Lasso | null>
  /** Maps each property that has no counterexample, but could be violated outside the boundary, to a shortest path that leaves it. */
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
  /** Whether a view has merged distinct states. A lasso then needs confirmation, and a violation may have been missed. */
  readonly isMerged: boolean
  readonly graphBytes: number
}

/**
 * Checks all liveness properties of a compiled model, yielding progress. The exploration must be complete.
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
  const claims = [...claimsOf(search), ...fairExecutionClaimOf(search)]
  let bytes = 0
  let isMerged = false
  const result = (limit: Limit | null): Liveness => {
    const stays = decided.get(fairExecutionClaim) !== null
    const isVacuous = !stays && !leaving.has(fairExecutionClaim)
    for (const found of [decided, leaving]) found.delete(fairExecutionClaim)
    return { limit, decided, leaving, unasked, isVacuous, stays, isMerged, graphBytes: bytes }
  }
  try {
    const graph = yield* buildGraph(
      search,
      exploration,
      claims.flatMap(({ tests }) => tests),
      [...claims.flatMap(({ steps }) => steps), ...finiteStepsOf(search)],
      size,
    )
    if (typeof graph === 'string') return result(graph)
    bytes = graphBytes(graph)
    isMerged = graph.isMerged === true
    const { limits } = search
    const [satisfied, satisfying] = [[...graph.satisfied], [...graph.satisfying]]
    const unfair = satisfying.slice(claims.reduce((sum, { steps }) => sum + steps.length, 0))
    for (const claim of claims) {
      const values = { satisfied: satisfied.splice(0, claim.tests.length), satisfying: satisfying.splice(0, claim.steps.length) }
      const run = checkClaim(graph, claim, values, unfair, limits.reserve)
      for (let next = run.next(); ; next = run.next()) {
        const limit = limits.exceeded()
        if (limit !== null) return result(limit)
        if (next.done) {
          const { lasso, exit } = next.value
          const resolve = (initial: number, labels: readonly number[]): number[] =>
            resolveSteps(
              search,
              initial,
              labels.map((label) => graph.steps[label] as number),
            )
          const path = lasso === null ? [] : resolve(lasso.initial, [...lasso.prefix, ...lasso.loop])
          decided.set(
            claim.property,
            lasso && { ...lasso, prefix: path.slice(0, lasso.prefix.length), loop: path.slice(lasso.prefix.length) },
          )
          if (exit !== null) leaving.set(claim.property, { ...exit, instances: resolve(exit.initial, exit.instances) })
          const isTriggered =
            claim.kind !== 'leadsTo' || claim.cases !== null || (values.satisfied[0] as Uint8Array).subarray(0, graph.outside).includes(1)
          if (lasso === null && exit === null && !isTriggered) unasked.push(claim.property)
          break
        }
        const [distinct, seconds, memoryBytes] = [size, limits.seconds(), limits.memoryBytes()]
        yield { distinct, generated: exploration.generated, frontier: 0, depth: exploration.depth, seconds, memoryBytes }
      }
    }
  } catch (error) {
    return result(recoverLimit(error))
  }
  return result(null)
}

/** Returns the action instances of a path. */
function resolveSteps({ space }: Search, initial: number, steps: readonly number[]): number[] {
  if (steps.every((step) => step >= 0)) return [...steps]
  const { machine } = space
  let state: Int32Array = space.peek(initial).slice()
  return steps.map((step) => {
    const instance = machine.actions.resolveStep(step, state)
    state = machine.applyEffect(instance, machine.actions.outcome(instance, state, null), state)
    return instance
  })
}

/** A liveness property with its predicates memoized. */
interface LivenessClaim {
  readonly property: string
  readonly kind: LivenessKind
  /** The cases of a violation, or `null` if the property is checked without a tableau. */
  readonly cases: readonly FormulaCase[] | null
  /** The state predicates. Without a tableau, they are `[goal]` or `[trigger, goal]`. */
  readonly tests: readonly MemoizedFunction<boolean>[]
  /** The step predicates. Without a tableau, a violating loop must not contain such a step. */
  readonly steps: readonly StepTest[]
}

/** The name of a synthetic claim that every fair execution violates. It detects whether one exists. */
const fairExecutionClaim = ''

/** The property that every fair execution violates. */
export const unsatisfiable: LivenessProperty = { kind: 'alwaysEventually', sentence: '', from: null, check: () => false, step: null }

/** Caches the liveness claims of each machine, so that repeated analyses of a growing graph share their memoized predicates. */
const claimsByMachine = new WeakMap<Machine, readonly LivenessClaim[]>()

/**
 * Compiles the liveness properties of a search. Calling this before the search rejects an oversized formula early.
 * @throws UserError `bad-model` if a formula has too many cases
 */
export function claimsOf({ space: { machine } }: Search): readonly LivenessClaim[] {
  const claims =
    claimsByMachine.get(machine) ??
    [...machine.program.properties].flatMap(([name, definition]) =>
      isLiveness(definition) ? [compileClaim(machine, name, definition)] : [],
    )
  claimsByMachine.set(machine, claims)
  return claims
}

/** Returns the synthetic claim, unless a fair execution is certain to exist. */
function fairExecutionClaimOf({ space: { machine, prunedCount } }: Search): LivenessClaim[] {
  const { fairSteps, premises, ignoreOutside } = machine.program
  const mayBeVacuous = fairSteps.length > 0 || premises.size > 0 || (ignoreOutside !== null && prunedCount > 0)
  return mayBeVacuous ? [compileClaim(machine, fairExecutionClaim, unsatisfiable)] : []
}

/** Returns a predicate for each kind of step that a fair execution takes only finitely often. */
function finiteStepsOf({ space: { machine } }: Search): StepTest[] {
  return machine.program.fairSteps.flatMap(({ name, strength, test }): StepTest[] => {
    if (strength !== 'last') return []
    const isLast = memoizeStep(machine, `fair steps ${name}`, test)
    return [(before, after) => !isLast(before, after)]
  })
}

function memoizeStep(machine: Machine, label: string, test: StepPredicate): StepTest {
  return machine.successors.entries.actionProperties.memoizePredicate(label, test as StepProperty['check'])
}

function compileClaim(machine: Machine, property: string, definition: LivenessProperty | TemporalProperty): LivenessClaim {
  const { kind } = definition
  const { premises } = machine.program
  const label = labelOf(property)
  const { states, steps, cases } =
    definition.kind === 'temporal' || premises.size > 0
      ? normalize(ltl.and([...premises.values(), ltl.not(formulaOf(definition))]), label)
      : { states: [definition.from ?? [], definition.check].flat(), steps: [definition.step ?? []].flat(), cases: null }
  const memoizeState = (test: StatePredicate): MemoizedFunction<boolean> => {
    const run = (): boolean => requirePredicateResult(test(machine.view), kind) === true
    return machine.predicate(label, run, machine.directTest(test))
  }
  return { property, kind, cases, tests: states.map(memoizeState), steps: steps.map((test) => memoizeStep(machine, label, test)) }
}

function labelOf(property: string): string {
  return property === fairExecutionClaim ? 'fairness' : `property ${property}`
}

/** Returns the temporal formula that a property stands for. */
export function formulaOf(property: LivenessProperty | TemporalProperty): TemporalFormula {
  if (property.kind === 'temporal') return property.formula
  const { kind, from, check, step } = property
  const [trigger, goal] = [from === null ? ltl.and([]) : ltl.state(from), ltl.state(check)]
  const formula = {
    eventually: ltl.implies(trigger, ltl.eventually(goal)),
    remains: ltl.implies(trigger, ltl.always(goal)),
    leadsTo: ltl.always(ltl.implies(trigger, ltl.eventually(goal))),
    alwaysEventually: ltl.always(ltl.eventually(goal)),
    stabilizes: ltl.eventually(ltl.always(goal)),
  }[kind]
  return step === null ? formula : ltl.or([formula, ltl.always(ltl.occurs(step))])
}

/** A counterexample, or else a path on which an obligation is pending when it leaves the boundary. */
interface ClaimResult {
  readonly lasso: Lasso | null
  readonly exit: Prefix | null
}

/**
 * Checks one property.
 * @param unfair the edges that a fair loop must not contain, as 1s in any of the arrays
 */
function* checkClaim(
  graph: StateGraph,
  { property, kind, cases }: LivenessClaim,
  values: PredicateValues,
  unfair: readonly Uint8Array[],
  reserve: (bytes: number) => void,
): Generator<void, ClaimResult, void> {
  const without = (whole: StateGraph, excluded: readonly Uint8Array[], origins?: Int32Array): StateGraph => {
    if (excluded.length === 0) return whole
    reserve(whole.targets.byteLength)
    return withoutLoopsThrough(whole, (edge) => excluded.some((edges) => edges[origins?.[edge] ?? edge] === 1))
  }
  if (cases === null) {
    const loopGraph = without(graph, [...unfair, ...values.satisfying])
    return yield* findLasso(graph, loopGraph, { property, kind: kind as LivenessProperty['kind'] }, values.satisfied, reserve)
  }
  const lengthOf = ({ prefix, loop }: Lasso): number => prefix.length + loop.length
  let shortest: Lasso | null = null
  let firstExit: Prefix | null = null
  for (const formulaCase of cases) {
    const { graph: product, states, edges } = yield* buildProduct(graph, formulaCase, values, { label: labelOf(property), reserve })
    const loopGraph = without(product, [...unfair, ...formulaCase.finiteSteps.map((step) => values.satisfying[step] as Uint8Array)], edges)
    // Every fair execution of the product is a counterexample, as it is for `[]<>FALSE`.
    const { lasso, exit } = yield* findLasso(
      product,
      loopGraph,
      { property, kind: 'alwaysEventually' },
      [new Uint8Array(product.size)],
      reserve,
    )
    if (lasso !== null && (shortest === null || lengthOf(lasso) < lengthOf(shortest)))
      shortest = { ...lasso, kind, initial: states[lasso.initial] as number }
    if (exit !== null) firstExit ??= { ...exit, initial: states[exit.initial] ?? graph.outside }
    yield
  }
  return { lasso: shortest, exit: shortest === null ? firstExit : null }
}

/**
 * Searches for a counterexample to a property that needs no tableau.
 * @param loopGraph `graph` without the steps that a violating loop must not contain
 * @param satisfied the truth values of `[goal]` or `[trigger, goal]`, per state
 */
function* findLasso(
  graph: StateGraph,
  loopGraph: StateGraph,
  { property, kind }: { readonly property: string; readonly kind: LivenessProperty['kind'] },
  satisfied: readonly Uint8Array[],
  reserve: (bytes: number) => void,
): Generator<void, ClaimResult, void> {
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
function monitorOf(kind: LivenessProperty['kind'], goal: Uint8Array, trigger: Uint8Array): PhaseMonitor {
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
