/** `counterpoint fuzz`: runs random walks of a model on an implementation, and compares the outcome of every step with the model. */

import { UserError } from '../../core/errors.ts'
import { launcher } from '../../core/launcher.ts'
import { fuzzProcess } from '../../traces/drivers/implementation/run-implementation.ts'
import { describeFuzzProgress, type FuzzOptions, type FuzzProgress, type FuzzResult, fuzz } from '../../traces/fuzz/fuzz.ts'
import { showFuzz } from '../../traces/fuzz/show-fuzz.ts'
import { requireDebuggable } from '../../traces/replay/break-at.ts'
import { createClusterTarget } from '../../traces/steering/cluster-target.ts'
import type { Io, TextOutputOptions } from '../io.ts'
import { looksLikeFile } from '../loading/default-export.ts'
import { loadModel } from '../loading/load-model.ts'
import { addOptions } from '../options.ts'
import { type CommandOption, commandText } from '../output/command-text.ts'
import { isStdout, type OutputFile, redirectForOutputs, validateOutputs } from '../output/files.ts'
import type { DriverFlags } from '../output/reproduce.ts'
import { acceptOption, failOnWarningOption, type ResultFlags, reportResult } from '../output/result.ts'
import { caveatsText } from '../output/warnings.ts'
import { withProgress } from '../output/with-progress.ts'
import { integerAtLeast } from '../quantities.ts'
import { attachDebugger, breakAtOption } from './attach-debugger.ts'
import { type Command, collect, parseAssignments } from './command.ts'
import { addSpecificationOptions } from './configuration.ts'
import { addDriverOptions, withDriver } from './driver-options.ts'
import { isCluster, isSystem, loadTarget, type TargetChoice, targetChoiceOptions, toTargetOptions } from './load-target.ts'
import { rejectOptions } from './modes.ts'
import { targetOptions } from './replay-on.ts'
import { saveTrace } from './trace-file.ts'

interface Flags extends TargetChoice, DriverFlags, ResultFlags {
  readonly set?: readonly string[]
  readonly bug?: readonly string[]
  readonly skipAction?: readonly string[]
  readonly accept?: readonly string[]
  readonly runs?: number
  readonly steps?: number
  readonly seed?: number
  readonly breakAt?: number
  readonly out?: string
}

const checkVerdicts = { conforms: 'holds', diverged: 'violated', inconclusive: 'inconclusive' } as const

export const defineFuzz: Command = (command, io, end) => {
  addOptions(command, targetChoiceOptions).optionsGroup('On a driver:')
  addDriverOptions(command, 'shell command that starts an implementation driver, in any language')
    .optionsGroup('Random walks:')
    .option('--set <name=value>', 'override a constant of the model (repeatable)', collect)
    .option('--bug <name>', 'enable a known bug of the model, with constants that expose it (repeatable)', collect)
    .option('--skip-action <name>', 'leave an action of the model out of the walks (repeatable)', collect)
    .option('--runs <n>', 'number of random walks (default: 100)', integerAtLeast(1))
    .option('--steps <n>', 'maximum number of steps per walk (default: 30)', integerAtLeast(1))
    .option('--seed <n>', 'seed of the first walk, incremented for each later walk (default: 1)', integerAtLeast(0))
    .option(...breakAtOption, integerAtLeast(1))
    .optionsGroup('Output:')
    .option('--out <file>', 'save the minimized diverging walk for `replay`')
    .option('--json', 'print the result as a single JSON document')
    .option(...acceptOption, collect)
    .option(...failOnWarningOption)
  addSpecificationOptions(command, 'argument')
    .addHelpText('after', help)
    .action(async (name: string, flags: Flags) => {
      if (flags.driver !== undefined)
        rejectOptions(command, [...Object.keys(targetChoiceOptions), 'breakAt'], 'cannot be combined with --driver')
      end(await runFuzz(name, flags, io))
    })
}

const help = `
Examples:
  counterpoint fuzz grow-only-counter --on yjs --runs 200
  counterpoint fuzz ./lease-model.ts --on ./lease-lock.ts --seed 7 --out diverged.json
  counterpoint replay diverged.json --on ./lease-lock.ts
  counterpoint fuzz Queue.tla --driver 'python3 driver.py'

Exit status: 0 no divergence, 1 diverged, 2 bad usage or input, 3 inconclusive,
130 interrupted.`

async function runFuzz(name: string, flags: Flags, baseIo: Io): Promise<number> {
  const { on, set = [], bug = [], accept = [], runs = 100, steps, seed = 1, out, breakAt, json = false } = flags
  const writes: readonly OutputFile[] = [['--out', out, 'trace']]
  const io = redirectForOutputs(baseIo, writes, json)
  if (on === undefined && flags.driver === undefined)
    throw new UserError('bad-option', 'no implementation given; add --on TARGET, --on ./my-lock.ts or --driver COMMAND')
  const options = toTargetOptions(flags)
  const loaded = await loadModel(name, io.cwd)
  const found = on === undefined ? null : await loadTarget(on, options, io.cwd)
  const target = found !== null && isCluster(found) ? createClusterTarget(loaded.model, found) : found
  if (isSystem(target))
    throw new UserError(
      'bad-option',
      `fuzz compares a model's actions, but ${on} has client operations; use ${launcher()} replay --on FILE instead`,
    )
  validateOutputs(
    writes,
    [
      ['model', loaded.file],
      ['implementation', on !== undefined && looksLikeFile(on) ? on : null],
    ],
    io.cwd,
  )
  if (breakAt !== undefined && target !== null) {
    requireDebuggable(target)
    await attachDebugger(io)
  }
  const walkOptions = {
    constants: parseAssignments(set),
    bugs: [...new Set(bug)],
    skipActions: flags.skipAction ?? [],
    accept,
    runs,
    seed,
    ...(steps !== undefined && { steps }),
  }
  // A walk that is being shrunk may never return, and then a second Ctrl-C leaves no time to save.
  const saving: FuzzOptions = out === undefined || isStdout(out) ? {} : { onDivergence: (trace) => saveTrace(trace, out, io, loaded) }
  const runWalks = (run: (options: FuzzOptions) => Promise<FuzzResult>): Promise<FuzzResult> =>
    withProgress(io, json && !io.stderr.isTTY, ({ signal, showProgress }) =>
      run({ ...options, ...walkOptions, ...saving, signal, onWalk: (walks) => showProgress(progressText(walks, runs)) }),
    )
  const result =
    target === null
      ? await withDriver(flags, io, (process) => runWalks((all) => fuzzProcess(loaded.model, process, all)))
      : await runWalks((all) => fuzz(loaded.model, target, { ...all, ...(breakAt !== undefined && { breakAt }) }))
  const { divergence, verdict, warnings, interrupted } = result
  if (out !== undefined && divergence !== null) saveTrace(divergence.trace, out, io, loaded)
  const formatText = (printing: TextOutputOptions): string => {
    const shown = showFuzz(result, { width: printing.width, colours: printing.colour })
    return `${shown}${caveatsText(result, printing)}\n${followUpCommands(name, flags, result)}`
  }
  return reportResult({ verdict: checkVerdicts[verdict], warnings, isInterrupted: interrupted, document: result, formatText }, flags, io)
}

const barWidth = 20

function progressText(progress: FuzzProgress, runs: number): string {
  const text = describeFuzzProgress(progress, runs)
  if (progress.phase === 'shrink') return text
  const done = Math.floor((barWidth * progress.walks) / runs)
  return `${'█'.repeat(done)}${'░'.repeat(barWidth - done)} ${text}`
}

/** Returns the `replay` and `reproduce` lines. After a divergence, the latter runs only the diverging walk. */
function followUpCommands(model: string, flags: Flags, { divergence, seed }: FuzzResult): string {
  const { set = [], bug = [], skipAction = [], accept = [], runs, steps, out } = flags
  const options: readonly CommandOption[] = [
    ...targetOptions(flags),
    ...set.map((one) => ['--set', one] as const),
    ...bug.map((one) => ['--bug', one] as const),
    ...skipAction.map((one) => ['--skip-action', one] as const),
    ...accept.map((one) => ['--accept', one] as const),
    ['--runs', divergence === null ? runs : 1],
    ['--steps', steps],
    ['--seed', divergence?.seed ?? seed],
  ]
  const reproduce = `reproduce: ${commandText('fuzz', [model], options)}\n`
  if (divergence === null) return reproduce
  if (out === undefined) return `to save this walk and replay it, add --out FILE\n${reproduce}`
  return `replay: ${commandText('replay', [out], targetOptions(flags))}\n${reproduce}`
}
