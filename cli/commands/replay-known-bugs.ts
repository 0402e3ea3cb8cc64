/** `counterpoint replay` without a trace, on nodes: replays the counterexample of each known bug of a bundled model, and prints a row for each. */

import { canSkipProperty, findFamilyDriver, protocolModelNames, transactionsAdvice } from '../../api/clusters/description.ts'
import { replayProtocolTrace } from '../../api/clusters/nearby-replay.ts'
import { check, isUserError, type Model } from '../../checker/index.ts'
import { acceptGaps, type Caveats, mergeCaveats } from '../../core/caveats.ts'
import type { AcceptOptions } from '../../core/check-options.ts'
import { countBy, pick, sortBy } from '../../core/collections.ts'
import { badOption } from '../../core/errors.ts'
import { suggest } from '../../core/names.ts'
import { plural } from '../../core/text/quantities.ts'
import { renderLines, span, visible, wrap } from '../../core/text/text.ts'
import type { TraceDocument } from '../../traces/document/format.ts'
import { type DriverProcess, withDriverProcess } from '../../traces/drivers/driver-process.ts'
import { describeSkipped } from '../../traces/drivers/property-selection.ts'
import { raftModelNames } from '../../traces/drivers/raft/constants.ts'
import { replayInSession } from '../../traces/drivers/replay-driver.ts'
import { DriverSession } from '../../traces/drivers/session.ts'
import type { ClusterDescription } from '../../traces/steering/cluster-target.ts'
import type { OrdinarySearches } from '../../traces/steering/nearby-search.ts'
import { layOut } from '../../traces/systems/show-system.ts'
import type { Io, TextOutputOptions } from '../io.ts'
import { loadBundledModel } from '../loading/load-model.ts'
import { type CommandOption, commandText } from '../output/command-text.ts'
import { commandLines } from '../output/next-commands.ts'
import { type DriverFlags, driverOptions } from '../output/reproduce.ts'
import { type ResultFlags, reportResult } from '../output/result.ts'
import { verdictMarks } from '../output/summary.ts'
import { caveatsText } from '../output/warnings.ts'
import { withProgress } from '../output/with-progress.ts'
import { applyFlags } from './replay-cluster.ts'

export interface KnownBugFlags extends DriverFlags, ResultFlags, AcceptOptions {
  readonly model?: string
  readonly runs?: number
  readonly seed?: number
  readonly only?: readonly string[]
  readonly skip?: readonly string[]
}

/** The result of replaying one trace. */
interface KnownBugReplay extends Caveats {
  readonly verdict: keyof typeof checkVerdicts
  readonly reason: string
  /** The property that the nodes violate, if it is not the trace's. */
  readonly otherProperty?: string | undefined
  /** The property that the nodes violate, and the search that found it, if the nodes are those of `checkCluster`. */
  readonly violated?: string | undefined
  readonly foundBy?: 'trace' | 'search' | undefined
  /** The replay string of the violating run, if the nodes are those of `checkCluster`. */
  readonly replay?: string | undefined
}

/** The user's nodes. */
interface KnownBugTarget {
  readonly name: string
  /** The options that select them in a printed command. */
  readonly options: readonly CommandOption[]
  /** Returns whether `--skip-property` accepts a property. By default it accepts any. */
  canSkip?(property: string): boolean
  replay(trace: TraceDocument, signal: AbortSignal): Promise<KnownBugReplay>
}

interface KnownBugRow extends KnownBugReplay {
  readonly name: string
  /** The property that the bug violates in the model. */
  readonly property: string | undefined
}

/** A bug is `skipped` if it does not concern the nodes, and then does not keep the other rows from passing. */
const checkVerdicts = { reproduced: 'violated', prevented: 'holds', 'not-reached': 'inconclusive', skipped: 'inconclusive' } as const

/** Replays the known bugs of a protocol's model on the nodes of a file, or on the node driver that it names. */
export async function replayKnownBugsOnCluster(cluster: ClusterDescription, flags: KnownBugFlags, io: Io): Promise<number> {
  const { name } = cluster
  const driver = findFamilyDriver(cluster)
  if (driver !== null)
    return withDriverProcess({ cwd: io.cwd, ...driver.command }, (process) => replayKnownBugsOnDriver(process, flags, io, driver.warnings))
  const { model = 'raft' } = flags
  const models = [...raftModelNames, ...protocolModelNames]
  if (model === 'transactions') throw badOption(`${name}: ${transactionsAdvice}`)
  if (!models.includes(model)) throw badOption(`--model ${model}: the nodes of ${name} replay only ${models.join(', ')}`)
  if (cluster.options.raft === undefined && raftModelNames.includes(model))
    throw badOption(
      `${name}: the known bugs of Raft need the state of each node; add raft: (node) => ({ role, term, vote, log, committed }), or choose another --model: ${protocolModelNames.join(', ')}`,
    )
  const nodes = applyFlags(cluster, flags)
  const searches: OrdinarySearches = new Map()
  const replay: KnownBugTarget['replay'] = async (trace, signal) => {
    const result = await replayProtocolTrace(nodes, trace, { ...pick(flags, ['runs', 'seed', 'accept']), signal }, searches)
    return {
      verdict: result.verdict !== 'inconclusive' ? result.verdict : result.isOutOfScope ? 'skipped' : 'not-reached',
      ...pick(result, ['reason', 'otherProperty', 'foundBy']),
      violated: result.failed?.run.simulator.violation?.property,
      replay: result.run.replay,
      ...mergeCaveats([result, { untested: describeSkipped({ skipProperties: flags.skipProperty ?? [] }) }]),
    }
  }
  return replayKnownBugs(
    model,
    { name, options: [['--on', name], ...driverOptions(flags)], replay, canSkip: (property) => canSkipProperty(nodes, property) },
    { failOnWarning: cluster.options.failOnWarning ?? false, ...flags },
    io,
  )
}

/** @param warnings the warnings about the driver's options */
export function replayKnownBugsOnDriver(
  process: DriverProcess,
  flags: KnownBugFlags,
  io: Io,
  warnings: readonly string[] = [],
): Promise<number> {
  const { model } = flags
  if (model === undefined) throw badOption('a driver does not name its protocol; add --model, such as --model raft, or give a trace')
  const session = new DriverSession(process, model)
  const replay: KnownBugTarget['replay'] = async (trace, signal) => {
    const options = { ...pick(flags, ['runs', 'seed', 'accept']), skipProperties: flags.skipProperty ?? [], signal }
    const { result } = await replayInSession(session, trace, options)
    const verdict = result.verdict === 'reproduced' || result.verdict === 'prevented' ? result.verdict : 'not-reached'
    return { verdict, reason: result.reason, otherProperty: result.otherProperty, ...mergeCaveats([{ warnings }, result]) }
  }
  const options = driverOptions({ ...flags, driver: process.options.driver })
  return replayKnownBugs(model, { name: session.driver.greeting.name, options, replay }, flags, io)
}

async function replayKnownBugs(modelName: string, target: KnownBugTarget, flags: KnownBugFlags, io: Io): Promise<number> {
  const { model } = await loadBundledModel(modelName)
  const names = selectBugs(model, flags)
  const rows: KnownBugRow[] = []
  await withProgress(io, flags.json === true, async ({ signal, showProgress }) => {
    try {
      for (const name of names) {
        showProgress(`${rows.length} of ${plural(names.length, 'bug')}: ${name}`)
        const row = await replayBug(model, name, target, signal)
        if (signal.aborted) return
        rows.push(row)
      }
    } catch (error) {
      if (!signal.aborted) throw error
    }
  })
  const isInterrupted = rows.length < names.length
  const has = (verdict: KnownBugRow['verdict']): boolean => rows.some((row) => row.verdict === verdict)
  const verdict = has('reproduced') ? 'violated' : has('not-reached') || !has('prevented') || isInterrupted ? 'inconclusive' : 'holds'
  const merged = mergeCaveats(rows.map((row) => (row.verdict === 'skipped' ? { ...row, gaps: [] } : row)))
  // A row also warns of the entries of --accept that only other rows need.
  const warnings = merged.warnings.filter((text) => !text.startsWith('--accept'))
  const caveats = acceptGaps({ ...merged, warnings }, flags.accept, verdict === 'holds')
  const document = {
    model: model.name,
    target: target.name,
    verdict,
    bugs: rows.map(({ gaps: _, untested: __, warnings: ___, ...row }) => row),
    ...caveats,
  }
  const formatText = (printing: TextOutputOptions): string =>
    `${formatRows(model, target, rows, verdict, printing)}${caveatsText(caveats, printing)}${formatCommands(model, target, rows, flags)}`
  return reportResult({ verdict, ...caveats, isInterrupted, document, formatText }, flags, io)
}

function selectBugs({ name: model, bugs }: Model, { only, skip = [] }: KnownBugFlags): string[] {
  const all = Object.keys(bugs)
  const unknown = [...(only ?? []), ...skip].find((name) => !all.includes(name))
  if (unknown !== undefined) throw badOption(`${model} has no known bug "${unknown}"${suggest(unknown, all)}`)
  const selected = all.filter((name) => (only?.includes(name) ?? true) && !skip.includes(name))
  if (selected.length === 0) throw badOption(`no known bug of ${model} is left to replay; skip fewer`)
  return selected
}

async function replayBug(model: Model, name: string, target: KnownBugTarget, signal: AbortSignal): Promise<KnownBugRow> {
  const property = model.bugs[name]?.violates
  const { violations } = check(model, { bugs: [name], strategy: 'bfs', signal, ...(property !== undefined && { properties: [property] }) })
  const skip = (reason: string): KnownBugRow => ({ name, property, verdict: 'not-reached', reason })
  if (violations[0] === undefined) return skip('the model has no counterexample')
  try {
    return { name, property, ...(await target.replay(violations[0].trace, signal)) }
  } catch (error) {
    if (isUserError(error) && error.code === 'bad-trace') return skip(error.message)
    throw error
  }
}

function formatRows(
  model: Model,
  target: KnownBugTarget,
  rows: readonly KnownBugRow[],
  verdict: keyof typeof verdictMarks,
  { width, colour }: TextOutputOptions,
): string {
  const nameWidth = Math.max(0, ...rows.map(({ name }) => name.length))
  const table = rows.flatMap((row) => {
    const { mark, style } = verdictMarks[checkVerdicts[row.verdict]]
    return layOut(
      [row.verdict === 'skipped' ? span('- ') : span(`${mark} `, style), span(row.name.padEnd(nameWidth + 2))],
      nameWidth + 4,
      describeRow(row),
      width,
    )
  })
  const counts = Object.entries(
    countBy(rows, (row) => (row.otherProperty === undefined ? row.verdict.replace('-', ' ') : 'led to another violation')),
  )
  const { mark, style } = verdictMarks[verdict]
  const caveat = verdict === 'violated' ? '. One mistake can show in several rows' : '. The runs are a sample, and no proof'
  const total = `${plural(rows.length, 'known bug')}: ${counts.map(([text, count]) => `${count} ${text}`).join(', ') || 'none replayed'}${caveat}`
  const heading = [span(visible(target.name), 'bold'), span(` · known bugs of ${model.name}`)]
  return renderLines([heading, [], ...table, [], ...wrap([span(`${mark} `, ['bold', style]), span(total)], { width, indent: 2 })], colour)
}

function describeRow({ verdict, reason, property, otherProperty, foundBy, replay }: KnownBugRow): string {
  if (verdict === 'prevented') return verdict
  if (verdict === 'not-reached') return `not reached: ${reason.replace(/^not reproduced.*?, but inconclusive: /, '')}`
  if (verdict === 'skipped') return `skipped: ${reason}`
  if (otherProperty !== undefined) return `another violation: ${otherProperty}${foundBy === 'search' ? ', in a random run' : ''}`
  return `reproduced: ${replay === undefined ? `${property} is violated` : reason.split(':')[0]}`
}

/** Returns the commands that show the first violation in full, and that look past a property which fills several rows. */
function formatCommands(
  model: Model,
  target: KnownBugTarget,
  rows: readonly KnownBugRow[],
  { runs, seed, only = [], skip = [] }: KnownBugFlags,
): string {
  const violated = rows.filter(({ verdict }) => verdict === 'reproduced')
  const [row] = sortBy(violated, [({ foundBy }) => foundBy === 'search', ({ otherProperty }) => otherProperty !== undefined])
  if (row === undefined) return ''
  const file = `${row.name}.json`
  const search: readonly CommandOption[] = [
    ['--bug', row.name],
    ['--property', row.property],
    ['--strategy', 'bfs'],
    ['--out', file],
  ]
  const options: readonly CommandOption[] = [...target.options, ['--runs', runs], ['--seed', seed]]
  const counts = countBy(violated, (one) => one.violated ?? one.otherProperty ?? one.property)
  const [frequent] = sortBy(Object.keys(counts), (name) => -(counts[name] as number))
  const selection = [...only.map((name): CommandOption => ['--only', name]), ...skip.map((name): CommandOption => ['--skip', name])]
  const rerun = commandText('replay', [], [...options, ['--model', model.name], ...selection, ['--skip-property', frequent]])
  return commandLines([
    { what: 'save', command: commandText('check', [model.name], search) },
    { what: 'replay', command: commandText('replay', [file], options) },
    ...(frequent !== undefined && (counts[frequent] as number) > 1 && (target.canSkip?.(frequent) ?? true)
      ? [{ what: `look past ${frequent}`, command: rerun }]
      : []),
  ])
}
