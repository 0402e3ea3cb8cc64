/** Shrinks a failing plan: first to few calls and faults, and then to a short time, which keeps its diagram short. A steered run only loses steps. */
import { sortBy } from '../../core/collections.ts'
import { removalCandidates } from '../../core/shrink.ts'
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
      // The limits on slack were measured for the steps as they were.
      const run = await runPlan({ ...plan, seed: plan.seed + i, slackLimitsMs: undefined, ...change })
      events += run.simulator.eventCount
      if (run.simulator.violation?.property !== violation?.property || run.simulator.violation?.finding !== violation?.finding) continue
      best = run
      return true
    }
    return false
  }

  if (failing.simulator.schedule !== undefined) {
    const remove = (indexes: readonly number[]): Promise<boolean> => attemptChange({ schedule: removeSteps(currentSchedule(), indexes) }, 1)
    // Most steps depend on the previous ones, so removing ranges rarely succeeds. The last step is the one that fails.
    for (let index = 0; index < currentSchedule().length; ) {
      const chain = listConsequences(currentSchedule(), index)
      if (chain.includes(currentSchedule().length - 1) || !(await remove(chain))) index++
    }
    // Without the step that sent its message, a delivery takes another one.
    for (let index = currentSchedule().length - 2; index >= 0; index = Math.min(index, currentSchedule().length - 1) - 1)
      await remove([index])
    return best
  }
  for (const seeds of seedsByPass) {
    const effective = listEffectiveSteps(best.simulator)
    await attempt(
      effective.filter((step) => !('isFinal' in step)),
      1,
    )
    if (seeds === 1 && effective.some((step) => 'isFinal' in step))
      for (const call of best.simulator.plan.finalCalls ?? [])
        await attemptChange({ finalCalls: best.simulator.plan.finalCalls?.filter((other) => other !== call) }, 1)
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

/** Returns the index of a step, and those of all deliveries that follow from its messages. */
function listConsequences(schedule: readonly SteeredStep[], first: number): number[] {
  const chain = [first]
  for (const [index, step] of schedule.entries()) if ('sentIn' in step && chain.includes(step.sentIn - 1)) chain.push(index)
  return chain
}

/** Removes steps from a schedule, and renumbers those to which later ones refer. */
function removeSteps(schedule: readonly SteeredStep[], indexes: readonly number[]): SteeredStep[] {
  const renumber = (number: number): number =>
    indexes.includes(number - 1) ? -1 : number - indexes.filter((index) => index < number).length
  return schedule
    .filter((_, index) => !indexes.includes(index))
    .map((step) => ('sentIn' in step ? { ...step, sentIn: renumber(step.sentIn) } : step))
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
