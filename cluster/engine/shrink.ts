/** Shrinks a failing plan: first to few calls and faults, and then to a short time, which keeps its diagram short. A steered run only loses steps. */
import { sortBy } from '../../core/collections.ts'
import { type RemovalRange, removalCandidates } from '../../core/shrink.ts'
import type { CallOrFault, ClusterPlan, SteeredStep } from './plan.ts'
import type { ClusterSimulator } from './simulator.ts'

interface PlanRun {
  readonly simulator: ClusterSimulator
}

/** Removing a step shifts the timing of later ones, so each pass gives a candidate this many seeds with which to fail. */
const seedsByPass = [1, 1, 8, 24]

/**
 * Returns the smallest run found that violates the same property.
 * @param mayContinue receives the number of events simulated so far
 */
export async function shrinkPlan<Run extends PlanRun>(
  failing: Run,
  runPlan: (plan: ClusterPlan) => Promise<Run>,
  mayContinue: (events: number) => boolean,
): Promise<Run> {
  let best = failing
  let events = 0
  const currentSteps = (): readonly CallOrFault[] => best.simulator.plan.steps
  const currentSchedule = (): readonly SteeredStep[] => best.simulator.schedule ?? []
  const attempt = async (steps: readonly CallOrFault[] | null, seeds: number): Promise<boolean> =>
    steps !== null && attemptChange({ steps }, seeds)

  async function attemptChange(change: Partial<ClusterPlan>, seeds: number): Promise<boolean> {
    const { plan, violation } = best.simulator
    for (let i = 0; i < seeds && mayContinue(events); i++) {
      const run = await runPlan({ ...plan, seed: plan.seed + i, ...change })
      events += run.simulator.eventCount
      if (run.simulator.violation?.property !== violation?.property) continue
      best = run
      return true
    }
    return false
  }

  if (failing.simulator.schedule !== undefined) {
    const ranges = removalCandidates(currentSchedule().length)
    for (let range = ranges.next(); !range.done; range = ranges.next(currentSchedule().length))
      await attemptChange({ schedule: removeSteps(currentSchedule(), range.value) }, 1)
    return best
  }
  for (const seeds of seedsByPass) {
    await attempt(listEffectiveSteps(best.simulator), 1)
    const ranges = removalCandidates(currentSteps().length)
    for (let range = ranges.next(); !range.done; range = ranges.next(currentSteps().length))
      await attempt(currentSteps().toSpliced(range.value.from, range.value.to - range.value.from), seeds)
    for (const index of currentSteps().keys())
      for (const simplify of [announceCrash, halveGap, halveDuration]) while (await attempt(simplify(currentSteps(), index), seeds));
  }
  return best
}

export function listEffectiveSteps({ effectiveSteps }: ClusterSimulator): CallOrFault[] {
  return sortBy([...effectiveSteps], ({ atMs }) => atMs)
}

/** Removes a range of a schedule, and renumbers the steps to which later ones refer. */
function removeSteps(schedule: readonly SteeredStep[], { from, to }: RemovalRange): SteeredStep[] {
  const renumber = (number: number): number => (number <= from ? number : number > to ? number - (to - from) : -1)
  return schedule.toSpliced(from, to - from).map((step) => ('sentIn' in step ? { ...step, sentIn: renumber(step.sentIn) } : step))
}

function announceCrash(steps: readonly CallOrFault[], index: number): CallOrFault[] | null {
  const step = steps[index] as CallOrFault
  return step.kind === 'crash' && step.isSilent ? steps.with(index, { ...step, isSilent: undefined }) : null
}

/** Halves the time before a step, and moves the later steps with it. Returns `null` if it is short already. */
function halveGap(steps: readonly CallOrFault[], index: number): CallOrFault[] | null {
  const shiftMs = Math.floor(((steps[index] as CallOrFault).atMs - (steps[index - 1]?.atMs ?? 0)) / 2)
  return shiftMs < 10 ? null : steps.map((step, i) => (i < index ? step : { ...step, atMs: step.atMs - shiftMs }))
}

function halveDuration(steps: readonly CallOrFault[], index: number): CallOrFault[] | null {
  const step = steps[index] as CallOrFault
  return step.kind === 'call' || step.durationMs < 20 ? null : steps.with(index, { ...step, durationMs: Math.ceil(step.durationMs / 2) })
}
