/** Drives the explorer's page in a real browser. */

import type { Browser, BrowserContext, Locator, Page } from 'playwright-core'
import { expect } from 'vitest'
import { type Model, type ProgramOptions, program } from '../../../checker/index.ts'
import { pageTimeoutMs } from '../../html/testing/browser.ts'
import { type ExplorerOptions, type RunningExplorer, startExplorer } from '../server.ts'

export interface ExplorerFixture {
  readonly page: Page
  readonly context: BrowserContext
  readonly explorer: RunningExplorer
}

export interface ExploringOptions extends ProgramOptions, Pick<ExplorerOptions, 'save'> {
  readonly hash?: string
  /** Whether to emulate a phone, with a touch screen 360 px wide. */
  readonly isPhone?: boolean
}

/** Starts an explorer and passes its page to `use`. Fails if the page logs an error or warning, or contacts another origin. */
export async function withExplorerPage(
  browser: Browser,
  model: Model,
  use: (opened: ExplorerFixture) => Promise<void>,
  { hash = '', isPhone = false, save, ...options }: ExploringOptions = {},
): Promise<void> {
  const explorer = await startExplorer(program(model, options), {
    command: 'counterpoint explore it',
    ...(save !== undefined && { save }),
  })
  const context = await browser.newContext({
    viewport: { width: isPhone ? 360 : 1280, height: 900 },
    hasTouch: isPhone,
    acceptDownloads: true,
  })
  context.setDefaultTimeout(pageTimeoutMs)
  const page = await context.newPage()
  const foreign: string[] = []
  const errors: string[] = []
  page.on('request', (request) => {
    if (!request.url().startsWith(`${new URL(explorer.url).origin}/`) && !/^(data|blob):/.test(request.url())) foreign.push(request.url())
  })
  page.on('console', (message) => {
    if (message.type() === 'error' || message.type() === 'warning') errors.push(message.text())
  })
  page.on('pageerror', (error) => errors.push(String(error)))
  try {
    await page.goto(`${explorer.url}${hash}`)
    await page.getByRole('heading', { name: 'Next steps' }).waitFor()
    await use({ page, context, explorer })
    expect({ foreign, errors }).toEqual({ foreign: [], errors: [] })
  } finally {
    await context.close()
    await explorer.close()
  }
}

/** Waits until the page shows "step `step` of `last`" and has loaded the next steps. */
export async function waitForStep(page: Page, step: number, last: number): Promise<void> {
  await page.getByText(`step ${step} of ${last}`, { exact: true }).waitFor()
  await nextSteps(page).waitFor()
}

function nextSteps(page: Page): Locator {
  return page.locator('.choices[aria-busy=false]')
}

/** Locates the button of the first enabled step of process `who` that matches `step`. */
export function stepButton(page: Page, who: string, step: RegExp = /./): Locator {
  return nextSteps(page)
    .getByRole('region', { name: `by ${who}`, exact: true })
    .getByRole('button', { name: step })
    .first()
}

/** Replaces the text of a field with the mouse and the keyboard. */
export async function typeInto(field: Locator, text: string): Promise<void> {
  await field.click({ clickCount: 3 })
  await field.page().keyboard.press('Backspace')
  await field.page().keyboard.type(text)
}

export function waitForStatus(page: Page, text: RegExp): Promise<void> {
  return page.getByRole('status').getByText(text).waitFor()
}

/** Returns the selected state's digest from the page's URL. */
export async function digest(page: Page): Promise<string> {
  await page.waitForURL(/state=/)
  return new URLSearchParams(new URL(page.url()).hash.slice(1)).get('state') ?? ''
}
