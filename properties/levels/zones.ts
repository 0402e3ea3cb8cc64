/**
 * Checks the linearizability of a register with distinct written values in O(n log n) (Gibbons & Korach, Testing shared memories, 1997).
 * The zone of a write spans the earliest end and the latest start among the write and its reads. It is forward if that end precedes that
 * start, and backward otherwise. The history is linearizable iff no two forward zones overlap and no forward zone contains a backward one.
 */
import { firstWhere } from '../../core/bisect.ts'
import { type Interval, isBefore, type Moment } from './intervals.ts'
import { fromInitial } from './register-history.ts'

/** The operations that bound two conflicting zones: from each zone, the first to end and the last to start. */
export type ZoneConflict = readonly Interval[]

/**
 * Returns a conflict, or `null` if the intervals are linearizable. No operation may both read and write, or end before its source begins.
 */
export function findZoneConflict(intervals: readonly Interval[]): ZoneConflict | null {
  const zones = zonesOf(intervals)
  const forward = zones.filter(isForward).sort((a, b) => compare(a.first, b.first))
  let last: Zone | undefined
  for (const zone of forward) {
    if (last !== undefined && isBefore(zone.first, last.last)) return conflict(last, zone)
    last = zone
  }
  for (const zone of zones) {
    if (isForward(zone)) continue
    const around = lastBegunBefore(forward, zone.last)
    if (around !== undefined && isBefore(zone.first, around.last)) return conflict(around, zone)
  }
  return null
}

interface Zone {
  /** The earliest end, and its operation (`null` for the initial value). */
  first: Moment
  firstOf: Interval | null
  /** The latest start, and its operation. */
  last: Moment
  lastOf: Interval | null
}

function zonesOf(intervals: readonly Interval[]): Zone[] {
  const zones = new Map<number, Zone>()
  const always: Moment = { time: Number.NEGATIVE_INFINITY, rank: Number.NEGATIVE_INFINITY }
  zones.set(fromInitial, { first: always, firstOf: null, last: always, lastOf: null })
  for (const [i, interval] of intervals.entries()) {
    const value = interval.writes ? i : interval.source
    const zone = zones.get(value)
    if (zone === undefined) {
      zones.set(value, { first: interval.end, firstOf: interval, last: interval.start, lastOf: interval })
      continue
    }
    if (isBefore(interval.end, zone.first)) {
      zone.first = interval.end
      zone.firstOf = interval
    }
    if (isBefore(zone.last, interval.start)) {
      zone.last = interval.start
      zone.lastOf = interval
    }
  }
  return [...zones.values()]
}

function isForward({ first, last }: Zone): boolean {
  return isBefore(first, last)
}

function lastBegunBefore(forward: readonly Zone[], moment: Moment): Zone | undefined {
  return forward[firstWhere(0, forward.length, (i) => !isBefore((forward[i] as Zone).first, moment)) - 1]
}

function conflict(...zones: readonly Zone[]): ZoneConflict {
  const extremes = zones.flatMap(({ firstOf, lastOf }) => [firstOf, lastOf]).filter((interval) => interval !== null)
  return [...new Set(extremes)].sort((a, b) => a.operation.call - b.operation.call)
}

function compare(a: Moment, b: Moment): number {
  return isBefore(a, b) ? -1 : isBefore(b, a) ? 1 : 0
}
