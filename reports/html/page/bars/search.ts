/** Finds bars and points by where they are. */
import { firstWhere } from '../../../../core/bisect.ts'
import type { BarLayout, BarPoint, PlacedBar } from './layout.ts'

/** The bars of each row, from left to right. */
export function barsByRow({ rows, bars }: Pick<BarLayout, 'rows' | 'bars'>): readonly (readonly PlacedBar[])[] {
  const byRow = rows.map((): PlacedBar[] => [])
  for (const bar of bars) byRow[bar.row]?.push(bar)
  return byRow
}

export function barsById({ bars }: Pick<BarLayout, 'bars'>): ReadonlyMap<number, PlacedBar> {
  return new Map(bars.map((bar) => [bar.item.id, bar]))
}

/** Bars of a row that do not overlap, from left to right: those that reach into a part of it. */
export function barsBetween(row: readonly PlacedBar[], from: number, to: number): readonly PlacedBar[] {
  const first = firstWhere(0, row.length, (i) => (row[i]?.to ?? 0) >= from)
  const end = firstWhere(0, row.length, (i) => (row[i]?.from ?? 0) > to)
  return row.slice(first, end)
}

/** Points that are in order of place: those in a part, and one on either side. */
export function pointsBetween(points: readonly BarPoint[], from: number, to: number): readonly BarPoint[] {
  const first = firstWhere(0, points.length, (i) => (points[i]?.x ?? 0) >= from)
  const end = firstWhere(0, points.length, (i) => (points[i]?.x ?? 0) > to)
  return points.slice(Math.max(0, first - 1), end + 1)
}

/** The bar of the row above (-1) or below (1) that has one which is nearest to the middle of a bar; null: there is none. */
export function nearestBeside(byRow: readonly (readonly PlacedBar[])[], bar: PlacedBar, by: 1 | -1): PlacedBar | null {
  const middle = centre(bar)
  const [nearest] = [...(byRow[bar.row + by] ?? [])].sort((a, b) => Math.abs(centre(a) - middle) - Math.abs(centre(b) - middle))
  return nearest ?? null
}

function centre({ from, to, item }: PlacedBar): number {
  return item.return === null ? from : (from + to) / 2
}
