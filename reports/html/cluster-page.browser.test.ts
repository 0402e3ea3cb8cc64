import { readFileSync } from 'node:fs'
import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { checkCluster } from '../../api/cluster.ts'
import { createProject } from '../../cluster/testing/project.ts'
import type { ReportDocument, TraceView } from './document.ts'
import { reportHtml } from './report.ts'
import { accessibilityViolations, browserProgram, browserRemedy, copyWith, locatePoint, openHtml, startBrowser } from './testing/browser.ts'
import { syntheticTrace } from './testing/synthetic.ts'

/** A report of three steps, of which the second lies between two whole numbers. */
function createReport(): ReportDocument {
  const { header, views } = syntheticTrace(3)
  const view = views[0] as TraceView
  const messageSources = [{ message: 'GET /', source: 'src/client.ts:7', isSent: true }]
  const steps = view.steps.map((step, i) => ({ ...step, number: ['1', '1.1', '2'][i] as string, messageSources }))
  const next = [{ what: 'Stop', command: 'breakAt:', takesStep: true }]
  const opening = { what: 'counterexample', bugs: [], headline: 'violated', rule: null, about: [], step: 2, next }
  return { header: { ...header, opening }, views: [{ ...view, steps }] }
}

describe.skipIf(browserProgram === null)(`the report of a cluster${browserProgram === null ? ` (skipped: ${browserRemedy})` : ''}`, () => {
  let browser: Browser
  beforeAll(async () => {
    browser = await startBrowser()
  })
  afterAll(() => browser.close())

  it('shows the number, the sending line and the breakpoint of the selected step', async () => {
    const { page, errors } = await openHtml(browser, reportHtml(createReport()))
    await expect
      .poll(() => page.locator('.side').innerText())
      .toMatch(/After step 1\.1.*GET \/ is sent at src\/client\.ts:7.*breakAt: 1\.1/s)
    expect(await page.locator('.row .number').allTextContents()).toEqual(['0', '1', '1.1', '2'])
    expect(await accessibilityViolations(page)).toEqual([])
    await page.keyboard.press('End')
    await expect.poll(() => page.locator('.next code').innerText()).toBe('breakAt: 2')
    await page.mouse.click(...(await locatePoint(page.locator('.cell').nth(1))))
    expect(await copyWith(page.getByRole('button', { name: /^copy/ }))).toBe('breakAt: 1')
    await page.keyboard.press('Home')
    await expect.poll(() => page.locator('.next').count()).toBe(0)
    expect(errors).toEqual([])
  })

  it('shows a write to the disk in its step, says which node is down, and claims no state that the log lacks', async () => {
    const html = createProject({ 'empty.txt': '' })('report.html')
    const check = checkCluster({
      nodes: 1,
      start: ({ disk }) => {
        const starts = (disk.get('starts') ?? 0) + 1
        disk.set('starts', starts)
        return { starts }
      },
      inspect: (node) => node,
      always: { once: ([node]) => node?.starts !== 2 },
      faults: ['crash'],
      quiet: true,
      html,
    })
    await expect(check).rejects.toThrow('once is violated')
    const { page } = await openHtml(browser, readFileSync(html, 'utf8'))
    const panel = page.getByRole('region', { name: 'state', exact: true })
    await expect.poll(() => panel.innerText()).toContain('disk: set{key: starts, value: 2}')
    await page.getByText('Full state').click()
    expect(await panel.textContent()).not.toMatch(/\[\]|is down|\(\)/)
    await page.locator('.row', { hasText: 'crashes' }).click()
    await expect.poll(() => panel.innerText()).toContain('node 0 is down')
    expect(await page.locator('.exports button').allTextContents()).toEqual(['SVG', 'PNG', 'Mermaid'])
  })
})
