/** `counterpoint explore`: serves an interactive state space explorer to a browser. */
import { join } from 'node:path'
import type { TraceDocument } from '../../api/traces.ts'
import { program } from '../../checker/index.ts'
import { findIneffectiveOptions } from '../../checker/option-warnings.ts'
import { UserError } from '../../core/errors.ts'
import { openBrowser, startExplorer } from '../../reports/explorer/index.ts'
import { exitStatus, type Io, textOptionsFor } from '../io.ts'
import { loadModel } from '../loading/load-model.ts'
import { requireWritableFolder } from '../output/files.ts'
import { commandText, modelOptions, shellQuote } from '../output/reproduce.ts'
import { warningsText } from '../output/warnings.ts'
import { integerAtLeast } from '../quantities.ts'
import { type Command, collect, parseAssignments } from './command.ts'
import { addConfigOption } from './configuration.ts'
import { findUnusedName, saveTrace } from './trace-file.ts'

interface Flags {
  readonly set?: readonly string[]
  readonly bug?: readonly string[]
  readonly property?: readonly string[]
  readonly at?: string
  readonly out?: string
  readonly port?: number
  readonly open?: boolean
}

export const defineExplore: Command = (command, io, end) => {
  addConfigOption(command, 'argument')
    .option('--set <name=value>', 'override a constant (repeatable)', collect)
    .option('--bug <name>', 'enable a known bug, with constants small enough to expose it (repeatable)', collect)
    .option('--property <name>', 'check only this property (repeatable)', collect)
    .option('--at <link>', 'start at the state in an explorer link, including one from an earlier session')
    .option('--out <folder>', 'directory for saved traces (default: the current directory)')
    .option('--port <n>', 'port on 127.0.0.1 (default: any free port)', parsePort)
    .option('--open', 'open the explorer in the default browser')
    .addHelpText('after', help)
    .action(async (name: string, flags: Flags) => end(await explore(name, flags, io)))
}

const help = `
The server listens only on 127.0.0.1 and requires the token in the printed URL.
Press Ctrl-C to stop it.

Examples:
  counterpoint explore raft
  counterpoint explore transactions --bug lost-update --open
  counterpoint explore ./my-model.ts --set nodes=3 --at 'path=0.2.1'

Exit status: 0 stopped by Ctrl-C, 2 bad usage or input.`

async function explore(name: string, { set = [], bug = [], property = [], ...flags }: Flags, io: Io): Promise<number> {
  const hash = flags.at === undefined ? '' : parseLinkFragment(flags.at)
  if (flags.out !== undefined) requireWritableFolder(flags.out, io.cwd)
  const { model, file } = await loadModel(name, io.cwd)
  const constants = parseAssignments(set)
  const [bugs, properties] = [[...new Set(bug)], [...new Set(property)]]
  const instance = program(model, { constants, bugs, properties })
  const command = commandText('explore', [name], modelOptions({ constants, bugs, properties }))
  const save = (trace: TraceDocument): string => {
    const name = findUnusedName(join(flags.out ?? '', traceFileName(model.name)), io.cwd)
    saveTrace(trace, name, io, { model, file })
    return name
  }
  const explorer = await startExplorer(instance, { save, command, ...(flags.port !== undefined && { port: flags.port }) })
  io.stderr.write(
    warningsText(findIneffectiveOptions({ kind: 'assignments', flag: '--set', values: set }), { ...textOptionsFor(io), colour: false }),
  )
  const url = `${explorer.url}${hash}`
  io.stdout.write(`exploring ${model.name}; press Ctrl-C to stop\n${url}\n`)
  if (flags.open === true && !(await openBrowser(url))) io.stderr.write('cannot open a browser on this machine; open the URL manually\n')
  let stopListening = (): void => {}
  await new Promise<void>((resolve) => {
    stopListening = io.onInterrupt(resolve)
  })
  stopListening()
  await explorer.close()
  return exitStatus.holds
}

/** Returns a file name that is safe in every shell and file system. */
function traceFileName(model: string): string {
  const plain = model.replace(/[^\w-]+/g, '-').replace(/^-+/, '')
  return `${plain.slice(0, 60) || 'model'}-trace.json`
}

/**
 * Validates and returns the fragment of an explorer link. The fragment identifies the state; the port and token change with each session.
 */
function parseLinkFragment(link: string): string {
  const fragment = link.slice(link.indexOf('#') + 1)
  if (/(?:^|&)path=\d+(?:\.\d+)*(?:&|$)/.test(fragment) && /^[\w.&=~:-]*$/.test(fragment)) return `#${fragment}`
  throw new UserError(
    'bad-option',
    `--at ${shellQuote(link)}: not an explorer link; expected a link that ends in #path= and numbers, such as path=0.2.1`,
  )
}

function parsePort(text: string): number {
  const value = integerAtLeast(1)(text)
  if (value < 65_536) return value
  throw new UserError('bad-option', `--port ${value}: out of range; choose a port from 1 to 65535`)
}
