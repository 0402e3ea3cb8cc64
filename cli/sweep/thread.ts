/** A thread that does what `task-thread.ts` gives it, one task after the other. */
import { Console } from 'node:console'
import { parentPort } from 'node:worker_threads'
import { processIo } from '../io.ts'
import { loadModel } from '../load-model.ts'
import { failureOf, outcomeOf } from './outcome.ts'
import type { WorkerTask } from './task-thread.ts'

// What a user's model prints must not get between the results.
globalThis.console = new Console(process.stderr, process.stderr)

const io = processIo()

async function done(task: WorkerTask): Promise<object> {
  if ('load' in task) return loadModel(task.load, io.cwd).then(() => ({}), failureOf)
  if ('request' in task) return outcomeOf(task, io)
  if ('walks' in task) return (await import('./walks.ts')).walksOf(task, io).catch(failureOf)
  const { judgeAway } = await import('../verify/away.ts')
  return judgeAway(task, io)
}

parentPort?.on('message', async (task: WorkerTask) => parentPort?.postMessage(await done(task)))
