/** Saves the faults of a schedule for the messages that nodes send from long timers, after the clients have finished. */
import type { Random } from '../core/random.ts'
import { createScheduler, type ScheduleSearchOptions } from './explorer.ts'
import { createFaultSource } from './faults.ts'
import { type DeliveryScheduler, deliveryStep, type FaultSource } from './schedule.ts'

/** The time to wait for the nodes' timers after the clients have finished. Many nodes gossip only every 5 s. */
const waitMs = 6000
const advanceMs = 500
/** The most steps to take while waiting for the nodes' timers, in case the nodes never stop sending. */
const maxSteps = 1000

/** Like `createScheduler`, but if the nodes may have timers, the faults come only after the calls. */
export function createLateScheduler(options: ScheduleSearchOptions, random: Random): DeliveryScheduler {
  let scheduler: DeliveryScheduler | undefined
  const faultless = { ...options, drops: 0, duplicates: 0, partitions: 0 }
  return {
    next: (view) => {
      scheduler ??=
        view.timer === null
          ? createScheduler(options, random)
          : appendLateFaults(createScheduler(faultless, random), createFaultSource(options, random), random)
      return scheduler.next(view)
    },
  }
}

/**
 * Follows `faultless` to its end, and then lets time pass. A fault strikes only the first message of each type, so that frequent
 * heartbeats do not use up the budget.
 */
function appendLateFaults(faultless: DeliveryScheduler, faults: FaultSource, random: Random): DeliveryScheduler {
  const struckTypes = new Set<unknown>()
  let endMs: number | undefined
  let steps = 0
  return {
    next: (view) => {
      const step = endMs === undefined ? faultless.next(view) : null
      if (step !== null) return step
      endMs ??= view.nowMs + waitMs
      const [sent] = view.pool
      if (view.nowMs >= endMs || steps++ >= maxSteps || !faults.hasMore(view)) return null
      if (sent === undefined) return view.timer === null ? null : { do: 'advance', ms: advanceMs }
      const fault = struckTypes.has(sent.body.type) ? null : faults.inject({ ...view, pool: [sent] })
      struckTypes.add(sent.body.type)
      return fault ?? deliveryStep(sent, view, random)
    },
  }
}
