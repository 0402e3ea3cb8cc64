import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { TableDocument } from './document.ts'
import { pageHtml } from './report.ts'
import {
  accessibilityViolations,
  browserProgram,
  browserRemedy,
  copyWith,
  openHtml,
  phone,
  startBrowser,
  tabTo,
} from './testing/browser.ts'
import { hostile, syntheticTrace } from './testing/synthetic.ts'

/** Two rows and three columns; only the last cell has a trace. */
function tableOf(text: string): TableDocument {
  const [rows, columns] = [[text, 'b'], ['reads', 'writes', `all of ${text}`].map((name) => ({ name, sentence: text }))]
  const cells = rows.flatMap((row) => columns.map(({ name }) => ({ row, column: name, word: 'kept', tone: 'good' as const, report: null })))
  const last = { row: 'b', column: `all of ${text}`, word: 'lost', tone: 'bad' as const, report: 0 }
  const { header, views } = syntheticTrace(3, text)
  const opening = { what: text, bugs: [], headline: text, rule: null, about: [], step: 3, next: [] }
  return {
    title: text,
    about: text,
    source: text,
    rows,
    columns,
    words: [{ name: 'lost', value: text }],
    warnings: [text],
    cells: [...cells.slice(0, -1), last],
    reports: [{ header: { ...header, opening, warnings: [text] }, views }],
    cost: 'one search',
    next: [{ what: 'Generate this report', command: text }],
  }
}

describe.skipIf(browserProgram === null)(`the page of a table${browserProgram === null ? ` (skipped: ${browserRemedy})` : ''}`, () => {
  let browser: Browser
  beforeAll(async () => {
    browser = await startBrowser()
  })
  afterAll(() => browser.close())

  it("opens a cell's trace and returns to the cell, by mouse and keyboard, at phone width", async () => {
    for (const text of ['stores', hostile]) {
      const { page, requests, errors, close } = await openHtml(browser, pageHtml(text, 'table', tableOf(text)))
      // The table is transposed, so its two rows become the columns.
      await expect.poll(() => page.locator('.words thead th').count()).toBe(2)
      expect(await page.locator('.words a').allInnerTexts()).toEqual(['lost'])
      expect(await page.locator('.warning bdi').allTextContents()).toEqual([text])
      for (const colorScheme of ['light', 'dark'] as const) {
        await page.emulateMedia({ colorScheme })
        expect(await accessibilityViolations(page)).toEqual([])
      }
      await page.setViewportSize({ width: 360, height: 740 })
      expect(await page.locator('html').evaluate(({ scrollWidth }) => scrollWidth)).toBe(360)
      await page.getByRole('link', { name: 'lost' }).click()
      await expect.poll(() => page.locator('output').innerText()).toBe('3 of 3')
      expect(await accessibilityViolations(page)).toEqual([])
      // The URL records both the cell and the step.
      await page.keyboard.press('ArrowLeft')
      await expect.poll(() => page.url()).toMatch(/#view=0&step=2&cell=5$/)
      await page.reload()
      await expect.poll(() => page.locator('output').innerText()).toBe('2 of 3')
      await page.getByRole('link', { name: 'back to the table' }).click()
      await tabTo(page.getByRole('link', { name: 'lost' }))
      await page.keyboard.press('Enter')
      await expect.poll(() => page.locator('output').innerText()).toBe('3 of 3')
      await page.goBack()
      await expect.poll(() => page.locator(':focus').allInnerTexts()).toEqual(['lost'])
      expect({ requests, errors }).toEqual({ requests: [], errors: [] })
      await close()
    }
  })

  it('opens a cell and returns by touch, and copies its command', async () => {
    const { page } = await openHtml(browser, pageHtml('stores', 'table', tableOf('stores')), '', phone)
    await page.getByRole('link', { name: 'lost' }).tap()
    await expect.poll(() => page.locator('output').innerText()).toBe('3 of 3')
    await page.getByRole('link', { name: 'back to the table' }).tap()
    expect(await copyWith(page.getByRole('button', { name: 'copy the command' }))).toBe('stores')
  })
})
