/** The built command line in a process of its own, for what a test in one process cannot see. */
import { spawn, spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'

export const root: string = fileURLToPath(new URL('../..', import.meta.url))
export const binary: string = fileURLToPath(new URL('../../dist/cli/main.js', import.meta.url))

export interface Finished {
  /** `null` where a signal ended the process. */
  readonly status: number | null
  readonly signal: NodeJS.Signals | null
  readonly stdout: string
  readonly stderr: string
}

/** Whoever takes longer than ten seconds tells how far it is, on lines such as `2 of 3 checks done` and `1,234 states (99/s), ...`. */
const progress = /^[\d,]+ (?:of .*|states .*)\n/gm

/** Starts the binary; `onOutput` sees what it writes, with a way to send it signals. */
export function start(
  argv: readonly string[],
  cwd: string,
  onOutput: (text: string, kill: (signal: NodeJS.Signals) => void) => void = () => {},
  env: Readonly<Record<string, string>> = {},
): Promise<Finished> {
  return new Promise((resolve) => {
    const child = spawn(process.execPath, [binary, ...argv], { cwd, env: { ...process.env, NO_COLOR: '1', ...env } })
    const texts = { stdout: '', stderr: '' }
    for (const stream of ['stdout', 'stderr'] as const) {
      child[stream].setEncoding('utf8').on('data', (text: string) => {
        texts[stream] += text
        onOutput(text, (signal) => child.kill(signal))
      })
    }
    child.on('close', (status, signal) => resolve({ status, signal, ...texts, stderr: texts.stderr.replace(progress, '') }))
  })
}

/** Runs command lines one after the other in one process, as long as none of them ends it: most of a short one is its start. */
export function startInTurn(commandLines: readonly (readonly string[])[], cwd: string): readonly Omit<Finished, 'signal'>[] {
  const run = new URL('../../dist/cli/run.js', import.meta.url).href
  const args = ['--input-type=module', '-e', inTurn, run, JSON.stringify(commandLines)]
  const { stdout, stderr } = spawnSync(process.execPath, args, { cwd, encoding: 'utf8', env: { ...process.env, NO_COLOR: '1' } })
  if (stderr !== '') throw new Error(stderr)
  return JSON.parse(stdout) as readonly Omit<Finished, 'signal'>[]
}

const inTurn = `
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

/** Runs a command of a shell, with the binary as `$COUNTERPOINT`. */
export function shell(command: string, cwd: string): Finished {
  const { status, signal, stdout, stderr } = spawnSync('bash', ['-c', command], {
    cwd,
    encoding: 'utf8',
    env: { ...process.env, NO_COLOR: '1', COUNTERPOINT: `${process.execPath} ${binary}` },
  })
  return { status, signal, stdout, stderr }
}
