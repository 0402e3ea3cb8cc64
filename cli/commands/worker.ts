/** `counterpoint worker`: runs jobs from a queue, only for the models, specifications and campaigns that it was started with. */
import { setMaxListeners } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { UserError } from '../../core/errors.ts'
import { createCampaignHandler, defaultProcessCount } from '../campaign/runners.ts'
import { handleInterrupts } from '../interrupt.ts'
import { exitStatus, type Io } from '../io.ts'
import { OutageMonitor, openQueue, tryCleanup } from '../jobs/connection.ts'
import { Consumer, type JobResult, type JobService } from '../jobs/consumer.ts'
import { fitThreads, usableCores } from '../jobs/cores.ts'
import { isolatedCapacity, needsIsolation, runIsolated } from '../jobs/isolated-check.ts'
import { parseQueuePayload } from '../jobs/job-options.ts'
import { runInThread } from '../jobs/job-runner.ts'
import { type CheckOutcome, verdictOf } from '../jobs/outcome.ts'
import { RunningJobs } from '../jobs/running-jobs.ts'
import { takeSnapshot } from '../jobs/snapshot.ts'
import { noResult } from '../jobs/task-thread.ts'
import type { WorkerSource } from '../jobs/worker-source.ts'
import { parseSpecificationName } from '../loading/specification-name.ts'
import { silentProgress } from '../output/progress.ts'
import { reproduceCommand } from '../output/reproduce.ts'
import { packageBuild } from '../package.ts'
import { integerAtLeast } from '../quantities.ts'
import type { Command } from './command.ts'
import { addModulePathOption, foldOptions } from './configuration.ts'
import { type HistoryJob, historyTopic } from './verify/queued.ts'
import { type HistoryOutcome, parseHistoryJobOptions } from './verify/remote-job.ts'

interface Flags {
  readonly queue: string
  readonly histories?: boolean
  readonly workers?: number
  readonly modulePath?: readonly string[]
}

export const defineWorker: Command = (command, io, end) => {
  command
    .requiredOption('--queue <url>', 'URL of the Redis or Valkey server that holds the queue (required)')
    .option('--histories', 'also run `verify --queue` jobs that use the bundled specifications')
    .option('--workers <n>', 'maximum number of concurrent jobs per model (default: the number of cores)', integerAtLeast(1))
  addModulePathOption(command)
    .addHelpText(
      'after',
      '\nExamples:\n  counterpoint worker raft ./my-model.ts --queue redis://localhost:6379\n  counterpoint worker --histories ./my-spec.ts --queue redis://localhost:6379\n\nThe worker runs until interrupted, then returns unfinished jobs to the queue.\nSet COUNTERPOINT_QUEUE_PASSWORD to keep the password out of the URL.',
    )
    .action(async (names: readonly string[], flags: Flags) => end(await runWorker(addModulePath(names, flags), flags, io)))
}

/** @throws UserError if there is a module path but no TLA+ specification */
function addModulePath(names: readonly string[], { modulePath }: Flags): readonly string[] {
  if (modulePath === undefined) return names
  const specifications = names.filter((name) => parseSpecificationName(name) !== null)
  if (specifications.length === 0)
    throw new UserError('bad-option', '--module-path applies only to TLA+ specifications (.tla files); remove it')
  return names.map((name) => (specifications.includes(name) ? foldOptions(name, { modulePath }) : name))
}

async function runWorker(names: readonly string[], { queue, histories = false, workers }: Flags, io: Io): Promise<number> {
  const build = packageBuild()
  const count = names.length + (histories ? 1 : 0)
  if (count === 0) throw new UserError('bad-option', 'nothing to check; specify a model, or add --histories')
  const sources: (WorkerSource & { readonly name: string })[] = []
  for (const name of names) sources.push({ name, ...(await loadInThread(name)) })
  const wanted = workers ?? (sources.some(({ topic }) => topic.noun === 'campaign') ? defaultProcessCount() : usableCores())
  const slots = Math.max(1, Math.floor(fitThreads(wanted * count, io) / count))
  const factories = { model: createCheckHandler, specification: createHistoryHandler, campaign: createCampaignHandler }
  const services = sources.map((source): JobService => ({ ...source, run: factories[source.topic.noun](source.name, slots * count) }))
  if (histories)
    services.push({ name: 'histories', topic: historyTopic(null), snapshot: takeSnapshot([]), run: createHistoryHandler(null) })

  const connection = await openQueue(queue, io)
  const interruption = handleInterrupts(io, silentProgress(), 'the worker')
  const interrupted = new Promise((resolve) => interruption.signal.addEventListener('abort', resolve))
  const stopping = new AbortController()
  const context = { connection, running: new RunningJobs(), build, slots, signal: stopping.signal, io }
  // Every job listens to the signal and every consumer to the connection, and Node warns of more than ten listeners.
  // BullMQ adds to the connection's limit, so 0 would not remain unlimited.
  setMaxListeners(Number.POSITIVE_INFINITY, stopping.signal, connection.redis)
  const consumers = services.map((service) => new Consumer(service, context))
  let loops: readonly Promise<void>[] = []
  const serve = async (monitor: OutageMonitor): Promise<void> => {
    await Promise.all(consumers.map((consumer) => consumer.announce())).catch((error: unknown) => {
      throw new UserError('bad-option', `--queue: ${connection.explain(error)}`)
    })
    io.stderr.write(`waiting for jobs: ${services.map(({ name }) => name).join(', ')} (Ctrl-C to stop)\n`)
    loops = consumers.map((consumer) => consumer.run(monitor))
    await Promise.all(loops)
  }
  // A worker waits out an outage of any length.
  const monitor = new OutageMonitor(connection, Number.POSITIVE_INFINITY, io)
  try {
    await Promise.race([serve(monitor), interrupted])
    return exitStatus.holds
  } finally {
    stopping.abort()
    monitor.stop()
    await Promise.all(consumers.map((consumer) => consumer.jobsEnded()))
    await tryCleanup(Promise.allSettled(loops).then(() => Promise.all(consumers.map((consumer) => consumer.leave()))))
    connection.close()
    interruption.end()
  }
}

/**
 * Loads a model or specification in a fresh thread, as its jobs do. In a shared thread, a module that two models import would add the files
 * of each to the other.
 */
async function loadInThread(name: string): Promise<WorkerSource> {
  const source = (await runInThread<WorkerSource>({ source: name }, new AbortController().signal)) ?? { failed: 'cannot be loaded' }
  if (!('failed' in source)) return source
  throw new UserError('bad-file', source.failed.startsWith(noResult) ? `${name}: ${source.failed}` : source.failed)
}

/** @param totalSlots how many jobs the worker runs at a time, of all kinds */
function createCheckHandler(name: string, totalSlots: number): JobService['run'] {
  return async (payload, edition, signal) => {
    const request = parseQueuePayload(payload, name)
    const toResult = (outcome: CheckOutcome): JobResult => {
      const detail = 'result' in outcome ? verdictOf(outcome) : 'refused' in outcome ? outcome.refused : outcome.failed
      return { outcome, line: `${reproduceCommand(request)}: ${detail}`, hasVerdict: 'result' in outcome }
    }
    const outcome = await runInThread<CheckOutcome>({ request, edition }, signal)
    if (outcome === null || !needsIsolation(outcome)) return outcome && toResult(outcome)
    const run = (): Promise<JobResult | null> => runIsolated({ request, edition }, signal).then((second) => second && toResult(second))
    return { ...toResult(outcome), repeat: { run, isExclusive: isolatedCapacity(request) < totalSlots } }
  }
}

/** @param specFile the module of the user's specification; `null` for the bundled ones */
function createHistoryHandler(specFile: string | null): JobService['run'] {
  return async (payload, edition, signal) => {
    const job = payload as HistoryJob
    const flags = { ...parseHistoryJobOptions(job.flags), ...(specFile !== null && { model: specFile }) }
    const folder = mkdtempSync(join(tmpdir(), 'counterpoint-history-'))
    try {
      const parts = job.parts.map(({ file, content }, i) => {
        const path = join(folder, `${i}`)
        writeFileSync(path, Buffer.from(content, 'base64'))
        return { path, file }
      })
      const outcome = await runInThread<HistoryOutcome>(
        { parts, flags, printing: job.printing, isBrief: job.isBrief === true, edition },
        signal,
      )
      if (outcome === null) return null
      return {
        outcome,
        line: `${parts.map(({ file }) => file).join(' + ')}: ${describeOutcome(outcome)}`,
        hasVerdict: 'summary' in outcome,
      }
    } finally {
      rmSync(folder, { recursive: true, force: true })
    }
  }
}

function describeOutcome(outcome: HistoryOutcome): string {
  if ('summary' in outcome) return outcome.summary.verdict
  return 'unread' in outcome ? outcome.unread : 'refused' in outcome ? outcome.refused : outcome.failed
}
