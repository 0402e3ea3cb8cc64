/**
 * Lays out a timeline of operations: one lane per process, and one column per call and return. A timeline that is too wide wraps into
 * several bands. Columns show only the order of events, not durations.
 */
import { sortBy } from '../../core/collections.ts'
import { layOutTimeline, type RankedEvent, type TimelineOperation, type Track } from '../../core/tracks.ts'
import type { Operation } from '../spec.ts'

/** The part of an operation that is drawn in one band. */
export interface Bar {
  readonly operation: Operation
  /** The first and last column, inclusive. */
  readonly from: number
  readonly to: number
  /** Whether the operation was called in an earlier band (`begun`), or returns in a later one (`continues`). */
  readonly begun: boolean
  readonly continues: boolean
}

/** A row of disjoint bars, from left to right. A process has several lanes only if its own operations overlap. */
export interface BarLane {
  readonly process: Operation['process']
  readonly bars: readonly Bar[]
}

/** One horizontal strip of a wrapped timeline. */
export interface Band {
  /** The lanes that have a bar in this band. */
  readonly lanes: readonly BarLane[]
  /** Operations that were called in earlier bands and never return. */
  readonly stillOpen: readonly Operation[]
}

/** Returns the minimum width of an operation's bar, in columns, including both ends. */
export type BarWidth = (operation: Operation) => number

/**
 * Lays out operations in bands of at most `columns` columns. Every bar must be at least `eventWidth + 2` columns narrower, or a band may
 * overflow.
 * @param eventWidth the columns that each call and return has to itself, which leave room for its label on an axis
 */
export function layOut(operations: readonly Operation[], columns: number, barWidth: BarWidth, eventWidth = 1): Band[] {
  const { placed, events } = layOutTimeline(operations)
  const bands: Band[] = []
  let begun: readonly TimelineOperation<Operation>[] = []
  for (let first = 0; first < events.length; ) {
    const part = { events, first, begun, barWidth, eventWidth }
    const end = findBandEnd(part, columns)
    bands.push(buildBand(placed, part, end))
    begun = assignColumns(part, end).crossing
    first = end
  }
  return bands
}

/** Whether an operation never returned. */
export function isOpen({ return: end }: Operation): boolean {
  return end === Number.POSITIVE_INFINITY
}

/** The start of a band: `first` is the rank of its first event, and `begun` holds the operations that are running then. */
interface BandStart {
  readonly events: readonly RankedEvent<Operation>[]
  readonly first: number
  /** The operations that are running when the band starts, except those that never return. */
  readonly begun: readonly TimelineOperation<Operation>[]
  readonly barWidth: BarWidth
  readonly eventWidth: number
}

/** Returns the rank of the first event of the next band. */
function findBandEnd(part: BandStart, columns: number): number {
  const { events, first } = part
  // Each band takes at least one event, which guarantees progress.
  let last = first + 1
  const cuts = new Map<number, number>()
  for (let end = first + 1; end <= events.length; end++) {
    const { right, crossing } = assignColumns(part, end)
    if (right >= columns) break
    cuts.set(end, crossing.length)
    last = end
  }
  if (last === events.length) return last
  // Prefer a slightly earlier break that cuts fewer operations.
  let best = last
  for (let end = last; end > first + (last - first) * 0.6; end--) if ((cuts.get(end) ?? 0) < (cuts.get(best) ?? 0)) best = end
  return best
}

interface BandColumns {
  /** The column of each event of the band, in order. */
  readonly at: readonly number[]
  /** The last column of the band. */
  readonly right: number
  /** The operations that are cut at the right edge, excluding those that never return. */
  readonly crossing: readonly TimelineOperation<Operation>[]
}

/** Assigns the leftmost columns that leave room for every bar, for a band that ends before the event of rank `end`. */
function assignColumns({ events, first, begun, barWidth, eventWidth }: BandStart, end: number): BandColumns {
  const at: number[] = []
  const running = new Set(begun)
  const freeAt = new Map<Track, number>()
  const rightOf = (of: TimelineOperation<Operation>): number => (of.call < first ? 0 : (at[of.call - first] ?? 0)) + barWidth(of.item) - 1
  // Column 0 is reserved for the mark of operations that began in an earlier band.
  let next = begun.length > 0 ? 1 : 0
  for (const { of, isCall } of events.slice(first, end)) {
    const column = Math.max(next, isCall ? (freeAt.get(of.track) ?? 0) : rightOf(of))
    at.push(column)
    next = column + eventWidth
    if (isCall) running.add(of)
    else {
      running.delete(of)
      freeAt.set(of.track, column + 2)
    }
  }
  const crossing = [...running].filter(({ item }) => !isOpen(item))
  return { at, right: Math.max(crossing.length > 0 ? next : next - 1, ...[...running].map(rightOf)), crossing }
}

function buildBand(placed: readonly TimelineOperation<Operation>[], part: BandStart, end: number): Band {
  const { first } = part
  const { at, right } = assignColumns(part, end)
  const isOld = (of: TimelineOperation<Operation>): boolean => isOpen(of.item) && of.call < first
  const inside = placed.filter((of) => of.call < end && of.return >= first && !isOld(of))
  const tracks = sortBy([...new Set(inside.map(({ track }) => track))], ({ position }) => position)
  const barOf = ({ item: operation, call, return: end_ }: TimelineOperation<Operation>): Bar => ({
    operation,
    from: call < first ? 0 : (at[call - first] ?? 0),
    to: end_ < end ? (at[end_ - first] ?? right) : right,
    begun: call < first,
    continues: end_ >= end && !isOpen(operation),
  })
  return {
    lanes: tracks.map((track) => ({ process: track.process, bars: inside.filter((of) => of.track === track).map(barOf) })),
    stillOpen: placed.filter(isOld).map(({ item }) => item),
  }
}
