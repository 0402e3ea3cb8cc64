/** Lets a fast-check scheduler choose the steps of a run. */

import { nextTurn } from '../../runtime/real-time.ts'
import type { DelegatingStrategy, StepChoice } from '../scheduler/types.ts'

/**
 * The part of `fc.Scheduler` that `runProgram` uses.
 * @opaque
 */
export interface TaskScheduler {
  schedule(task: Promise<void>, label: string, owner: TaskOwner): Promise<void>
  count(): number
  waitOne(): Promise<void>
}

/** The metadata of a task. */
interface TaskOwner {
  /** The index of the client; -1 for background work. */
  readonly client: number
  /** Whether the operation that created the task has already returned. */
  readonly isDone: boolean
}

export function describeStep({ label }: StepChoice): string {
  return label?.() ?? 'a timer fires'
}

/** Submits each enabled step to `scheduler` as a task, and runs the step whose task it releases. The test's own tasks run in between. */
export function createFastCheckStrategy(scheduler: TaskScheduler): DelegatingStrategy {
  const submitted = new Set<string>()
  let released: string | undefined
  return {
    hasOwnTasks: () => scheduler.count() > 0,
    choose: async (steps) => {
      for (const step of steps.filter(({ id }) => !submitted.has(id))) {
        const { id, call, isDetached } = step
        const label = `${call < 0 ? 'background' : `client ${call}`}: ${describeStep(step)}`
        submitted.add(id)
        void scheduler.schedule(Promise.resolve(), label, { client: call, isDone: isDetached }).then(() => {
          submitted.delete(id)
          released = id
        })
      }
      released = undefined
      await scheduler.waitOne()
      if (released === undefined) await nextTurn()
      // The released task may be the test's own, or that of a timer that is no longer enabled.
      return steps.findIndex(({ id }) => id === released)
    },
  }
}
