/** Measures the frame times of a browser page during simulated input. */
import type { Page } from 'playwright-core'
import { median } from './statistics.ts'

export interface FrameTimes {
  readonly what: string
  /** The number of frames measured. */
  readonly frames: number
  /** The median interval between frames. */
  readonly medianMs: number
  readonly p95Ms: number
  readonly worstMs: number
}

/** Runs in the page. It is a string because the TypeScript loader adds naming helpers to functions, and the page lacks them. */
const recorderScript = `
  let last = 0
  const frame = (time) => {
    globalThis.frameTimes?.push(time - last)
    last = time
    requestAnimationFrame(frame)
  }
  requestAnimationFrame(frame)
`

/** Installs the frame recorder. Call it once per page, before `measureFrames`. */
export async function watchFrames(page: Page): Promise<void> {
  await page.evaluate(recorderScript)
}

/** Returns the frame times while `drive` runs. Throws if the page draws fewer than two frames. */
export async function measureFrames(page: Page, what: string, drive: () => Promise<void>): Promise<FrameTimes> {
  // Let the page finish drawing the effects of earlier input.
  await page.waitForTimeout(300)
  await page.evaluate('globalThis.frameTimes = []')
  await drive()
  const frames = await page.evaluate<number[]>('globalThis.frameTimes')
  await page.evaluate('globalThis.frameTimes = undefined')
  if (frames.length < 2) throw new Error(`${what}: expected at least 2 frames, but the page drew ${frames.length}`)
  const sorted = [...frames].sort((a, b) => a - b)
  return {
    what,
    frames: frames.length,
    medianMs: median(frames),
    p95Ms: sorted[Math.floor(sorted.length * 0.95)] ?? 0,
    worstMs: sorted.at(-1) ?? 0,
  }
}
