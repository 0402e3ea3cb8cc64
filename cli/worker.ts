/** `counterpoint worker`: does what waits in a queue, with the models and specifications that it was started with and no others. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { isModel } from '../checker/language/model.ts'
import { UserError } from '../core/errors.ts'
import { visible } from '../core/text/text.ts'
import { isSpec } from '../properties/spec.ts'
import type { Command } from './command.ts'
import { usableCores } from './cores.ts'
import { exitStatus, type Io } from './io.ts'
import { loadDefault, loadModel, looksLikeFile } from './load-model.ts'
import { packageBuild } from './package.ts'
import { whole } from './quantities.ts'
import { type CheckRequest, reproduceCommand } from './reproduce.ts'
import { requestIn } from './sweep/asked.ts'
import { type CheckOutcome, verdictOf } from './sweep/outcome.ts'
import { type Failed, type Job, openQueue, triesMax } from './sweep/queue.ts'
import { type CheckJob, checkQueue } from './sweep/queued-checks.ts'
import { RunningJobs } from './sweep/running-jobs.ts'
import { TaskThread } from './sweep/task-thread.ts'
import { flagsIn, type HistoryOutcome } from './verify/away.ts'
import { type HistoryJob, historyQueue } from './verify/queued.ts'

interface Flags {
  readonly queue: string
  readonly histories?: boolean
  readonly workers?: number
}

export const defineWorker: Command = (command, io, end) => {
  command
    .requiredOption('--queue <url>', 'the Redis or Valkey to which `check --queue` and `verify --queue` give their work')
    .option('--histories', 'also judge the histories of `verify --queue`, by the specifications of this package')
    .option('--workers <n>', 'number of checks of each model at a time (default: as many as there are cores)', whole(1))
    .addHelpText(
      'after',
      '\nExamples:\n  counterpoint worker raft ./my-model.ts --queue redis://localhost:6379\n  counterpoint worker --histories ./my-spec.ts --queue redis://localhost:6379\n\nRuns until it is interrupted; its checks then go back to the queue.',
    )
    .action(async (names: readonly string[], flags: Flags) => end(await work(names, flags, io)))
}

/** Something that a worker does again and again. */
interface Duty {
  readonly queue: string
  /** What comes of a job, with a line about it; `null` where the worker is to stop. */
  do(job: Job, thread: TaskThread): Promise<readonly [outcome: object, said: string] | null>
}

async function work(names: readonly string[], { queue, histories, workers = usableCores() }: Flags, io: Io): Promise<number> {
  const duties: Duty[] = histories === true ? [judging(historyQueue(null), undefined)] : []
  for (const name of names) duties.push(await dutyOf(name, io))
  if (duties.length === 0) throw new UserError('bad-option', 'nothing to check; name a model, or add --histories')
  const { bullmq, options } = await openQueue(queue)
  const build = packageBuild()
  const stopping = new AbortController()
  const running = new RunningJobs()

  const takers = duties.map((duty) => {
    const taker = new bullmq.Worker<Job, object>(
      duty.queue,
      async (job, token) => {
        if (job.data.build !== build)
          return { failed: `a worker runs another build of Counterpoint (${build}, not ${job.data.build}); install the same one` }
        const done = await running.begin(() => inThread(duty, job.data, stopping.signal), job.stalledCounter >= triesMax - 1)
        if (done === null) {
          await job.moveToWait(token)
          // Or this place would take the job again at once.
          await running.ended()
          throw new bullmq.WaitingError()
        }
        const [outcome, said] = done
        io.stderr.write(`${said}\n`)
        return outcome
      },
      { ...options, concurrency: workers, maxStalledCount: triesMax - 1, lockDuration: 10_000, stalledInterval: 5_000 },
    )
    // A connection that is lost is made again.
    return taker.on('error', () => {})
  })
  const what = [...names, ...(histories === true ? ['histories'] : [])]
  io.stderr.write(`waiting for checks of ${what.join(', ')} (Ctrl-C to stop)\n`)
  await new Promise<void>((resolve) => {
    io.onInterrupt(resolve)
  })
  stopping.abort()
  await Promise.all(takers.map((taker) => taker.close()))
  return exitStatus.holds
}

async function inThread(duty: Duty, job: Job, signal: AbortSignal): ReturnType<Duty['do']> {
  const thread = new TaskThread(signal)
  return duty.do(job, thread).finally(() => thread.end())
}

/** What a name on the command line asks for: checks of a model, or histories of a specification. */
async function dutyOf(name: string, io: Io): Promise<Duty> {
  if (looksLikeFile(name) && !/\.tla(#|$)/.test(name)) {
    const is = (value: unknown) => isModel(value) || isSpec(value)
    const exported = await loadDefault(name, io.cwd, { is, noun: 'model or specification', made: 'defineModel or defineSpec' })
    if (isSpec(exported)) return judging(historyQueue(exported), name)
  }
  return {
    queue: checkQueue(await loadModel(name, io.cwd)),
    do: async (job, thread) => {
      const { request, edition } = job as CheckJob
      // The sender may call the model by another name, or file.
      const asked: CheckRequest = { ...requestIn(request), model: name }
      const outcome = await thread.run<CheckOutcome>({ request: asked, edition })
      return outcome && [outcome, `${reproduceCommand(asked)}: ${verdictOf(outcome)}`]
    },
  }
}

/** @param model the module of a specification of the user's own */
function judging(queue: string, model: string | undefined): Duty {
  return {
    queue,
    do: async (job, thread) => {
      const { parts, flags, printing, edition } = job as HistoryJob
      const asked = { ...flagsIn(flags), ...(model !== undefined && { model }) }
      const folder = mkdtempSync(join(tmpdir(), 'counterpoint-history-'))
      try {
        const here = parts.map(({ file, content }, i) => {
          const path = join(folder, `${i}`)
          writeFileSync(path, Buffer.from(content, 'base64'))
          return { path, file }
        })
        const outcome = await thread.run<HistoryOutcome>({ parts: here, flags: asked, printing, edition })
        return outcome && [outcome, `${visible(parts.map(({ file }) => file).join(' + '))}: ${wordFor(outcome)}`]
      } finally {
        rmSync(folder, { recursive: true })
      }
    },
  }
}

function wordFor(outcome: HistoryOutcome | Failed): string {
  if ('summary' in outcome) return outcome.summary.verdict
  return visible('unread' in outcome ? outcome.unread : 'refused' in outcome ? outcome.refused : outcome.failed)
}
