/**
 * Delay-bounded search (Emmi, Qadeer & Rakamaric, Delay-bounded scheduling, POPL 2011). The default scheduler is round-robin, and a delay
 * skips the step that it would run next. Interleavings are tried in order of their number of delays, because most bugs need few.
 */
import { sortBy } from '../../core/collections.ts'
import type { SchedulingStrategy, StepChoice } from '../scheduler/types.ts'

/** Returns the index of the next step among `candidates` steps in round-robin order, which is also the number of delays. */
export type Choose = (candidates: number) => number

/**
 * Runs `attempt` under one interleaving after another, and returns its first result that is not null, or null if there is none.
 * @param attempt must be deterministic: the same choices must produce the same run
 * @param maxRuns the maximum number of attempts
 * @param isBudgetSpent ends the search early; called before each attempt
 */
export async function byDelays<R>(
  attempt: (choose: Choose) => Promise<R | null>,
  maxRuns: number,
  isBudgetSpent: () => boolean = () => false,
): Promise<R | null> {
  // The untried interleavings by number of delays. Each is a prefix of choices, after which every choice is 0.
  const queues: (readonly number[])[][] = [[[]]]
  let runs = 0
  for (let delays = 0; delays < queues.length; delays++) {
    for (const prefix of queues[delays] ?? []) {
      if (isBudgetSpent() || runs++ === maxRuns) return null
      const candidateCounts: number[] = []
      const result = await attempt((candidates) => {
        candidateCounts.push(candidates)
        return prefix[candidateCounts.length - 1] ?? 0
      })
      if (result !== null) return result
      // Delays are added only after the prefix, so each interleaving is generated once.
      for (let at = prefix.length; at < candidateCounts.length; at++)
        for (let skip = 1; skip < (candidateCounts[at] ?? 1); skip++) {
          while (queues.length <= delays + skip) queues.push([])
          const queue = queues[delays + skip] ?? []
          // An interleaving beyond the remaining budget would never run.
          if (queue.length < maxRuns - runs) queue.push([...prefix, ...new Array<number>(at - prefix.length).fill(0), skip])
        }
    }
    queues[delays] = []
  }
  return null
}

/** Offers `choose` the steps of the client that ran last, then those of the following clients, then background work, then the timer. */
export function createRoundRobinStrategy(choose: Choose): SchedulingStrategy {
  let lastClient = 0
  const rank = ({ kind, call, isDetached }: StepChoice): number =>
    kind === 'timer' ? 4 : (isDetached ? 2 : 0) + (call < lastClient ? 1 : 0)
  return {
    choose: (steps) => {
      const byClient = sortBy(steps, ({ call }) => call)
      const next = sortBy(byClient, rank)[Math.min(choose(steps.length), steps.length - 1)] as StepChoice
      if (!next.isDetached) lastClient = next.call
      return steps.indexOf(next)
    },
  }
}
