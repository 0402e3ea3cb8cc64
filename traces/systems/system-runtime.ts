/**
 * Runs a user's system on virtual time, and finds out when it can make no more progress. A call that is pending then is blocked, however
 * slow the machine is. Replies from other processes and threads cannot be foreseen, so they get a period of real time. That period is
 * counted in ticks, of which a pause in a debugger uses only one.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import { Socket } from 'node:net'
import { Worker } from 'node:worker_threads'
import { installClocks, type VirtualClock } from '../../runtime/clocks.ts'
import { type AnyFunction, Patches } from '../../runtime/patches.ts'
import { type RealIoObserver, type RealRequest, type RealTimer, watchRealIo } from '../../runtime/real-io.ts'
import { elapsedMs, nextTurn, realDateNow, startTimer } from '../../runtime/real-time.ts'
import { fileCall } from '../../runtime/resource-types.ts'
import { installTimers, type TimerRequest, VirtualTimer } from '../../runtime/timers.ts'

/** The I/O that a system has been seen to do. Files and servers have real clocks, which virtual time must not outrun. */
export interface IoUsage {
  usesFiles: boolean
  /** Whether it waits for another process or thread. */
  isRemote: boolean
}

/** A callback that is due at a virtual time. */
interface Alarm {
  readonly dueMs: number
  readonly fire: () => void
}

/** The step by which the clock advances while it follows real time. */
const tickMs = 2
/** The longest delay of a real timer that is awaited. A longer one is taken for a timeout. */
const maxAwaitedDelayMs = 100
/** The number of callbacks without a pause after which the system is taken to be polling. A real timer counts once per millisecond. */
const maxCallbacks = 500

const runtimeStorage = new AsyncLocalStorage<SystemRuntime>()

function findRuntime(): SystemRuntime | undefined {
  const runtime = runtimeStorage.getStore()
  return runtime?.isOpen ? runtime : undefined
}

const patches = new Patches()
/** The number of checks in progress, which share `patches`. */
let users = 0

/** Replaces timers and clocks while `body` runs. Only code inside `SystemRuntime.enter` notices. */
export async function withVirtualTime<T>(body: () => Promise<T>): Promise<T> {
  if (users++ === 0) {
    installClocks(patches, findRuntime)
    installTimers(patches, () => findRuntime()?.startTimer)
    watchRealIo(patches, findRuntime)
    watchSending(Socket.prototype, 'write')
    watchSending(Worker.prototype, 'postMessage')
  }
  try {
    return await body()
  } finally {
    if (--users === 0) {
      patches.restore()
      runtimeStorage.disable()
    }
  }
}

function watchSending(prototype: object, method: string): void {
  patches.replace(prototype as Record<string, AnyFunction>, method, (original) => {
    return function send(this: unknown, ...args: never[]): unknown {
      if (this !== process.stdout && this !== process.stderr) findRuntime()?.onUnobservable()
      return original.apply(this, args)
    }
  })
}

/** A timer of the system under test, which fires in its runtime's virtual time. */
class SystemTimer extends VirtualTimer {
  readonly #runtime: SystemRuntime

  constructor(request: TimerRequest, runtime: SystemRuntime) {
    super(request)
    this.#runtime = runtime
    this.refresh()
  }

  protected schedule(delayMs: number, fire: () => void): () => void {
    return this.#runtime.setAlarm(delayMs, fire)
  }
}

/** The clock, timers and pending I/O of one instance of a system. */
export class SystemRuntime implements VirtualClock, RealIoObserver {
  /** Whether the instance is still in use. Once false, pending timers never fire, and code that still runs gets the real time. */
  isOpen = true
  uptimeMs: number = Math.ceil(elapsedMs())
  readonly io: IoUsage
  readonly #originMs: number = realDateNow() - this.uptimeMs
  readonly #alarms = new Set<Alarm>()
  #requests: RealRequest[] = []
  #realTimers: RealTimer[] = []
  #callbacks = 0

  constructor(io: IoUsage) {
    this.io = io
  }

  get dateMs(): number {
    return this.#originMs + Math.floor(this.uptimeMs)
  }

  get isRealTime(): boolean {
    return this.io.usesFiles || this.io.isRemote
  }

  readonly startTimer = (request: TimerRequest): VirtualTimer => new SystemTimer(request, this)

  /** Calls the system's code. */
  enter<T>(body: () => T): T {
    return runtimeStorage.run(this, body)
  }

  /** Calls `fire` after a virtual delay. Returns a function that cancels the alarm. */
  setAlarm(delayMs: number, fire: () => void): () => void {
    const alarm = { dueMs: this.uptimeMs + delayMs, fire }
    this.#alarms.add(alarm)
    return () => void this.#alarms.delete(alarm)
  }

  onTimer(timer: RealTimer): void {
    if (timer.repeats || timer.delayMs > maxAwaitedDelayMs) return
    this.#realTimers.push(timer)
    this.#callbacks += timer.delayMs
  }

  onRequest(request: RealRequest): void {
    this.#requests.push(request)
    if (request.what === fileCall) this.io.usesFiles = true
  }

  onCallback(): void {
    this.#callbacks++
  }

  onUnobservable(): void {
    this.io.isRemote = true
  }

  onUnknown(): void {
    this.io.isRemote = true
  }

  /**
   * Lets the system run until `isDone` holds, it has nothing left to do, `limitMs` have passed, or time has advanced `maxAdvances` times.
   * @throws whatever a timer's callback throws
   */
  async runUntil(isDone: () => boolean, limitMs: number, maxAdvances: number = Number.POSITIVE_INFINITY): Promise<void> {
    const endMs = this.uptimeMs + limitMs
    let advances = 0
    await this.#finishIo()
    for (;;) {
      const alarm = this.#findNextAlarm()
      const dueMs = alarm?.dueMs ?? Number.POSITIVE_INFINITY
      if (alarm !== undefined && dueMs <= this.uptimeMs) {
        this.#alarms.delete(alarm)
        alarm.fire()
        await this.#finishIo()
      } else if (isDone() || this.uptimeMs >= endMs || (dueMs > endMs && !this.io.isRemote)) {
        return
      } else if (this.isRealTime) {
        await sleep(tickMs)
        this.uptimeMs += tickMs
        await this.#finishIo()
      } else {
        if (advances++ >= maxAdvances) return
        this.uptimeMs = dueMs
      }
    }
  }

  /** Waits in real time for work that the runtime cannot see, such as that of a native thread. If there is any, the system is remote. */
  async awaitUnseenWork(isDone: () => boolean, limitMs: number): Promise<void> {
    if (isDone() || this.io.isRemote) return
    this.io.isRemote = true
    await this.runUntil(isDone, limitMs)
    this.io.isRemote = isDone()
  }

  #findNextAlarm(): Alarm | undefined {
    let next: Alarm | undefined
    for (const alarm of this.#alarms) if (next === undefined || alarm.dueMs < next.dueMs) next = alarm
    return next
  }

  /** Waits for microtasks, immediates, short real timers and requests to Node's thread pool. */
  async #finishIo(): Promise<void> {
    this.#callbacks = 0
    do {
      await nextTurn()
      this.#requests = this.#requests.filter((request) => request.isPending())
      this.#realTimers = this.#realTimers.filter((timer) => timer.isPending())
    } while (this.#requests.length + this.#realTimers.length > 0 && this.#callbacks < maxCallbacks)
  }
}

function sleep(delayMs: number): Promise<void> {
  return new Promise((resolve) => startTimer(delayMs, resolve))
}
