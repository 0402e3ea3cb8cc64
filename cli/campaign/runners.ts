/**
 * Connects the jobs of a campaign to the local pool and to the queue.
 *
 * The jobs run in processes. In a worker thread, a program would see another `process`, standard output and `isMainThread` than it does in
 * production, and in the test that replays its failure.
 */
import { memoryLimit } from '../../checker/internal.ts'
import { clamp } from '../../core/collections.ts'
import type { Io } from '../io.ts'
import { openQueue } from '../jobs/connection.ts'
import type { JobService } from '../jobs/consumer.ts'
import { usableCores } from '../jobs/cores.ts'
import { ThreadRunner } from '../jobs/job-runner.ts'
import { maxTries } from '../jobs/queue.ts'
import { compareLateFiles, type FileSnapshot } from '../jobs/snapshot.ts'
import { submit } from '../jobs/submit.ts'
import { TaskThread, type ThreadOptions, type WorkerTask } from '../jobs/task-thread.ts'
import { commandText } from '../output/command-text.ts'
import { packageBuild } from '../package.ts'
import type { CampaignRunner } from './campaign.ts'
import { type CampaignJob, type CampaignOutcome, type CampaignTask, campaignTopic, maxGrowthBytes } from './job.ts'

const threadOptions: ThreadOptions = { processOutput: 'pipe', tries: maxTries }
/** The time for which a queue worker keeps a process for the next job of its campaign. */
const maxIdleMs = 10_000
/** The memory to allow for a process after its first job. */
const startBytes = 2 ** 28

/** Returns the default number of processes: one per core, as far as all can grow to their limit in the memory of the machine or container. */
export function defaultProcessCount(memoryBytes: number = memoryLimit({})): number {
  return clamp(Math.floor(memoryBytes / (startBytes + maxGrowthBytes)), 1, usableCores())
}

/** Returns whether a process must be replaced after a job. A sandbox that has refused an operation would reject all later runs. */
function needsRestart(outcome: CampaignOutcome): boolean {
  return 'failed' in outcome || outcome.hasLeakedMemory === true || 'error' in (outcome.ending ?? {})
}

export function createLocalCampaignRunner(
  file: string,
  { parts, edition }: FileSnapshot,
  workers: number,
  onShrinking: (progress: string) => void,
): CampaignRunner {
  const onActivity = (activity: string, task: WorkerTask): void => {
    if ('campaign' in task && task.job.failingPlan !== undefined) onShrinking(activity)
  }
  const pool = new ThreadRunner<CampaignTask, CampaignOutcome>(workers, { ...threadOptions, needsRestart, onActivity })
  const digests = new Map<string, string>()
  function* createTasks(jobs: Iterable<CampaignJob>): Generator<CampaignTask> {
    for (const job of jobs) yield { campaign: file, edition, job }
  }
  return {
    run: (jobs, signal, done) =>
      pool.run(createTasks(jobs), signal, (index, outcome: CampaignOutcome) => {
        const changed = compareLateFiles(outcome.lateFiles ?? {}, parts, digests)
        done(index, changed.length === 0 ? outcome : { failed: `the campaign has changed (${changed.join(', ')}); start it again` })
      }),
    end: () => pool.end(),
  }
}

export async function createQueueCampaignRunner(file: string, snapshot: FileSnapshot, url: string, io: Io): Promise<CampaignRunner> {
  const noWorkerHint = `no worker is available for this campaign yet; start one: ${commandText('worker', [file], [])} --queue <url>`
  // Every submitted batch must finish, so a longer backlog would overrun the time limit.
  const common = { topic: campaignTopic(file), build: packageBuild(), snapshot, noWorkerHint, backlog: 1 }
  const connection = await openQueue(url, io)
  return {
    run: (payloads, signal, done) => submit<CampaignOutcome>(connection, { ...common, payloads, signal, done }, io),
    end: async () => connection.close(),
  }
}

/** Returns the function with which a queue worker runs a job. Idle processes exit with the worker. */
export function createCampaignHandler(file: string): JobService['run'] {
  const idle = new Map<TaskThread, { readonly campaignId: string; readonly timer: NodeJS.Timeout }>()
  return async (payload, edition, signal) => {
    const job = payload as CampaignJob
    const thread = [...idle].find(([, { campaignId }]) => campaignId === job.campaignId)?.[0] ?? new TaskThread(threadOptions)
    clearTimeout(idle.get(thread)?.timer)
    idle.delete(thread)
    const end = (): Promise<void> => {
      idle.delete(thread)
      return thread.end()
    }
    const outcome = await thread.run<CampaignOutcome>({ campaign: file, edition, job }, signal)
    if (outcome === null || needsRestart(outcome)) await end()
    else idle.set(thread, { campaignId: job.campaignId, timer: setTimeout(end, maxIdleMs).unref() })
    const runs = job.failingPlan === undefined ? `runs ${job.first + 1} to ${job.end}` : `shrinking run ${job.end}`
    const subject = job.total === undefined ? `seed ${job.seed}, ${runs}` : 'summary'
    return outcome && { outcome, line: `${file}: ${subject}: ${describeOutcome(outcome)}`, hasVerdict: !('failed' in outcome) }
  }
}

function describeOutcome(outcome: CampaignOutcome): string {
  if ('failed' in outcome) return outcome.failed
  const { ending } = outcome
  if (ending === undefined) return 'no violation'
  if ('violation' in ending) return `${ending.violation.property} is violated`
  return 'error' in ending ? ending.error : 'the campaign must start again without shortcuts'
}
