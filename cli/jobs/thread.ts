/** The entry point of the threads and processes of `task-thread.ts`. It runs one task at a time. */
import { Console } from 'node:console'
import { parentPort } from 'node:worker_threads'
import { inlineLess } from '../../core/inlining.ts'
import { processIo } from '../io.ts'
import { loadModel } from '../loading/load-model.ts'
import { Heartbeat } from './heartbeat.ts'
import { runCheckTask, toFailure } from './outcome.ts'
import type { Failed } from './queue.ts'
import type { WorkerTask } from './task-thread.ts'

// A model's own output must not mix with the results on stdout.
globalThis.console = new Console(process.stderr, process.stderr)

const io = processIo()
const send = process.send?.bind(process)
const heartbeat = new Heartbeat((message) => send?.(message))

function loadFailureOf(error: unknown): Failed {
  const failure = toFailure(error)
  return 'refused' in failure ? { failed: failure.refused } : failure
}

async function runTask(task: WorkerTask): Promise<object> {
  if ('load' in task) return loadModel(task.load, io.cwd).then(() => ({}), toFailure)
  if ('source' in task) return (await import('./worker-source.ts')).loadSource(task.source, io.cwd).catch(loadFailureOf)
  if ('request' in task) return runCheckTask(task, io)
  if ('campaign' in task) return (await import('../campaign/run-job.ts')).runCampaignTask(task, io.cwd, heartbeat).catch(loadFailureOf)
  if ('walks' in task) return (await import('./parallel-walks.ts')).runWalkTask(task, io).catch(toFailure)
  if ('order' in task) return (await import('./walk-thread.ts')).runOrderTask(task, io).catch(toFailure)
  if ('orders' in task) return (await import('./expansion-threads.ts')).serveExpansionOrders(task, io).catch(toFailure)
  const { runHistoryJob } = await import('../commands/verify/remote-job.ts')
  return runHistoryJob(task, io)
}

if (parentPort !== null) parentPort.on('message', async (task: WorkerTask) => parentPort?.postMessage(await runTask(task)))
else {
  // The user's code must not reach the parent, which would take a message such as 'ready' for a result.
  delete process.send
  // Ctrl-C reaches the whole process group, but only the parent decides when this process ends.
  io.onInterrupt(() => {})
  process.on('disconnect', () => process.exit())
  process.on('message', async (task: WorkerTask) => {
    if ('request' in task) inlineLess()
    send?.(await runTask(task).finally(() => heartbeat.end()))
  })
}
