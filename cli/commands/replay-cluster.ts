/** `counterpoint replay --on` with the options of `checkCluster`: searches near a Raft trace, or repeats the run of a replay string. */

import { findFamilyDriver } from '../../api/clusters/description.ts'
import { createClusterError, createStepLocator, drawHtmlReport } from '../../api/clusters/drawing.ts'
import { replayRaftTrace } from '../../api/clusters/nearby-replay.ts'
import { type FailedRun, searchCluster } from '../../cluster/search.ts'
import { pick } from '../../core/collections.ts'
import { shellQuote } from '../../core/text/shell-quote.ts'
import { renderLines, span, visible, wrap } from '../../core/text/text.ts'
import { describeVerdict } from '../../traces/replay/show-run.ts'
import type { ClusterDescription } from '../../traces/steering/cluster-target.ts'
import { exitStatus, type Io, textOptionsFor } from '../io.ts'
import { type CommandOption, commandText } from '../output/command-text.ts'
import { type InputFile, type OutputFile, redirectForOutputs, saveHtml, validateOutputs } from '../output/files.ts'
import { commandLines } from '../output/next-commands.ts'
import { type ResultFlags, reportResult } from '../output/result.ts'
import { verdictMarks } from '../output/summary.ts'
import { warningsText } from '../output/warnings.ts'
import { withProgress } from '../output/with-progress.ts'
import { attachDebugger } from './attach-debugger.ts'
import type { LoadedTrace } from './trace-file.ts'

export interface ClusterReplayFlags extends ResultFlags {
  readonly runs?: number
  readonly seed?: number
  readonly html?: string
  readonly breakAt?: number
}

/** The result of a search or a repeated run. */
interface ClusterReplayOutcome {
  readonly verdict: keyof typeof checkVerdicts
  readonly reason: string
  readonly otherProperty?: string
  readonly failed?: FailedRun | undefined
  readonly runs: number
  readonly warnings: readonly string[]
}

const checkVerdicts = { reproduced: 'violated', prevented: 'holds', inconclusive: 'inconclusive' } as const

/** Searches near a bundled model's trace, on Raft nodes or on the node driver that the options name. */
export async function replayNearTrace(
  cluster: ClusterDescription,
  { trace, file }: LoadedTrace,
  flags: ClusterReplayFlags,
  io: Io,
): Promise<number> {
  const driver = findFamilyDriver(cluster)
  if (driver === null)
    return runAndReport(cluster, [['trace', file]], flags, io, (settings) =>
      replayRaftTrace(withoutReport(cluster), trace, { ...pick(flags, ['runs', 'seed', 'breakAt']), ...settings }),
    )
  const [{ withDriverProcess }, { replayOnNodes }] = await Promise.all([
    import('../../traces/drivers/driver-process.ts'),
    import('./replay-nodes.ts'),
  ])
  io.stderr.write(warningsText(driver.warnings, textOptionsFor(io)))
  return withDriverProcess({ cwd: io.cwd, ...driver.command }, (process) =>
    replayOnNodes({ file, trace, process }, { ...flags, driver: driver.command.driver }, io, driver.warnings),
  )
}

/** Repeats the run of a replay string. Changed code may run differently, so a run without a violation is inconclusive. */
export function replayStringOnCluster(
  { createHost, ...cluster }: ClusterDescription,
  replay: string,
  flags: ClusterReplayFlags,
  io: Io,
): Promise<number> {
  return runAndReport(cluster, [], flags, io, async (settings) => {
    const locateStep = flags.breakAt === undefined ? undefined : await createStepLocator(flags.breakAt)
    const host = await createHost()
    const result = await searchCluster({ ...cluster.options, ...settings, replay }, host, locateStep).finally(() => host.close?.())
    if (!('run' in result))
      return { verdict: 'inconclusive', reason: 'the run violates no property any more', runs: 1, warnings: result.warnings }
    return {
      verdict: 'reproduced',
      reason: `${result.run.simulator.violation?.property} is violated`,
      failed: result,
      runs: 1,
      warnings: [],
    }
  })
}

/** The command line writes the report itself, once it has checked the path. */
export function withoutReport({ options: { html: _, ...options }, ...cluster }: ClusterDescription): ClusterDescription {
  return { ...cluster, options }
}

async function runAndReport(
  { name, options }: Pick<ClusterDescription, 'name' | 'options'>,
  inputs: readonly InputFile[],
  flags: ClusterReplayFlags,
  baseIo: Io,
  run: (settings: { readonly signal: AbortSignal; readonly onProgress: (text: string) => void }) => Promise<ClusterReplayOutcome>,
): Promise<number> {
  const { html = options.html, json = false, breakAt, failOnWarning = options.failOnWarning ?? false } = flags
  const writes: readonly OutputFile[] = [['--html', html]]
  const io = redirectForOutputs(baseIo, writes, json)
  validateOutputs(writes, [...inputs, ['implementation', name]], io.cwd)
  if (breakAt !== undefined) await attachDebugger(io)
  const outcome = await withProgress(io, json || breakAt !== undefined, ({ signal, showProgress }) =>
    run({ signal, onProgress: showProgress }).catch((error: unknown) => (signal.aborted ? null : Promise.reject(error))),
  )
  if (outcome === null) return exitStatus.interrupted

  const { verdict, reason, otherProperty, failed, runs, warnings } = outcome
  const error = failed && (await createClusterError(failed, undefined))
  const { property = null, replay = null, message: report = null } = error ?? {}
  const printing = textOptionsFor(io)
  const { mark, style } = verdictMarks[checkVerdicts[verdict]]
  const headline = wrap([span(`${mark} ${describeVerdict(outcome)}`, ['bold', style]), span(`: ${visible(reason)}`)], {
    width: printing.width,
    indent: 2,
  })
  const repeat: readonly CommandOption[] = [
    ['--on', name],
    ['--replay', replay ?? undefined],
  ]
  const debug = replay === null ? '' : commandLines([{ what: 'debug', command: `${commandText('replay', [], repeat)} --break-at STEP` }])
  const formatText = (): string =>
    `${report === null ? '' : `${report}\n\n`}${renderLines(headline, printing.colour)}${warningsText(warnings, printing)}${debug}`
  const save = async (): Promise<void> => {
    if (html === undefined) return
    if (failed === undefined) (json ? io.stderr : io.stdout).write(`no counterexample, so nothing was written to ${shellQuote(html)}\n`)
    else saveHtml(await drawHtmlReport(failed), html, json, io)
  }
  const document = { target: name, verdict, reason, property, otherProperty, runs, replay, report, warnings }
  return reportResult({ verdict: checkVerdicts[verdict], warnings, document, formatText, save }, { json, failOnWarning }, io)
}
