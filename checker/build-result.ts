/** Assembles the result of a search: its verdicts, counterexamples and statistics. */
import { memoize, sortBy } from '../core/collections.ts'
import type { ResultBeforeCaveats } from './conclude.ts'
import { deadlockProperty, deadlockSentence, type Program } from './language/program.ts'
import { isLiveness } from './language/properties.ts'
import { isWalkStrategy, type Strategy, type Trace } from './language/trace.ts'
import type { Liveness } from './liveness/decide.ts'
import { confirmLasso, lassoTrace } from './liveness/lasso-trace.ts'
import { findMisspeltFields } from './misspelt.ts'
import { findRedundantFields } from './redundancy.ts'
import { budgetLimit } from './sample.ts'
import { countDistinctValues } from './search/distinct-values.ts'
import type { SearchFinding } from './search/findings.ts'
import type { Limit, PropertyResult, Verdict, Violation } from './search/result.ts'
import type { Exploration, Search } from './search/search.ts'
import { firstBoundaryExit, markExit, type SearchProvenance, stepOf, traceOf } from './search/traces.ts'
import { growingSlots } from './strategies/growth.ts'
import { isTriggerName } from './triggers.ts'

const stoppedAtViolation = 'undecided: proving liveness needs the full state space, and the search stopped at a violation'

export function buildResult(
  instance: Program,
  provenance: SearchProvenance,
  search: Search,
  exploration: Exploration,
  liveness: Liveness | null,
): ResultBeforeCaveats {
  const { space, checker, findings, limits } = search
  const { machine } = space
  const seconds = limits.seconds()
  const trace = memoize((found: SearchFinding): Trace => markExit(traceOf(found, search, exploration.parents, provenance), search))
  const limit = exploration.limit ?? liveness?.limit ?? null
  const decided = [...(liveness?.decided.values() ?? [])].flatMap((lasso) =>
    lasso === null ? [] : ((liveness?.isMerged ? confirmLasso : lassoTrace)(lasso, search, provenance) ?? []),
  )
  const lassos = [...exploration.lassos, ...decided].map((lasso) => markExit(lasso, search))
  const violations: Violation[] = [
    ...findings.violations.map((found) => ({ property: found.property, message: found.message, part: found.part, trace: trace(found) })),
    ...lassos.map((lasso) => ({ property: lasso.property, message: lasso.message, part: null, trace: lasso })),
  ].map((violation) => ({ ...violation, depth: levelOf(violation.trace) }))
  // Random walks never prove that they covered every state.
  const isStopped = exploration.limit !== null || findings.enough || exploration.lassos.length > 0 || exploration.proof?.isFinal === true
  const complete = !isStopped && provenance.seed === null
  const properties = {
    ...safetyResults(search, exploration, complete, trace),
    ...livenessResults({ search, strategy: provenance.strategy, liveness, lassos, limit }),
  }
  const growing = limit !== null && provenance.seed === null && exploration.seemsFinite !== true ? growingSlots(space) : []
  const stateBytes = space.table.bytes + exploration.parentBytes
  const storesStates = exploration.visited === undefined
  const distinct = exploration.visited ?? space.table.size
  const redundant = storesStates ? findRedundantFields(machine) : []
  const taken = space.takenPerAction()
  return {
    model: instance.model.name,
    constants: instance.constants,
    ...(instance.selection.derived.length > 0 && { derived: instance.selection.derived }),
    ...(instance.scope !== null && { scope: instance.scope }),
    ...(instance.design !== null && { design: instance.design }),
    bugs: instance.bugs,
    fairness: instance.fairness,
    ...provenance,
    witness: findings.witness,
    verdict: findings.isWitnessed ? 'holds' : overallVerdict(Object.values(properties), limit),
    limit,
    distinct,
    symmetry: search.reduction?.counts ?? null,
    alikeBy: search.alikeBy ?? null,
    generated: exploration.generated,
    depth: exploration.depth,
    levels: exploration.levels,
    terminal: exploration.terminal,
    outside: space.prunedCount,
    walks: exploration.walks,
    ...(exploration.swarm !== undefined && { swarm: exploration.swarm }),
    workers: exploration.workers ?? 1,
    seconds,
    statesPerSecond: Math.round((distinct - (exploration.earlier ?? 0)) / seconds),
    bytesPerState: distinct === 0 || !storesStates ? 0 : stateBytes / distinct,
    stateBytes,
    memoryBytes: limits.peakBytes(),
    memoBytes: machine.memoBytes + checker.bytes + (space.boundary?.bytes ?? 0) + space.table.memoBytes + (search.reduction?.bytes ?? 0),
    graphBytes: liveness?.graphBytes ?? 0,
    modelRuns: machine.memo.runs,
    actions: Object.fromEntries(
      instance.actions.map(({ name }, i) => [name, { taken: taken[i] as number, enabled: space.enabled[i] as number }]),
    ),
    properties: inDeclarationOrder(instance, properties),
    unchecked: instance.unchecked,
    reason: Object.keys(properties).length === 0 ? 'the model has no properties, so nothing was checked' : null,
    ineffective: instance.actions.flatMap(({ name }, i) => ((taken[i] as number) > 0 && !space.effective.has(i) ? [name] : [])),
    unasked: liveness?.unasked ?? [],
    misspelt: storesStates ? findMisspeltFields(machine).map(({ text }) => text) : [],
    growing: limit === null ? [] : [...new Set([...(exploration.growing ?? []), ...growing])],
    violations: interleaveByProperty(violations).slice(0, limits.maxViolations),
    slots: storesStates ? countDistinctValues(space, limits.reserve) : {},
    ...(redundant.length > 0 && { redundant }),
    guarantee: exploration.guarantee,
  }
}

/**
 * Combines the result of an unfinished search with that of the proof beside it. A proof that has decided the check supplies the counts too.
 * Otherwise it supplies only the verdicts of the properties that it has proved.
 */
export function addProof(own: ResultBeforeCaveats, { result, isFinal, ...proof }: NonNullable<Exploration['proof']>): ResultBeforeCaveats {
  if (result !== undefined && isFinal) {
    const { unchecked, swarm, seconds, derived } = own
    const explain = (property: PropertyResult): PropertyResult =>
      property.kind === 'deadlock' ? property : { ...property, message: stoppedAtViolation }
    const properties = Object.entries(own.properties).map(([name, property]) => [name, result.properties[name] ?? explain(property)])
    return {
      ...result,
      properties: Object.fromEntries(properties),
      unchecked,
      seconds,
      ...(swarm && { swarm }),
      ...(derived && { derived }),
    }
  }
  const proved = proof.proved.map((name) => [name, result?.properties[name]])
  return { ...own, properties: { ...own.properties, ...Object.fromEntries(proved) }, proof }
}

/** Returns the results of all properties except liveness, including the deadlock check. */
function safetyResults(
  search: Search,
  exploration: Exploration,
  complete: boolean,
  trace: (found: SearchFinding) => Trace,
): Record<string, PropertyResult> {
  const { space, findings } = search
  const instance = space.machine.program
  const named = [...instance.properties].flatMap(([name, property]) =>
    isLiveness(property) || isTriggerName(name) ? [] : [{ name, kind: property.kind, sentence: property.sentence }],
  )
  const notFound: VerdictWithMessage = { verdict: complete ? 'holds' : 'inconclusive', message: null }
  const deadlock = { name: deadlockProperty, kind: 'deadlock' as const, sentence: deadlockSentence }
  return Object.fromEntries(
    [...named, ...(instance.done ? [deadlock] : [])].map(({ name, kind, sentence }) => {
      const found = findings.first.get(name)
      if (found === undefined) {
        const { verdict, message } = complete && kind === 'sometimes' ? missingWitnessVerdict(search, exploration) : notFound
        return [name, { kind, sentence, verdict, depth: null, message, part: null, trace: null }]
      }
      const path = trace(found)
      const verdict = kind === 'sometimes' ? 'holds' : 'violated'
      return [name, { kind, sentence, verdict, depth: levelOf(path), message: found.message, part: found.part, trace: path }]
    }),
  )
}

type VerdictWithMessage = Pick<PropertyResult, 'verdict' | 'message'>

/** Returns the verdict of a `sometimes` property for which a complete search found no witness. */
function missingWitnessVerdict(search: Search, { parents }: Exploration): VerdictWithMessage {
  const none = 'no reachable state satisfies it'
  const { prunedCount, machine } = search.space
  if (prunedCount === 0) return { verdict: 'violated', message: none }
  const why = explainBoundaryExit(search, firstBoundaryExit(search, parents))
  return machine.program.ignoreOutside === null
    ? { verdict: 'inconclusive', message: why }
    : { verdict: 'violated', message: `${none}; ${why}` }
}

/** The evidence from which the verdicts of liveness properties follow. */
interface LivenessRun {
  readonly search: Search
  readonly strategy: Strategy
  /** The result of the liveness analysis, or `null` if the state graph was not analysed. */
  readonly liveness: Liveness | null
  /** Counterexamples, from that analysis or from random walks. */
  readonly lassos: readonly Trace[]
  readonly limit: Limit | null
}

function livenessResults(run: LivenessRun): Record<string, PropertyResult> {
  return Object.fromEntries(
    [...run.search.space.machine.program.properties].flatMap(([name, property]) => {
      if (!isLiveness(property)) return []
      const { kind, sentence } = property
      const trace = run.lassos.find((lasso) => lasso.property === name) ?? null
      const { verdict, message } = livenessVerdict(name, trace, run)
      return [[name, { kind, sentence, verdict, depth: trace && levelOf(trace), message, part: null, trace }]]
    }),
  )
}

function livenessVerdict(
  name: string,
  counterexample: Trace | null,
  { search, strategy, liveness, limit }: LivenessRun,
): VerdictWithMessage {
  if (counterexample !== null) return { verdict: 'violated', message: counterexample.message }

  if (liveness?.decided.get(name))
    return {
      verdict: 'inconclusive',
      message: `undecided: it is violated if states with the same ${search.alikeBy} count as one, but that counterexample is not a real execution that repeats; check without the view`,
    }

  const exit = liveness?.leaving.get(name)
  const exitIgnored = exit !== undefined && search.space.machine.program.ignoreOutside !== null
  // With no fair execution, every liveness property would hold vacuously.
  if (liveness?.isVacuous || (exitIgnored && !liveness?.stays))
    return { verdict: 'inconclusive', message: explainNoFairExecution(exitIgnored) }

  const decided = liveness?.decided.has(name) === true
  const caveats = [
    ...(exit === undefined ? [] : [explainBoundaryExit(search, exit.instances)]),
    ...(liveness?.isMerged ? [`${search.alikeBy} merged distinct states, and only the steps of the first of each were checked`] : []),
  ]
  // An execution that leaves the boundary could still violate the property.
  if (decided || exit !== undefined)
    return { verdict: decided && (exit === undefined || exitIgnored) ? 'holds' : 'inconclusive', message: caveats.join('; ') || null }
  return { verdict: 'inconclusive', message: explainUndecided(search, strategy, limit) }
}

/** Explains why an execution that leaves the boundary makes a property inconclusive, or why the model ignores such executions. */
function explainBoundaryExit(search: Search, instances: readonly number[]): string {
  const { ignoreOutside } = search.space.machine.program
  if (ignoreOutside !== null) return `executions that leave the boundary are ignored: ${ignoreOutside}`
  const last = instances.at(-1)
  if (last === undefined) return 'undecided: an initial state is outside the boundary; exclude it with `initially`'
  const steps = instances.length === 1 ? 'the first step' : `step ${instances.length}`
  return `undecided: an execution leaves the boundary in ${steps}, by ${stepOf(search, last).action}, and the states outside are not explored`
}

function explainNoFairExecution(staying: boolean): string {
  const where = staying ? ' within the boundary' : ''
  return `undecided: no execution${where} satisfies all fairness constraints, so the property would hold vacuously`
}

function explainUndecided({ reduction }: Search, strategy: Strategy, limit: Limit | null): string {
  if (isWalkStrategy(strategy)) return 'undecided: the walks found no counterexample; use bfs or dfs to decide liveness'
  if (limit === budgetLimit) return 'undecided: the sample has no counterexample'
  if (limit === 'interrupted') return 'undecided: proving liveness needs the full state space, and the search was interrupted'
  if (limit !== null) return `undecided: proving liveness needs the full state space, and the search reached its limit on ${limit}`
  if (reduction !== undefined) return 'undecided: symmetry cannot decide liveness; check without symmetry'
  return stoppedAtViolation
}

/** Orders violations round-robin by property, so that truncating the list drops repeats first. */
function interleaveByProperty(violations: readonly Violation[]): Violation[] {
  const seen = new Map<string, number>()
  return sortBy(violations, ({ property }) => {
    const before = seen.get(property) ?? 0
    seen.set(property, before + 1)
    return before
  })
}

/** Orders results as the model declares its properties, with deadlock last. */
function inDeclarationOrder(instance: Program, results: Readonly<Record<string, PropertyResult>>): Record<string, PropertyResult> {
  const names = [...instance.properties.keys(), deadlockProperty].filter((name) => Object.hasOwn(results, name))
  return Object.fromEntries(names.map((name) => [name, results[name] as PropertyResult]))
}

/** Computes the level from the trace. The depth recorded with a finding can be too large, since DFS may find a shorter path later. */
function levelOf(trace: Trace): number {
  return trace.steps.length + 1
}

/** Combines verdicts: `violated` takes precedence over `inconclusive`, and that over `holds`. */
export function overallVerdict(properties: readonly PropertyResult[], limit: Limit | null): Verdict {
  if (properties.some(({ verdict }) => verdict === 'violated')) return 'violated'
  return limit !== null || properties.length === 0 || properties.some(({ verdict }) => verdict === 'inconclusive')
    ? 'inconclusive'
    : 'holds'
}
