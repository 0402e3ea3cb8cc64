import { resolve } from 'node:path'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { verifyTransactionsFile } from '../../histories/verdicts/verify-transactions.ts'
import type { ReportDocument } from './document.ts'
import { reportHtml } from './report.ts'
import { accessibilityViolations, browserProgram, browserRemedy, openHtml, startBrowser } from './testing/browser.ts'
import { hostile, syntheticTransactions } from './testing/synthetic.ts'
import { verdictReport } from './verdict-report.ts'

const writeSkew = (): ReportDocument =>
  verdictReport(
    verifyTransactionsFile(resolve(import.meta.dirname, '../../examples/write-skew.edn'), {
      file: 'write-skew.edn',
      levels: ['serializable'],
    }),
    'counterpoint verify write-skew.edn',
  )

describe.skipIf(browserProgram === null)(`the view of transactions${browserProgram === null ? ` (skipped: ${browserRemedy})` : ''}`, () => {
  let browser: Browser
  beforeAll(async () => {
    browser = await startBrowser()
  })
  afterAll(() => browser.close())

  async function opened(document: ReportDocument, use: (page: Page) => Promise<void>, hash = ''): Promise<void> {
    const { page, requests, errors, close } = await openHtml(browser, reportHtml(document), hash)
    await use(page)
    expect({ requests, errors }).toEqual({ requests: [], errors: [] })
    await close()
  }
  const pressed = (page: Page): Promise<string[]> => page.locator('.proof button[aria-pressed="true"]').allTextContents()

  it('shows the headline of write skew and an arrow from each read to the conflicting write', async () => {
    await opened(writeSkew(), async (page) => {
      await expect.poll(() => page.locator('h1').textContent()).toBe('✗ write skew: each transaction read what the other one overwrote')
      await expect.poll(() => page.locator('.rule').textContent()).toContain('Not serializable: write-skew (A5B). T1 must come before T2')
      await expect.poll(() => page.locator('.next code').allTextContents()).toContain('counterpoint verify write-skew.edn --level all')
      await expect.poll(() => page.locator('.proof li').first().textContent()).toContain('T1 before T2')
      await expect.poll(() => page.locator('.proof li').nth(1).textContent()).toContain('a contradiction')
      const lines = page.locator('.cycle .marked')
      await expect.poll(() => lines.allTextContents()).toHaveLength(4)
      for (const [arrow, read, write] of [
        [0, 'read :bob', 'write :bob'],
        [1, 'read :alice', 'write :alice'],
      ] as const) {
        const path = await page.locator('.cycle .edge.proof .line').nth(arrow).getAttribute('d')
        const top = (await page.locator('.cycle').boundingBox())?.y ?? 0
        const ends = [...(path ?? '').matchAll(/,([\d.]+)/g)].map(([, y]) => Number(y) + top)
        for (const [i, text] of [read, write].entries()) {
          const box = await lines.filter({ hasText: text }).locator('rect').boundingBox()
          expect(Math.abs((box?.y ?? 0) + (box?.height ?? 0) / 2 - (ends[i] ?? 0))).toBeLessThan(8)
        }
      }
      await expect.poll(() => page.locator('.bar.core').count()).toBe(3)
      expect(await accessibilityViolations(page)).toEqual([])
      await page.emulateMedia({ colorScheme: 'dark' })
      expect(await accessibilityViolations(page)).toEqual([])
    })
  })

  it('highlights a dependency selected in the list, in the graph, by key or by URL', async () => {
    await opened(writeSkew(), async (page) => {
      await expect.poll(() => page.locator('.cycle .chosen').count()).toBe(0)
      await page.getByRole('button', { name: /T1 before T2/ }).click()
      await expect.poll(() => page.url()).toContain('edge=0')
      // The dependency's source transaction is selected in the timeline.
      await expect.poll(() => page.locator('.label.chosen').textContent()).toMatch(/^T1: /)
      await expect.poll(() => page.locator('.cycle .edge.chosen .line').count()).toBe(1)
      await expect.poll(() => page.locator('.bar.core').count()).toBe(2)
      await page.locator('.cycle .badge-ground').nth(1).click()
      await expect.poll(() => pressed(page)).toEqual([expect.stringContaining('T2 before T1')])
      await page.keyboard.press('j')
      await expect.poll(() => page.url()).toContain('edge=2')
      for (const edge of [1, 0, 5]) {
        await page.keyboard.press('k')
        await expect.poll(() => page.url()).toContain(`edge=${edge}`)
      }
    })
    await opened(
      writeSkew(),
      async (page) => expect.poll(() => pressed(page)).toEqual([expect.stringContaining('T2 before T1')]),
      '#view=0&edge=1',
    )
    await opened(writeSkew(), async (page) => expect.poll(() => pressed(page)).toEqual([]), '#view=0&edge=99')
  })

  it('selects transactions in the timeline by keys, buttons and mouse, and zooms', async () => {
    await opened(writeSkew(), async (page) => {
      const details = page.getByRole('region', { name: 'transaction', exact: true })
      for (const [key, at] of [
        ['End', 'T2'],
        ['ArrowUp', 'T1'],
        ['ArrowUp', 'T3'],
        ['ArrowDown', 'T1'],
        ['Home', 'T3'],
        ['ArrowRight', 'T1'],
        ['ArrowLeft', 'T3'],
      ] as const) {
        await page.keyboard.press(key)
        await expect.poll(() => details.locator('h2').textContent()).toMatch(new RegExp(`^${at}`))
      }
      await page.getByRole('button', { name: 'next transaction' }).click()
      await expect.poll(() => details.textContent()).toMatch(/T1 of process 1.*committed; from event \d+ to event \d+.*write :alice off/s)
      await page.getByRole('button', { name: 'previous transaction' }).click()
      await expect.poll(() => details.locator('h2').textContent()).toContain('T3')
      await page.locator('.bars .inside').nth(2).click()
      await expect.poll(() => details.locator('h2').textContent()).toContain('T2')
      const width = (): Promise<number> =>
        page.locator('.bars-place .room').evaluate((element) => Number(element.getAttribute('width') ?? '0'))
      const plain = await width()
      await page.getByRole('button', { name: 'zoom in' }).click()
      await expect.poll(width).toBeGreaterThan(plain)
      await page.keyboard.press('1')
      await expect.poll(width).toBe(plain)
    })
  })

  it('escapes markup and has a tab per level for 2,000 transactions', async () => {
    await opened(syntheticTransactions(2000, hostile), async (page) => {
      await expect.poll(() => page.getByRole('tab').allTextContents()).toEqual([hostile, `other ${hostile}`, 'Findings'])
      await expect.poll(() => page.locator('img').count()).toBe(0)
      await expect.poll(() => page.locator('.oracle bdi').textContent()).toBe(hostile)
      await expect.poll(() => page.locator('.cycle .transaction').count()).toBe(7)
      await expect.poll(() => page.locator('.bar').count()).toBeLessThan(400)
      await expect.poll(() => page.getByText('Only the visible part is drawn').count()).toBe(1)
      expect(await accessibilityViolations(page)).toEqual([])
      await page.getByRole('tab').nth(1).click()
      await expect.poll(() => page.locator('.cycle .transaction').count()).toBe(7)
      await page.getByRole('tab', { name: 'Findings' }).click()
      await expect.poll(() => page.locator('.findings p bdi').allTextContents()).toEqual([hostile, hostile])
      await page.emulateMedia({ colorScheme: 'dark' })
      expect(await accessibilityViolations(page)).toEqual([])
      await page.emulateMedia({ media: 'print' })
      await expect.poll(() => page.getByRole('tablist').isVisible()).toBe(false)
    })
  })
})
