/** Runs a Maelstrom node as a child process that exchanges lines over stdin and stdout. Node.js programs can run on a virtual clock. */
import { type ChildProcess, spawn } from 'node:child_process'
import { existsSync } from 'node:fs'
import { delimiter } from 'node:path'
import type { Readable, Writable } from 'node:stream'
import { fileURLToPath } from 'node:url'
import { redact } from '../core/redact.ts'
import type { ProcessReaper } from '../io/reaper.ts'
import { NodeFault } from './message.ts'
import { type PreloadCommand, type PreloadReply, type PreloadSettings, replyPrefix, settingsVariable } from './preload/protocol.ts'

/** The command and environment with which to start a node. */
export interface NodeProgram {
  readonly command: string
  readonly args: readonly string[]
  readonly folder: string
  /** The path of the program's source file, if it is a script. It also appears in `args`. */
  readonly source?: string | undefined
  /** The value of `HOME`. Defaults to the user's home directory. */
  readonly home?: string
  /** A directory to prepend to `PYTHONPATH`. */
  readonly python?: string
  /** The temporary directory that stands for the root of the file system. Error messages omit it, and so name the user's files. */
  readonly mirror?: string
  /**
   * The clock on which the node runs. `virtual` means that time advances only on request and random numbers are seeded. It works only for
   * Node.js programs.
   */
  readonly clock: 'virtual' | 'real'
  /**
   * The seeding of random numbers under the virtual clock: `by-time` (the default) reseeds them whenever time advances, and `in-order` uses
   * one sequence.
   */
  readonly chance?: 'in-order' | 'by-time'
  /** The virtual time at which the process starts, so that `Date` does not go back in a restart. The real clock ignores it. */
  readonly startMs?: number
  /** Receives sentences about work of the program that escapes the virtual clock. */
  readonly untested?: Set<string>
}

/** The state of a node that has become idle. */
export interface IdleStatus {
  /** The milliseconds until its next timer; null if it has none or uses a real clock. */
  readonly next: number | null
}

/** The interface through which a simulation drives a node. */
export interface SimulatedNode {
  readonly id: string
  /** Returns the lines written since the last call. */
  takeLines(): readonly string[]
  /** Returns a fault, including the node's last error output, if it has exited. */
  fault(): NodeFault | null
  /** Sends a line, and resolves when the node is idle again. */
  send(line: string): Promise<IdleStatus>
  /** Advances time, and resolves when the node has run the timers that became due. */
  advance(milliseconds: number): Promise<IdleStatus>
  kill(): Promise<void>
}

/** How long a node may stay busy before it counts as hung, in real milliseconds. */
const busyTimeoutMs = 30_000
/** How long to wait for output from a node with a real clock, in milliseconds. There is no way to detect that it is idle. */
const outputTimeoutMs = 15

export class NodeProcess implements SimulatedNode {
  readonly id: string
  readonly ended: Promise<void>
  readonly #program: NodeProgram
  readonly #child: ChildProcess
  readonly #waiting = new Map<number, (rest: IdleStatus | NodeFault) => void>()
  readonly #listeners = new Set<() => void>()
  #lines: string[] = []
  #partial = ''
  #stderrTail = ''
  #bytesWritten = 0
  #commands = 0
  #exitReason: string | null = null

  constructor(id: string, program: NodeProgram, seed: number, guard: ProcessReaper) {
    this.id = id
    this.#program = program
    const isVirtual = program.clock === 'virtual'
    this.#child = spawn(program.command, program.args, {
      cwd: program.folder,
      env: {
        ...process.env,
        PWD: program.folder,
        ...(program.home && { HOME: program.home }),
        ...(program.python && { PYTHONPATH: [program.python, process.env['PYTHONPATH']].filter(Boolean).join(delimiter) }),
        ...(isVirtual && virtualEnvironment(seed, program)),
      },
      stdio: ['pipe', 'pipe', 'pipe', ...(isVirtual ? (['pipe'] as const) : [])],
      // Use a separate process group, so that Ctrl-C does not kill the node before the run has shut down cleanly.
      detached: true,
    })
    const { pid } = this.#child
    if (pid !== undefined) guard.register('pid', pid)
    this.ended = new Promise((resolve) => {
      const end = (reason: string): void => {
        this.#exitReason = reason
        if (pid !== undefined) guard.release('pid', pid)
        const fault = this.fault()
        for (const notify of this.#waiting.values()) if (fault !== null) notify(fault)
        this.#waiting.clear()
        this.#notifyListeners()
        resolve()
      }
      this.#child.once('error', (error) => end(`could not be started: ${error.message}`))
      this.#child.once('close', (code, signal) => end(signal === null ? `exited with status ${code}` : `was terminated by ${signal}`))
    })
    this.#stream('stdout').on('data', (text: string) => this.#onStdout(text))
    this.#stream('stderr').on('data', (text: string) => {
      this.#stderrTail = redact(`${this.#stderrTail}${text}`).slice(-2000)
    })
    for (const stream of this.#child.stdio) stream?.on('error', () => {})
  }

  takeLines(): readonly string[] {
    const lines = this.#lines
    this.#lines = []
    return lines
  }

  /** Returns the end of the error output since the last call. */
  takeStderr(): string {
    const text = this.#stderrTail
    this.#stderrTail = ''
    return text
  }

  get hasLines(): boolean {
    return this.#lines.length > 0
  }

  fault(): NodeFault | null {
    if (this.#exitReason === null) return null
    const lines = this.#stderrTail.trim().split('\n')
    const lastError =
      lines.findLast((line) => /^\w*(Error|Exception)\b.*:|: .*\([\w:]*(Error|Exception)\)$/.test(line)) ?? lines.at(-1) ?? ''
    const { mirror } = this.#program
    const why = mirror === undefined ? lastError : lastError.replaceAll(mirror, '')
    return new NodeFault(this.id, 'ended', `${this.id} ${this.#exitReason}${why === '' ? '' : `: ${why.trim()}`}`)
  }

  send(line: string): Promise<IdleStatus> {
    const text = `${line}\n`
    this.#bytesWritten += Buffer.byteLength(text)
    this.#child.stdin?.write(text)
    return this.#program.clock === 'virtual' ? this.#command(0) : this.#waitForOutput(outputTimeoutMs)
  }

  advance(milliseconds: number): Promise<IdleStatus> {
    return this.#program.clock === 'virtual' ? this.#command(milliseconds) : this.#waitForOutput(milliseconds)
  }

  async kill(): Promise<void> {
    if (this.#exitReason !== null || this.#child.pid === undefined) return
    try {
      process.kill(-this.#child.pid, 'SIGKILL')
    } catch {
      // The process has already exited.
    }
    await this.ended
  }

  #command(advance: number): Promise<IdleStatus> {
    const id = ++this.#commands
    const fault = this.fault()
    if (fault !== null) return Promise.reject(fault)
    return new Promise((resolve, reject) => {
      const timeout = setTimeout(() => {
        this.#waiting.delete(id)
        reject(
          new NodeFault(this.id, 'no-rest', `${this.id} was still busy after ${busyTimeoutMs / 1000} s; it may be in an infinite loop`),
        )
      }, busyTimeoutMs)
      this.#waiting.set(id, (rest) => {
        clearTimeout(timeout)
        if (rest instanceof NodeFault) reject(rest)
        else resolve(rest)
      })
      const control = this.#child.stdio[3] as Writable | undefined
      control?.write(`${JSON.stringify({ id, read: this.#bytesWritten, advance } satisfies PreloadCommand)}\n`)
    })
  }

  /** Resolves as soon as the node has written output, or after the timeout. */
  async #waitForOutput(milliseconds: number): Promise<IdleStatus> {
    if (this.#lines.length === 0 && this.#exitReason === null) {
      await new Promise<void>((resolve) => {
        const timeout = setTimeout(end, milliseconds)
        const listeners = this.#listeners
        listeners.add(end)
        function end(): void {
          clearTimeout(timeout)
          listeners.delete(end)
          resolve()
        }
      })
    }
    const fault = this.fault()
    if (fault !== null && this.#lines.length === 0) throw fault
    return { next: null }
  }

  #stream(name: 'stdout' | 'stderr'): Readable {
    return (this.#child[name] as Readable).setEncoding('utf8')
  }

  #onStdout(text: string): void {
    const lines = `${this.#partial}${text}`.split('\n')
    this.#partial = lines.pop() ?? ''
    for (const line of lines) {
      if (line.startsWith(replyPrefix)) this.#onIdleReport(line.slice(replyPrefix.length))
      else if (line.trim() !== '') this.#lines.push(line)
    }
    this.#notifyListeners()
  }

  #onIdleReport(text: string): void {
    const { id, hasRead, next, unknownIo } = JSON.parse(text) as PreloadReply
    for (const what of unknownIo)
      this.#program.untested?.add(`The timing of ${what}, which a node used. The virtual clock cannot wait for it, so runs may not repeat.`)
    const notify = this.#waiting.get(id)
    this.#waiting.delete(id)
    const unread = `${this.id} does not read process.stdin, which the virtual clock needs; try --clock real`
    notify?.(hasRead ? { next } : new NodeFault(this.id, 'no-rest', unread))
  }

  #notifyListeners(): void {
    for (const notify of [...this.#listeners]) notify()
  }
}

function virtualEnvironment(seed: number, { chance = 'by-time', startMs = 0 }: NodeProgram): Readonly<Record<string, string>> {
  const options = [process.env['NODE_OPTIONS'], `--require=${JSON.stringify(preloadPath())}`]
  return {
    [settingsVariable]: JSON.stringify({ seed, chance, startMs } satisfies PreloadSettings),
    NODE_OPTIONS: options.filter(Boolean).join(' '),
  }
}

/** Returns the path of the bundle of preload/main.ts, which ships beside the build output. */
function preloadPath(): string {
  const beside = fileURLToPath(new URL('./virtual-clock.cjs', import.meta.url))
  return existsSync(beside) ? beside : fileURLToPath(new URL('../../maelstrom/virtual-clock.cjs', import.meta.url))
}
