/**
 * The source of time for limits and durations. Fake timers (Vitest, Jest, Sinon, node:test) replace `Date`, `performance` and
 * `process.hrtime`, possibly before this module is loaded. None of them replaces `process.uptime`, which reads the same
 * monotonic clock as `process.hrtime`.
 */
const { uptime } = process

const readUptimeMs = (): number => 1000 * uptime()

/** Both functions return milliseconds since an arbitrary origin, which is the same in all threads of the process. */
export interface TimeSource {
  /** For time limits and reported durations. Our tests replace it with processor time, which a busy machine does not affect. */
  now: () => number
  /** Always elapsed real time: for time slices, deadlines on I/O, and timestamps. */
  wall: () => number
}

export const clock: TimeSource = { now: readUptimeMs, wall: readUptimeMs }
