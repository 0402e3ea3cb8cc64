/**
 * Shrinks a failing schedule by removing steps for as long as the same kind of failure occurs. It first truncates the schedule by binary
 * search. It then runs several passes that remove operations (with all the steps that they cause), messages and time advances.
 */
import { removalCandidates } from '../core/shrink.ts'
import type { TakenStep } from './schedule.ts'

export interface ShrinkOptions {
  /** The maximum number of runs. */
  readonly maxRuns: number
  /** Called before each run. Shrinking stops if it returns false. */
  readonly canContinue: () => boolean
}

export interface ShrunkSchedule<R> {
  readonly found: R
  readonly runs: number
  /** Whether all passes finished, the last of which tries to remove each single step. */
  readonly isMinimal: boolean
}

/**
 * Returns the smallest failing run that it finds.
 * @param found the original failing run
 * @param attempt runs a candidate schedule, and returns the run if it fails in the same way, otherwise null
 */
export async function shrink<R extends { readonly taken: readonly TakenStep[] }>(
  found: R,
  attempt: (steps: readonly TakenStep[]) => Promise<R | null>,
  options: ShrinkOptions,
): Promise<ShrunkSchedule<R>> {
  let best = found
  let runs = 0
  const hasBudget = (): boolean => runs < options.maxRuns && options.canContinue()
  const tried = new Set<string>()
  const tryCandidate = async (steps: readonly TakenStep[]): Promise<boolean> => {
    if (steps.length >= best.taken.length) return false
    // Different passes often produce the same candidate.
    const key = JSON.stringify(steps)
    if (tried.has(key)) return false
    tried.add(key)
    runs++
    const smaller = await attempt(steps)
    if (smaller === null || smaller.taken.length >= best.taken.length) return false
    best = smaller
    return true
  }
  for (let [from, to] = [0, best.taken.length]; from + 1 < to && hasBudget(); ) {
    const half = Math.floor((from + to) / 2)
    if (await tryCandidate(best.taken.slice(0, half))) to = Math.min(half, best.taken.length)
    else from = half
  }
  for (const { unitOf, without } of passes) {
    const units = (): readonly (readonly number[])[] => unitsOf(best.taken, unitOf)
    const candidates = removalCandidates(units().length)
    for (let run = candidates.next(); !run.done; run = candidates.next(units().length)) {
      if (!hasBudget()) return { found: best, runs, isMinimal: false }
      await tryCandidate(without(best.taken, new Set(units().slice(run.value.from, run.value.to).flat())))
    }
  }
  // If the last run was interrupted, it does not prove minimality.
  return { found: best, runs, isMinimal: options.canContinue() }
}

/** Assigns a step to a unit, whose steps are removed together. A step with the unit null is never removed. */
type UnitOf = (taken: TakenStep, at: number, steps: readonly TakenStep[]) => number | null

interface Pass {
  readonly unitOf: UnitOf
  readonly without: (steps: readonly TakenStep[], removed: ReadonlySet<number>) => readonly TakenStep[]
}

/** Removes an invocation with all the steps that it causes. */
const operations: Pass = { unitOf: ({ cause }, _, steps) => (steps[cause]?.step.do === 'invoke' ? cause : null), without: removeSteps }
/** Removes all message steps that share a cause, such as those triggered by one time advance. */
const reactions: Pass = {
  unitOf: ({ step, cause }) => (step.do === 'advance' || step.do === 'invoke' ? null : cause),
  without: removeSteps,
}
const messages: Pass = { unitOf: ({ step }, at) => (step.do === 'advance' ? null : at), without: removeSteps }
const timing: Pass = { unitOf: ({ step }, at) => (step.do === 'advance' ? at : null), without: postponeAdvances }
const single: Pass = { unitOf: (_, at) => at, without: removeSteps }

/**
 * The shrinking passes, in order. The operations pass is repeated, because other removals make operations unnecessary and each one takes
 * many steps with it.
 */
const passes: readonly Pass[] = [operations, reactions, timing, operations, messages, operations, timing, single]

function removeSteps(steps: readonly TakenStep[], removed: ReadonlySet<number>): readonly TakenStep[] {
  return steps.filter((_, i) => !removed.has(i))
}

/** Removes time advances and adds their duration to the next remaining one, so that the steps after that keep their times. */
function postponeAdvances(steps: readonly TakenStep[], removed: ReadonlySet<number>): readonly TakenStep[] {
  let owed = 0
  return steps.flatMap((taken, i) => {
    const { step } = taken
    if (step.do !== 'advance') return [taken]
    owed += step.ms
    if (removed.has(i)) return []
    const ms = owed
    owed = 0
    return [{ ...taken, step: { do: 'advance', ms } }]
  })
}

function unitsOf(steps: readonly TakenStep[], unitOf: UnitOf): readonly (readonly number[])[] {
  const units = new Map<number, number[]>()
  for (const [at, taken] of steps.entries()) {
    const unit = unitOf(taken, at, steps)
    if (unit !== null) units.set(unit, [...(units.get(unit) ?? []), at])
  }
  return [...units.values()]
}
