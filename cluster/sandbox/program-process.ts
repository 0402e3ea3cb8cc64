/** The process of one life of a program: its listeners, the signals that it receives, and the ways in which it exits. */
import { EventEmitter } from 'node:events'
import { getOrMake } from '../../core/get-or-make.ts'
import { redact } from '../../core/redact.ts'
import { clip } from '../../core/text/text.ts'
import { formatMs } from '../engine/log.ts'
import { findShape } from '../engine/shape.ts'
import type { ClusterSimulator, Incarnation } from '../engine/simulator.ts'
import { describeExit, type ProgramExit, Supervisor } from '../engine/supervisor.ts'
import { runAsNode } from './context.ts'

/** The time from SIGTERM to SIGKILL, as in Kubernetes. */
const defaultGraceMs = 30_000
/** The signals that ask a process to shut down. */
const stopSignals: readonly unknown[] = ['SIGTERM', 'SIGINT']
/** The signals that a Node.js process survives without a listener. */
const harmlessSignals: readonly string[] = ['SIGCHLD', 'SIGCONT', 'SIGPIPE', 'SIGURG', 'SIGUSR1', 'SIGWINCH', 'SIGXFSZ']

/** The longest name of a finding. */
const maxFindingLength = 120

const processes = new WeakMap<Incarnation, ProgramProcess>()
const supervisors = new WeakMap<ClusterSimulator, Supervisor>()

/** Returns the process of a node, or `undefined` if the node is not a program. */
export function findProcess(node: Incarnation): ProgramProcess | undefined {
  const { simulator } = node
  if (simulator.roles === undefined || node === simulator.observer) return undefined
  return getOrMake(processes, node, () => new ProgramProcess(node))
}

export class ProgramProcess {
  /** The listeners that the program has added to `process`. */
  readonly listeners: EventEmitter = new EventEmitter().setMaxListeners(0)
  /**
   * What the test needs of the program, which decides what happens when its event loop is empty. With `calls`, it goes on running, as it
   * does while it starts. With `exports`, it stays visible to properties, but its timers stop. With `nothing`, it exits.
   */
  need: 'calls' | 'exports' | 'nothing' = 'calls'
  readonly #node: Incarnation
  readonly #graceMs: number
  /** The value of `process.exitCode` between the node's events. */
  #exitCode: NodeJS.Process['exitCode']
  #wasSignalled = false
  /** See `ProgramExit.downtimeMs`. */
  #downtimeMs: number | undefined
  /** Whether the listeners for `exit` have been called. */
  #isExiting = false
  /** The number of the event in which the listeners for `beforeExit` were last called. */
  #beforeExitEvent = -1
  /** The last uncaught error that a listener has received, and whether the program was already shutting down. */
  #uncaught: { readonly error: unknown; readonly atMs: number; readonly wasStopping: boolean } | undefined

  constructor(node: Incarnation) {
    this.#node = node
    this.#graceMs = node.simulator.roles?.[node.id]?.graceMs ?? defaultGraceMs
  }

  /** Whether an unhandled rejection must be reported at its step, because the program would survive it or may exit first. */
  get needsRejectionsAtOnce(): boolean {
    return (
      this.#node.isStopping ||
      this.#isIdle ||
      this.listeners.listenerCount('unhandledRejection') + this.listeners.listenerCount('uncaughtException') > 0
    )
  }

  /** Whether the program's event loop is empty, and the test has no further use for its exports. */
  get #isIdle(): boolean {
    const { isAlive, isStopping } = this.#node
    const mayExit = this.need === 'nothing' || isStopping || Boolean(this.#exitCode)
    return mayExit && isAlive && !this.#node.hasWork()
  }

  /** Whether the program would have exited in Node, and is up only so that properties can read its exports. */
  get isDormant(): boolean {
    return this.need === 'exports' && !this.#node.hasWork()
  }

  /** Lends `process.exitCode`, which cannot be redefined, to the program for one event. Returns a function that takes it back. */
  lendExitCode(): () => void {
    const { exitCode } = process
    process.exitCode = this.#exitCode
    return () => {
      this.#exitCode = process.exitCode
      process.exitCode = exitCode
    }
  }

  /** Calls the listeners of an event. A program that emits a signal for itself has received that signal. */
  emit(name: string | symbol, ...args: unknown[]): boolean {
    if (String(name).startsWith('SIG') && this.listeners.listenerCount(name) > 0) this.#noteSignal(String(name))
    return this.listeners.emit(name, ...args)
  }

  /** Passes an uncaught exception, or the rejection of `promise`, to the program's listeners. Returns whether it has any. */
  emitUncaught(error: unknown, promise: object | undefined): boolean {
    const { listeners } = this
    const node = this.#node
    const origin = promise === undefined ? 'uncaughtException' : 'unhandledRejection'
    const name = listeners.listenerCount(origin) > 0 ? origin : 'uncaughtException'
    if (listeners.listenerCount(name) === 0) return false
    this.#uncaught = { error, atMs: node.simulator.nowMs, wasStopping: node.isStopping }
    node.schedule(0, `handles ${String(error)}`, () => {
      try {
        listeners.emit(name, error, name === 'unhandledRejection' ? promise : origin)
      } catch (listenerError) {
        // In Node, the exception of such a listener ends the process.
        if (name === 'uncaughtException') listeners.removeAllListeners()
        throw listenerError
      }
    })
    return true
  }

  /** Begins the fault `stop`. The program is restarted `downtimeMs` after it has exited. */
  stop(downtimeMs: number): void {
    this.#downtimeMs = downtimeMs
    this.#uncaught = undefined
    this.signal('SIGTERM', 15)
  }

  /** Delivers a signal to the program's listeners in a later event. Without a listener, most signals kill the program at once. */
  signal(name: string, number: number): void {
    const hasListener = name !== 'SIGKILL' && this.listeners.listenerCount(name) > 0
    if (!hasListener && harmlessSignals.includes(name)) return
    this.#noteSignal(name)
    if (hasListener)
      this.#node.schedule(0, `receives ${name}`, () => {
        this.#node.simulator.log?.markStep('isNotable')
        this.listeners.emit(name, name, number)
      })
    else this.terminate(name)
  }

  /** Calls the listeners for `exit`, and ends the process with `process.exitCode`. The caller must run as the node. */
  exit(cause?: unknown): void {
    if (!this.#node.isAlive) return
    if (!this.#isExiting) {
      this.#isExiting = true
      // Packages such as signal-exit wrap this method.
      process.emit('exit', Number(process.exitCode ?? 0))
    }
    this.terminate(Number(process.exitCode ?? 0), cause)
  }

  /** Ends the process because of an uncaught error for which it has no listener. */
  die(error: unknown): void {
    const node = this.#node
    const { simulator } = node
    if (!node.isAlive) return
    this.#reportUncaught(`throws ${String(error)}`, error)
    if (simulator.violation !== null) return
    this.#uncaught = undefined
    try {
      if (!this.#isExiting) runAsNode(node, () => this.listeners.emit('exit', 1))
    } catch {
      // Node ignores the errors of these listeners too, since the process is ending anyway.
    }
    this.terminate(1, error)
  }

  /** Ends the process without calling any listener. */
  terminate(status: ProgramExit['status'], cause?: unknown): void {
    const node = this.#node
    const { simulator } = node
    if (!node.isAlive) return
    const uncaught = this.#uncaught
    // A listener may shut down gracefully after an error. If a shutdown was under way already, its status tells whether it has failed.
    const isRecent = uncaught !== undefined && simulator.nowMs - uncaught.atMs <= this.#graceMs
    if (isRecent && (!uncaught.wasStopping || (typeof status === 'number' && status !== 0)))
      this.#reportUncaught(`${describeExit(status)} after an uncaught ${String(uncaught.error)}`, uncaught.error)
    const exit = { status, cause, wasSignalled: this.#wasSignalled, downtimeMs: this.#downtimeMs }
    getOrMake(supervisors, simulator, () => new Supervisor(simulator)).handleExit(node, exit)
  }

  /** Lets a program exit if nothing keeps its event loop running, and its listeners for `beforeExit` start no further work. */
  finishEvent(): void {
    const node = this.#node
    const { simulator } = node
    if (!this.#isIdle) return
    if (this.#beforeExitEvent === simulator.eventCount) node.schedule(0, 'has nothing left to do', () => this.exit())
    else
      node.schedule(0, 'emits beforeExit', () => {
        this.#beforeExitEvent = simulator.eventCount
        process.emit('beforeExit', Number(process.exitCode ?? 0))
      })
  }

  /** Reports a finding. Its name is the same for all nodes of the program, and for errors that differ only in their values. */
  #reportUncaught(text: string, cause: unknown): void {
    const { simulator, id } = this.#node
    const [line = ''] = redact(String(cause)).split('\n')
    const finding = clip(`${simulator.roles?.[id]?.program} throws ${findShape(line).trim()}`, maxFindingLength)
    simulator.fail({ property: 'noFailure', message: `${simulator.nameOf(id)} ${text}`, cause, finding })
  }

  /** Starts the grace period if the signal is the first to ask for a shutdown. */
  #noteSignal(name: string): void {
    const node = this.#node
    this.#wasSignalled = true
    if (!node.isAlive || node.isStopping || !stopSignals.includes(name)) return
    node.isStopping = true
    // Only a signal that the error's listener has sent is a consequence of that error.
    if (this.#uncaught?.atMs !== node.simulator.nowMs) this.#uncaught = undefined
    const kill = (): void => this.terminate(`SIGKILL, ${formatMs(this.#graceMs)} after ${name}`)
    node.schedule(this.#graceMs, 'is still running', kill, () => false)
  }
}
