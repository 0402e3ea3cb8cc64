/** Learns the time scales of a protocol from its first runs, and draws a scale for each plan. */

import type { RandomStream } from '../../core/random-stream.ts'
import type { PlanTiming } from './plan.ts'
import type { ClusterSimulator } from './simulator.ts'

/** The first runs, which measure the timers. Later runs do not: with exponential backoff, longer plans would lead to longer timers without end. */
export const calibration = { runs: 30, firstMs: 500, maxMs: 5000 } as const
/** Ordinary plans last up to `timers` times the longest timer, and `events` events. A few are long, for deadlines that are not timers. */
const ordinary = { timers: 40, events: 4000 } as const
const long = { share: 0.03, maxMs: 120_000, events: 20_000 } as const
/** The share of those events that a plan gets with a database. Most are idle polls, each of which takes a real request. */
const shareWithServers = 0.4
const maxLatencyMs = 10

/** The totals of the runs that have been learned from, as JSON data. */
export interface ScaleMeasurements {
  /** See `ClusterSimulator.timersMs`. */
  readonly timersMs: Record<number, number>
  /** The greatest `ClusterSimulator.startupEffects` of any run. */
  startupEffects: number
  /** Whether a node has stored data in any run. */
  storesData?: boolean
  runs: number
  events: number
  elapsedMs: number
}

export class TimeScales {
  readonly measured: ScaleMeasurements

  constructor(measured: ScaleMeasurements = { timersMs: {}, startupEffects: 0, runs: 0, events: 0, elapsedMs: 0 }) {
    this.measured = measured
  }

  learn({ timersMs, eventCount, nowMs, startupEffects }: ClusterSimulator, hasStoredData = false): void {
    const { measured } = this
    measured.events += eventCount
    measured.elapsedMs += nowMs
    if (measured.runs++ >= calibration.runs) return
    measured.storesData ||= hasStoredData
    measured.startupEffects = Math.max(measured.startupEffects, startupEffects)
    for (const [magnitude, ms] of timersMs.entries()) if (ms > (measured.timersMs[magnitude] ?? 0)) measured.timersMs[magnitude] = ms
  }

  draw(random: RandomStream, hasServers = false): PlanTiming {
    const { measured } = this
    if (measured.runs === 0) return { durationMs: calibration.firstMs, quietMs: calibration.firstMs, latencyMs: 1, timersMs: [] }
    const timersMs = Object.values(measured.timersMs)
    const longestMs = timersMs.at(-1) ?? 10 * maxLatencyMs
    // A healthy network must be much faster than the protocol's timeouts.
    const latencyMs = Math.min(maxLatencyMs, Math.ceil(longestMs / 10))
    const minMs = 10 * latencyMs
    const share = hasServers ? shareWithServers : 1
    const limit = (ms: number, events: number): number =>
      Math.max(minMs, Math.min(ms, (share * events * measured.elapsedMs) / measured.events))
    const isCalibrating = measured.runs < calibration.runs
    const maxMs = limit(isCalibrating ? calibration.maxMs : ordinary.timers * longestMs, ordinary.events)
    const isLong = !isCalibrating && random.chance(long.share)
    // Many protocols do nothing before their first timeout, so half of the plans outlast one.
    const shortestMs = random.chance(0.5) ? minMs : Math.min(maxMs, Math.max(minMs, 2 * (random.pick(timersMs) ?? 0)))
    const durationMs = isLong
      ? random.logUniform(maxMs, limit(Math.max(long.maxMs, ordinary.timers * longestMs), long.events))
      : random.logUniform(shortestMs, maxMs)
    const quietMs = random.chance(0.1) ? Math.max(durationMs, minMs) : limit((1 + random.next()) * longestMs, ordinary.events / 4)
    const { startupEffects, storesData = false } = measured
    const maxLeaseMs = hasServers ? Math.ceil(limit(long.maxMs, ordinary.events)) : undefined
    return { durationMs, quietMs: Math.ceil(quietMs), latencyMs, timersMs, startupEffects, storesData, maxLeaseMs }
  }
}
