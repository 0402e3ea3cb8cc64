/**
 * The search of `checkRaces`, `defineSystem` and the fast-check properties. It divides a budget among its parts, and states what they have
 * left out.
 *
 * The parts with partial-order reduction come first, because they reach different outcomes soonest and can be exhaustive. By default they
 * stop once the search is evidently large. A reduced search that stops early has not covered any number of preemptions, since it may have
 * replaced a schedule with a costlier equivalent. So a last part, without reduction, tries every schedule with a single preemption.
 *
 * As soon as the search proves not to be small, it pauses for the likely schedules of samples.ts, and for a search of each pair
 * of calls. Races with several preemptions would otherwise come last. Every search ends with the starts within a tick, which no systematic
 * part has.
 */

import { formatCount, plural } from '../../core/text/quantities.ts'
import { describeUntriedStarts } from '../scheduler/microtasks.ts'
import type { SchedulingStrategy, StepChoice } from '../scheduler/types.ts'
import { type SamplePlan, Sampler } from './samples.ts'
import { type ScheduleSearchResult, scheduleCosts, searchSchedules } from './search.ts'
import { searchServerOrders } from './server-orders.ts'
import { SearchSizeEstimate } from './size-estimate.ts'
import { restrictToPair } from './strategies.ts'

/** The calls to search, and the limits of the search. */
export interface SearchPlan extends SamplePlan {
  /** The budget of the systematic parts. */
  readonly maxSchedules: number
  /** The number of known schedules above which the likely ones run first; `smallSearchSchedules` by default. */
  readonly smallSchedules?: number
  /** Whether the search may leave out schedules with several preemptions before its budget is spent. */
  readonly isBounded: boolean
  /** Whether to leave out `Sampler.runGuesses`. A check of many small programs gains more from further programs. */
  readonly skipsGuesses?: boolean
}

/** The result of one part of a search. */
interface SearchPart extends ScheduleSearchResult<null> {
  /** Whether the part has run all of its schedules up to `singleSwitchCost`. */
  readonly hasRunCheapest: boolean
}

/** The parts of a search that have run. */
export interface SearchParts {
  /** The part that varies only the order of operations at the servers, and delivers each reply at once. */
  ordered?: SearchPart
  /** All schedules, with late replies. */
  all?: SearchPart
  /** The schedules with at most one preemption or late reply. */
  singleSwitches?: SearchPart
  /** The kinds of events that a schedule could have had beside its steps, as noun phrases such as `a fault`. */
  readonly events: Set<string>
  /** The number of runs that did not repeat their prefix. */
  diverged: number
  /** Whether a start remains untried in a tick that wakes another call. */
  hasUntriedWakeUps?: boolean
  /** Whether `all` counts as incomplete only because the runtime cannot measure ticks, and the budget has not covered every guess. */
  hasUntriedGuesses?: boolean
}

/** The highest cost of one context switch within a call. A preemption together with an expiry or a fault costs the same. */
const singleSwitchCost = scheduleCosts.lateReply
/** The size of a small search. With servers, a bounded search goes beyond `singleSwitchCost` only while it may still be that small. */
const smallSearchSchedules = 200
/** The budget that the searches of all pairs of calls share. */
const maxPairSchedules = 1000
/** The least budget with which the search of a pair gets beyond its serial orders. */
const minPairSchedules = 4
/** The number of readings of the date, each a millisecond of real time, after which a search without servers is no longer cheap. */
const maxCheapTicks = 2000

/** Runs the systematic parts of a search and its samples. */
export async function runSearchParts(plan: SearchPlan): Promise<SearchParts> {
  const sampler = new Sampler(plan)
  let likely: Promise<void> | undefined
  const runLikely = (): Promise<void> => (likely ??= sampler.runLikely().then(() => searchPairs(plan, sampler.listPairs())))
  const attempt: SearchPlan['attempt'] = (strategy) => plan.attempt(sampler.watch(strategy), false)
  const parts = await runSystematicParts({ ...plan, attempt }, { isPair: false, onLarge: runLikely })
  if (!parts.all?.isExhausted) await runLikely()
  if (parts.diverged > 0) await sampler.runAfterDivergence()
  await sampler.runSameTickStarts(plan.maxSchedules)
  if (!plan.skipsGuesses) await sampler.runGuesses(plan.maxSchedules)
  if (parts.all?.isExhausted && sampler.hasUntriedGuesses)
    return { ...parts, all: { ...parts.all, isExhausted: false }, hasUntriedGuesses: true }
  return { ...parts, hasUntriedWakeUps: sampler.hasUntriedWakeUps }
}

/** Searches each pair of calls as far as if it were alone, so that a further call does not hide a race between two. */
async function searchPairs(plan: SearchPlan, pairs: readonly (readonly number[])[]): Promise<void> {
  let budget = Math.min(maxPairSchedules, plan.maxSamples)
  for (const [index, pair] of pairs.entries()) {
    const maxSchedules = Math.floor(budget / (pairs.length - index))
    if (maxSchedules < minPairSchedules) return
    const attempt: SearchPlan['attempt'] = (strategy) => {
      budget--
      return plan.attempt(restrictToPair(strategy, pair), true)
    }
    await runSystematicParts({ ...plan, attempt, maxSchedules, isBounded: true }, { isPair: true })
  }
}

/** The place of a systematic search within the whole. */
interface SearchRole {
  /** Whether it is the search of a pair, which leaves the single switches to that of all calls. */
  readonly isPair: boolean
  /** Called between two schedules once the search is known not to be small. */
  readonly onLarge?: () => Promise<void>
}

/** Runs the systematic parts, each in the order of the costs of its schedules. */
async function runSystematicParts(plan: SearchPlan, { isPair, onLarge }: SearchRole): Promise<SearchParts> {
  const { maxSchedules, smallSchedules = smallSearchSchedules, isBounded, usesServers, areCallsSeparate } = plan
  const size = new SearchSizeEstimate(smallSearchSchedules)
  const spent = { schedules: 0, ticks: 0 }
  const parts: SearchParts = { diverged: 0, events: new Set() }
  const isOver = (): boolean => spent.schedules >= maxSchedules || plan.isOver()
  let isSmall = true
  let isDiscarded = false
  const shouldRepeat = (): boolean => isDiscarded

  async function attempt(strategy: SchedulingStrategy): Promise<null> {
    const trace: StepChoice[] = []
    const watched: SchedulingStrategy = {
      choose: (steps, isTimerNear) => {
        const choice = strategy.choose(steps, isTimerNear)
        trace.push(steps[choice] as StepChoice)
        return choice
      },
      decide: (question) => {
        parts.events.add(question.kind === 'fault' ? 'a fault' : question.kind === 'poll' ? 'an early poll' : "a key's expiry")
        return strategy.decide?.(question) ?? false
      },
    }
    const run = await plan.attempt(watched, isPair)
    isDiscarded = run === null
    if (run === null) return null
    if (isBounded && usesServers) size.add(trace)
    spent.schedules++
    spent.ticks += run.ticks
    if (!isSmall) await onLarge?.()
    return null
  }

  async function runReduced(search: typeof searchSchedules, budget: number, isLarge: (known: number) => boolean): Promise<SearchPart> {
    let hasRunCheapest = false
    const shouldStop = (cost: number, known: number): boolean => {
      isSmall &&= known <= smallSchedules
      hasRunCheapest ||= cost > singleSwitchCost
      // The last part repeats the cheapest schedules, except for their expiries and faults.
      const isRepeatedLater = parts.events.size === 0 && (isPair || !parts.ordered?.isExhausted)
      return isOver() || (isBounded && (cost > singleSwitchCost || isRepeatedLater) && isLarge(known))
    }
    const result = await search(attempt, { isReduced: true, maxSchedules: budget, shouldStop, shouldRepeat })
    parts.diverged += result.diverged
    return { ...result, hasRunCheapest }
  }

  function isTooLarge(known: number): boolean {
    if (usesServers) return Math.max(known, size.schedules) > smallSearchSchedules
    if (spent.ticks > maxCheapTicks) return spent.schedules >= smallSearchSchedules
    // Functions of this process are so quick that most of the budget is affordable.
    return known > maxSchedules && spent.schedules >= maxSchedules / 2
  }

  const maxOrders = usesServers && !areCallsSeparate ? maxSchedules - Math.min(smallSearchSchedules, Math.ceil(maxSchedules / 2)) : 0
  if (maxOrders > 0 && !isOver()) parts.ordered = await runReduced(searchServerOrders, maxOrders, (known) => known > smallSearchSchedules)
  const hasTooManyOrders = isBounded && parts.ordered?.isExhausted === false
  if (!isOver() && !hasTooManyOrders) parts.all = await runReduced(searchSchedules, maxSchedules, isTooLarge)
  if (isOver() || isPair || !isBounded || parts.ordered?.isExhausted || parts.all?.isExhausted) return parts

  const result = await searchSingleSwitches(attempt, { maxSchedules, shouldStop: isOver, shouldRepeat })
  return { ...parts, diverged: parts.diverged + result.diverged, singleSwitches: { ...result, hasRunCheapest: result.isExhausted } }
}

/** Runs every schedule with at most one preemption or late reply, without reduction. */
export function searchSingleSwitches(
  attempt: (strategy: SchedulingStrategy) => Promise<null>,
  limits: { readonly maxSchedules: number; readonly shouldStop: () => boolean; readonly shouldRepeat?: () => boolean },
): Promise<ScheduleSearchResult<null>> {
  const settings = { ...limits, isReduced: false, maxCost: singleSwitchCost }
  // Expiries and faults would multiply these schedules, and the reduced part has tried them.
  return searchSchedules((strategy) => attempt({ choose: strategy.choose.bind(strategy) }), settings)
}

/**
 * Returns a sentence about the schedules that an incomplete search has left out, and whether a search normally leaves them out.
 * @param limit the option that would let the search go on
 */
export function describeRemainder(
  { ordered, all, singleSwitches, events, hasUntriedGuesses }: SearchParts,
  schedules: number,
  limit: 'schedules' | 'timeMs',
): { readonly sentence: string; readonly isNormal: boolean } {
  if (hasUntriedGuesses) return { sentence: describeUntriedStarts(), isNormal: false }
  if (ordered?.isExhausted)
    return {
      sentence: `Some late replies remain; if the calls share memory, raise ${limit} to cover the rest. The search covered every order at the servers in ${plural(ordered.schedules, 'schedule')}, and tried late replies in ${formatCount(schedules - ordered.schedules)} more.`,
      isNormal: all?.hasRunCheapest === true && limit === 'schedules',
    }
  if (singleSwitches?.hasRunCheapest && (events.size === 0 || (ordered ?? all)?.hasRunCheapest))
    return {
      sentence: `Schedules with 2 or more context switches remain${events.size === 0 ? '' : `, and some with a switch and ${[...events].sort().join(' or ')}`}; set schedules: 1000 or more to search on.`,
      isNormal: true,
    }
  return { sentence: `The search stopped after ${plural(schedules, 'schedule')}; raise ${limit} to cover the rest.`, isNormal: false }
}
