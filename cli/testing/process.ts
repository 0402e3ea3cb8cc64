/** Runs the built CLI in a child process, for behaviour that in-process tests cannot observe. */
import { spawn, spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { installSteppingClock } from '../../core/testing/clock.ts'

export const root: string = fileURLToPath(new URL('../..', import.meta.url))
export const binary: string = fileURLToPath(new URL('../../dist/cli/main.js', import.meta.url))

const clockModule = new URL('../../dist/core/clock.js', import.meta.url).href
const preload = `import { clock } from ${JSON.stringify(clockModule)}; (${installSteppingClock})(clock)`
/** The flags of Node that give the built CLI the same clock as the tests. Its threads and forks inherit them. */
export const steppingClockFlags: readonly string[] = [`--import=data:text/javascript;base64,${Buffer.from(preload).toString('base64')}`]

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
    const child = spawn(process.execPath, [...steppingClockFlags, binary, ...argv], { cwd, env: { ...process.env, NO_COLOR: '1', ...env } })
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
  const run = new URL('../../dist/cli/run.js', import.meta.url).href
  const args = [...steppingClockFlags, '--input-type=module', '-e', sequentialScript, run, JSON.stringify(commandLines)]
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
    env: { ...process.env, NO_COLOR: '1', COUNTERPOINT: [process.execPath, ...steppingClockFlags, binary].join(' ') },
  })
  return { status, signal, stdout, stderr }
}
