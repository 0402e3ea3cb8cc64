/**
 * Lays out operation bars, with a row per process. The time axis is not to scale: calls and returns keep their order and are spaced as far
 * as labels and points require.
 */
import { layOutTimeline, type RankedEvent, type TimelineOperation, type Track } from '../../../../core/tracks.ts'
import type { DrawnFault, HistoryObject, OrderEntry } from '../../document.ts'
import { textPixels, truncateMiddle } from './text.ts'

export interface BarItem {
  readonly id: number
  readonly process: string
  readonly label: string
  /** Event indices in the history. `return` is null if the operation never returned. At equal indices, a call precedes a return. */
  readonly call: number
  readonly return: number | null
  /** The time of the call for the axis: nanoseconds, the file's own text, or null if the history has no timestamps. */
  readonly callTime: number | string | null
  readonly returnTime: number | string | null
}

export interface PlacedBar {
  readonly item: BarItem
  readonly row: number
  /** The horizontal extent in pixels. An operation that never returned extends to the right edge. */
  readonly from: number
  readonly to: number
}

/** The point at which an operation takes effect in an order. */
export interface BarPoint {
  readonly id: number
  /** The 1-based position in the order. */
  readonly position: number
  readonly x: number
  readonly row: number
}

/** An interval during which the object is in one state. */
export interface StateSpan {
  readonly from: number
  readonly to: number
  readonly text: string
}

/** The instant of a fault. Its label may extend to `to`. */
interface FaultMark {
  readonly x: number
  readonly to: number
  readonly text: string
}

export interface Tick {
  readonly x: number
  /** The time at this tick of the axis, in nanoseconds or as text. */
  readonly time: number | string
}

export interface BarLayout {
  /** The process of each row. A process with overlapping operations has several rows. */
  readonly rows: readonly string[]
  /** The heading of the rows, such as `process`. */
  readonly actor: string
  /** The bars with their positions, in call order. */
  readonly bars: readonly PlacedBar[]
  readonly points: readonly BarPoint[]
  /** True if the order respects real time, so that the points run left to right inside their bars. */
  readonly isInTime: boolean
  /** The spans that show the object's successive states, from left to right. The list is empty unless `isInTime`. */
  readonly states: readonly StateSpan[]
  readonly faults: readonly FaultMark[]
  readonly ticks: readonly Tick[]
  readonly width: number
}

/** The padding around a bar's label, in pixels. */
export const labelRoom = 18
const left = 8
const eventGap = 7
const barGap = 6
/** Extra width that makes the real-time gap of a violation visible. */
const gapRoom = 30
/** Extra width for a bar that never returned. */
const openRoom = 26
const tickGap = 110

/** The annotations of a timeline: an order, the failing operation, the real-time gap and the faults. */
export type BarEvidence = Pick<HistoryObject, 'order' | 'failing' | 'gap' | 'actor' | 'faults'>

export const noEvidence: BarEvidence = { order: null, failing: null, gap: null }

/** Returns the width in pixels of a numbered point. */
export function pointWidth(position: number): number {
  return 11 + 6.5 * String(position).length
}

export function layOutBars(items: readonly BarItem[], { order, failing, gap, actor = 'process', faults = [] }: BarEvidence): BarLayout {
  const places = order?.places ?? []
  const { placed, events } = layOutTimeline(items)
  const slots = slotsOf(places, placed)
  const pointGap = pointWidth(places.at(-1)?.position ?? 0) + 3
  const { x, marks } = positionsOf(events, slots, pointGap, gap?.before ?? null, faults)
  const end =
    Math.max(left, ...placed.map((one) => (x[one.call] ?? 0) + minBarWidth(one.item))) + pointGap * (countOf(slots, events.length - 1) + 1)
  const width = Math.max(end, marks.at(-1)?.to ?? 0, (x.at(-1) ?? 0) + pointGap * (countOf(slots, events.length - 1) + 2))
  const rowOf = rowsOf(placed)
  const bars = placed.map(
    (one): PlacedBar => ({
      item: one.item,
      row: rowOf.get(one.track) ?? 0,
      from: x[one.call] ?? 0,
      to: x[one.return] ?? width,
    }),
  )
  const rows: string[] = []
  for (const [{ process }, row] of rowOf) rows[row] = String(process)
  const { points, isInTime } = pointsOf(places, bars, slots, x, width)
  const until = bars.find(({ item }) => item.id === failing)?.to ?? width
  return {
    rows,
    actor,
    bars,
    points,
    isInTime,
    states: isInTime ? statesOf(places, points, until) : [],
    faults: marks,
    ticks: ticksOf(events, x),
    width,
  }
}

/** Returns the minimum width of a bar. */
function minBarWidth({ label, return: end }: BarItem): number {
  return textPixels(label) + labelRoom + (end === null ? openRoom : 0)
}

interface PointSlots {
  /** The event after which each operation in the order takes effect, or null if the order contradicts real time. */
  readonly of: readonly number[] | null
  /** The number of points between each event and the next. */
  readonly counts: ReadonlyMap<number, number>
}

/** Assigns each point the earliest slot that follows both its call and the previous point. */
function slotsOf(order: readonly OrderEntry[], placed: readonly TimelineOperation<BarItem>[]): PointSlots {
  const byId = new Map(placed.map((one) => [one.item.id, one]))
  const of: number[] = []
  const counts = new Map<number, number>()
  let slot = 0
  for (const { id } of order) {
    const one = byId.get(id)
    if (one === undefined) return { of: null, counts: new Map() }
    slot = Math.max(slot, one.call)
    if (one.return <= slot) return { of: null, counts: new Map() }
    of.push(slot)
    counts.set(slot, (counts.get(slot) ?? 0) + 1)
  }
  return { of, counts }
}

function countOf({ counts }: PointSlots, slot: number): number {
  return counts.get(slot) ?? 0
}

/** The most characters of a fault for which there is room. */
const faultLabelMax = 32

/** Returns the leftmost positions of the events and the faults that leave room for every bar, point and label. */
function positionsOf(
  events: readonly RankedEvent<BarItem>[],
  slots: PointSlots,
  pointGap: number,
  beforeGap: number | null,
  faults: readonly DrawnFault[],
): { readonly x: number[]; readonly marks: FaultMark[] } {
  const x: number[] = []
  const marks: FaultMark[] = []
  const freeAt = new Map<Track, number>()
  let next = left
  for (const [rank, { of, isCall }] of events.entries()) {
    const index = isCall ? of.item.call : (of.item.return as number)
    for (let fault = faults[marks.length]; fault !== undefined && fault.before <= index; fault = faults[marks.length]) {
      const from = Math.max(next, marks.at(-1)?.to ?? 0)
      marks.push({ x: from, to: from + textPixels(truncateMiddle(fault.text, faultLabelMax)) + labelRoom, text: fault.text })
      next = from + eventGap
    }
    const at = Math.max(next, isCall ? (freeAt.get(of.track) ?? 0) : (x[of.call] ?? 0) + minBarWidth(of.item))
    x.push(at)
    const points = countOf(slots, rank)
    next = at + (points === 0 ? eventGap : pointGap * (points + 1)) + (!isCall && of.item.id === beforeGap ? gapRoom : 0)
    if (!isCall) freeAt.set(of.track, at + barGap)
  }
  return { x, marks }
}

function rowsOf(placed: readonly TimelineOperation<BarItem>[]): Map<Track, number> {
  const tracks = [...new Set(placed.map(({ track }) => track))].sort((a, b) => a.position - b.position)
  return new Map(tracks.map((track, row) => [track, row]))
}

function pointsOf(
  order: readonly OrderEntry[],
  bars: readonly PlacedBar[],
  { of, counts }: PointSlots,
  x: readonly number[],
  width: number,
): { readonly points: readonly BarPoint[]; readonly isInTime: boolean } {
  const byId = new Map(bars.map((bar) => [bar.item.id, bar]))
  const orderedBars = order.flatMap(({ id, position }) => {
    const bar = byId.get(id)
    return bar === undefined ? [] : [{ ...bar, position }]
  })
  if (of === null)
    return {
      points: orderedBars.map(({ item, position, row, from, to }) => ({
        id: item.id,
        position,
        x: Math.min((from + to) / 2, from + 60),
        row,
      })),
      isInTime: false,
    }
  let before = 0
  const points = orderedBars.map(({ item, position, row }, i): BarPoint => {
    const slot = of[i] ?? 0
    before = of[i - 1] === slot ? before + 1 : 1
    const from = x[slot] ?? left
    const count = counts.get(slot) ?? 1
    return { id: item.id, position, x: from + (((x[slot + 1] ?? width) - from) * before) / (count + 1), row }
  })
  return { points, isInTime: true }
}

/** Returns the state spans up to `until`, leaving gaps where the order has operations that are not shown. */
function statesOf(places: readonly OrderEntry[], points: readonly BarPoint[], until: number): StateSpan[] {
  const spans: { from: number; to: number; text: string }[] = []
  const add = (from: number, to: number, text: string | null): void => {
    const last = spans.at(-1)
    if (text === null || to <= from) return
    if (last?.text === text && last.to === from) last.to = to
    else spans.push({ from, to, text })
  }
  for (const [i, { position, before, after }] of places.entries()) {
    const at = points[i]?.x ?? 0
    const next = places[i + 1]
    if (position === 1) add(left, at, before)
    if (next === undefined || next.position === position + 1)
      add(at, next === undefined ? Math.max(at, until) : (points[i + 1]?.x ?? at), after)
  }
  return spans
}

function ticksOf(events: readonly RankedEvent<BarItem>[], x: readonly number[]): Tick[] {
  const ticks: Tick[] = []
  for (const [rank, { of, isCall }] of events.entries()) {
    const time = isCall ? of.item.callTime : of.item.returnTime
    const at = x[rank] ?? 0
    if (time !== null && (ticks.length === 0 || at - (ticks.at(-1)?.x ?? 0) >= tickGap)) ticks.push({ x: at, time })
  }
  return ticks
}
