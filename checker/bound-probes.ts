/**
 * Searches just beyond the bounds of a check that holds: outside the model's `boundary`, and with each constant marked `isBound` raised by
 * one. A breadth-first search finds violations that need few steps in an exact order, and random walks find those that need many.
 *
 * The budgets count evaluations, states and steps, so the findings do not depend on the machine.
 */
import { LimitReached } from '../core/budget.ts'
import { pick, sortBy } from '../core/collections.ts'
import { isUserError } from '../core/errors.ts'
import { groupsOf } from '../core/groups.ts'
import { recoverLimit } from '../core/halt.ts'
import { listRaisableBounds } from './language/constants.ts'
import { watchCheck } from './language/model-scope.ts'
import { programOptionNames } from './language/options.ts'
import { type Program, program } from './language/program.ts'
import type { BoundProbe, CheckResult, Limit, Progress } from './search/result.ts'
import type { Search } from './search/search.ts'
import { settingsOf, withSettings } from './settings.ts'
import type { CheckOptions } from './strategies/check-options.ts'

/** A search that starts when `run` is first resumed. */
export interface PreparedSearch {
  readonly search: Search
  readonly run: Generator<Progress, CheckResult, void>
}

type PrepareSearch = (instance: Program, options: CheckOptions) => PreparedSearch

/**
 * The budget of a small check, which takes a second or two: `Tiers.work` and states for breadth-first searches, steps for walks, and the total
 * length of long values for both.
 */
const baseBudget = { work: 36_000, states: 50_000, steps: 8000, length: 100_000 }

/** Longer values count against the budget. Outside the boundary, a list or string may double in every step. */
const freeLengthMax = 1000

/** Ends the probes of a check without a time limit, if single steps beyond the bounds cost far more than the budget assumes. */
const defaultTimeMs = 60_000

/** A check earns one base budget for this many generated states, which take at least ten times as long. */
const generatedPerBudget = 20_000_000

/** `unusable`: the model rejects the raised constant. `exhausted`: the budget is spent. A `Limit` ends all probes. */
type ProbeOutcome = { readonly property: string | null; readonly generated: number } | 'complete' | 'exhausted' | 'unusable' | Limit

/** Returns the fields to add to the result of the check. */
export function* probeBounds(
  instance: Program,
  options: CheckOptions,
  result: CheckResult,
  prepare: PrepareSearch,
): Generator<Progress, Pick<CheckResult, 'probes' | 'warnings'>, void> {
  const { model, constants } = instance
  const larger = listRaisableBounds(model.constants, constants).map((constant) => ({
    constant,
    value: (constants[constant] as number) + 1,
  }))
  // The boundary is known to have excluded states, so it gets as much of the budget as all constants together.
  const groups: BoundProbe['raised'][][] = [result.outside > 0 ? [null] : [], larger].filter((group) => group.length > 0)
  const budgets = Math.max(1, result.generated / generatedPerBudget)
  const bounds = groups.flatMap((group) => group.map((raised) => ({ raised, share: budgets / groups.length / group.length })))
  const settings = settingsOf(options)
  const spentMs = 1000 * result.seconds
  const deadline = settings.clock.now() + (options.timeMs === undefined ? Math.max(defaultTimeMs, spentMs) : options.timeMs - spentMs)
  const common = withSettings(
    { ...settings, pollIntervalMs: 10 },
    pick(options, [...programOptionNames, 'memoryBytes', 'signal', 'memoize']),
  )
  const probed: { readonly probe: BoundProbe; readonly generated: number }[] = []
  const conclude = (...warnings: string[]): Pick<CheckResult, 'probes' | 'warnings'> => {
    const probes = sortBy(probed, ({ generated }) => generated).map(({ probe }) => probe)
    return { ...(probes.length > 0 && { probes }), warnings: [...listProbeFindings(probes).map(({ warning }) => warning), ...warnings] }
  }

  for (const { raised, share } of bounds) {
    for (const strategy of ['bfs', 'simulate'] as const) {
      const changes: BoundProbe['options'] = {
        ...(raised === null ? { boundary: false } : { constants: { ...options.constants, [raised.constant]: raised.value } }),
        ...(result.symmetry !== null && { symmetry: false }),
        strategy,
      }
      const timeMs = deadline - settings.clock.now()
      const run = runProbe(instance, { ...common, ...changes, timeMs, checkPurity: false }, share, prepare)
      const outcome = timeMs > 0 ? yield* reportAs(result, watchCheck(model, false, run)) : 'time'
      if (outcome === 'exhausted' && strategy === 'bfs') continue
      if (typeof outcome === 'object')
        probed.push({ probe: { raised, property: outcome.property, options: changes }, generated: outcome.generated })
      else if (outcome === 'complete' || outcome === 'exhausted') probed.push({ probe: { raised }, generated: Number.MAX_VALUE })
      else if (outcome !== 'unusable')
        return conclude(
          `The search beyond the bounds ${outcome === 'interrupted' ? 'was interrupted' : `stopped at the ${outcome} limit`}.`,
        )
      break
    }
  }
  return conclude()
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

/** @param share the number of base budgets that the search may spend */
function* runProbe(
  { model }: Program,
  options: CheckOptions,
  share: number,
  prepare: PrepareSearch,
): Generator<Progress, ProbeOutcome, void> {
  const isBfs = options.strategy === 'bfs'
  const maxStates = Math.ceil(share * (isBfs ? baseBudget.states : baseBudget.steps))
  let prepared: PreparedSearch | undefined
  let remainingLength = share * baseBudget.length
  const onIntern = (length: number): void => {
    if (length <= freeLengthMax) return
    remainingLength -= length
    if (remainingLength < 0) throw new LimitReached('memory')
  }
  // The search notices this at a time that varies, so anything that it finds afterwards is discarded.
  const isOverBudget = (): boolean =>
    remainingLength < 0 || (isBfs && (prepared?.search.space.machine.memo.tiers.work ?? 0) > share * baseBudget.work)
  const signal = {
    get aborted(): boolean {
      return options.signal?.aborted === true || isOverBudget()
    },
  }
  try {
    prepared = prepare(program(model, options), withSettings({ onIntern }, { ...options, maxStates, signal }))
    const {
      violations: [violation],
      limit,
      generated,
    } = yield* prepared.run
    if (isOverBudget()) return 'exhausted'
    if (violation !== undefined) return { property: violation.property, generated }
    return limit === 'states' || limit === 'walks' ? 'exhausted' : (limit ?? 'complete')
  } catch (error) {
    const outcome = isUserError(error) ? { property: null, generated: maxStates } : recoverLimit(error)
    return prepared === undefined && isUserError(error) ? 'unusable' : isOverBudget() ? 'exhausted' : outcome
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
  const assignments = probes.flatMap(({ raised }) => (raised === null ? [] : [`${raised.constant}=${raised.value}`]))
  const last = assignments.pop()
  return [
    ...(last === undefined ? [] : [`with ${assignments.length > 0 ? `${assignments.join(', ')} or ` : ''}${last}`]),
    ...(probes.some(({ raised }) => raised === null) ? ['outside the boundary'] : []),
  ].join(', or ')
}
