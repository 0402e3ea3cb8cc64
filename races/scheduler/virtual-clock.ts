/** Virtual timers and clocks for the code of a run or a simulated node. Any other code, such as the test runner's, still gets the real ones. */
import { syncBuiltinESMExports } from 'node:module'
import timers from 'node:timers'
import timerPromises from 'node:timers/promises'
import { promisify } from 'node:util'
import { Patches } from '../../runtime/patches.ts'
import { startTimer } from '../../runtime/real-time.ts'
import { isInfrastructure, isRetryBackoff, listCallerFiles } from './call-sites.ts'
import { type CallContext, currentContext, rawContext, runInContext, runOutside } from './context.ts'
import { everything } from './footprint.ts'
import type { Run, RunCall } from './run.ts'

/** Node replaces a delay outside this range with 1. */
const maxDelayMs = 2 ** 31 - 1

/** The files in which the pools of Knex and Sequelize limit the wait for a connection. */
const poolTimeoutFiles = /node_modules[\\/](tarn[\\/]\w+[\\/]PendingOperation|sequelize-pool[\\/]lib[\\/]Deferred)\.js$/

/** The timers that were converted to numbers, by ID. IDs are negative, so that they cannot collide with Node's. */
const timersById = new Map<number, VirtualTimer>()
let lastTimerId = 0

/** The clocks and timers of a simulated node. */
export interface NodeClock {
  /** The value of `Date.now()`. */
  readonly dateMs: number
  /** The value of `performance.now()`. */
  readonly uptimeMs: number
  /** Returns a function that cancels the timer. */
  startTimer(delayMs: number, fire: () => void): () => void
  /** Registers a function to call when the node's timers can no longer fire. */
  onStop(listener: () => void): void
}

/** The clock of the simulated node whose code is running. It takes precedence over the run of a race search. */
let nodeClock: NodeClock | undefined

export function setNodeClock(clock: NodeClock | undefined): void {
  nodeClock = clock
}

/** A timer of the application, with the methods of `NodeJS.Timeout`. */
abstract class VirtualTimer {
  /** Whether a race's run may end before this timer fires. `unref` does not imply that, because a server's process stays alive. */
  isOptional = false
  protected readonly delayMs: number
  /** Present while the timer is pending. */
  protected cancel: (() => void) | undefined
  readonly #callback: () => void
  readonly #repeats: boolean
  #hasRef = true
  #isCancelled = false
  #id: number | undefined

  constructor(callback: () => void, delay: unknown, repeats: boolean) {
    this.#callback = callback
    this.delayMs = Number(delay) >= 1 && Number(delay) <= maxDelayMs ? Math.trunc(Number(delay)) : 1
    this.#repeats = repeats
  }

  refresh(): this {
    this.#unschedule()
    if (!this.#isCancelled) this.cancel = this.schedule()
    return this
  }

  close(): this {
    this.#isCancelled = true
    this.#unschedule()
    if (this.#id !== undefined) timersById.delete(this.#id)
    return this
  }

  ref(): this {
    this.#hasRef = true
    return this
  }

  unref(): this {
    this.#hasRef = false
    return this
  }

  hasRef(): boolean {
    return this.#hasRef
  }

  [Symbol.toPrimitive](): number {
    this.#id ??= --lastTimerId
    if (!this.#isCancelled) timersById.set(this.#id, this)
    return this.#id
  }

  /** Arranges a call of `fire` after the delay, and returns a function that cancels it. */
  protected abstract schedule(): (() => void) | undefined

  protected fire(): void {
    if (this.#repeats) this.refresh()
    else this.#unschedule()
    this.#callback()
  }

  #unschedule(): void {
    this.cancel?.()
    this.cancel = undefined
  }
}

/**
 * A timer in a race search. During `setup` it runs in real time, so that `setup` can wait for it. If it is still pending when the calls
 * start, it becomes a step of the background. It never fires after its run.
 */
class RaceTimer extends VirtualTimer {
  readonly #call: RunCall
  readonly #location: string | undefined

  constructor(context: CallContext, callback: () => void, delay: unknown, repeats: boolean) {
    super(() => runInContext(context, callback), delay, repeats)
    const { run } = context.call
    this.#call = context.call
    this.isOptional = repeats || (context.call === run.background && !run.hasStartedJob)
    this.#location = run.settings.locate?.()
    if (run.phase === 'setup') run.on('start', () => this.cancel && this.refresh())
    run.on('end', () => this.close())
    this.refresh()
  }

  protected schedule(): (() => void) | undefined {
    const { run } = this.#call
    if (run.phase === 'setup') return runOutside(() => startTimer(this.delayMs, () => this.fire()))
    if (run.phase !== 'running') return undefined
    const step = run.addStep(this.#call, {
      kind: 'timer',
      dueMs: run.nowMs + this.delayMs,
      isOptional: () => this.isOptional,
      footprint: () => everything,
      fire: () => {
        run.record(this.#call, `timer of ${this.delayMs} ms fires, at ${run.nowMs} ms`, this.#location)
        this.fire()
      },
    })
    return () => run.removeStep(step)
  }
}

class NodeTimer extends VirtualTimer {
  readonly #clock: NodeClock

  constructor(clock: NodeClock, callback: () => void, delay: unknown, repeats: boolean) {
    super(callback, delay, repeats)
    this.#clock = clock
    this.refresh()
  }

  override [Symbol.toPrimitive](): number {
    // Otherwise `timersById` would retain the timer, and with it the node.
    this.#clock.onStop(() => this.close())
    return super[Symbol.toPrimitive]()
  }

  protected schedule(): () => void {
    return this.#clock.startTimer(this.delayMs, () => this.fire())
  }
}

function createTimer(context: CallContext | NodeClock, callback: () => void, delay: unknown, repeats: boolean): VirtualTimer {
  return 'call' in context ? new RaceTimer(context, callback, delay, repeats) : new NodeTimer(context, callback, delay, repeats)
}

/** Returns the context if a timer that `setter` creates now should be virtual. */
function findTimerContext(setter: (...args: never[]) => unknown): CallContext | NodeClock | undefined {
  if (nodeClock !== undefined) return nodeClock
  const context = rawContext()
  if (context === undefined || context.call.run.phase === 'finished') return undefined
  return isInfrastructure(findCallerFile(setter)) ? undefined : context
}

function findCallerFile(setter: (...args: never[]) => unknown): string {
  // A wrapper such as `util.promisify` or `AbortSignal.timeout` is a frame of Node, so look past those, but not past its `fetch`.
  return listCallerFiles(setter, 4).find((file) => !file.startsWith('node:') || file.includes('undici')) ?? ''
}

/** Fires a pool's real timeout at once if the run is aborted. The calls that wait for the pool then fail and return their connections. */
function fireOnAbort(run: Run, timer: NodeJS.Timeout & { readonly _destroyed?: boolean }, callback: () => void): void {
  run.on('end', () => {
    if (run.phase !== 'aborted' || timer._destroyed !== false) return
    clearTimeout(timer)
    callback()
  })
}

const clockPatches = new Patches()
let clockUsers = 0

/**
 * Installs the virtual clock until `patches` is restored. Installations may overlap, and end in any order.
 * @param keepsFakeTimers whether timers and clocks that a test has replaced stay under the test's control
 */
export function installVirtualClock(patches: Patches, keepsFakeTimers: boolean): void {
  patches.onRestore(() => --clockUsers === 0 && clockPatches.restore())
  if (clockUsers++ === 0) patchTimersAndClocks(clockPatches, keepsFakeTimers)
}

function patchTimersAndClocks(patches: Patches, keepsFakeTimers: boolean): void {
  // Vitest, Jest and Sinon mark their functions with `clock`, and those of `node:test` are bound.
  const areTimersFake = 'clock' in setTimeout || setTimeout.name.startsWith('bound ')
  if (keepsFakeTimers && areTimersFake) return
  // Registered first so that it runs last, after the modules' properties have been restored.
  patches.onRestore(syncBuiltinESMExports)
  patchPromiseTimers(patches)
  for (const target of [globalThis, timers] as (typeof timers)[]) {
    patches.replace(target, 'setTimeout', (original) => wrapSetter(original, false))
    patches.replace(target, 'setInterval', (original) => wrapSetter(original as typeof setTimeout, true))
    for (const name of ['clearTimeout', 'clearInterval'] as const)
      patches.replace(target, name, (original) => (handle: unknown) => {
        const timer = handle instanceof VirtualTimer ? handle : typeof handle === 'object' ? undefined : timersById.get(Number(handle))
        if (timer === undefined) original(handle as NodeJS.Timeout)
        else timer.close()
      })
  }
  if (!keepsFakeTimers || String(Date).includes('[native code]')) patchClocks(patches)
  syncBuiltinESMExports()
}

function wrapSetter(original: typeof setTimeout, repeats: boolean): typeof setTimeout {
  function setTimer(callback: (...args: unknown[]) => void, delay?: number, ...args: unknown[]): unknown {
    const context = typeof callback === 'function' ? findTimerContext(setTimer) : undefined
    if (context !== undefined) return createTimer(context, () => callback(...args), delay, repeats)
    const timer = original(callback, delay, ...args)
    const run = currentContext()?.call.run
    if (run !== undefined && poolTimeoutFiles.test(findCallerFile(setTimer))) fireOnAbort(run, timer, () => callback(...args))
    return timer
  }
  const promisified: typeof timerPromises.setTimeout = (...args) => timerPromises.setTimeout(...args)
  return Object.assign(setTimer, repeats ? {} : { [promisify.custom]: promisified }) as unknown as typeof setTimeout
}

function patchPromiseTimers(patches: Patches): void {
  patches.replace(timerPromises, 'setTimeout', (original) => {
    function sleep<T>(delay?: number, value?: T, options: { readonly signal?: AbortSignal | undefined } = {}): Promise<T> {
      const context = findTimerContext(sleep)
      const { signal } = options
      if (context === undefined && currentContext() !== undefined && isRetryBackoff(findCallerFile(sleep)))
        return Promise.resolve(value as T)
      if (context === undefined || signal?.aborted) return original(delay, value as T, options)
      return new Promise((resolve) => {
        const onAbort = (): void => {
          timer.close()
          // The real function now rejects at once, with Node's own AbortError.
          resolve(original(delay, value as T, options))
        }
        const onTimeout = (): void => {
          signal?.removeEventListener('abort', onAbort)
          resolve(value as T)
        }
        const timer = createTimer(context, onTimeout, delay, false)
        signal?.addEventListener('abort', onAbort, { once: true })
      })
    }
    return sleep
  })
  patches.replace(AbortSignal, 'timeout', (original) => {
    function timeout(delay: number): AbortSignal {
      const context = findTimerContext(timeout)
      if (context === undefined) return original.call(AbortSignal, delay)
      const controller = new AbortController()
      const abort = (): void => controller.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError'))
      // It cannot be cancelled, and would abort a response that `check` has yet to read.
      createTimer(context, abort, delay, false).isOptional = true
      return controller.signal
    }
    return timeout
  })
}

function patchClocks(patches: Patches): void {
  const RealDate = Date
  patches.replace(RealDate, 'now', (original) => () => {
    if (nodeClock !== undefined) return nodeClock.dateMs
    const run = currentContext()?.call.run
    return run === undefined ? original() : run.epochMs + run.nowMs
  })
  patches.replace(performance, 'now', (original) => () => {
    if (nodeClock !== undefined) return nodeClock.uptimeMs
    const run = currentContext()?.call.run
    return run === undefined ? original.call(performance) : run.epochMs - performance.timeOrigin + run.nowMs
  })
  // A proxy keeps `instanceof Date` true for dates from before, during and after the search.
  patches.replace(
    globalThis,
    'Date',
    () =>
      new Proxy(RealDate, { construct: (target, args, as) => Reflect.construct(target, args.length === 0 ? [RealDate.now()] : args, as) }),
  )
}
