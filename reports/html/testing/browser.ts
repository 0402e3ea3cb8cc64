/** Test helpers that open pages in an offline Chromium and record their requests and errors. */
import { existsSync, readFileSync } from 'node:fs'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import axe from 'axe-core'
import { type Browser, type BrowserContextOptions, chromium, type Locator, type Page } from 'playwright-core'
import { onTestFinished } from 'vitest'
import { saveScreenshot } from './screenshots.ts'

const programs = ['/usr/bin/chromium', '/usr/bin/chromium-browser', '/usr/bin/google-chrome']

/** The path of the browser, or null if none is installed. $CHROMIUM takes precedence. */
export const browserProgram: string | null = [process.env['CHROMIUM'] ?? '', ...programs].find((path) => existsSync(path)) ?? null
export const browserRemedy = "install Debian's package chromium"

/** Playwright's default of 30 seconds is too short on a busy machine. */
export const pageTimeoutMs = 300_000

export const phone: BrowserContextOptions = { viewport: { width: 360, height: 740 }, hasTouch: true, isMobile: true }

export interface OpenPage {
  readonly page: Page
  /** The URLs of attempted network requests. */
  readonly requests: readonly string[]
  /** Console errors, warnings and uncaught exceptions. */
  readonly errors: readonly string[]
  readonly close: () => Promise<void>
}

/** @throws if no browser is installed; tests should skip with `browserRemedy` instead */
export function startBrowser(): Promise<Browser> {
  if (browserProgram === null) throw new Error(browserRemedy)
  // Chromium's sandbox does not run as root, and only our own pages are opened.
  return chromium.launch({ executablePath: browserProgram, args: ['--no-sandbox', '--disable-gpu'] })
}

/** Opens HTML from a temporary file, offline. The page is closed when the test ends, after an optional screenshot. */
export function openHtml(browser: Browser, html: string, hash = '', device: BrowserContextOptions = {}): Promise<OpenPage> {
  return openFile(browser, 'report.html', html, hash, device)
}

/** Like `openHtml`, for a standalone SVG. */
export function openSvg(browser: Browser, svg: string): Promise<OpenPage> {
  return openFile(browser, 'picture.svg', svg, '')
}

async function openFile(
  browser: Browser,
  name: string,
  content: string,
  hash: string,
  device: BrowserContextOptions = {},
): Promise<OpenPage> {
  const folder = await mkdtemp(join(tmpdir(), 'counterpoint-page-'))
  const file = join(folder, name)
  await writeFile(file, content)
  const context = await browser.newContext({ offline: true, viewport: { width: 1280, height: 900 }, acceptDownloads: true, ...device })
  context.setDefaultTimeout(pageTimeoutMs)
  const page = await context.newPage()
  const requests: string[] = []
  const errors: string[] = []
  page.on('request', (request) => {
    if (!/^(file|data|blob):/.test(request.url())) requests.push(request.url())
  })
  page.on('console', (message) => {
    if (message.type() === 'error' || message.type() === 'warning') errors.push(message.text())
  })
  page.on('pageerror', (error) => errors.push(String(error)))
  await page.goto(`${pathToFileURL(file).href}${hash}`)
  let isOpen = true
  const close = async (): Promise<void> => {
    if (!isOpen) return
    isOpen = false
    await saveScreenshot(page)
    await context.close()
    await rm(folder, { recursive: true, force: true })
  }
  onTestFinished(close)
  return { page, requests, errors, close }
}

/** Clicks a button and returns the file that it downloads. */
export async function downloadFrom(page: Page, button: Locator): Promise<Buffer> {
  const [download] = await Promise.all([page.waitForEvent('download'), button.click()])
  return readFileSync(await download.path())
}

/** Presses Tab until an element has the focus. */
export async function tabTo(target: Locator): Promise<void> {
  for (let presses = 0; presses < 200; presses++) {
    if (await target.evaluate((element) => element.matches(':focus'))) return
    await target.page().keyboard.press('Tab')
  }
  throw new Error(`Tab does not reach ${target}`)
}

/** Returns the point in the viewport at a fraction of an element's width, halfway down. */
export async function locatePoint(target: Locator, fraction = 0.5): Promise<[x: number, y: number]> {
  await target.scrollIntoViewIfNeeded()
  const box = await target.boundingBox()
  if (box === null) throw new Error(`${target} is not visible`)
  return [box.x + fraction * box.width, box.y + box.height / 2]
}

/** Clicks a button and returns the text that it copies. */
export async function copyWith(button: Locator): Promise<string> {
  const page = button.page()
  await page.context().grantPermissions(['clipboard-read', 'clipboard-write'])
  await button.click()
  await button.getByText('copied').waitFor()
  return page.evaluate('navigator.clipboard.readText()')
}

/** Returns axe's serious and critical accessibility violations, as `rule: elements`. */
export async function accessibilityViolations(page: Page): Promise<string[]> {
  // Evaluating through the debugger bypasses the page's content security policy.
  await page.evaluate(axe.source)
  // Collect only violations. Listing the passes would take longer than the check.
  const { violations } = await page.evaluate(() => (globalThis as unknown as { axe: typeof axe }).axe.run({ resultTypes: ['violations'] }))
  return violations
    .filter(({ impact }) => impact === 'serious' || impact === 'critical')
    .map(
      ({ id, nodes }) => `${id}: ${nodes.map(({ target, failureSummary }) => `${target.join(' ')} (${failureSummary ?? ''})`).join(', ')}`,
    )
}

/** Makes the History API throw, as Safari does after too many calls. Returns a function that restores it. */
export async function blockHistoryApi(page: Page): Promise<() => Promise<unknown>> {
  await page.evaluate("void (history.pushState = history.replaceState = () => { throw new DOMException('too often', 'SecurityError') })")
  return () => page.evaluate('delete history.pushState; delete history.replaceState')
}
