/** The clocks of a run. They continue from the real ones, which `setup` reads, so no clock goes back within a run. */
import type { VirtualClock } from '../../runtime/clocks.ts'
import { realDateNow } from '../../runtime/real-time.ts'

/** The distances of the real monotonic clocks from `Date.now()`, in whole milliseconds so that durations have no rounding errors. */
const offsetsMs = { uptime: 0, hrtime: 0 }

/** The largest step between readings of `process.hrtime`. The steps cycle from 1 ns up to it. */
const maxHrtimeStepNs = 97
let hrtimeReadings = 0

/** Measures the offsets of the real monotonic clocks. Call it before a search, outside any run. */
export function measureClockOffsets(): void {
  // `Date.now()` drops up to a millisecond.
  const dateMs = realDateNow() - 1
  offsetsMs.uptime = Math.ceil(performance.now() - dateMs)
  offsetsMs.hrtime = Math.ceil(Number(process.hrtime.bigint()) / 1e6 - dateMs)
}

/** The clocks that a run's code reads, all derived from the run's virtual time. */
export class RaceClock implements VirtualClock {
  #readDateMs: () => number
  #hrtimeDriftNs = 0

  constructor(readDateMs: () => number) {
    this.#readDateMs = readDateMs
  }

  get dateMs(): number {
    return this.#readDateMs()
  }

  get uptimeMs(): number {
    return this.dateMs + offsetsMs.uptime
  }

  /**
   * Returns the monotonic time in nanoseconds. Each reading is a few nanoseconds after the last, because applications use readings as
   * unique names. The steps vary, so that the serial comparison recognizes a measured duration as a generated value.
   */
  readHrtime(): bigint {
    this.#hrtimeDriftNs += 1 + (hrtimeReadings++ % maxHrtimeStepNs)
    return BigInt(this.dateMs + offsetsMs.hrtime) * 1_000_000n + BigInt(this.#hrtimeDriftNs)
  }

  /** Lets the clock go on at the real rate, for the code that follows the calls and has real timers. */
  resumeRealTime(): void {
    const leadMs = Math.max(0, this.dateMs - realDateNow())
    this.#readDateMs = () => realDateNow() + leadMs
  }
}
