/** Splits a long timeline into lines for printing, avoiding cuts that leave no room for a bar's label on either side. */
import { type BarLayout, labelRoom } from './layout.ts'
import { textPixels } from './text.ts'

export interface Cut {
  readonly from: number
  readonly to: number
}

/** The minimum length of a line, as a fraction of the available width. */
const minLineFraction = 0.6

/** Splits the layout into contiguous ranges of at most `room` pixels. */
export function cutsOf({ bars, width }: Pick<BarLayout, 'bars' | 'width'>, room: number): readonly Cut[] {
  const sized = bars.map(({ item, from, to }) => ({ from, to, needs: textPixels(item.label) + labelRoom }))
  const cuts: Cut[] = []
  for (let from = 0; from < width; ) {
    const end = from + room
    if (end >= width) {
      cuts.push({ from, to: width })
      break
    }
    const crossing = sized.filter((bar) => bar.from < end && bar.to > from + minLineFraction * room)
    const edges = crossing.flatMap((bar) => [bar.from - 2, bar.to + 2]).filter((x) => x > from + minLineFraction * room && x < end)
    const broken = (x: number): number =>
      crossing.filter(
        (bar) =>
          bar.from < x &&
          bar.to > x &&
          x - Math.max(bar.from, from) < bar.needs &&
          Math.min(bar.to, x + minLineFraction * room) - x < bar.needs,
      ).length
    let [to, fewest] = [end, broken(end)]
    for (const x of edges.sort((a, b) => b - a)) {
      const count = broken(x)
      if (count < fewest) [to, fewest] = [x, count]
    }
    cuts.push({ from, to })
    from = to
  }
  return cuts
}

/** Returns the layout restricted to `rows`, renumbered from 0. */
export function withRows(layout: BarLayout, rows: readonly number[]): BarLayout {
  const newRowIndex = new Map(rows.map((row, i) => [row, i]))
  const moved = <T extends { readonly row: number }>(all: readonly T[]): readonly T[] =>
    all.flatMap((one) => {
      const row = newRowIndex.get(one.row)
      return row === undefined ? [] : [{ ...one, row }]
    })
  return { ...layout, rows: rows.map((row) => layout.rows[row] ?? ''), bars: moved(layout.bars), points: moved(layout.points) }
}

export function chunk<T>(all: readonly T[], size: number): readonly (readonly T[])[] {
  return Array.from({ length: Math.ceil(all.length / size) }, (_, i) => all.slice(i * size, (i + 1) * size))
}
