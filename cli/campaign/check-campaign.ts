/** `counterpoint check` for a file that exports the options of `checkCluster`: resolves the flags, and prints the campaign's findings. */
import { mkdirSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { createSample } from '../../cluster/engine/sample.ts'
import { type ClusterResult, validateClusterOptions } from '../../cluster/options.ts'
import { describeOpenGaps } from '../../core/caveats.ts'
import type { AcceptOptions } from '../../core/check-options.ts'
import { badOption, isUserError, type UserError } from '../../core/errors.ts'
import { plural } from '../../core/text/quantities.ts'
import { visible } from '../../core/text/text.ts'
import { handleInterrupts } from '../interrupt.ts'
import type { Io } from '../io.ts'
import { QueueOutageError } from '../jobs/connection.ts'
import { parseSeeds } from '../jobs/expand-sweep.ts'
import { takeSnapshot } from '../jobs/snapshot.ts'
import type { LoadedCampaign } from '../loading/campaign-file.ts'
import { redirectForOutputs, saveText, validateOutputs } from '../output/files.ts'
import { createCommandProgress, silentProgress } from '../output/progress.ts'
import { type ResultFlags, reportResult } from '../output/result.ts'
import { parseDuration } from '../quantities.ts'
import { Campaign, type CampaignPlan } from './campaign.ts'
import { type CampaignViolation, describeRun } from './job.ts'
import { createLocalCampaignRunner, createQueueCampaignRunner, defaultProcessCount } from './runners.ts'

interface CampaignFlags extends ResultFlags, AcceptOptions {
  readonly runs?: number
  readonly time?: string
  readonly seed?: number
  readonly seeds?: string
  readonly failFast?: boolean
  readonly workers?: number
  readonly queue?: string
  readonly html?: string
}

const defaultRuns = 5000

/** Runs a campaign, and returns the exit status. */
export async function checkCampaign(file: string, loaded: LoadedCampaign, flags: CampaignFlags, baseIo: Io): Promise<number> {
  const { options, parts } = loaded
  const settings = resolveSettings(file, loaded, flags)
  const {
    html = options.html,
    failOnWarning = options.failOnWarning ?? false,
    json = false,
    queue,
    workers = defaultProcessCount(),
  } = flags
  const io = redirectForOutputs(baseIo, [['--html', html, 'report']], json)
  // As in a test, the folder of the option `html` need not exist.
  if (html !== undefined && flags.html === undefined) mkdirSync(dirname(resolve(io.cwd, html)), { recursive: true })
  const entries = Object.values(options.programs ?? {}).flatMap(({ entry }) => (typeof entry === 'string' ? [entry] : []))
  const inputs = [...parts, ...entries.map((entry) => resolve(io.cwd, dirname(file), entry))]
  validateOutputs(
    [['--html', html, 'report']],
    inputs.map((input) => ["campaign's code", input]),
    io.cwd,
  )
  const snapshot = takeSnapshot(parts)
  const progress = options.quiet ? silentProgress() : createCommandProgress(json, io)
  const runner =
    queue === undefined
      ? createLocalCampaignRunner(file, snapshot, workers, progress.show)
      : await createQueueCampaignRunner(file, snapshot, queue, io)

  const { signal, end } = handleInterrupts(io, progress, 'the campaign')
  const onProgress = (runs: number): void => progress.show(plural(runs, 'run'))
  const onViolation = (violation: CampaignViolation): void => {
    progress.clear()
    const stage = violation.failingPlan === undefined ? '' : ' (before shrinking)'
    io.stderr.write(`${describeRun(violation)}: ${visible(`${violation.property} is violated${stage}; replay: '${violation.replay}'`)}\n`)
  }
  const campaign = new Campaign({ ...settings, needsHtml: html !== undefined, signal, onProgress, onViolation }, runner)
  let error: UserError | undefined
  try {
    await campaign.run()
  } catch (thrown) {
    if (!isUserError(thrown) || (campaign.violations.size === 0 && !(thrown instanceof QueueOutageError))) throw thrown
    error = thrown
  } finally {
    progress.clear()
    end()
    await runner.end?.()
  }

  const violations = settings.seeds.flatMap((seed) => campaign.violations.get(seed) ?? [])
  const openGaps = describeOpenGaps(campaign.pass ?? {})
  const verdict = violations.length > 0 ? 'violated' : campaign.pass === undefined || openGaps !== null ? 'inconclusive' : 'holds'
  const result = campaign.pass ?? summarizeFindings(campaign, signal.aborted ? 'it was interrupted' : (error?.message ?? campaign.failure))
  const document = {
    verdict,
    violations: violations.map(({ html: _, failingPlan, ...violation }) => ({ ...violation, isShrunk: failingPlan === undefined })),
    ...result,
  }
  const paragraphs = [...violations.map(formatViolation), result.summary, ...(openGaps === null ? [] : [`inconclusive: ${openGaps}`])]
  const formatText = (): string => (verdict === 'holds' && options.quiet ? '' : `${paragraphs.join('\n\n')}\n`)
  const save = (): void => {
    if (html !== undefined && violations[0]?.html !== undefined) saveText(violations[0].html, html, io, '--html')
  }
  const failure = verdict === 'violated' ? undefined : error
  const { warnings } = result
  return reportResult(
    { verdict, warnings, isInterrupted: signal.aborted, document, formatText, save, failure },
    { json, failOnWarning },
    io,
  )
}

/** @throws UserError `bad-option` for a flag or an option that is invalid or would have no effect */
function resolveSettings(
  file: string,
  { options }: LoadedCampaign,
  { runs, time, seed = options.seed ?? 1, seeds, failFast = false, queue, accept = [] }: CampaignFlags,
): Pick<CampaignPlan, 'seeds' | 'runs' | 'timeMs' | 'failFast' | 'notes' | 'accept'> {
  validateClusterOptions(options)
  for (const name of ['replay', 'signal', 'onProgress'] as const)
    if (options[name] !== undefined) throw badOption(`${file}: ${name} does not apply to a campaign; pass it to checkCluster in the test`)
  const limits = (runs ?? time) === undefined ? options : { runs, timeMs: time === undefined ? undefined : parseDuration(time) }
  const hasUnknownCode = queue !== undefined && (options.driver ?? options.maelstrom) !== undefined
  return {
    seeds: seeds === undefined ? [seed] : parseSeeds(seeds),
    runs: limits.runs ?? (limits.timeMs === undefined ? defaultRuns : Number.POSITIVE_INFINITY),
    timeMs: limits.timeMs ?? Number.POSITIVE_INFINITY,
    failFast,
    accept: [...(options.accept ?? []), ...accept],
    notes: hasUnknownCode ? ["The nodes are other processes, so the workers' copies of their code were not compared with this one."] : [],
  }
}

/**
 * Returns the result of a campaign that has not passed.
 * @param reason why the campaign did not finish, if it did not
 */
function summarizeFindings({ coverage, violations }: Campaign, reason: string | undefined): ClusterResult {
  const sample = coverage?.sample ?? createSample([])
  const found = `Found ${plural(violations.size, 'violation')} in ${plural(sample.runs, 'simulated run')}.`
  const summary = reason === undefined ? found : `${found} The campaign did not finish: ${visible(reason)}.`
  return { ...sample, gaps: [], untested: [], accepted: [], warnings: [], summary }
}

function formatViolation(violation: CampaignViolation): string {
  const { message, stack, shrinkingError = 'the campaign ended first' } = violation
  const cause = stack === undefined ? '' : `\ncause: ${String(stack).split('\n').map(visible).join('\n')}`
  const note = violation.failingPlan === undefined ? '' : `\nnote: This run was not shrunk: ${visible(shrinkingError)}.`
  return `${describeRun(violation)}: ${message}${note}${cause}`
}
