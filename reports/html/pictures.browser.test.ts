import { resolve } from 'node:path'
import type { Browser, Locator, Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { check, program } from '../../checker/index.ts'
import { verifyFile } from '../../histories/verdicts/verify-file.ts'
import { verifyTransactionsFile } from '../../histories/verdicts/verify-transactions.ts'
import { peterson, raft } from '../../models/index.ts'
import { checkReport } from './check-report.ts'
import type { ReportDocument, TraceView } from './document.ts'
import { reportHtml } from './report.ts'
import { browserProgram, browserRemedy, downloadFrom, openHtml, openSvg, startBrowser } from './testing/browser.ts'
import { hostile, syntheticHistory, syntheticTrace, syntheticTransactions } from './testing/synthetic.ts'
import { verdictReport } from './verdict-report.ts'

const example = (name: string): string => resolve(import.meta.dirname, '../../examples', name)
const checkedReport = (model: typeof raft | typeof peterson, bug: string): ReportDocument =>
  checkReport(check(model, { bugs: [bug] }), program(model, { bugs: [bug] }), 'counterpoint check')
const staleRead = (): ReportDocument => verdictReport(verifyFile(example('stale-read.edn'), { file: 'stale-read.edn' }), 'counterpoint')
const writeSkew = (): ReportDocument =>
  verdictReport(verifyTransactionsFile(example('write-skew.edn'), { file: 'write-skew.edn' }), 'counterpoint')

describe.skipIf(browserProgram === null)(`exported pictures${browserProgram === null ? ` (skipped: ${browserRemedy})` : ''}`, () => {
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
  const button = (page: Page, name: 'SVG' | 'PNG', nth = 0): Locator => page.getByRole('button', { name, exact: true }).nth(nth)

  /** Opens an exported SVG by itself and checks its title and element counts. */
  async function expectStandaloneSvg(svg: string, counts: Readonly<Record<string, number>>, title: string): Promise<void> {
    expect(svg).not.toMatch(/var\(|light-dark|url\((?!#)/)
    const { page, requests, errors, close } = await openSvg(browser, svg)
    expect(await page.locator(':root').evaluate((root) => root.localName)).toBe('svg')
    expect(await page.locator('svg > title').first().textContent()).toBe(title)
    await expect.poll(() => page.locator('.picture-title').first().isVisible()).toBe(true)
    for (const [selector, count] of Object.entries(counts))
      expect([selector, await page.locator(selector).count()]).toEqual([selector, count])
    // No text may be clipped at the sides.
    const { box, outside } = await page.locator(':root').evaluate((root) => {
      const { width } = root.getBoundingClientRect()
      const texts = [...root.querySelectorAll('text')].map((text) => text.getBoundingClientRect())
      return { box: width, outside: texts.filter(({ left, right }) => left < -1 || right > width + 1).length }
    })
    expect(box).toBeGreaterThan(300)
    expect(outside).toBe(0)
    expect({ requests, errors }).toEqual({ requests: [], errors: [] })
    await close()
  }
  const sizeOf = (png: Buffer): readonly [width: number, height: number] => {
    expect(png.subarray(1, 4).toString()).toBe('PNG')
    return [png.readUInt32BE(16), png.readUInt32BE(20)]
  }

  it('of a trace contain every step, including collapsed ones', async () => {
    const document = checkedReport(raft, 'commit-on-half')
    const { steps, messages } = document.views[0] as TraceView
    await opened(document, async (page) => {
      const svg = (await downloadFrom(page, button(page, 'SVG'))).toString()
      await expectStandaloneSvg(
        svg,
        { '.row': steps.length + 1, '.message': messages.length },
        `${document.header.title}: ${document.header.sentence}`,
      )
      const [width, height] = sizeOf(await downloadFrom(page, button(page, 'PNG')))
      expect(width).toBeGreaterThan(1200)
      expect(height).toBeGreaterThan(2 * 26 * steps.length)
    })
  })

  it('of a lasso contain the back arrow', async () => {
    await opened(checkedReport(peterson, 'after-you'), async (page) => {
      const svg = (await downloadFrom(page, button(page, 'SVG'))).toString()
      expect(svg).toContain('back to the state after step 4, forever')
      expect(svg.match(/<g class="lasso"><path/g)).toHaveLength(1)
    })
  })

  it('of a history contain every labelled operation and the order', async () => {
    await opened(staleRead(), async (page) => {
      const svg = (await downloadFrom(page, button(page, 'SVG'))).toString()
      const title = `stale-read.edn: ${(await page.locator('.rule bdi').textContent()) ?? ''}`
      await expectStandaloneSvg(svg, { '.bar': 5, '.label': 5, '.bar.failing': 1, '.point': 3 }, title)
      expect(svg).toContain('✗ read → 1')
      expect(sizeOf(await downloadFrom(page, button(page, 'PNG')))[0]).toBeGreaterThan(600)
    })
  })

  it('of transactions contain the cycle and the timeline', async () => {
    await opened(writeSkew(), async (page) => {
      await page.keyboard.press('j')
      await expect.poll(() => page.locator('.cycle .chosen').count()).toBeGreaterThan(0)
      const title = `write-skew.edn: ${(await page.locator('h1 bdi').textContent()) ?? ''}`
      const cycle = (await downloadFrom(page, button(page, 'SVG', 0))).toString()
      await expectStandaloneSvg(cycle, { '.transaction': 2, '.edge.proof .line': 2, '.marked': 4 }, title)
      expect(cycle).toContain('color: rgb(')
      await expectStandaloneSvg((await downloadFrom(page, button(page, 'SVG', 1))).toString(), { '.bar': 3, '.label': 3 }, title)
      for (const nth of [0, 1]) expect(sizeOf(await downloadFrom(page, button(page, 'PNG', nth)))[0]).toBeGreaterThan(600)
    })
  })

  it('of a state graph contain every state, regardless of zoom', async () => {
    const document = checkedReport(peterson, 'after-you')
    await opened(
      document,
      async (page) => {
        const states = await page.locator('.node').count()
        for (let i = 0; i < 5; i++) await page.keyboard.press('+')
        const svg = (await downloadFrom(page, button(page, 'SVG'))).toString()
        await expectStandaloneSvg(svg, { '.node': states }, `${document.header.title}: ${document.header.sentence}`)
        const { page: picture } = await openSvg(browser, svg)
        const inside = await picture.locator(':root').evaluate((root) => {
          const { width, height } = root.getBoundingClientRect()
          const nodes = [...root.querySelectorAll('.node')].map((node) => node.getBoundingClientRect())
          return nodes.every(({ left, right, top, bottom }) => left >= 0 && top >= 0 && right <= width && bottom <= height)
        })
        expect(inside).toBe(true)
        expect(sizeOf(await downloadFrom(page, button(page, 'PNG')))[0]).toBeGreaterThan(600)
      },
      '#view=1',
    )
  })

  it('use dark colours when the page does', async () => {
    await opened(staleRead(), async (page) => {
      const light = (await downloadFrom(page, button(page, 'SVG'))).toString()
      await page.emulateMedia({ colorScheme: 'dark' })
      const dark = (await downloadFrom(page, button(page, 'SVG'))).toString()
      expect(light).toContain('fill="rgb(255, 255, 255)"')
      expect(dark).toContain('fill="rgb(20, 23, 27)"')
    })
  })

  it('escape markup in text', async () => {
    for (const document of [syntheticTrace(60, hostile), syntheticHistory(60, hostile, hostile), syntheticTransactions(60, hostile)])
      await opened(document, async (page) => {
        for (let nth = 0; nth < (await page.getByRole('button', { name: 'SVG', exact: true }).count()); nth++) {
          const svg = (await downloadFrom(page, button(page, 'SVG', nth))).toString()
          const { page: picture, requests, errors } = await openSvg(browser, svg)
          await expect.poll(() => picture.locator('svg > title').first().textContent()).toContain('</script><img src=x')
          await expect.poll(() => picture.locator('img, script, parsererror').count()).toBe(0)
          expect({ requests, errors }).toEqual({ requests: [], errors: [] })
        }
      })
  })

  it('of 8,000 operations are complete as SVG and cropped around the selection as PNG', async () => {
    await opened(
      syntheticHistory(8000, 'write'),
      async (page) => {
        await expect.poll(() => page.locator('.exports').textContent()).toContain('The PNG shows the operations around the selected one')
        const svg = (await downloadFrom(page, button(page, 'SVG'))).toString()
        expect(svg.match(/<text class="label/g)).toHaveLength(8000)
        const [width, height] = sizeOf(await downloadFrom(page, button(page, 'PNG')))
        expect(width * height).toBeLessThan(61_000_000)
        expect(Math.max(width, height)).toBeLessThanOrEqual(16_000)
      },
      '#view=0&operation=4000',
    )
  })

  it('of 1,500 steps are complete as SVG and cropped around the selection as PNG', async () => {
    await opened(
      syntheticTrace(1500),
      async (page) => {
        await expect
          .poll(() => page.locator('.exports').textContent())
          .toMatch(/The PNG shows the states after steps 5\d\d to 9\d\d, around/)
        const svg = (await downloadFrom(page, button(page, 'SVG'))).toString()
        expect(svg.match(/<g class="row /g)).toHaveLength(1501)
        const [, height] = sizeOf(await downloadFrom(page, button(page, 'PNG')))
        expect(height).toBeGreaterThan(15_000)
        expect(height).toBeLessThanOrEqual(16_000)
      },
      '#view=0&step=750',
    )
  })
})
