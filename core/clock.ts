/**
 * The source of time for limits and durations. Fake timers (Vitest, Jest, Sinon, node:test) replace `Date`, `performance` and
 * `process.hrtime`, possibly before this module is loaded. None of them replaces `process.uptime`, which reads the same
 * monotonic clock as `process.hrtime`.
 */
const { uptime } = process

const readUptimeMs = (): number => 1000 * uptime()

/**
 * The clocks that the package reads. All functions return milliseconds since an arbitrary origin, which is the same in all threads of the
 * process.
 */
export interface TimeSource {
  /**
   * Returns the time in milliseconds for time limits, progress and reported durations. In our tests, it advances by a fixed step on every
   * read.
   */
  now: () => number
  /** The clock of the limit checks inside inner loops; see `halt.ts`. It equals `now`, except that in our tests a read advances it less. */
  poll: () => number
  /** Returns the elapsed real time in milliseconds, even in tests. It serves deadlines on I/O, waits for other threads, and timestamps. */
  wall: () => number
}

export const clock: TimeSource = { now: readUptimeMs, poll: readUptimeMs, wall: readUptimeMs }
