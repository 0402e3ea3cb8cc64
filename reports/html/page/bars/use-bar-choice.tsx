/** Selection and hover state of a timeline, with its keys and buttons. */
import type { JSX } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import { WalkButtons } from '../walk-buttons.tsx'
import type { BarLayout } from './layout.ts'
import { barsByRow, nearestInAdjacentRow } from './search.ts'

export interface BarSelection {
  readonly chosen: number | null
  /** The index of the selected bar, or 0 if there is none. */
  readonly at: number
  readonly count: number
  readonly toIndex: (index: number) => void
  /** The index of the hovered bar, or else of the selected one, or -1. */
  readonly shown: number
  readonly hover: (id: number | null) => void
  readonly keys: Readonly<Record<string, () => void>>
}

interface Options {
  /** The bars that can be selected, in call order. */
  readonly bars: readonly { readonly id: number }[]
  readonly layout: BarLayout
  /** The ID from the URL, which may not exist. */
  readonly requested: number | null
  /** The ID to select if the requested one does not exist. */
  readonly first: number | null
  readonly choose: (id: number) => void
}

export function useBarSelection({ bars, layout, requested: asked, first, choose }: Options): BarSelection {
  const [hovered, hover] = useState<number | null>(null)
  const index = useMemo(() => new Map(bars.map(({ id }, i) => [id, i])), [bars])
  const byRow = useMemo(() => barsByRow(layout), [layout])
  const chosen = asked !== null && index.has(asked) ? asked : first
  const indexOf = (id: number | null): number => (id === null ? -1 : (index.get(id) ?? -1))
  const at = Math.max(0, indexOf(chosen))
  const toIndex = (to: number): void => {
    const next = bars[Math.max(0, Math.min(bars.length - 1, to))]
    if (next !== undefined) choose(next.id)
  }
  const beside = (by: 1 | -1): void => {
    const bar = layout.bars.find(({ item }) => item.id === chosen)
    const next = bar === undefined ? null : nearestInAdjacentRow(byRow, bar, by)
    if (next !== null) choose(next.item.id)
  }
  const keys = {
    ArrowRight: () => toIndex(at + 1),
    ArrowLeft: () => toIndex(at - 1),
    ArrowDown: () => beside(1),
    ArrowUp: () => beside(-1),
    Home: () => toIndex(0),
    End: () => toIndex(bars.length - 1),
  }
  return { chosen, at, count: bars.length, toIndex, shown: indexOf(hovered ?? chosen), hover, keys }
}

interface ButtonProperties {
  readonly choice: BarSelection
  /** The singular noun for a bar, such as `operation`. */
  readonly what: string
}

export function ChoiceButtons({ choice: { at, count, toIndex }, what }: ButtonProperties): JSX.Element {
  const names = [`first ${what}`, `previous ${what}`, `next ${what}`, `last ${what}`] as const
  return (
    <WalkButtons at={at} last={count - 1} goTo={toIndex} names={names} keys={['←', '→']}>
      <output>
        {at + 1} of {count}
      </output>
    </WalkButtons>
  )
}
