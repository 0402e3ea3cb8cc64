/** `counterpoint maelstrom`: runs programs that speak Maelstrom's protocol under many schedules. */

import { Option } from 'commander'
import { UserError } from '../../core/errors.ts'
import { launcher } from '../../core/launcher.ts'
import { referToSecretSettings } from '../../core/redact.ts'
import { shellQuote } from '../../core/text/shell-quote.ts'
import { readSchedule, writeSchedule } from '../../maelstrom/document.ts'
import { strategies as maelstromStrategies } from '../../maelstrom/explorer.ts'
import {
  type MaelstromOptions,
  type MaelstromResult,
  maelstromWorkloads,
  replayMaelstrom,
  runMaelstrom,
} from '../../maelstrom/maelstrom.ts'
import { clocks as maelstromClocks } from '../../maelstrom/program.ts'
import { showMaelstrom } from '../../maelstrom/show-maelstrom.ts'
import { topologies } from '../../maelstrom/topology.ts'
import type { Io, TextOutputOptions } from '../io.ts'
import { type InputFile, type OutputFile, readText, redirectForOutputs, saveText, validateOutputs } from '../output/files.ts'
import { acceptOption, failOnWarningOption, type ResultFlags, reportResult } from '../output/result.ts'
import { caveatsText } from '../output/warnings.ts'
import { withProgress } from '../output/with-progress.ts'
import { integerAtLeast, parseDuration } from '../quantities.ts'
import { type Command, collect } from './command.ts'

interface Flags extends ResultFlags {
  readonly bin?: string
  readonly workload?: string
  readonly nodes?: number
  readonly clients?: number
  readonly ops?: number
  readonly level?: string
  readonly topology?: NonNullable<MaelstromOptions['topology']>
  readonly accept?: readonly string[]
  readonly seed?: number
  readonly schedules?: number
  readonly strategy?: NonNullable<MaelstromOptions['strategy']>
  readonly drops?: number
  readonly duplicates?: number
  readonly partitions?: number
  readonly clock?: NonNullable<MaelstromOptions['clock']>
  readonly timeLimit?: number
  readonly replay?: string
  readonly out?: string
}

export const defineMaelstrom: Command = (command, io, end) => {
  command
    .optionsGroup('What to run:')
    .option('--bin <program>', 'node program: a JavaScript file or an executable')
    .addOption(new Option('--workload <name>', 'client workload, which also selects the checker').choices(maelstromWorkloads))
    .option('--nodes <n>', 'number of nodes (default: 3)', integerAtLeast(1))
    .option('--clients <n>', 'number of clients, each connected to one node (default: the number of nodes)', integerAtLeast(1))
    .option('--ops <n>', 'total number of client operations per schedule (default: 20)', integerAtLeast(1))
    .option('--level <level>', 'isolation level for transactions (default: strict-serializable)')
    .addOption(new Option('--topology <name>', 'neighbours offered to broadcast nodes, grid by default').choices(topologies))
    .optionsGroup('Schedules:')
    .option('--schedules <n>', 'number of schedules (default: 20)', integerAtLeast(1))
    .option('--seed <n>', 'seed of the first schedule, incremented for each later schedule (default: 1)', integerAtLeast(0))
    .addOption(new Option('--strategy <name>', 'scheduling strategy, delays by default').choices(maelstromStrategies))
    .option('--drops <n>', 'maximum number of dropped messages between nodes per schedule (default: 0)', integerAtLeast(0))
    .option('--duplicates <n>', 'maximum number of duplicated messages between nodes per schedule (default: 0)', integerAtLeast(0))
    .option('--partitions <n>', 'maximum number of network partitions per schedule (default: 1)', integerAtLeast(0))
    .addOption(
      new Option(
        '--clock <clock>',
        'clock of the nodes; virtual simulates time and requires Node.js; auto, the default, is virtual for a Node.js program',
      ).choices(maelstromClocks),
    )
    .option('--time-limit <duration>', 'maximum total running time, such as 30s or 5m', parseDuration)
    .optionsGroup('Output:')
    .option('--out <file>', 'save the minimized failing schedule')
    .option('--replay <file>', 'replay a schedule saved with --out')
    .option('--json', 'print the result as a single JSON document')
    .option(...acceptOption, collect)
    .option(...failOnWarningOption)
    .addHelpText('after', help)
    .action(async (args: readonly string[], flags: Flags) => end(await maelstrom(args, flags, io)))
}

const help = `
Examples:
  counterpoint maelstrom --bin ./node.js --workload lin-kv
  counterpoint maelstrom --bin ./node.js --workload broadcast --drops 3 --out lost.json
  counterpoint maelstrom --replay lost.json

Exit status: 0 no violation, 1 violated (a client saw an invalid result, or a
node exited or broke the protocol), 2 bad usage or input, 3 inconclusive.`

async function maelstrom(args: readonly string[], flags: Flags, baseIo: Io): Promise<number> {
  const { out, json = false } = flags
  const writes: readonly OutputFile[] = [['--out', out, 'schedule']]
  const io = redirectForOutputs(baseIo, writes, json)
  validateOutputs(writes, [['schedule', flags.replay], ...programFiles(flags.bin, args)], io.cwd)
  const result = await withProgress(io, json, ({ signal, showProgress: say }) =>
    runOrReplay(args, flags, io, { signal, onRun: ({ kind, count }) => say(progressText(kind, count)) }),
  )
  if (out !== undefined && result.document !== null) saveText(writeSchedule(result.document), out, io)
  const formatText = (printing: TextOutputOptions): string => formatResult(result, args, flags, printing)
  return reportResult({ ...result, isInterrupted: result.interrupted, document: toJsonDocument(result), formatText }, flags, io)
}

function progressText(kind: 'schedule' | 'shrink', count: number): string {
  return kind === 'schedule' ? `schedule ${count + 1}` : `violation found; minimizing the schedule: run ${count + 1}`
}

function runOrReplay(
  args: readonly string[],
  flags: Flags,
  { cwd: folder }: Io,
  callbacks: Pick<MaelstromOptions, 'signal' | 'onRun'>,
): Promise<MaelstromResult> {
  const { bin, workload, replay, timeLimit, out, accept, json: _, failOnWarning: __, ...rest } = flags
  const common = { folder, ...callbacks, ...(accept && { accept }), ...(timeLimit === undefined ? {} : { timeMs: timeLimit }) }
  if (replay !== undefined) {
    const conflictingFlag = workload !== undefined ? 'workload' : Object.keys(rest)[0]
    if (conflictingFlag !== undefined)
      throw new UserError('bad-option', `--${conflictingFlag} cannot be combined with --replay: the schedule file sets it`)
    const schedule = readSchedule(readText(replay, folder, 'a schedule saved with --out'), replay)
    validateOutputs([['--out', out, 'schedule']], programFiles(schedule.bin, schedule.args), folder)
    return replayMaelstrom(schedule, { ...common, ...(bin === undefined ? {} : { bin }), ...(args.length > 0 && { args }) })
  }
  if (bin === undefined) throw new UserError('bad-option', 'no program given; add --bin PROGRAM, or --replay FILE')
  if (workload === undefined)
    throw new UserError('bad-option', `no workload given; choose one with --workload: ${maelstromWorkloads.join(', ')}`)
  return runMaelstrom({ bin, args, workload, ...rest, ...common })
}

/** Treats the arguments as input files too, because `bin` may be an interpreter. */
function programFiles(bin: string | undefined, args: readonly string[]): readonly InputFile[] {
  return [bin, ...args].map((file): InputFile => ['program', file])
}

function formatResult(result: MaelstromResult, args: readonly string[], { out, replay }: Flags, printing: TextOutputOptions): string {
  const lines = [showMaelstrom(result, { width: printing.width, colours: printing.colour }), caveatsText(result, printing)]
  const omitted = result.document?.needsArgs ? referToSecretSettings(` -- ${args.map(shellQuote).join(' ')}`) : ''
  if (result.document !== null && out !== undefined) lines.push(`replay: ${launcher()} maelstrom --replay ${shellQuote(out)}${omitted}\n`)
  else if (result.document !== null && replay === undefined) lines.push('to save this schedule and replay it, add --out FILE\n')
  return lines.join('')
}

function toJsonDocument({ run, document, ...result }: MaelstromResult): object {
  return {
    ...result,
    wrong: run?.wrong ?? null,
    seed: run?.seed ?? null,
    history: run?.history ?? [],
    schedule: document,
  }
}
