/** Runs the bundled CLI, as it is published, in a child process, for behaviour that in-process tests cannot observe. */
import { spawn, spawnSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { installSteppingClock } from '../../core/testing/clock.ts'

export const root: string = fileURLToPath(new URL('../..', import.meta.url))
export const binary: string = fileURLToPath(new URL('../../dist/cli/main.js', import.meta.url))

/**
 * Returns the URL of the bundle that exports a declaration, so that a child process can import the copy that the CLI uses.
 * @param file the source file that declares `name`, relative to the root
 */
export function locateExport(file: string, name: string): string {
  // A bundle stays in the top-level folder of its sources.
  const folder = join(root, 'dist', file.replace(/\/.*/, ''))
  const declaration = new RegExp(String.raw`^(?:const|var|(?:async )?function) ${name}\b[^]*^export \{.* ${name}[, ]`, 'm')
  const bundles = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((bundle) => bundle.endsWith('.js'))
  const [found, ...others] = bundles.filter((bundle) => declaration.test(readFileSync(join(folder, bundle), 'utf8')))
  if (found === undefined || others.length > 0) throw new Error(`expected exactly one bundle in ${folder} to export ${name} of ${file}`)
  return pathToFileURL(join(folder, found)).href
}

/** Returns the flag of Node that runs a module's source text before the program. Threads and forks inherit it. */
export function createPreloadFlag(source: string): string {
  return `--import=data:text/javascript;base64,${Buffer.from(source).toString('base64')}`
}

/** Returns the flag of Node that gives the CLI the same clock as the tests, which advances by `stepMs` on every read. */
export function createClockFlag(stepMs = 1): string {
  return createPreloadFlag(`import { clock } from '${locateExport('core/clock.ts', 'clock')}'; (${installSteppingClock})(clock, ${stepMs})`)
}

export interface ProcessResult {
  /** `null` if a signal ended the process. */
  readonly status: number | null
  readonly signal: NodeJS.Signals | null
  readonly stdout: string
  readonly stderr: string
}

/** Runs the binary to completion. `onOutput` receives each chunk of stdout and stderr, and a function that sends a signal. */
export function start(
  argv: readonly string[],
  cwd: string,
  onOutput: (text: string, kill: (signal: NodeJS.Signals) => void) => void = () => {},
  env: Readonly<Record<string, string>> = {},
): Promise<ProcessResult> {
  return new Promise((resolve) => {
    const child = spawn(process.execPath, [createClockFlag(), binary, ...argv], { cwd, env: { ...process.env, NO_COLOR: '1', ...env } })
    const texts = { stdout: '', stderr: '' }
    for (const stream of ['stdout', 'stderr'] as const) {
      child[stream].setEncoding('utf8').on('data', (text: string) => {
        texts[stream] += text
        onOutput(text, (signal) => child.kill(signal))
      })
    }
    child.on('close', (status, signal) => resolve({ status, signal, ...texts }))
  })
}

/** Runs several commands sequentially in one child process, to save startup time. None of them may exit the process. */
export function runSequentially(commandLines: readonly (readonly string[])[], cwd: string): readonly Omit<ProcessResult, 'signal'>[] {
  const run = locateExport('cli/run.ts', 'run')
  const args = [createClockFlag(), '--input-type=module', '-e', sequentialScript, run, JSON.stringify(commandLines)]
  const { stdout, stderr } = spawnSync(process.execPath, args, { cwd, encoding: 'utf8', env: { ...process.env, NO_COLOR: '1' } })
  if (stderr !== '') throw new Error(stderr)
  return JSON.parse(stdout) as readonly Omit<ProcessResult, 'signal'>[]
}

const sequentialScript = `
const [path, commandLines] = process.argv.slice(1)
const { run } = await import(path)
const { env } = process
const finished = []
for (const argv of JSON.parse(commandLines)) {
  const written = { stdout: '', stderr: '' }
  const output = (name) => ({ write: (text) => void (written[name] += text), isTTY: false, columns: 80 })
  const io = { stdout: output('stdout'), stderr: output('stderr'), env, cwd: process.cwd(), onInterrupt: () => () => {}, exitNow: process.exit }
  finished.push({ status: await run(argv, io), ...written })
}
console.log(JSON.stringify(finished))
`

/** Runs a bash command, in which `$COUNTERPOINT` starts the binary. */
export function shell(command: string, cwd: string): ProcessResult {
  const { status, signal, stdout, stderr } = spawnSync('bash', ['-c', command], {
    cwd,
    encoding: 'utf8',
    env: { ...process.env, NO_COLOR: '1', COUNTERPOINT: [process.execPath, createClockFlag(), binary].join(' ') },
  })
  return { status, signal, stdout, stderr }
}
