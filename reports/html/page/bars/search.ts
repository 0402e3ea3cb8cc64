/** Lookups of bars and points by position. */
import { firstWhere } from '../../../../core/bisect.ts'
import type { BarLayout, BarPoint, PlacedBar } from './layout.ts'

/** Groups the bars by row, from left to right. */
export function barsByRow({ rows, bars }: Pick<BarLayout, 'rows' | 'bars'>): readonly (readonly PlacedBar[])[] {
  const byRow = rows.map((): PlacedBar[] => [])
  for (const bar of bars) byRow[bar.row]?.push(bar)
  return byRow
}

export function barsById({ bars }: Pick<BarLayout, 'bars'>): ReadonlyMap<number, PlacedBar> {
  return new Map(bars.map((bar) => [bar.item.id, bar]))
}

/** Returns the bars that intersect a range. The row must be sorted and free of overlaps. */
export function barsBetween(row: readonly PlacedBar[], from: number, to: number): readonly PlacedBar[] {
  const first = firstWhere(0, row.length, (i) => (row[i]?.to ?? 0) >= from)
  const end = firstWhere(0, row.length, (i) => (row[i]?.from ?? 0) > to)
  return row.slice(first, end)
}

/** Returns the points in a range, plus one on each side. The points must be sorted by x. */
export function pointsBetween(points: readonly BarPoint[], from: number, to: number): readonly BarPoint[] {
  const first = firstWhere(0, points.length, (i) => (points[i]?.x ?? 0) >= from)
  const end = firstWhere(0, points.length, (i) => (points[i]?.x ?? 0) > to)
  return points.slice(Math.max(0, first - 1), end + 1)
}

/** Returns the horizontally nearest bar in the row above (-1) or below (1), or null. */
export function nearestInAdjacentRow(byRow: readonly (readonly PlacedBar[])[], bar: PlacedBar, by: 1 | -1): PlacedBar | null {
  const middle = centre(bar)
  const [nearest] = [...(byRow[bar.row + by] ?? [])].sort((a, b) => Math.abs(centre(a) - middle) - Math.abs(centre(b) - middle))
  return nearest ?? null
}

function centre({ from, to, item }: PlacedBar): number {
  return item.return === null ? from : (from + to) / 2
}
