/** Accumulates the wall time and CPU time of sections of a run. */
import { cpuUsage } from 'node:process'

export interface Times {
  readonly seconds: number
  /** CPU time of all threads, which is less sensitive to machine load than wall time. */
  readonly cpuSeconds: number
}

export class Stopwatch {
  #milliseconds = 0
  #microseconds = 0

  get times(): Times {
    return { seconds: this.#milliseconds / 1e3, cpuSeconds: this.#microseconds / 1e6 }
  }

  time<T>(part: () => T): T {
    const cpuBefore = cpuUsage()
    const started = performance.now()
    const result = part()
    this.#milliseconds += performance.now() - started
    const { user, system } = cpuUsage(cpuBefore)
    this.#microseconds += user + system
    return result
  }
}
