/** Runs the jobs of one campaign in a child process. The sandbox and the loaded programs stay from job to job, until the process is killed. */
import { existsSync } from 'node:fs'
import { dirname, join, resolve, sep } from 'node:path'
import { drawDiagram, drawHtmlReport } from '../../api/clusters/drawing.ts'
import { createHost } from '../../api/clusters/host.ts'
import { fileReadListeners } from '../../cluster/file-reads.ts'
import { ClusterError } from '../../cluster/report.ts'
import { ClusterSearch, UnsafeShortcut, withClusterTest } from '../../cluster/search.ts'
import type { ClusterTest } from '../../cluster/user-workload.ts'
import { clock } from '../../core/clock.ts'
import { isUserError, thrownText } from '../../core/errors.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import { listAncestors } from '../../io/ancestors.ts'
import { digestLateFile } from '../jobs/snapshot.ts'
import { campaignKind } from '../loading/campaign-file.ts'
import { loadDefaultExport } from '../loading/default-export.ts'
import { sourceFilesOf } from '../loading/import-graph.ts'
import { digestSources, findChangedFiles } from '../loading/source-digests.ts'
import type { BatchReport, CampaignJob, CampaignOutcome, CampaignTask } from './job.ts'

/** A process that has grown by this much since its first job asks to be replaced. */
const maxGrowthBytes = 2 ** 29

type JobHandler = (job: CampaignJob) => Promise<CampaignOutcome>

let handler: JobHandler | undefined

export async function runCampaignTask(task: CampaignTask, cwd: string): Promise<CampaignOutcome> {
  handler ??= await loadCampaign(task, cwd)
  return handler(task.job)
}

async function loadCampaign({ campaign, edition }: CampaignTask, cwd: string): Promise<JobHandler> {
  const options = await loadDefaultExport(campaign, cwd, campaignKind, { isOnlyFile: true })
  const parts = sourceFilesOf(resolve(cwd, campaign))
  const changed = findChangedFiles(edition, digestSources(parts))
  if (changed.length > 0) return async () => ({ failed: `the campaign has changed (${changed.join(', ')}); start it again` })

  const [main = ''] = parts
  const project = listAncestors(dirname(main)).find((folder) => existsSync(join(folder, 'package.json'))) ?? dirname(main)
  // A file keeps its first digest, because the process keeps the code that it has loaded.
  const digests = new Map<string, readonly [name: string, digest: string]>()
  const recordFile = (path: string): void => void getOrMake(digests, path, () => digestLateFile(path, main))
  fileReadListeners.push((path, kind) => {
    // Data outside the project, such as /etc/hosts, belongs to the machine.
    if (kind === 'code' || path.startsWith(project + sep)) recordFile(path)
  })

  let test: ClusterTest | undefined
  let firstBytes: number | undefined
  const run = async (job: CampaignJob): Promise<BatchReport> => {
    if (test !== undefined) return runJob(test, job)
    const host = await createHost(options, [main])
    // Loaded packages hold on to the sandbox's functions, so it is never closed.
    test = await new Promise<ClusterTest>((open, reject) => {
      withClusterTest(options, host, (opened) => new Promise(() => open(opened))).catch(reject)
    })
    return runJob(test, job)
  }
  return async (job) => {
    const report = await run(job).catch((error: unknown): BatchReport => {
      if (error instanceof UnsafeShortcut) return { ending: { needsExactRuns: true, statefulPackage: error.statefulPackage } }
      return { ending: { error: isUserError(error) ? error.message : (Object(error).stack ?? thrownText(error)) } }
    })
    for (const path of sourceFilesOf(main)) if (!parts.includes(path)) recordFile(path)
    const bytes = process.memoryUsage.rss()
    firstBytes ??= bytes
    return { ...report, lateFiles: Object.fromEntries(digests.values()), hasLeakedMemory: bytes > firstBytes + maxGrowthBytes }
  }
}

async function runJob(test: ClusterTest, job: CampaignJob): Promise<BatchReport> {
  const { seed, first, end, needsHtml, total } = job
  const search = new ClusterSearch({ ...test, options: { ...test.options, seed } }, job)
  if (total !== undefined) return { pass: await search.concludeCampaign(total, end) }
  const startedMs = clock.wall()
  const { failed, ...measured } = await search.runBatch(first, end)
  if (failed === undefined) return { ...measured, elapsedMs: clock.wall() - startedMs }
  const { runs, property, replay, message, cause } = new ClusterError(failed, await drawDiagram(failed))
  const html = needsHtml ? await drawHtmlReport(failed) : undefined
  return { ...measured, ending: { violation: { seed, runs, property, replay, message, stack: Object(cause).stack, html } } }
}
