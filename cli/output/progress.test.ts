import { describe, expect, it } from 'vitest'
import { progressLine, progressText } from './progress.ts'

const progress = { distinct: 1_234_567, generated: 9_876_543, frontier: 4321, depth: 17, seconds: 2, memoryBytes: 256e6 }

/** Reports progress at each of the given times in milliseconds, and returns the writes. */
function recordWrites(isTTY: boolean, columns: number, times: readonly number[]): string[] {
  const written: string[] = []
  let time = 0
  const line = progressLine({ isTTY, columns, write: (text) => void written.push(text) }, () => time)
  for (time of times) line.report(progress)
  line.clear()
  return written
}

describe('progress', () => {
  it('is one line on a terminal, redrawn at most ten times a second and cleared at the end', () => {
    const written = recordWrites(true, 120, [50, 100, 150, 199, 200, 900])
    expect(written).toHaveLength(4)
    expect(written[0]).toBe('\r\x1b[2K1,234,567 states (617,284/s), 4,321 to explore, up to 16 steps, 2.00 s, 256 MB')
    expect(written.at(-1)).toBe('\r\x1b[2K')
  })

  it('never fills the last column, where a terminal would wrap', () => {
    expect(recordWrites(true, 40, [100])[0]).toBe('\r\x1b[2K1,234,567 states (617,284/s), 4,321 to…')
  })

  it('is a plain line every ten seconds when not on a terminal', () => {
    const written = recordWrites(false, 80, [100, 5000, 10_000, 15_000, 20_000])
    expect(written).toHaveLength(2)
    for (const line of written) expect(line).toMatch(/^1,234,567 states .*256 MB\n$/)
  })

  it('includes the estimated state count and a growing slot when they are available', () => {
    const withEstimate = { ...progress, expected: { least: 2_345_678, most: 19_876_543 }, growing: ['net.inbox', 'log'] }
    expect(progressText(withEstimate)).toBe(
      '1,234,567 of 2,400,000 to 20,000,000 states (617,284/s), still growing: net.inbox, 4,321 to explore, up to 16 steps, 2.00 s, 256 MB',
    )
    const nearlyAll = { ...progress, expected: { least: 1_234_567, most: 1_234_567 } }
    expect(progressText(nearlyAll)).toMatch(/^1,234,567 of perhaps up to 1,300,000 states \(/)
    expect(progressText({ ...progress, expected: null, growing: [] })).toBe(progressText(progress))
  })

  it('starts with the part of the budget that a sample has spent', () => {
    expect(progressText({ ...progress, budgetSpent: 0.429 })).toMatch(/^42% of the sample: 1,234,567 states/)
  })

  it.each([
    ['at once on a terminal', true, [1, 2], 1],
    ['once in a log if the check is slow', false, [1, 3000, 4000], 1],
    ['nowhere in the log of a quick check', false, [1, 2999], 0],
  ])('shows the verdict during the searches beyond the bounds %s', (_, isTTY, times, count) => {
    const written: string[] = []
    let time = 0
    const line = progressLine({ isTTY, columns: 80, write: (text) => void written.push(text) }, () => time)
    for (time of times) line.report({ ...progress, isProbing: true, budgetSpent: 0.125 })
    const text = 'provisional: no violation in 1,234,567 states; searching beyond the bounds, 12%'
    expect(written).toEqual(Array(count).fill(expect.stringContaining(text)))
  })

  it('counts the walks of the default search', () => {
    expect(progressText({ ...progress, walks: 1200 })).toMatch(/^1,234,567 states \(617,284\/s\) and 1,200 walks, /)
  })

  it('excludes resumed states from the rate', () => {
    expect(progressText({ ...progress, earlier: 1_000_000 })).toMatch(/^1,234,567 states \(117,284\/s\)/)
  })

  it('suggests --reduce once, on a line of its own, after the search has run for a while', () => {
    const written: string[] = []
    let time = 0
    const line = progressLine({ isTTY: true, columns: 80, write: (text) => void written.push(text) }, () => time)
    for (time of [1000, 4000, 5000]) line.report({ ...progress, suggestsReduce: true })
    expect(written.map((text) => /--reduce.*\n$/.test(text))).toEqual([false, false, true, false, false])
  })

  it('is not shown for a short search', () => {
    expect(recordWrites(true, 80, [20, 60])).toEqual([])
  })
})
