/**
 * Searches beyond the bounds of a check that holds: outside the model's `boundary`, with each constant marked `isBound` raised by one, with
 * the constants of the model's known bugs, and finally with generous bounds. A breadth-first search finds violations that need few steps in
 * an exact order, and swarm walks find those that need many.
 *
 * Only a breadth-first search that finishes rules a violation out. So each bound first gets a pilot search of a few states, and then the
 * bounds whose states multiply most slowly draw on the budget first. The cost of a walk hardly depends on the bounds, so the
 * walks raise all of them at once. After a finding, they take back each raise that it does not need.
 *
 * A violation with raised bounds, in the checked design and within its boundary, is the result of the check and ends the probes. Any other
 * finding is a gap. A bound that the user has set is the scope of the check, and is never raised.
 *
 * All searches draw on one budget. It counts evaluations, states and steps, so the findings do not depend on the machine.
 *
 * Each such search is called a probe, and a raise is a bound with its higher value.
 */

import { memoryUsage } from 'node:process'
import { LimitReached } from '../core/budget.ts'
import type { Caveats } from '../core/caveats.ts'
import { pick, sortBy, uniqBy } from '../core/collections.ts'
import { isUserError } from '../core/errors.ts'
import { createGap } from '../core/gaps.ts'
import { recoverLimit } from '../core/halt.ts'
import { type BugScope, countElements, isMeantToFail, listBugScopes } from './bug-scopes.ts'
import { watchCheck } from './language/calls/model-scope.ts'
import { type ConstantDecl, isBound, listRaisableBounds, raiseGenerously } from './language/constants.ts'
import { programOptionNames } from './language/options.ts'
import { type Program, program } from './language/program.ts'
import { isSetByUser, selectConstants } from './language/select-constants.ts'
import { MismatchError } from './memo/tiers.ts'
import { listProbeGaps, type ProbeResults } from './search/probe-findings.ts'
import {
  type BoundProbe,
  type CheckResult,
  holdsExceptWitnesses,
  type Limit,
  type ProbeWalks,
  type Progress,
  type ScopeProbe,
} from './search/result.ts'
import type { Search } from './search/search.ts'
import { settingsOf, withSettings } from './settings.ts'
import type { CheckOptions } from './strategies/check-options.ts'
import { estimateStateCount } from './strategies/size-estimate.ts'
import { estimateStepCost } from './walks/swarm/swarm.ts'

/** A search that starts when `run` is first resumed. */
export interface PreparedSearch {
  readonly search: Search
  readonly run: Generator<Progress, CheckResult, void>
}

export type PrepareSearch = (instance: Program, options: CheckOptions) => PreparedSearch

/**
 * The unit in which probes are limited. It bounds the work of evaluating the model, the states of a breadth-first search, and the total
 * length of long values. Walks get as many steps as `work` typically pays for. If their steps evaluate many guards or repeat many effects,
 * they end sooner, at `walkWork`; see `Swarm.work`.
 */
export const unit = { work: 20_000, states: 6000, length: 100_000, walkWork: 1_000_000 }

/** The number of units for all probes of a check, however large it is. */
const totalBudget = 110

/** The most units for a phase other than that of the scopes. Walks need up to ten to find plausible mistakes in a Raft model. */
const phaseShareMax = 12

/** The part of the available units after which the search of a scope must have its end in sight. */
const scopePilotShare = 1 / 4

/**
 * The divisor that turns a probe's budget of steps into a limit on its walks, so that a model's short paths are not repeated many times.
 */
const stepsPerWalk = 20

/** The number of states after which a pilot search stops. */
const pilotStates = 120

/** The smallest share of a unit that justifies the setup of another search of a bound. */
export const shareMin = 0.25

/**
 * The greatest length of a value that does not count against a probe's budget. Outside the boundary, a list or string may double in every
 * step.
 */
const freeLengthMax = 1000

/**
 * The time that the probes get if the check has no time limit. If the check itself took longer, they get as long as it took. The limit
 * matters if single steps beyond the bounds cost far more than the budget assumes.
 */
export const defaultTimeMs = 120_000

/** The constant that a probe raises, or `null` for the model's boundary. */
type Bound = BoundProbe['raised']
type Raise = NonNullable<Bound>

/** The limits of one search. */
interface Allowance {
  /** The size of the allowance, in units. */
  readonly share: number
  readonly maxStates: number
  /** The units that limit the length of long values, if they differ from `share`. */
  readonly lengthShare?: number
}

/** A violated property, or `null` for an error of the model, and the number of states that were generated before it. */
interface ProbeFinding {
  readonly property: string | null
  readonly generated: number
  /** The bugs whose switches the model has read in the search. */
  readonly readBugs: ReadonlySet<string>
  /** The result of the search, unless an error has ended it. */
  readonly result?: CheckResult
}

/** The combined results of the probes of a check. */
export interface ProbeConclusion {
  readonly results: ProbeResults
  readonly caveats: Caveats
  /** The search that has violated a property with raised bounds, and its options besides those of the check. */
  readonly violation?: { readonly result: CheckResult; readonly options: NonNullable<BoundProbe['options']> }
}

/** The result of one search. */
export interface ProbeOutcome {
  /**
   * The finding, or the reason why the search ended without one. `exhausted`: the allowance is spent. `unusable`: the model rejects the
   * raised constant, or the search was not needed. A `Limit` ends all probes.
   */
  readonly end: ProbeFinding | 'complete' | 'exhausted' | 'unusable' | Limit
  /** The number of units that the search has used. */
  readonly spent: number
  /** The sizes of the levels that the search has found completely. Empty if they would depend on timing. */
  readonly levels: readonly number[]
  /** The number of walks that a random search has taken. */
  readonly walks?: number
  /** The constants that the model has read. Absent if the search was cut short. */
  readonly readConstants?: Program['readConstants']
  /** The counts of the actions. Absent if the search was cut short. */
  readonly actions?: CheckResult['actions']
}

/** Runs the searches beyond the bounds of a check. */
export function* probeBounds(
  instance: Program,
  given: CheckOptions,
  result: CheckResult,
  prepare: PrepareSearch,
): Generator<Progress, ProbeConclusion, void> {
  const prober = new Prober(instance, given, result, prepare)
  yield prober.describeProgress(0, memoryUsage.rss())
  const options = withDerivedBounds(instance, given)
  const larger = listRaises(instance, given)
  const bounds: readonly Bound[] = result.outside > 0 ? [null, ...larger] : larger
  const isBundled = instance.model.spec.questions !== undefined
  const { near, far } = divideBudget(result, isBundled)

  // A raised bound rarely has fewer states, so beyond a large check there are only shallow violations to look for.
  const canFinish = result.distinct < (near * unit.states) / 2
  if (canFinish && bounds.length > 1) yield* searchCheapestFirst(prober, bounds, near)
  else yield* searchEqually(prober, bounds, canFinish ? near : near / 2)

  // The boundary is known to have excluded states, so it gets as much time as all constants together.
  const walksOutside = result.outside > 0 && prober.isOpen(null)
  const share = walksOutside && larger.length > 0 ? near / 2 : near
  if (walksOutside) yield* prober.search(null, 'swarm', allowWalks({ ...instance, ignoresBoundary: true }, share))
  const usable = larger.filter((bound) => prober.canRaiseWithOthers(bound))
  // More processes make most bugs rarer, so a second attempt leaves their number alone.
  const withSameProcesses = usable.filter((bound) => !enlarges(instance, options, bound, countSlotsAndElements))
  const attempts = uniqBy([usable, withSameProcesses], ({ length }) => length).filter(({ length }) => length > 0)
  for (const raises of attempts) if (yield* prober.walk(raises, allowWalks(instance, share, attempts.length))) break
  if (prober.hasViolation) return prober.conclude()

  const scopes = listBugScopes(instance, pick(given, programOptionNames))
  yield* searchScopes(prober, scopes)
  const generous = prober.hasViolation ? [] : listGenerousRaises(instance, options, usable)
  if (generous.length === 0) return prober.conclude()
  yield* prober.walkFar(generous, allowWalks(instance, far))
  const others = scopes.filter((scope) => !isBundled && scope.changesDesign && prober.holdsIn(scope))
  const designs = uniqBy(others, ({ design, bugs }) => design ?? bugs)
  for (const scope of designs) yield* prober.walkScope(scope, generous, allowWalks(instance, far, designs.length))
  return prober.conclude()
}

/**
 * Returns the most units that one phase may draw. Each of the two phases next to the bounds gets `near`, and each of the two at generous
 * bounds gets `far`. The scopes of known bugs get the rest.
 */
function divideBudget({ generated }: CheckResult, isBundled: boolean): { readonly near: number; readonly far: number } {
  return {
    // Even a search that is served by the cache takes several times as long to earn a unit as these phases take to spend it.
    near: Math.min(phaseShareMax, Math.max(1, generated / 40_000_000)),
    // A bundled protocol is not edited, so it gets few walks, and only in the design of the check.
    far: Math.min(phaseShareMax, 1.5 + (isBundled ? 0 : generated / 10_000)),
  }
}

/** Returns the limits of one of `count` series of walks that share some units. */
export function allowWalks(walked: Program, share: number, count = 1): Allowance {
  return { share: share / count, maxStates: (share * unit.work) / estimateStepCost(walked) / count, lengthShare: share }
}

/**
 * Adds the derived bounds and named choices to the options. Otherwise a raised fault budget would replace a derived fault, instead of adding
 * to it, and a raised bound could select another claim.
 */
function withDerivedBounds({ model, selection }: Program, options: CheckOptions): CheckOptions {
  const derived = selection.derived.flatMap(({ constants }) => Object.entries(constants))
  const bounds = derived.filter(([name, value]) => isBound(model.constants[name]) || typeof value === 'string')
  return model.spec.questions === undefined ? options : { ...options, constants: { ...options.constants, ...Object.fromEntries(bounds) } }
}

/** Raises each bound by one, unless the user has set it. */
function listRaises({ model, constants, scope }: Program, given: CheckOptions): Raise[] {
  // The scope of a bundled protocol states every bound that its design uses.
  const isUsed = ({ constant, value }: Raise): boolean =>
    model.spec.questions === undefined || model.spec.scope?.({ ...constants, [constant]: value }) !== scope
  return listRaisableBounds(model.constants, constants)
    .filter((constant) => !isSetByUser(model, given, constant))
    .map((constant) => ({ constant, value: (constants[constant] as number) + 1 }))
    .filter(isUsed)
}

/** Raises the bounds of some raises much further, except those that count processes. A budget of faults may add actions, but starts at 0. */
function listGenerousRaises(instance: Program, options: CheckOptions, raises: readonly Raise[]): Raise[] {
  const { model, constants } = instance
  return raises.flatMap((raise) => {
    const [decl, value] = [model.constants[raise.constant] as ConstantDecl, constants[raise.constant] as number]
    if (!isBound(decl) || (value > 0 && enlarges(instance, options, raise, countElements))) return []
    return { ...raise, value: Math.max(raise.value, raiseGenerously(decl, value)) }
  })
}

/** Returns whether a raise increases a measure of the model. */
function enlarges(instance: Program, options: CheckOptions, raise: Raise, measure: (instance: Program) => number): boolean {
  return (
    measure(program(instance.model, { ...pick(options, programOptionNames), constants: withRaises(options, [raise]) })) > measure(instance)
  )
}

function countSlotsAndElements(instance: Program): number {
  return instance.shape.slots.length + countElements(instance)
}

function withRaises({ constants }: Pick<CheckOptions, 'constants'>, raises: readonly Raise[]): Readonly<Record<string, unknown>> {
  return { ...constants, ...Object.fromEntries(raises.map(({ constant, value }) => [constant, value])) }
}

/** Divides the budget evenly among breadth-first searches. */
function* searchEqually(prober: Prober, bounds: readonly Bound[], budget: number): Generator<Progress, void, void> {
  const share = budget / bounds.length
  for (const bound of bounds) yield* prober.search(bound, 'bfs', { share, maxStates: share * unit.states })
}

/** Runs the pilot searches and then the full ones, the cheapest first. */
function* searchCheapestFirst(prober: Prober, bounds: readonly Bound[], budget: number): Generator<Progress, void, void> {
  const pilots: { readonly bound: Bound; readonly depth: number; readonly states: number }[] = []
  let remaining = budget
  for (const bound of bounds) {
    const { levels, spent } = yield* prober.search(bound, 'bfs', { share: budget / 2, maxStates: pilotStates })
    remaining = Math.max(budget / 2, remaining - spent)
    if (prober.isOpen(bound)) pilots.push({ bound, depth: levels.length, states: levels.reduce((sum, size) => sum + size, 0) })
  }
  const ranked = pilots.sort((one, other) => other.depth - one.depth || one.states - other.states).map(({ bound }) => bound)
  for (const bound of ranked) {
    if (remaining < shareMin || prober.hasViolation) break
    // The ranking is an estimate, so one bound must not take everything while others wait.
    const share = bound === ranked.at(-1) ? remaining : Math.min(remaining, budget / 2)
    const { spent } = yield* prober.search(bound, 'bfs', { share, maxStates: share * unit.states })
    remaining -= spent
  }
}

/** Searches each scope completely, unless its first part shows that it will not finish. It leaves enough for the two later phases. */
function* searchScopes(prober: Prober, scopes: readonly BugScope[]): Generator<Progress, void, void> {
  for (const scope of scopes) {
    for (const part of [scopePilotShare, 1]) {
      const share = part * Math.max(shareMin, prober.remaining - 2 * phaseShareMax)
      const { end, levels } = yield* prober.searchScope(scope, { share, maxStates: share * unit.states })
      const found = levels.reduce((sum, size) => sum + size, 0)
      if (end !== 'exhausted' || estimateStateCount({ levels, found, share: 0, next: 0 }) === null) break
    }
  }
}

/** Runs the searches beyond the bounds of one check, and keeps the latest result for each bound. */
class Prober {
  readonly #instance: Program
  readonly #result: CheckResult
  readonly #prepare: PrepareSearch
  readonly #options: CheckOptions
  readonly #deadline: number
  /** The constants that the user has set, without the derived bounds. */
  readonly #givenConstants: CheckOptions['constants']
  /** The limits that the user has set, which are the scope of the probes too. */
  readonly #givenLimits: readonly Limit[]
  /** The latest result for each bound. `generated` counts the states before a finding. */
  readonly #probes: Map<Bound, { readonly probe: BoundProbe; readonly generated: number }> = new Map()
  readonly #settled: Set<Bound> = new Set()
  readonly #scopeProbes: Map<BugScope, ScopeProbe> = new Map()
  /** Whether the check may use a cache. */
  readonly #mayMemoize: boolean
  #walks: ProbeWalks | undefined
  #violation: ProbeConclusion['violation']
  #limit: Limit | null = null
  /** The units that the finished searches have used. */
  #spent = 0
  /** The most units that progress has reported. Those of a running search are an estimate, which must not be taken back. */
  #reported = 0

  constructor(instance: Program, given: CheckOptions, result: CheckResult, prepare: PrepareSearch) {
    const options = withDerivedBounds(instance, given)
    const settings = settingsOf(options)
    const spentMs = 1000 * result.seconds
    this.#instance = instance
    this.#result = result
    this.#prepare = prepare
    this.#givenConstants = given.constants
    this.#givenLimits = [
      ...(given.timeMs === undefined ? [] : (['time'] as const)),
      ...(given.memoryBytes === undefined ? [] : (['memory'] as const)),
    ]
    this.#mayMemoize = options.memoize !== false
    // A short probe ends before a cache could beat the direct evaluation of plain fields.
    const memoize = instance.shape.fields === undefined && this.#mayMemoize
    this.#options = withSettings(
      { ...settings, pollIntervalMs: 10 },
      { ...pick(options, [...programOptionNames, 'memoryBytes', 'signal']), memoize },
    )
    this.#deadline = settings.clock.now() + (options.timeMs === undefined ? Math.max(defaultTimeMs, spentMs) : options.timeMs - spentMs)
  }

  /** The units that are left of the budget. */
  get remaining(): number {
    return totalBudget - this.#spent
  }

  get hasViolation(): boolean {
    return this.#violation !== undefined
  }

  #recordViolation({ result }: ProbeFinding, options: NonNullable<BoundProbe['options']>): void {
    if (result !== undefined) this.#violation = { result, options }
  }

  /** Whether another search could tell more about a bound. */
  isOpen(bound: Bound): boolean {
    return !this.#settled.has(bound)
  }

  /** Whether the model accepts a raise, and no violation is known that would hide others. */
  canRaiseWithOthers(raise: Raise): boolean {
    return this.#probes.get(raise)?.probe.isComplete !== undefined
  }

  /** Runs one search beyond a bound, and records its result. */
  *search(raised: Bound, strategy: 'bfs' | 'swarm', allowance: Allowance): Generator<Progress, ProbeOutcome, void> {
    const changes = this.#describeChanges(raised && [raised], strategy)
    const outcome = yield* this.#run(changes, allowance)
    const { end } = outcome
    if (typeof end === 'object' && raised !== null) this.#recordViolation(end, changes)
    if (end !== 'exhausted') this.#settled.add(raised)
    if (typeof end === 'object')
      this.#probes.set(raised, { probe: { raised, property: end.property, options: changes }, generated: end.generated })
    else if (end === 'complete' || end === 'exhausted')
      this.#probes.set(raised, {
        probe: {
          raised,
          isComplete: end === 'complete' && this.#isRead(raised, outcome) && !this.#addsGap(raised),
          ...(end === 'exhausted' && { isCutShort: true }),
        },
        generated: Number.MAX_VALUE,
      })
    return outcome
  }

  /** Returns whether a search may have depended on a bound. A bundled protocol can derive other constants from one that it does not read. */
  #isRead(raised: Bound, { readConstants }: ProbeOutcome): boolean {
    return raised === null || this.#instance.model.spec.questions !== undefined || readConstants?.has(raised.constant) !== false
  }

  /** Returns whether the model knows that a pass with this raise proves little. */
  #addsGap(raised: Bound): boolean {
    const { model, selection } = this.#instance
    if (raised === null || model.spec.questions === undefined) return false
    const { gaps } = selectConstants(model, { ...this.#options, constants: withRaises(this.#options, [raised]) })
    return gaps.length > selection.gaps.length
  }

  /** Runs one search of a scope, and records its result. */
  *searchScope(scope: BugScope, allowance: Allowance): Generator<Progress, ProbeOutcome, void> {
    const { bugs, constants, changesDesign } = scope
    const options = { ...this.#describeChanges([], 'bfs'), constants: { ...this.#givenConstants, ...constants } }
    const outcome = yield* this.#run({ ...options, memoize: this.#mayMemoize }, allowance)
    const { end } = outcome
    if (end === 'complete' || end === 'exhausted') this.#scopeProbes.set(scope, { bugs, constants, isComplete: end === 'complete' })
    if (typeof end !== 'object') return outcome
    if (!changesDesign) this.#recordViolation(end, options)
    if (isMeantToFail(scope, (bug) => this.#instance.readBugs.has(bug) || end.readBugs.has(bug))) this.#scopeProbes.delete(scope)
    else this.#scopeProbes.set(scope, { bugs, constants, property: end.property, options })
    return outcome
  }

  holdsIn(scope: BugScope): boolean {
    return this.#scopeProbes.get(scope)?.isComplete === true
  }

  /** Takes walks in the design of a scope, with these raises in place of its bounds, and records only a finding. */
  *walkScope(scope: BugScope, raises: readonly Raise[], allowance: Allowance): Generator<Progress, void, void> {
    const constants = withRaises(scope, raises) as BugScope['constants']
    const options = { ...this.#describeChanges([], 'swarm'), constants: { ...this.#givenConstants, ...constants } }
    const { end } = yield* this.#run(options, allowance)
    if (typeof end === 'object') this.#scopeProbes.set({ ...scope }, { bugs: [], constants, property: end.property, options })
  }

  /** Takes walks with several bounds raised, and returns whether they found anything. */
  *walk(raises: readonly Raise[], allowance: Allowance): Generator<Progress, boolean, void> {
    return typeof (yield* this.#walk(raises, allowance)).end === 'object'
  }

  /** Takes the walks at generous bounds, and records their number if they find nothing. */
  *walkFar(raises: readonly Raise[], allowance: Allowance): Generator<Progress, void, void> {
    const outcome = yield* this.#walk(raises, allowance)
    const { end, walks = 0 } = outcome
    const read = raises.filter((raise) => this.#isRead(raise, outcome))
    if (end === 'exhausted' && walks > 0 && read.length > 0)
      this.#walks = { walks, constants: withRaises({}, read) as ProbeWalks['constants'] }
  }

  /** Returns the outcome of walks with all raises. A finding is recorded with the raises that it needs. */
  *#walk(raises: readonly Raise[], allowance: Allowance): Generator<Progress, ProbeOutcome, void> {
    if (raises.length === 1 && this.#isSearchedCompletely(raises[0] as Raise)) return { end: 'complete', spent: 0, levels: [] }
    const attempt = (tried: readonly Raise[]): Generator<Progress, ProbeOutcome, void> =>
      this.#run(this.#describeChanges(tried, 'swarm'), allowance)
    let needed = raises
    const outcome = yield* attempt(needed)
    let finding = outcome.end
    if (typeof finding !== 'object') return outcome
    for (const raise of raises) {
      const others = needed.filter((other) => other !== raise)
      if (others.length === 0) break
      const { end } = yield* attempt(others)
      if (typeof end !== 'object') continue
      needed = others
      finding = end
    }
    this.#recordWalkFinding(needed, finding)
    return outcome
  }

  #isSearchedCompletely({ constant, value }: Raise): boolean {
    const probes = [...this.#probes.values()].map(({ probe }) => probe)
    return probes.some(({ raised, isComplete }) => isComplete && raised?.constant === constant && raised.value === value)
  }

  #recordWalkFinding(raises: readonly Raise[], finding: ProbeFinding): void {
    const { property, generated } = finding
    const [first, ...others] = raises as readonly [Raise, ...Raise[]]
    const probe = {
      raised: first,
      ...(others.length > 0 && { alsoRaised: others }),
      property,
      options: this.#describeChanges(raises, 'swarm'),
    }
    this.#probes.set(others.length === 0 ? first : { ...first }, { probe, generated })
    this.#recordViolation(finding, probe.options)
  }

  /**
   * Returns the options that make a search go beyond a bound.
   * @param raises `null` to ignore the boundary instead
   */
  #describeChanges(raises: readonly Raise[] | null, strategy: 'bfs' | 'swarm'): NonNullable<BoundProbe['options']> {
    return {
      ...(raises === null ? { boundary: false } : { constants: withRaises(this.#options, raises) }),
      ...(this.#result.symmetry !== null && { symmetry: false }),
      strategy,
    }
  }

  /** Runs one search with changed options. It does nothing once an earlier search has found a violation, or reached a limit of the check. */
  *#run(changes: CheckOptions, allowance: Allowance): Generator<Progress, ProbeOutcome, void> {
    if (this.hasViolation) return { end: 'unusable', spent: 0, levels: [] }
    const timeMs = this.#deadline - settingsOf(this.#options).clock.now()
    if (timeMs <= 0) this.#limit ??= 'time'
    if (this.#limit !== null) return { end: this.#limit, spent: 0, levels: [] }
    const run = runProbe(this.#instance, { ...this.#options, ...changes, timeMs, checkPurity: false }, allowance, this.#prepare)
    const outcome = yield* this.#report(watchCheck(this.#instance.model, false, run), allowance)
    const { end } = outcome
    this.#spent += outcome.spent
    if (typeof end === 'string' && end !== 'complete' && end !== 'exhausted' && end !== 'unusable') this.#limit = end
    return outcome
  }

  /** Replaces the progress reports of a probe with those of all probes. */
  *#report<T>(run: Generator<Progress, T, void>, { share, maxStates }: Allowance): Generator<Progress, T, void> {
    for (let step = run.next(); ; step = run.next()) {
      if (step.done) return step.value
      yield this.describeProgress(share * Math.min(1, step.value.distinct / maxStates), step.value.memoryBytes)
    }
  }

  /**
   * Returns the final counts of the check, with the spent part of the budget.
   * @param running the units that the current search has used
   */
  describeProgress(running: number, memoryBytes: number): Progress {
    this.#reported = Math.max(this.#reported, this.#spent + running)
    const budgetSpent = Math.min(1, this.#reported / totalBudget)
    return { ...pick(this.#result, ['distinct', 'generated', 'depth', 'seconds']), frontier: 0, isProbing: true, budgetSpent, memoryBytes }
  }

  conclude(): ProbeConclusion {
    const probes = sortBy([...this.#probes.values()], ({ generated }) => generated).map(({ probe }) => probe)
    const scopeProbes = [...this.#scopeProbes.values()]
    const results = {
      ...(probes.length > 0 && { probes }),
      ...(scopeProbes.length > 0 && { scopeProbes }),
      ...(this.#walks !== undefined && { probeWalks: this.#walks }),
    }
    if (this.#violation !== undefined) return { results, caveats: {}, violation: this.#violation }
    const gaps = listProbeGaps(results)
    const limit = this.#limit
    if (limit === null) return { results, caveats: { gaps } }
    const cause = `The search beyond the bounds ${limit === 'interrupted' ? 'was interrupted' : `stopped at the ${limit} limit`}.`
    if (this.#givenLimits.includes(limit)) return { results, caveats: { gaps, untested: [cause] } }
    return { results, caveats: { gaps: [...gaps, createGap('unfinished-probes', { cause })] } }
  }
}

/** Runs one search of a model within an allowance. */
export function* runProbe(
  { model }: Program,
  options: CheckOptions,
  allowance: Allowance,
  prepare: PrepareSearch,
): Generator<Progress, ProbeOutcome, void> {
  const isBfs = options.strategy === 'bfs'
  const { share, lengthShare = share } = allowance
  const maxStates = Math.ceil(allowance.maxStates)
  let prepared: PreparedSearch | undefined
  let remainingLength = lengthShare * unit.length
  const onIntern = (length: number): void => {
    if (length <= freeLengthMax) return
    remainingLength -= length
    if (remainingLength < 0) throw new LimitReached('memory')
  }
  const measureWork = (): number => (prepared?.search.space.machine.memo.tiers.work ?? 0) / unit.work
  const exhausted: ProbeOutcome = { end: 'exhausted', spent: share, levels: [] }
  // The search notices this at a time that varies, so anything that it finds afterwards is discarded.
  const isOverBudget = (): boolean => remainingLength < 0 || (isBfs && measureWork() > share)
  const signal = {
    get aborted(): boolean {
      return options.signal?.aborted === true || isOverBudget()
    },
  }
  const createFinding = (property: string | null, generated: number): ProbeFinding => ({
    property,
    generated,
    readBugs: prepared?.search.space.machine.program.readBugs ?? new Set(),
  })
  try {
    prepared = prepare(
      program(model, options),
      withSettings(
        { onIntern, swarmWorkMax: share * unit.walkWork },
        { ...options, ...(!isBfs && { walks: Math.ceil(maxStates / stepsPerWalk) }), maxStates, signal },
      ),
    )
    const result = yield* prepared.run
    const { violations, limit, distinct, generated, levels, walks, actions } = result
    if (isOverBudget()) return exhausted
    const walkedPart = violations.length > 0 ? Math.min(1, generated / maxStates) : 1
    const spent = isBfs ? Math.max(measureWork(), distinct / unit.states) : walkedPart * share
    const { readConstants } = prepared.search.space.machine.program
    const counts = { spent, levels: levels.slice(0, -1), walks: walks ?? 0, readConstants, actions }
    if (violations[0] !== undefined) return { end: { ...createFinding(violations[0].property, generated), result }, ...counts }
    if (limit !== null && limit !== 'states' && limit !== 'walks') return { end: limit, ...counts }
    return { end: isBfs && limit === null && holdsExceptWitnesses(result) ? 'complete' : 'exhausted', ...counts }
  } catch (error) {
    if (prepared === undefined && isUserError(error)) return { end: 'unusable', spent: 0, levels: [] }
    // Only a check repeats its search in another way of evaluation.
    if (error instanceof MismatchError) return exhausted
    const end = isUserError(error) ? createFinding(null, maxStates) : recoverLimit(error)
    return isOverBudget() ? exhausted : { ...exhausted, end }
  }
}
