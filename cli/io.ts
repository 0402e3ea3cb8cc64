/** The CLI's access to streams, signals and the environment. Tests substitute it to run commands in-process. */

import { clock as timeSource } from '../core/clock.ts'
import { redact } from '../core/redact.ts'
import { canThreadsListen, terminationSignals } from './interrupt-state.ts'

export interface Output {
  write(text: string): void
  readonly isTTY: boolean
  readonly columns: number
}

export interface Io {
  /** Receives the result of the command. */
  readonly stdout: Output
  /** Standard output without redaction, if that is not `stdout`. See `writeData`. */
  readonly data?: Output
  /** Progress, hints and errors. */
  readonly stderr: Output
  readonly env: Readonly<Record<string, string | undefined>>
  readonly cwd: string
  /** Calls `listener` on each SIGINT, SIGTERM or SIGHUP. Returns a function that removes it. */
  onInterrupt(listener: () => void): () => void
  /** Sets V8's flags for a long computation. Call it late, because threads and built-in modules then load more slowly. */
  readonly tuneCompiler?: () => void
  /** Whether the command is the whole process, so that a child with the same arguments runs it again. */
  readonly isProcess?: boolean
  /** A monotonic clock in milliseconds. */
  readonly now?: () => number
  /** Exits the process immediately. */
  exitNow(status: number): void
}

export const exitStatus = { holds: 0, violated: 1, badInput: 2, inconclusive: 3, internal: 70, interrupted: 130 } as const

/** Returns the clock for progress lines and the command's own time limits. */
export function clock({ now = timeSource.now }: Io): () => number {
  return now
}

/** Returns an `Io` whose `stdout` and `stderr` print no secrets. */
export function withRedaction(io: Io, argv: readonly string[]): Io {
  const driver = argv.filter((argument, i) => argv[i - 1] === '--driver' || argument.startsWith('--driver='))
  const redacting = (output: Output): Output =>
    Object.create(output, { write: { value: (text: string) => output.write(redact(text, driver)) } })
  return { ...io, stdout: redacting(io.stdout), stderr: redacting(io.stderr), data: io.stdout }
}

/** Prints text that a program will read, such as an output file named `-`. It is not redacted. */
export function writeData({ data, stdout }: Io, text: string): void {
  const output = data ?? stdout
  output.write(text)
}

/** Returns the `Io` of the real process. A closed pipe, as with `| head`, is not an error. */
export function processIo(): Io {
  return {
    stdout: wrapStream(process.stdout),
    stderr: wrapStream(process.stderr),
    env: process.env,
    cwd: process.cwd(),
    isProcess: true,
    onInterrupt: (listener) => {
      for (const signal of canThreadsListen ? terminationSignals : ['SIGINT']) process.on(signal, listener)
      return () => {
        for (const signal of terminationSignals) process.off(signal, listener)
      }
    },
    exitNow: (status) => process.exit(status),
  }
}

/** Returns whether to use colour. As in Node, FORCE_COLOR takes precedence, then a non-empty NO_COLOR, then the terminal's capability. */
export function hasColours({ isTTY }: Output, env: Io['env']): boolean {
  const { FORCE_COLOR: force, NO_COLOR: none, TERM: terminal } = env
  if (force !== undefined) return force !== '0' && force !== 'false'
  if (none !== undefined && none !== '') return false
  return isTTY && terminal !== 'dumb'
}

/** Returns the terminal's width clamped to between 40 and 120 columns, or 80 if the output is not a terminal. */
export function printWidth({ isTTY, columns }: Output): number {
  return isTTY ? Math.min(Math.max(columns, 40), 120) : 80
}

/** The line width and colour setting of text output. */
export interface TextOutputOptions {
  readonly width: number
  readonly colour: boolean
}

export function textOptionsFor({ stdout, env }: Pick<Io, 'stdout' | 'env'>): TextOutputOptions {
  return { width: printWidth(stdout), colour: hasColours(stdout, env) }
}

function wrapStream(stream: NodeJS.WriteStream): Output {
  let open = true
  stream.on('error', (error: NodeJS.ErrnoException) => {
    open = false
    if (error.code === 'EPIPE') return
    // The output was lost, so the exit status must not report the verdict.
    process.once('exit', () => {
      process.exitCode = exitStatus.internal
    })
    if (stream !== process.stderr) process.stderr.write(`error: cannot write the output: ${error.message}\n`)
  })
  return {
    write: (text) => {
      if (open && !stream.destroyed) stream.write(text)
    },
    get isTTY() {
      return stream.isTTY === true
    },
    get columns() {
      return stream.columns ?? 80
    },
  }
}
