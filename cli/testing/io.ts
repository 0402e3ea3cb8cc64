/** Runs the CLI in the test's process, with captured output, a fake clock and simulated Ctrl-C. */
import type { Io, Output } from '../io.ts'
import { run } from '../run.ts'

export interface CliResult {
  readonly status: number
  readonly stdout: string
  readonly stderr: string
  /** Whether the command called `exitNow`. */
  readonly exited: boolean
}

export interface TestIoOptions {
  readonly cwd?: string
  readonly env?: Io['env']
  /** If set, stderr is a terminal of this width. */
  readonly terminal?: number
  /** If set, stdout is a terminal of this width. */
  readonly outputTerminal?: number
  /** As soon as a handler is installed, simulates one Ctrl-C at each of these clock values in milliseconds. */
  readonly interruptsAt?: readonly number[]
  /** The milliseconds by which the clock advances on every read. */
  readonly tick?: number
  /** Called with the stdout so far when a handler is installed. Ctrl-C is simulated once its promise settles. */
  readonly beforeInterrupt?: (stdout: string) => Promise<void>
}

/** Runs the command line in this process. */
export async function runCli(argv: readonly string[], options: TestIoOptions = {}): Promise<CliResult> {
  const [stdout, stderr] = [recorder(options.outputTerminal), recorder(options.terminal)]
  let ended: number | undefined
  let time = 0
  let before: Promise<void> | undefined
  const io: Io = {
    stdout,
    stderr,
    env: options.env ?? {},
    cwd: options.cwd ?? process.cwd(),
    onInterrupt: (listener) => {
      for (time of options.interruptsAt ?? []) listener()
      before = options.beforeInterrupt?.(stdout.written.join('')).finally(listener)
      return () => {}
    },
    now: () => (time += options.tick ?? 0),
    exitNow: (status) => {
      ended = status
    },
  }
  const status = await run(argv, io)
  await before
  return { status: ended ?? status, stdout: stdout.written.join(''), stderr: stderr.written.join(''), exited: ended !== undefined }
}

function recorder(terminal: number | undefined): Output & { readonly written: string[] } {
  const written: string[] = []
  return { written, write: (text) => void written.push(text), isTTY: terminal !== undefined, columns: terminal ?? 80 }
}
