/** The strategies that sample likely schedules. Unlike the systematic search, they do not need runs to repeat. */
import { seeded } from '../../core/random.ts'
import type { SchedulingStrategy, StepChoice } from '../scheduler/types.ts'

/**
 * Chooses the step that has waited longest, and a timer only if nothing else can run. The calls then advance in lockstep, as they tend to
 * in real traffic.
 */
export function chooseOldest(steps: readonly StepChoice[]): number {
  const ages = steps.map(({ kind, causes: [creator = -1] }) => (kind === 'timer' ? Number.POSITIVE_INFINITY : creator))
  return ages.indexOf(Math.min(...ages))
}

/**
 * Creates a strategy that chooses steps at random. The seed also selects how often the strategy preempts a call, because races need
 * different numbers of preemptions.
 */
export function createRandomStrategy(seed: number): SchedulingStrategy {
  const random = seeded(seed)
  const stepsPerDraw = 2 ** (seed % 4)
  return { choose: (steps) => (random(stepsPerDraw) === 0 ? random(steps.length) : 0) }
}

/** Returns a strategy that chooses steps with `choose`, and leaves all other choices to `strategy`. */
export function replaceChoose(strategy: SchedulingStrategy, choose: SchedulingStrategy['choose']): SchedulingStrategy {
  return {
    choose,
    decide: strategy.decide?.bind(strategy),
    chooseOffset: strategy.chooseOffset?.bind(strategy),
    onTick: strategy.onTick?.bind(strategy),
  }
}

/** The number of steps after which a pair of calls is assumed to poll for another call. */
const maxPairSteps = 500

/** Lets a strategy interleave two calls and the background. The other calls run one after another once those two cannot continue. */
export function restrictToPair(strategy: SchedulingStrategy, pair: readonly number[]): SchedulingStrategy {
  let isPairDone = false
  let pairSteps = 0
  return {
    choose: (steps, isTimerNear) => {
      const own = steps.filter(({ call }) => call < 0 || pair.includes(call))
      isPairDone ||= ++pairSteps > maxPairSteps || own.every(({ call, kind }) => call < 0 && kind === 'timer')
      return isPairDone ? 0 : steps.indexOf(own[strategy.choose(own, isTimerNear)] as StepChoice)
    },
    decide: (question) => !isPairDone && strategy.decide?.(question) === true,
  }
}
