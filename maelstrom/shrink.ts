/**
 * Makes a schedule small: leaves steps out as long as the same kind of thing goes wrong. First what comes after it, then operations, since
 * what they cause goes with them, then messages, and the passing of time last.
 */
import { runsToLeaveOut } from '../core/shrink.ts'
import type { TakenStep } from './schedule.ts'

export interface ShrinkOptions {
  /** Runs at most. */
  readonly runsMax: number
  /** Asked before each run. */
  readonly mayGoOn: () => boolean
}

export interface ShrunkSchedule<R> {
  readonly found: R
  readonly runs: number
  /** No step of it can be left out. */
  readonly isMinimal: boolean
}

/**
 * @param found what went wrong
 * @param attempt runs some of the steps; what went wrong if it is of the same kind, with the steps that were possible
 */
export async function shrink<R extends { readonly taken: readonly TakenStep[] }>(
  found: R,
  attempt: (steps: readonly TakenStep[]) => Promise<R | null>,
  options: ShrinkOptions,
): Promise<ShrunkSchedule<R>> {
  let best = found
  let runs = 0
  const mayGoOn = (): boolean => runs < options.runsMax && options.mayGoOn()
  const tried = new Set<string>()
  const tries = async (steps: readonly TakenStep[]): Promise<boolean> => {
    if (steps.length >= best.taken.length) return false
    // One pass after another comes to the same steps.
    const key = JSON.stringify(steps)
    if (tried.has(key)) return false
    tried.add(key)
    runs++
    const smaller = await attempt(steps)
    if (smaller === null || smaller.taken.length >= best.taken.length) return false
    best = smaller
    return true
  }
  for (let [from, to] = [0, best.taken.length]; from + 1 < to && mayGoOn(); ) {
    const half = Math.floor((from + to) / 2)
    if (await tries(best.taken.slice(0, half))) to = Math.min(half, best.taken.length)
    else from = half
  }
  for (const { unitOf, without } of passes) {
    const units = (): readonly (readonly number[])[] => unitsOf(best.taken, unitOf)
    const candidates = runsToLeaveOut(units().length)
    for (let run = candidates.next(); !run.done; run = candidates.next(units().length)) {
      if (!mayGoOn()) return { found: best, runs, isMinimal: false }
      await tries(without(best.taken, new Set(units().slice(run.value.from, run.value.to).flat())))
    }
  }
  // A last run that was cut short says nothing.
  return { found: best, runs, isMinimal: options.mayGoOn() }
}

/** What is left out together: the steps of one number; null stays. */
type UnitOf = (taken: TakenStep, at: number, steps: readonly TakenStep[]) => number | null

interface Pass {
  readonly unitOf: UnitOf
  readonly without: (steps: readonly TakenStep[], left: ReadonlySet<number>) => readonly TakenStep[]
}

/** Operations, with all that they cause. */
const operations: Pass = { unitOf: ({ cause }, _, steps) => (steps[cause]?.step.do === 'invoke' ? cause : null), without: leftOut }
/** What nodes do because time has passed. */
const reactions: Pass = { unitOf: ({ step, cause }) => (step.do === 'advance' || step.do === 'invoke' ? null : cause), without: leftOut }
const messages: Pass = { unitOf: ({ step }, at) => (step.do === 'advance' ? null : at), without: leftOut }
const timing: Pass = { unitOf: ({ step }, at) => (step.do === 'advance' ? at : null), without: postponed }
const single: Pass = { unitOf: (_, at) => at, without: leftOut }

/** Operations again and again: they can go when what they had to do with has gone, and each takes many steps with it. */
const passes: readonly Pass[] = [operations, reactions, timing, operations, messages, operations, timing, single]

function leftOut(steps: readonly TakenStep[], left: ReadonlySet<number>): readonly TakenStep[] {
  return steps.filter((_, i) => !left.has(i))
}

/** Time passes later, where more of it does: what comes after that happens at the same time as before. */
function postponed(steps: readonly TakenStep[], left: ReadonlySet<number>): readonly TakenStep[] {
  let owed = 0
  return steps.flatMap((taken, i) => {
    const { step } = taken
    if (step.do !== 'advance') return [taken]
    owed += step.ms
    if (left.has(i)) return []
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
