import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { type BarEvidence, type BarItem, type BarLayout, layOutBars, noEvidence } from './layout.ts'
import { barsBetween, barsByRow, nearestInAdjacentRow, pointsBetween } from './search.ts'
import { fitToWidth, textPixels, timeText, truncateMiddle, wrapToWidth } from './text.ts'

const choice = fc.record({ process: fc.nat(3), label: fc.string({ maxLength: 12 }), advance: fc.nat(1), crashes: fc.boolean() })

/** Random histories with tied positions and operations that never return. A crashed process is replaced by a new one. */
const histories: fc.Arbitrary<BarItem[]> = fc.array(choice, { maxLength: 40 }).map((choices) => {
  const items: { -readonly [Name in keyof BarItem]: BarItem[Name] }[] = []
  const lives = [0, 0, 0, 0]
  const lastOf = new Map<string, number>()
  let at = 0
  for (const { process, label, advance, crashes } of choices) {
    const name = `${process}.${lives[process]}`
    const open = items.find((item) => item.process === name && item.return === null)
    at = Math.max(at + advance, (lastOf.get(name) ?? -1) + 1)
    lastOf.set(name, at)
    if (open === undefined) items.push({ id: items.length, process: name, label, call: at, return: null, callTime: at, returnTime: null })
    else if (crashes) lives[process] = (lives[process] ?? 0) + 1
    else open.return = at
  }
  return items
})

/** Builds an order in which the state changes after every second operation. */
function ordered(items: readonly BarItem[]): BarEvidence {
  const count = (position: number): string => String(Math.floor(position / 2))
  const places = items.map(({ id }, i) => ({ id, position: i + 1, before: count(i), after: count(i + 1) }))
  return { ...noEvidence, order: { isWhole: true, length: items.length, places } }
}

const eventsOf = ({ bars }: BarLayout) =>
  bars.flatMap(({ item, from, to }) => [
    { at: item.call, rank: 0, x: from },
    ...(item.return === null ? [] : [{ at: item.return, rank: 1, x: to }]),
  ])

/** Checks by brute force that an order respects real time. */
function agreesWithTime(order: readonly BarItem[]): boolean {
  return order.every((later, j) => order.slice(0, j).every(({ call }) => later.return === null || later.return >= call))
}

describe('the layout of bars', () => {
  it('preserves the order of events, with calls before returns at equal positions', () => {
    fc.assert(
      fc.property(histories, (items) => {
        const events = eventsOf(layOutBars(items, noEvidence))
        for (const a of events) for (const b of events) if (a.at < b.at || (a.at === b.at && a.rank < b.rank)) expect(a.x).toBeLessThan(b.x)
      }),
    )
  })

  it('fits every label and keeps the bars of a row apart', () => {
    fc.assert(
      fc.property(histories, (items) => {
        const layout = layOutBars(items, noEvidence)
        expect(layout.bars.map(({ item }) => item.id).sort((a, b) => a - b)).toEqual(items.map(({ id }) => id))
        for (const { item, from, to } of layout.bars) {
          expect(to - from).toBeGreaterThan(textPixels(item.label))
          expect(to).toBeLessThanOrEqual(layout.width)
        }
        for (const row of barsByRow(layout)) for (const [i, bar] of row.entries()) expect(bar.from).toBeGreaterThan(row[i - 1]?.to ?? 0)
      }),
    )
  })

  it('puts overlapping operations of one process in separate rows', () => {
    const item = (id: number, call: number, end: number): BarItem => ({
      id,
      process: 'p',
      label: 'x',
      call,
      return: end,
      callTime: null,
      returnTime: null,
    })
    const { rows, bars } = layOutBars([item(0, 0, 2), item(1, 1, 3), item(2, 4, 5)], noEvidence)
    expect(rows).toEqual(['p', 'p'])
    expect(bars.map(({ row }) => row)).toEqual([0, 1, 0])
  })

  it('puts points inside their bars, and left to right if the order respects real time', () => {
    fc.assert(
      fc.property(
        histories.chain((items) => fc.tuple(fc.constant(items), fc.shuffledSubarray(items))),
        ([items, shuffled]) => {
          for (const order of [shuffled, [...shuffled].sort((a, b) => (a.return ?? 1e9) - (b.return ?? 1e9))]) {
            const { points, bars, isInTime } = layOutBars(items, ordered(order))
            expect(isInTime).toBe(agreesWithTime(order))
            expect(points.map(({ id }) => id)).toEqual(order.map(({ id }) => id))
            for (const [i, { id, x, row }] of points.entries()) {
              const bar = bars.find(({ item }) => item.id === id)
              expect(row).toBe(bar?.row)
              expect(x).toBeGreaterThan(bar?.from ?? 0)
              expect(x).toBeLessThan(bar?.to ?? 0)
              if (isInTime) expect(x).toBeGreaterThan(points[i - 1]?.x ?? 0)
            }
          }
        },
      ),
    )
  })
})

describe('the states along an order', () => {
  const layoutOf = (order: readonly BarItem[], items: readonly BarItem[], evidence: Partial<BarEvidence> = {}): BarLayout =>
    layOutBars(items, { ...ordered(order), ...evidence })

  it('are contiguous and change exactly at the points of state-changing operations', () => {
    fc.assert(
      fc.property(histories, (items) => {
        const order = items.filter(({ return: end }) => end !== null).sort((a, b) => (a.return ?? 0) - (b.return ?? 0))
        const { states, points } = layoutOf(order, items)
        expect(states.map(({ text }) => text)).toEqual(
          order.length === 0 ? [] : Array.from({ length: Math.floor(order.length / 2) + 1 }, (_, i) => String(i)),
        )
        for (const [i, { from }] of states.entries()) if (i > 0) expect([from, from]).toEqual([states[i - 1]?.to, points[2 * i - 1]?.x])
      }),
    )
  })

  it('end at the failing operation and leave a gap where operations are omitted', () => {
    const item = (id: number): BarItem => ({
      ...{ process: 'p', label: 'x', callTime: null, returnTime: null },
      id,
      call: 2 * id,
      return: 2 * id + 1,
    })
    const items = [0, 1, 2, 3].map(item)
    const failing = layoutOf(items.slice(0, 2), items, { failing: 2 })
    expect(failing.states.at(-1)?.to).toBe(failing.bars[2]?.to)
    const { order } = ordered(items)
    const places = order?.places.filter(({ id }) => id !== 1) ?? []
    const { states, points } = layOutBars(items, { ...noEvidence, order: { isWhole: true, length: 4, places } })
    expect(states.map(({ from }) => from).slice(1)).toEqual([points[1]?.x, points[2]?.x])
    expect(states[0]?.to).toBe(points[0]?.x)
  })
})

describe('finding bars and points', () => {
  it('agrees with a linear scan', () => {
    fc.assert(
      fc.property(histories, fc.nat(2000), fc.nat(900), (items, from, wide) => {
        const to = from + wide
        const order = [...items].sort((a, b) => (a.return ?? 1e9) - (b.return ?? 1e9))
        const layout = layOutBars(items, ordered(order))
        for (const row of barsByRow(layout))
          expect(barsBetween(row, from, to)).toEqual(row.filter((bar) => bar.to >= from && bar.from <= to))
        const found = pointsBetween(layout.points, from, to)
        for (const point of layout.points.filter(({ x }) => x >= from && x <= to)) expect(found).toContain(point)
      }),
    )
  })

  it('finds the nearest bar in an adjacent row, or null at the edge', () => {
    const item = (id: number, process: string, call: number): BarItem => ({
      id,
      process,
      label: 'label',
      call,
      return: call + 1,
      callTime: null,
      returnTime: null,
    })
    const layout = layOutBars([item(0, 'a', 0), item(1, 'b', 2), item(2, 'a', 4), item(3, 'a', 6)], noEvidence)
    const byRow = barsByRow(layout)
    const bar = (id: number) => layout.bars.find((one) => one.item.id === id) as (typeof layout.bars)[number]
    expect(nearestInAdjacentRow(byRow, bar(3), 1)?.item.id).toBe(1)
    expect([0, 2]).toContain(nearestInAdjacentRow(byRow, bar(1), -1)?.item.id)
    expect(nearestInAdjacentRow(byRow, bar(1), 1)).toBeNull()
    expect(nearestInAdjacentRow(byRow, bar(0), -1)).toBeNull()
  })
})

describe('bar labels', () => {
  it('are shortened to the given width and unchanged if they fit', () => {
    fc.assert(
      fc.property(fc.string({ unit: 'grapheme' }), fc.nat(400), (text, pixels) => {
        const short = fitToWidth(text, pixels)
        if (textPixels(text) <= pixels) expect(short).toBe(text)
        else expect(textPixels(short)).toBeLessThanOrEqual(pixels)
        expect(Array.from(truncateMiddle(text, 10)).length).toBeLessThanOrEqual(10)
      }),
    )
    expect(truncateMiddle('abcdefghijkl', 5)).toBe('ab…kl')
  })

  it('wrap at spaces and lose no text while lines remain', () => {
    expect(wrapToWidth('the read returned 1', 80, 3)).toEqual(['the read', 'returned 1'])
    fc.assert(
      fc.property(
        fc.string({ unit: 'grapheme' }),
        fc.integer({ min: 20, max: 400 }),
        fc.integer({ min: 1, max: 4 }),
        (text, pixels, most) => {
          const lines = wrapToWidth(text, pixels, most)
          expect(lines.length).toBeLessThanOrEqual(most)
          for (const line of lines) expect(textPixels(line)).toBeLessThanOrEqual(pixels)
          if (lines.length < most) expect(lines.join('').replaceAll(/\s/g, '')).toBe(text.replaceAll(/\s/g, ''))
        },
      ),
    )
  })

  it('format durations in a suitable unit', () => {
    expect([4e6, 1.25e9, 900, 1500, 0, -2e6].map(timeText)).toEqual(['4 ms', '1.25 s', '900 ns', '1.5 µs', '0 ns', '-2 ms'])
  })
})
