/**
 * `npm run bench -- report`: measures the frame times of a large HTML report (5,000 steps, 20,000 operations, 2,000 transactions) during
 * slider, keyboard and scroll input.
 *
 * `--smoke` uses tiny sizes. `--out FILE` sets the path of the JSON results.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { cpus, loadavg, tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { parseArgs } from 'node:util'
import type { Locator, Page } from 'playwright-core'
import { reportHtml } from '../api/traces.ts'
import { writeFileAtomically } from '../io/whole-file.ts'
import { browserProgram, browserRemedy, startBrowser } from '../reports/html/testing/browser.ts'
import { type FrameTimes, measureFrames, watchFrames } from './frames.ts'
import { largeReport } from './report-data.ts'
import { printTable } from './table.ts'

const { values } = parseArgs({
  options: { smoke: { type: 'boolean', default: false }, out: { type: 'string', default: 'bench/results/report.json' } },
})
const { smoke, out } = values
const size = smoke ? { steps: 200, operations: 400, transactions: 60 } : { steps: 5000, operations: 20_000, transactions: 2000 }
/** The number of input events in each measurement. */
const inputs = smoke ? 10 : 150
/** The pause between input events, roughly the keyboard repeat interval. */
const pauseMs = 30

if (browserProgram === null) console.log(`Skipped: ${browserRemedy}`)
else await measure()

async function measure(): Promise<void> {
  process.stderr.write('building the report ...\n')
  const html = reportHtml(largeReport(size))
  const folder = mkdtempSync(join(tmpdir(), 'counterpoint-bench-'))
  const browser = await startBrowser()
  try {
    const file = join(folder, 'report.html')
    writeFileSync(file, html)
    const page = await browser.newPage({ viewport: { width: 1280, height: 900 } })
    const started = performance.now()
    await page.goto(pathToFileURL(file).href)
    await page.getByRole('slider', { name: 'step' }).waitFor()
    const openedMs = performance.now() - started
    await watchFrames(page)
    const rows = [...(await traceFrames(page)), ...(await historyFrames(page)), ...(await transactionsFrames(page))]
    report(html.length, openedMs, rows)
  } finally {
    await browser.close()
    rmSync(folder, { recursive: true })
  }
}

function report(bytes: number, openedMs: number, rows: readonly FrameTimes[]): void {
  const load = loadavg()[0] ?? 0
  printTable(
    ['milliseconds per frame', 'frames', 'median', 'p95', 'worst'],
    rows.map(({ what, frames, medianMs, p95Ms, worstMs }) => [
      what,
      String(frames),
      ...[medianMs, p95Ms, worstMs].map((ms) => ms.toFixed(1)),
    ]),
  )
  console.log(`${(bytes / 1e6).toFixed(1)} MB, opened in ${(openedMs / 1000).toFixed(1)} s; load average: ${load.toFixed(1)}.`)
  const file = resolve(import.meta.dirname, '..', out)
  mkdirSync(resolve(file, '..'), { recursive: true })
  const machine = { cpu: cpus()[0]?.model, cores: cpus().length, load }
  writeFileAtomically(file, `${JSON.stringify({ ...machine, smoke, ...size, bytes, openedMs, rows }, null, 2)}\n`)
  console.log(`Results: ${out}`)
}

async function traceFrames(page: Page): Promise<FrameTimes[]> {
  const diagram = page.getByRole('region', { name: 'space-time diagram' })
  return [
    await measureFrames(page, 'trace, slider', () => drag(page, page.getByRole('slider', { name: 'step' }))),
    await measureFrames(page, 'trace, arrow keys', () => press(page, 'ArrowDown')),
    await measureFrames(page, 'trace, scrolling', () => scroll(page, diagram, 0, -120)),
  ]
}

async function historyFrames(page: Page): Promise<FrameTimes[]> {
  await openTab(page, 1)
  const bars = page.getByRole('region', { name: 'timeline of operations' })
  await bars.waitFor()
  await page.keyboard.press('Home')
  const near = [
    await measureFrames(page, 'history, arrow keys', () => press(page, 'ArrowRight')),
    await measureFrames(page, 'history, along the order', () => press(page, 'j')),
    await measureFrames(page, 'history, scrolling', () => scroll(page, bars, 400, 0)),
  ]
  await page.keyboard.press('0')
  return [...near, await measureFrames(page, 'history, zoomed out, arrow keys', () => press(page, 'ArrowRight'))]
}

async function transactionsFrames(page: Page): Promise<FrameTimes[]> {
  await openTab(page, 2)
  const bars = page.getByRole('region', { name: 'timeline of transactions' })
  await bars.waitFor()
  await page.keyboard.press('Home')
  return [
    await measureFrames(page, 'transactions, arrow keys', () => press(page, 'ArrowRight')),
    await measureFrames(page, 'transactions, along the cycle', () => press(page, 'j')),
    await measureFrames(page, 'transactions, scrolling', () => scroll(page, bars, 400, 0)),
  ]
}

async function openTab(page: Page, tab: number): Promise<void> {
  await page.getByRole('tab').nth(tab).click()
  await blur(page)
}

/** Removes the focus from the current control, so that keys reach the page's own shortcuts. */
async function blur(page: Page): Promise<void> {
  await page.locator('body').click({ position: { x: 2, y: 2 } })
}

async function press(page: Page, key: string): Promise<void> {
  for (let i = 0; i < inputs; i++) {
    await page.keyboard.press(key)
    await page.waitForTimeout(pauseMs)
  }
}

async function drag(page: Page, slider: Locator): Promise<void> {
  const box = await slider.boundingBox()
  if (box === null) throw new Error('the slider is not visible')
  const y = box.y + box.height / 2
  await page.mouse.move(box.x + 4, y)
  await page.mouse.down()
  for (let i = 1; i <= inputs; i++) {
    await page.mouse.move(box.x + 4 + ((box.width - 8) * i) / inputs, y)
    await page.waitForTimeout(pauseMs)
  }
  await page.mouse.up()
  await blur(page)
}

async function scroll(page: Page, target: Locator, x: number, y: number): Promise<void> {
  await target.hover()
  for (let i = 0; i < inputs; i++) {
    await page.mouse.wheel(x, y)
    await page.waitForTimeout(pauseMs)
  }
}
