/** The virtual time, timers and randomness of a program that has a process to itself. Saved schedules depend on its order and rounding. */
import { realTimers } from '../../core/timers.ts'
import type { VirtualClock } from '../../runtime/clocks.ts'
import type { RandomSource } from '../../runtime/randomness.ts'
import { type TimerRequest, VirtualTimer } from '../../runtime/timers.ts'
import type { PreloadSettings } from './protocol.ts'

interface PendingTimer {
  readonly timer: VirtualTimer
  /** The position in the order of creation, in which timers that are due together fire. */
  readonly rank: number
  readonly dueMs: number
  readonly fire: () => void
}

/** The value of `Date.now()` at the start of every run. */
const epochMs = Date.UTC(2020, 0, 1)

/** The virtual time of a node's process, with its pending timers. */
export class ProcessClock implements VirtualClock {
  uptimeMs = 0
  readonly #startMs: number
  readonly #pending: Set<PendingTimer> = new Set()
  readonly #keepAlive: NodeJS.Timeout = realTimers.setInterval(() => {}, 2 ** 30).unref()

  constructor(startMs: number) {
    this.#startMs = startMs
  }

  get dateMs(): number {
    return epochMs + this.#startMs + this.uptimeMs
  }

  /** Returns a function that removes the timer again. */
  addTimer(timer: PendingTimer): () => void {
    this.#pending.add(timer)
    this.updateKeepAlive()
    return () => {
      this.#pending.delete(timer)
      this.updateKeepAlive()
    }
  }

  /** Keeps the process alive exactly while a pending timer is referenced. */
  updateKeepAlive(): void {
    if ([...this.#pending].some(({ timer }) => timer.hasRef())) this.#keepAlive.ref()
    else this.#keepAlive.unref()
  }

  findNextTimer(): PendingTimer | undefined {
    return [...this.#pending].sort((a, b) => a.dueMs - b.dueMs || a.rank - b.rank)[0]
  }
}

let timerCount = 0

export class ProcessTimer extends VirtualTimer {
  readonly #clock: ProcessClock
  readonly #rank: number = ++timerCount

  constructor(clock: ProcessClock, request: TimerRequest) {
    super(request)
    this.#clock = clock
    this.refresh()
  }

  override ref(): this {
    super.ref()
    this.#clock.updateKeepAlive()
    return this
  }

  override unref(): this {
    super.unref()
    this.#clock.updateKeepAlive()
    return this
  }

  protected schedule(delayMs: number, fire: () => void): () => void {
    return this.#clock.addTimer({ timer: this, rank: this.#rank, dueMs: this.#clock.uptimeMs + Math.ceil(delayMs), fire })
  }
}

/** Returns one generator, mulberry32, for both `Math.random` and `crypto`. */
export function createRandomSource(clock: VirtualClock, { seed, chance }: PreloadSettings): RandomSource {
  let state = seed
  let lastDrawMs = 0

  function draw(): number {
    // Reseed when time has advanced, so that removing steps from a schedule does not change the numbers drawn at later times.
    if (chance === 'by-time' && lastDrawMs !== clock.uptimeMs) state = seed ^ Math.imul(clock.uptimeMs, 0x9e3779b1)
    lastDrawMs = clock.uptimeMs
    state = ((state >>> 0) + 0x6d2b79f5) >>> 0
    let mixed = Math.imul(state ^ (state >>> 15), state | 1)
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61)
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32
  }

  return { drawNumber: draw, drawEntropy: draw }
}
