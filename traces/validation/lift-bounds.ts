/**
 * Raises the constants marked `isBound` that the user did not set, as far as a log needs. They limit a check, and a real run ignores them.
 *
 * A **size** is a bound that enlarges the initial state or adds instances of actions, such as a number of servers. Any other bound is a **budget**, such as the
 * highest term. A size is raised only for an event of the log, and never for hidden steps: servers that the run did not have could
 * otherwise form a quorum, and so explain a faulty log.
 */

import { isUserError, type Program } from '../../checker/index.ts'
import { type ConstantDecls, countElements, initialValues, listRaisableBounds, raiseGenerously } from '../../checker/internal.ts'
import { constraintsOf, hiddenActions } from './constraints.ts'
import type { Attempt, BoundValues, Explainer, LogExplanation } from './explainer.ts'
import type { LogEvent } from './log.ts'
import type { SearchProgress } from './search.ts'

/** The most by which a bound is raised so that the model has an action, argument or slot that the log names. */
const namedRaiseMax = 16
/** A search that only tries larger bounds may find this many pairs, and `trialGrowth` times those of the search before it. */
const trialPairs = 10_000
const trialGrowth = 4
/** Larger numbers in an event are taken for data, and not for counts. */
const countMax = 1000

/** Returns the smallest raises with which the model has everything that the log names, as far as there are any. */
export function liftToNames(explainer: Explainer): BoundValues {
  const { events, options } = explainer
  const needs: readonly ((instance: Program) => unknown)[] = [
    ...options.hidden.map((name) => (instance: Program) => hiddenActions(instance, [name], '')),
    ...events.map((event) => (instance: Program) => constraintsOf(instance, [event], '')),
  ]
  let lifted: BoundValues = {}
  let instance = explainer.instantiate(lifted)
  if (listLiftable(explainer, instance).length === 0) return lifted
  if (tryUserCode(() => [constraintsOf(instance, events, ''), hiddenActions(instance, options.hidden, '')]) !== null) return lifted
  for (const need of needs) {
    if (tryUserCode(() => need(instance)) !== null) continue
    const names = listLiftable(explainer, instance)
    const raises = Array.from({ length: namedRaiseMax }, (_, i) =>
      names.map((name) => ({ ...lifted, [name]: valueOf(instance, name) + i + 1 })),
    )
    const fitting = raises.flat().find((raise) => tryUserCode(() => need(explainer.instantiate(raise))) !== null)
    if (fitting === undefined) break
    lifted = fitting
    instance = explainer.instantiate(lifted)
  }
  return lifted
}

/**
 * Searches, and repeats the search with larger bounds for as long as they explain more events. If larger budgets allow ever more hidden
 * steps that explain nothing, the result has the limit `bounds`.
 */
export function* searchWithLifting(explainer: Explainer, attempt: Attempt): Generator<SearchProgress, LogExplanation, void> {
  let current = yield* explainer.search(attempt)
  while (current.failure !== null && isExhausted(current)) {
    const next = yield* liftOnce(explainer, attempt, current)
    if (next.explained === current.explained) return next
    // The log needs these bounds, so their search is no longer a trial.
    current = next.limit === 'bounds' ? yield* explainer.search({ ...attempt, lifted: next.lifted }) : next
  }
  return current
}

/** Returns a search that explains more than `current`, or else `current` with the limit that kept the trials from deciding. */
function* liftOnce(explainer: Explainer, attempt: Attempt, current: LogExplanation): Generator<SearchProgress, LogExplanation, void> {
  const { instance, failure } = current
  const maxPairs = trialPairs + trialGrowth * current.pairs
  const count = findLargestCount(failure?.event ?? {})
  let { limit } = current
  function* tryRaising(names: readonly string[], from: LogExplanation = current): Generator<SearchProgress, LogExplanation | null, void> {
    const raisable = listLiftable(explainer, from.instance).filter((name) => names.includes(name))
    if (raisable.length === 0 || !(limit === 'bounds' || isExhausted({ limit }))) return null
    const raise = (name: string): number =>
      raiseGenerously(instance.model.constants[name] as ConstantDecls[string], Math.max(valueOf(from.instance, name), count))
    const lifted = { ...from.lifted, ...Object.fromEntries(raisable.map((name) => [name, raise(name)])) }
    try {
      const trial = yield* explainer.search({ ...attempt, lifted, maxPairs })
      limit = trial.limit ?? limit
      return trial
    } catch (error) {
      // The model or the log may rule out these constants.
      if (isUserError(error)) return null
      throw error
    }
  }
  const sizes = listSizes(explainer, current)
  const budgets = listLiftable(explainer, instance).filter((name) => !sizes.includes(name))
  let all = yield* tryRaising(budgets)
  // If no budget matters, one search shows it. Otherwise the result should name no more bounds than the log needs.
  const singles = budgets.length > 1 && (all?.pairs !== current.pairs || all.explained !== current.explained) ? budgets : []
  const mayNeedSize = failure?.isNeverEnabled === true && explainer.options.hidden.length === 0
  for (const name of [...singles, ...(mayNeedSize ? sizes : [])]) {
    const trial = yield* tryRaising([name])
    if (trial !== null && trial.explained > current.explained) return trial
  }
  for (let previous = current; all !== null; [previous, all] = [all, yield* tryRaising(budgets, all)]) {
    if (all.explained > current.explained) return all
    if (all.pairs <= previous.pairs || !isExhausted(all)) break
  }
  return { ...current, limit }
}

/** Returns the bounds that the user did not set, and that are below their maximum. */
function listLiftable({ options }: Explainer, { model, constants }: Program): string[] {
  return listRaisableBounds(model.constants, constants).filter((name) => !Object.hasOwn(options.constants, name))
}

/** Returns the sizes that the user did not set, and that are below their maximum. */
export function listSizes(explainer: Explainer, explanation: LogExplanation): string[] {
  return listLiftable(explainer, explanation.instance).filter((name) => isSize(explainer, explanation, name))
}

function isExhausted({ limit }: Pick<LogExplanation, 'limit'>): boolean {
  return limit === null || limit === 'hidden'
}

/** A budget of faults adds its actions when it leaves 0, so the comparison starts at 1. */
function isSize(explainer: Explainer, { instance, lifted }: LogExplanation, name: string): boolean {
  const value = Math.max(1, valueOf(instance, name))
  const measure = (at: number): number | null =>
    tryUserCode(() => {
      const raised = explainer.instantiate({ ...lifted, [name]: at })
      // A budget may start at its own value, so only the structure of the initial state counts.
      const initial = JSON.stringify(raised.shape.slots.map((slot) => initialValues(raised, slot)[0])).replace(/\d+/g, '0')
      return initial.length + countElements(raised)
    })
  const larger = measure(value + 1)
  return larger !== null && larger !== measure(value)
}

function findLargestCount({ args, state = {} }: LogEvent): number {
  const numbers = (JSON.stringify([args, Object.values(state)]).match(/\d+/g) ?? []).map(Number)
  return numbers.reduce((largest, one) => (one <= countMax ? Math.max(largest, one) : largest), 0)
}

function valueOf({ constants }: Program, name: string): number {
  return constants[name] as number
}

/** Returns null if the model or the log is rejected. */
function tryUserCode<T>(run: () => T): T | null {
  try {
    return run()
  } catch (error) {
    if (isUserError(error)) return null
    throw error
  }
}
