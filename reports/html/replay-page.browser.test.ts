import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { ReportDocument, TraceView } from './document.ts'
import { reportHtml } from './report.ts'
import { accessibilityViolations, browserProgram, browserRemedy, openHtml, startBrowser } from './testing/browser.ts'
import { hostile, syntheticTrace } from './testing/synthetic.ts'

/** A report with a replay tab that diverges at the second of three steps, followed by the trace tab. */
function replayed(text: string): ReportDocument {
  const { header, views } = syntheticTrace(3)
  const row = (of: number, real: string | null, isAllowed = true) => ({ of, text, model: `${text} ${of}`, real, isAllowed })
  const rows = [row(1, text), row(2, `other ${text}`, false), row(3, null)]
  const next = [{ what: 'Rerun the replay', command: `counterpoint replay ${text}` }]
  const opening = { what: 'replay', bugs: [], headline: text, rule: { name: 'Diverged:', text }, about: [], step: 2, next }
  return {
    header: { ...header, opening },
    views: [{ kind: 'replay', target: text, verdict: 'diverged', reason: text, rows, firstDifference: 1 }, ...views],
  }
}

describe.skipIf(browserProgram === null)(`the view of a replay${browserProgram === null ? ` (skipped: ${browserRemedy})` : ''}`, () => {
  let browser: Browser
  beforeAll(async () => {
    browser = await startBrowser()
  })
  afterAll(() => browser.close())

  it('compares model and system per step, fits a phone and links to the trace', async () => {
    for (const text of ['write', hostile]) {
      const { page, requests, errors, close } = await openHtml(browser, reportHtml(replayed(text)))
      await expect.poll(() => page.locator('.differs').innerText()).toContain('first difference: other')
      expect(await accessibilityViolations(page)).toEqual([])
      await page.setViewportSize({ width: 390, height: 844 })
      const { wide, right } = await page
        .locator('.differs td')
        .last()
        .evaluate((cell) => ({
          wide: cell.ownerDocument.documentElement.scrollWidth,
          right: cell.getBoundingClientRect().right,
        }))
      expect([wide, right <= 390]).toEqual([390, true])
      await page.emulateMedia({ colorScheme: 'dark' })
      expect(await accessibilityViolations(page)).toEqual([])
      await page.getByRole('button', { name: 'show the model after step 2' }).click()
      await expect.poll(() => page.url()).toContain('view=1&step=2')
      expect({ requests, errors }).toEqual({ requests: [], errors: [] })
      await close()
    }
  })

  it("opens steered nodes at their first difference, beside the model's state", async () => {
    const { header, views } = replayed('write')
    const request = [`update ${'t'.repeat(200)} set name = '${hostile}'`, 'reply: UPDATE 1']
    const comparisons = [0, 1, 2, 3].map((of) => {
      const values = [{ name: hostile, model: '1', real: of === 3 ? '2' : '1', differs: of === 3 }]
      return { of, text: hostile, isAllowed: of < 3, values, note: null, request }
    })
    const nodes = { ...(views[1] as TraceView), comparisons }
    const { page, errors, close } = await openHtml(browser, reportHtml({ header, views: [nodes, ...views] }))
    await expect.poll(() => page.locator('.comparison h2').innerText()).toBe('After step 3 of the model first difference')
    expect(await page.locator('.comparison .differs').innerText()).toContain('≠ 2')
    expect(await page.locator('.comparison p > code').allTextContents()).toEqual(request)
    expect(
      await page
        .locator('.comparison p:has(code)')
        .first()
        .evaluate((line) => line.scrollWidth - line.clientWidth),
    ).toBe(0)
    expect(await accessibilityViolations(page)).toEqual([])
    await page.keyboard.press('Home')
    await expect.poll(() => page.locator('.comparison .differs').count()).toBe(0)
    await page.getByRole('tab', { name: 'Replay' }).click()
    await page.getByRole('button', { name: 'show the model after step 2' }).click()
    await expect.poll(() => page.url()).toContain('view=2&step=2')
    expect(errors).toEqual([])
    await close()
  })
})
