/** Converts operations to the input of `findOrder`: one thread per session, and one per indeterminate operation. */
import { getOrMake } from '../../core/get-or-make.ts'
import type { Operation } from '../spec.ts'
import type { Task, TaskSequence } from './order-search.ts'
import { keyName } from './problem.ts'

export interface ThreadedTasks {
  readonly tasks: readonly Task[]
  readonly threads: readonly TaskSequence[]
  readonly keys: number
}

/**
 * Builds the tasks and threads. An indeterminate operation is optional, follows the earlier operations of its process, and precedes none.
 * @param project returns the form of an operation to check, or `null` to omit it
 * @param sourceOf returns the write that an operation read from, or a sentinel of `Task.source`
 */
export function buildSessionThreads(
  operations: readonly Operation[],
  project: (operation: Operation) => Operation | null,
  sourceOf: (operation: Operation) => Operation | -1 | -2 = () => -2,
): ThreadedTasks {
  const keys = new Map<string, number>()
  const sessions = new Map<number | string, number>()
  const threads: { tasks: number[]; after?: { thread: number; count: number } }[] = []
  const numbers = new Map<Operation, number>()
  const included: { recorded: Operation; operation: Operation; key: number }[] = []
  for (const recorded of operations) {
    const operation = project(recorded)
    if (operation === null) continue
    const key = getOrMake(keys, keyName(recorded), () => keys.size)
    numbers.set(recorded, included.push({ recorded, operation, key }) - 1)
    const task = included.length - 1
    const session = getOrMake(sessions, recorded.process, () => threads.push({ tasks: [] }) - 1)
    const thread = threads[session] as { tasks: number[] }
    if (recorded.completion === 'info') threads.push({ tasks: [task], after: { thread: session, count: thread.tasks.length } })
    else thread.tasks.push(task)
  }
  const tasks = included.map(({ recorded, operation, key }): Task => {
    const optional = recorded.completion === 'info'
    const source = optional ? -2 : sourceOf(recorded)
    return { recorded, operation, key, optional, source: typeof source === 'number' ? source : (numbers.get(source) ?? -2) }
  })
  return { tasks, threads, keys: keys.size }
}
