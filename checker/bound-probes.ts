/**
 * Searches just beyond the bounds of a check that holds: outside the model's `boundary`, and with each constant marked `isBound` raised by
 * one. A breadth-first search finds violations that need few steps in an exact order, and swarm walks find those that need many.
 *
 * Only a breadth-first search that finishes rules a violation out. So each bound first gets a pilot search of a few states, and then the
 * bounds whose states multiply most slowly draw on the budget first. The cost of a walk hardly depends on the bounds, so the
 * walks raise all of them at once. After a finding, they take back each raise that it does not need.
 *
 * The budgets count evaluations, states and steps, so the findings do not depend on the machine.
 *
 * Each such search is called a probe, and a raise is a bound with its higher value.
 */
import { LimitReached } from '../core/budget.ts'
import { pick, sortBy, uniqBy } from '../core/collections.ts'
import { isUserError } from '../core/errors.ts'
import { groupsOf } from '../core/groups.ts'
import { recoverLimit } from '../core/halt.ts'
import { isBound, listRaisableBounds } from './language/constants.ts'
import { watchCheck } from './language/model-scope.ts'
import { programOptionNames } from './language/options.ts'
import { type Program, program } from './language/program.ts'
import { MismatchError } from './memo/tiers.ts'
import type { BoundProbe, CheckResult, Limit, Progress } from './search/result.ts'
import type { Search } from './search/search.ts'
import { settingsOf, withSettings } from './settings.ts'
import type { CheckOptions } from './strategies/check-options.ts'
import { estimateStepCost } from './swarm/swarm.ts'

/** A search that starts when `run` is first resumed. */
export interface PreparedSearch {
  readonly search: Search
  readonly run: Generator<Progress, CheckResult, void>
}

type PrepareSearch = (instance: Program, options: CheckOptions) => PreparedSearch

/**
 * The base budget, in multiples of which probes are limited. It bounds the work of evaluating the model, the states of a breadth-first
 * search, and the total length of long values.
 */
const baseBudget = { work: 20_000, states: 6000, length: 100_000 }

/**
 * The divisor that turns a probe's budget of steps into a limit on its walks, so that a model's short paths are not repeated many times.
 */
const stepsPerWalk = 20

/** The number of states after which a pilot search stops. */
const pilotStates = 120

/** The smallest share of the base budget that justifies the setup of another search of a bound. */
const shareMin = 0.25

/**
 * The greatest length of a value that does not count against a probe's budget. Outside the boundary, a list or string may double in every
 * step.
 */
const freeLengthMax = 1000

/**
 * The time that the probes get if the check has no time limit. If the check itself took longer, they get as long as it took. The limit
 * matters if single steps beyond the bounds cost far more than the budget assumes.
 */
const defaultTimeMs = 60_000

/**
 * The number of states that a check must generate to earn one base budget for its probes. Generating them takes about ten times as long as
 * spending that budget, even if all steps are cached.
 */
const generatedPerBudget = 3_000_000

/** The constant that a probe raises, or `null` for the model's boundary. */
type Bound = BoundProbe['raised']
type Raise = NonNullable<Bound>

/** The limits of one search. */
interface Allowance {
  /** The size of the allowance, as a multiple of `baseBudget`. */
  readonly share: number
  readonly maxStates: number
}

/** A violated property, or `null` for an error of the model, and the number of states that were generated before it. */
interface ProbeFinding {
  readonly property: string | null
  readonly generated: number
}

/** The result of one search. */
interface ProbeOutcome {
  /**
   * The finding, or the reason why the search ended without one. `exhausted`: the allowance is spent. `unusable`: the model rejects the
   * raised constant. A `Limit` ends all probes.
   */
  readonly end: ProbeFinding | 'complete' | 'exhausted' | 'unusable' | Limit
  /** The number of base budgets that a breadth-first search has used. */
  readonly spent: number
  /** The sizes of the levels that the search has found completely. Empty if they would depend on timing. */
  readonly levels: readonly number[]
}

/** Runs the searches beyond the bounds of a check, and returns the fields to add to its result. */
export function* probeBounds(
  instance: Program,
  given: CheckOptions,
  result: CheckResult,
  prepare: PrepareSearch,
): Generator<Progress, Pick<CheckResult, 'probes' | 'warnings'>, void> {
  const options = withDerivedBounds(instance, given)
  const larger = listRaises(instance)
  const bounds: readonly Bound[] = result.outside > 0 ? [null, ...larger] : larger
  const budget = Math.max(1, result.generated / generatedPerBudget)
  const prober = new Prober(instance, options, result, prepare)

  // A raised bound rarely has fewer states, so beyond a large check there are only shallow violations to look for.
  const canFinish = result.distinct < (budget * baseBudget.states) / 2
  if (canFinish && bounds.length > 1) yield* searchCheapestFirst(prober, bounds, budget)
  else yield* searchEqually(prober, bounds, canFinish ? budget : budget / 2)

  // The boundary is known to have excluded states, so it gets as much time as all constants together.
  const walksOutside = result.outside > 0 && prober.isOpen(null)
  const share = walksOutside && larger.length > 0 ? budget / 2 : budget
  const allowWalks = (walked: Program, count: number): Allowance => ({
    share,
    maxStates: (share * baseBudget.work) / estimateStepCost(walked) / count,
  })
  if (walksOutside) yield* prober.search(null, 'swarm', allowWalks({ ...instance, ignoresBoundary: true }, 1))
  const usable = larger.filter((bound) => prober.canRaiseWithOthers(bound))
  // More processes make most bugs rarer, so a second attempt leaves their number alone.
  const withSameProcesses = usable.filter((bound) => !addsProcesses(instance, options, bound))
  const attempts = uniqBy([usable, withSameProcesses], ({ length }) => length).filter(({ length }) => length > 0)
  for (const raises of attempts) if (yield* prober.walk(raises, allowWalks(instance, attempts.length))) break
  return prober.conclude()
}

/** Adds the derived bounds to the options. Otherwise a raised fault budget would replace a derived fault, instead of adding to it. */
function withDerivedBounds({ model, selection }: Program, options: CheckOptions): CheckOptions {
  const bounds = selection.derived.flatMap(({ constants }) => Object.entries(constants)).filter(([name]) => isBound(model.constants[name]))
  return model.spec.questions === undefined ? options : { ...options, constants: { ...options.constants, ...Object.fromEntries(bounds) } }
}

/** Raises each bound by one, and each number that the user has set too low for the question to the value that the model prefers. */
function listRaises({ model, constants, scope, selection }: Program): Raise[] {
  const byOne = listRaisableBounds(model.constants, constants).map((name) => [name, (constants[name] as number) + 1] as const)
  const preferred = Object.entries(selection.preferred).flatMap(([name, value]) =>
    typeof value === 'number' && value > (constants[name] as number) ? [[name, value] as const] : [],
  )
  // The scope of a bundled protocol states every bound that its design uses.
  const isUsed = ([name, value]: readonly [string, number]): boolean =>
    model.spec.questions === undefined || model.spec.scope?.({ ...constants, [name]: value }) !== scope
  return [...new Map([...byOne.filter(isUsed), ...preferred])].map(([constant, value]) => ({ constant, value }))
}

/** Returns whether a raise gives the model more slots or more elements of `each`. */
function addsProcesses(instance: Program, options: CheckOptions, raise: Raise): boolean {
  const measure = ({ shape, actions }: Program): number => shape.slots.length + actions.flatMap(({ each }) => each).length
  return (
    measure(program(instance.model, { ...pick(options, programOptionNames), constants: withRaises(options, [raise]) })) > measure(instance)
  )
}

function withRaises({ constants }: CheckOptions, raises: readonly Raise[]): Readonly<Record<string, unknown>> {
  return { ...constants, ...Object.fromEntries(raises.map(({ constant, value }) => [constant, value])) }
}

/** Divides the budget evenly among breadth-first searches. */
function* searchEqually(prober: Prober, bounds: readonly Bound[], budget: number): Generator<Progress, void, void> {
  const share = budget / bounds.length
  for (const bound of bounds) yield* prober.search(bound, 'bfs', { share, maxStates: share * baseBudget.states })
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
    if (remaining < shareMin) break
    // The ranking is an estimate, so one bound must not take everything while others wait.
    const share = bound === ranked.at(-1) ? remaining : Math.min(remaining, budget / 2)
    const { spent } = yield* prober.search(bound, 'bfs', { share, maxStates: share * baseBudget.states })
    remaining -= spent
  }
}

/** Runs the searches beyond the bounds of one check, and keeps the latest result for each bound. */
class Prober {
  readonly #instance: Program
  readonly #result: CheckResult
  readonly #prepare: PrepareSearch
  readonly #options: CheckOptions
  readonly #deadline: number
  /** The latest result for each bound. `generated` counts the states before a finding. */
  readonly #probes: Map<Bound, { readonly probe: BoundProbe; readonly generated: number }> = new Map()
  readonly #settled: Set<Bound> = new Set()
  #limit: Limit | null = null

  constructor(instance: Program, options: CheckOptions, result: CheckResult, prepare: PrepareSearch) {
    const settings = settingsOf(options)
    const spentMs = 1000 * result.seconds
    this.#instance = instance
    this.#result = result
    this.#prepare = prepare
    // A probe ends before a cache could beat the direct evaluation of plain fields.
    const memoize = instance.shape.fields === undefined && options.memoize !== false
    this.#options = withSettings(
      { ...settings, pollIntervalMs: 10 },
      { ...pick(options, [...programOptionNames, 'memoryBytes', 'signal']), memoize },
    )
    this.#deadline = settings.clock.now() + (options.timeMs === undefined ? Math.max(defaultTimeMs, spentMs) : options.timeMs - spentMs)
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
    if (end !== 'exhausted') this.#settled.add(raised)
    if (typeof end === 'object')
      this.#probes.set(raised, { probe: { raised, property: end.property, options: changes }, generated: end.generated })
    else if (end === 'complete' || end === 'exhausted')
      this.#probes.set(raised, { probe: { raised, isComplete: end === 'complete' }, generated: Number.MAX_VALUE })
    return outcome
  }

  /** Takes walks with several bounds raised, and returns whether they found anything. A finding is recorded with the raises that it needs. */
  *walk(raises: readonly Raise[], allowance: Allowance): Generator<Progress, boolean, void> {
    const attempt = (tried: readonly Raise[]): Generator<Progress, ProbeOutcome, void> =>
      this.#run(this.#describeChanges(tried, 'swarm'), allowance)
    let needed = raises
    let { end: finding } = yield* attempt(needed)
    if (typeof finding !== 'object') return false
    for (const raise of raises) {
      const others = needed.filter((other) => other !== raise)
      if (others.length === 0) break
      const { end } = yield* attempt(others)
      if (typeof end !== 'object') continue
      needed = others
      finding = end
    }
    this.#recordWalkFinding(needed, finding)
    return true
  }

  #recordWalkFinding(raises: readonly Raise[], { property, generated }: ProbeFinding): void {
    const [first, ...others] = raises as readonly [Raise, ...Raise[]]
    // A property that a single raise violates needs no second, longer example.
    if (others.length > 0 && [...this.#probes.values()].some(({ probe }) => probe.property === property)) return
    const probe = {
      raised: first,
      ...(others.length > 0 && { alsoRaised: others }),
      property,
      options: this.#describeChanges(raises, 'swarm'),
    }
    this.#probes.set(others.length === 0 ? first : { ...first }, { probe, generated })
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

  /** Runs one search with changed options. It does nothing once an earlier search has reached a limit of the check. */
  *#run(changes: BoundProbe['options'], allowance: Allowance): Generator<Progress, ProbeOutcome, void> {
    const timeMs = this.#deadline - settingsOf(this.#options).clock.now()
    if (timeMs <= 0) this.#limit ??= 'time'
    if (this.#limit !== null) return { end: this.#limit, spent: 0, levels: [] }
    const run = runProbe(this.#instance, { ...this.#options, ...changes, timeMs, checkPurity: false }, allowance, this.#prepare)
    const outcome = yield* reportAs(this.#result, watchCheck(this.#instance.model, false, run))
    const { end } = outcome
    if (typeof end === 'string' && end !== 'complete' && end !== 'exhausted' && end !== 'unusable') this.#limit = end
    return outcome
  }

  conclude(): Pick<CheckResult, 'probes' | 'warnings'> {
    const probes = sortBy([...this.#probes.values()], ({ generated }) => generated).map(({ probe }) => probe)
    const warnings = listProbeFindings(probes).map(({ warning }) => warning)
    const limit = this.#limit
    if (limit !== null)
      warnings.push(`The search beyond the bounds ${limit === 'interrupted' ? 'was interrupted' : `stopped at the ${limit} limit`}.`)
    return { ...(probes.length > 0 && { probes }), warnings }
  }
}

/** Replaces the progress reports of a probe with the final counts of the check. */
function* reportAs<T>(result: CheckResult, run: Generator<Progress, T, void>): Generator<Progress, T, void> {
  for (let step = run.next(); ; step = run.next()) {
    if (step.done) return step.value
    yield {
      ...pick(result, ['distinct', 'generated', 'depth', 'seconds']),
      frontier: 0,
      isProbing: true,
      memoryBytes: step.value.memoryBytes,
    }
  }
}

function* runProbe(
  { model }: Program,
  options: CheckOptions,
  allowance: Allowance,
  prepare: PrepareSearch,
): Generator<Progress, ProbeOutcome, void> {
  const isBfs = options.strategy === 'bfs'
  const { share } = allowance
  const maxStates = Math.ceil(allowance.maxStates)
  let prepared: PreparedSearch | undefined
  let remainingLength = share * baseBudget.length
  const onIntern = (length: number): void => {
    if (length <= freeLengthMax) return
    remainingLength -= length
    if (remainingLength < 0) throw new LimitReached('memory')
  }
  const measureWork = (): number => (prepared?.search.space.machine.memo.tiers.work ?? 0) / baseBudget.work
  const exhausted: ProbeOutcome = { end: 'exhausted', spent: share, levels: [] }
  // The search notices this at a time that varies, so anything that it finds afterwards is discarded.
  const isOverBudget = (): boolean => remainingLength < 0 || (isBfs && measureWork() > share)
  const signal = {
    get aborted(): boolean {
      return options.signal?.aborted === true || isOverBudget()
    },
  }
  try {
    prepared = prepare(
      program(model, options),
      withSettings({ onIntern }, { ...options, ...(!isBfs && { walks: Math.ceil(maxStates / stepsPerWalk) }), maxStates, signal }),
    )
    const { violations, verdict, limit, distinct, generated, levels } = yield* prepared.run
    if (isOverBudget()) return exhausted
    const counts = { spent: Math.max(measureWork(), distinct / baseBudget.states), levels: levels.slice(0, -1) }
    if (violations[0] !== undefined) return { end: { property: violations[0].property, generated }, ...counts }
    if (limit !== null && limit !== 'states' && limit !== 'walks') return { end: limit, ...counts }
    return { end: isBfs && limit === null && verdict === 'holds' ? 'complete' : 'exhausted', ...counts }
  } catch (error) {
    if (prepared === undefined && isUserError(error)) return { end: 'unusable', spent: 0, levels: [] }
    // Only a check repeats its search in another way of evaluation.
    if (error instanceof MismatchError) return exhausted
    const end = isUserError(error) ? { property: null, generated: maxStates } : recoverLimit(error)
    return isOverBudget() ? exhausted : { ...exhausted, end }
  }
}

/** Returns a warning for each property that is violated beyond the bounds, with the options of its first finding. */
export function listProbeFindings(probes: readonly BoundProbe[]): { readonly warning: string; readonly options: BoundProbe['options'] }[] {
  const findings = probes.filter(({ options }) => options !== undefined)
  return [...groupsOf(findings, ({ property }) => property)].map(([property, group]) => ({
    warning: `${property === null ? 'The model fails with an error' : `${property} is violated`} ${describeProbes(group)}.`,
    options: group[0]?.options,
  }))
}

/** Returns a phrase such as `with reads=2 or crashes=1, or outside the boundary`. */
export function describeProbes(probes: readonly BoundProbe[]): string {
  const assignments = probes.flatMap(({ raised, alsoRaised = [] }) =>
    raised === null ? [] : [[raised, ...alsoRaised].map(({ constant, value }) => `${constant}=${value}`).join(' and ')],
  )
  const last = assignments.pop()
  return [
    ...(last === undefined ? [] : [`with ${assignments.length > 0 ? `${assignments.join(', ')} or ` : ''}${last}`]),
    ...(probes.some(({ raised }) => raised === null) ? ['outside the boundary'] : []),
  ].join(', or ')
}
