/** Chooses steps at random. Unlike the systematic search, it does not need runs to repeat. */
import { seeded } from '../../core/random.ts'
import type { SchedulingStrategy } from '../scheduler/types.ts'

/**
 * Creates a strategy that chooses steps at random. The seed also selects how often the strategy preempts a call, because races need
 * different numbers of preemptions.
 */
export function createRandomStrategy(seed: number): SchedulingStrategy {
  const random = seeded(seed)
  const stepsPerDraw = 2 ** (seed % 4)
  return { choose: (steps) => (random(stepsPerDraw) === 0 ? random(steps.length) : 0) }
}
