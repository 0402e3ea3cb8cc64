/**
 * Refuses the requests of code that outlives its run.
 *
 * A run is *fenced* if its search is aborted while it is under way. Its requests are refused, because another test may then own the data.
 */
import { rawContext } from './context.ts'
import type { Run } from './run.ts'

/** The number of late requests of a run that are answered. Further ones never settle, which stops a loop that retries forever. */
export const maxLateRequests = 100

const refusalCounts = new WeakMap<Run, number>()

/** Returns the answer to a request of the running code if its run is fenced, and otherwise `undefined`. */
export function refuseIfFenced(): Promise<never> | undefined {
  const run = rawContext()?.call.run
  if (!run?.isFenced) return undefined
  return countRefusal(run) ? Promise.reject(createEndedError()) : new Promise(() => {})
}

/** Counts a refused request of a run, and returns whether it is still answered. */
export function countRefusal(run: Run): boolean {
  const count = refusalCounts.get(run) ?? 0
  refusalCounts.set(run, count + 1)
  return count < maxLateRequests
}

export function createEndedError(): Error {
  return new Error('checkRaces has ended this schedule')
}
