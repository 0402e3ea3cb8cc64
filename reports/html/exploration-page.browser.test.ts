import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { type CheckOptions, check, type Model, program } from '../../checker/index.ts'
import { peterson, raft, twoPhaseCommit } from '../../models/index.ts'
import { checkReport } from './check-report.ts'
import type { ExplorationView, ReportDocument } from './document.ts'
import { reportHtml } from './report.ts'
import {
  accessibilityViolations,
  browserProgram,
  browserRemedy,
  downloadFrom,
  locatePoint,
  openHtml,
  phone,
  startBrowser,
  tabTo,
} from './testing/browser.ts'

function reportOf(model: Model, options: CheckOptions = {}): ReportDocument {
  return checkReport(check(model, options), program(model, options), 'counterpoint check')
}

function explored({ views }: ReportDocument): ExplorationView {
  const view = views.find(({ kind }) => kind === 'exploration')
  if (view?.kind !== 'exploration') throw new Error('there is no such view')
  return view
}

describe('the exploration view', () => {
  it("contains the whole graph of a small state space, matching the engine's counts", () => {
    const options = { constants: { resourceManagers: 3 } }
    const { graph, levels } = explored(reportOf(twoPhaseCommit, options))
    const { distinct, levels: counted } = check(twoPhaseCommit, options)
    expect(graph).toMatchObject({ isWhole: true })
    expect(graph?.nodes).toHaveLength(distinct)
    expect(levels).toEqual(counted)
    for (const [depth, count] of counted.entries()) expect(graph?.nodes.filter((node) => node.depth === depth)).toHaveLength(count)
  })

  it('contains only the neighbourhood of the counterexample in a large state space', () => {
    const report = reportOf(raft, { bugs: ['commit-on-half'] })
    const { graph } = explored(report)
    const [trace] = report.views
    expect(graph?.isWhole).toBe(false)
    expect(graph?.edges.filter(({ isOnTrace }) => isOnTrace)).toHaveLength(trace?.kind === 'trace' ? trace.steps.length : -1)
    expect(graph?.nodes.filter(({ isBad }) => isBad).length).toBeGreaterThan(0)
  })

  it('has no graph and is inconclusive when a large search hits its limit', () => {
    const report = reportOf(raft, { maxStates: 5000 })
    expect(explored(report).graph).toBeNull()
    expect(report.header).toMatchObject({ tone: 'unsure', sentence: expect.stringContaining('inconclusive') })
  })
})

describe.skipIf(browserProgram === null)(`the exploration page${browserProgram === null ? ` (skipped: ${browserRemedy})` : ''}`, () => {
  let browser: Browser
  beforeAll(async () => {
    browser = await startBrowser()
  })
  afterAll(() => browser.close())

  it('pans and zooms by mouse, buttons and keys, and follows steps between states', async () => {
    const { page, requests, errors, close } = await openHtml(browser, reportHtml(reportOf(peterson, { bugs: ['after-you'] })))
    const tab = page.getByRole('tab', { name: 'Exploration' })
    await tabTo(page.getByRole('tab', { name: 'Trace' }))
    await page.keyboard.press('ArrowRight')
    await expect.poll(() => tab.getAttribute('aria-selected')).toBe('true')
    expect(await accessibilityViolations(page)).toEqual([])
    const states = page.locator('.states')
    // Start from the view of the whole graph.
    await page.getByRole('button', { name: 'show all' }).click()
    const whole = await states.getAttribute('viewBox')
    const changes = async (act: () => Promise<unknown>): Promise<void> => {
      const before = await states.getAttribute('viewBox')
      await act()
      await expect.poll(() => states.getAttribute('viewBox')).not.toBe(before)
    }
    await changes(() => page.getByRole('button', { name: 'zoom in' }).click())
    await changes(() => page.getByRole('button', { name: 'zoom out' }).click())
    await states.hover()
    await changes(() => page.mouse.wheel(0, 100))
    await changes(async () => {
      await page.mouse.down()
      await page.mouse.move(400, 500)
      await page.mouse.up()
    })
    for (const key of ['ArrowLeft', 'ArrowUp', 'ArrowRight', 'ArrowDown', '+', '0', '-']) await changes(() => page.keyboard.press(key))
    await changes(() => page.getByRole('button', { name: 'show all' }).click())
    await expect.poll(() => states.getAttribute('viewBox')).toBe(whole)
    await page.getByRole('button', { name: 'raise(0)' }).first().click()
    await expect.poll(() => page.locator('.beside pre').textContent()).toContain('flag[0]: true')
    await page.locator('.node').first().click()
    await expect.poll(() => page.locator('.beside h2').textContent()).toContain('State 0')
    await tabTo(page.locator('.beside button').first())
    await page.keyboard.press('Enter')
    await expect.poll(() => page.locator('.beside h2').textContent()).toContain('after 1 step')
    await page.locator('.beside ul').last().getByRole('button').first().click()
    await expect.poll(() => page.locator('.beside h2').textContent()).toContain('State 0')
    expect(String(await downloadFrom(page, page.getByRole('button', { name: 'SVG' })))).toContain('on-trace')
    expect(String((await downloadFrom(page, page.getByRole('button', { name: 'PNG' }))).subarray(1, 4))).toBe('PNG')
    expect({ requests, errors }).toEqual({ requests: [], errors: [] })
    await close()
  })

  it('moves the graph as far as the pointer in a low window', async () => {
    const html = reportHtml(reportOf(peterson, { bugs: ['after-you'] }))
    const { page } = await openHtml(browser, html, '#view=1', { viewport: { width: 1280, height: 400 } })
    const node = page.locator('.node.chosen')
    const [x, y] = await locatePoint(node)
    await page.mouse.move(x, y)
    await page.mouse.down()
    await page.mouse.move(x + 100, y, { steps: 4 })
    await page.mouse.up()
    await expect.poll(async () => (await locatePoint(node))[0]).toBeCloseTo(x + 100, 0)
  })

  it('shows whole states without overflowing a wide window or a phone, and selects them by touch', async () => {
    const html = reportHtml(reportOf(raft, { bugs: ['vote-not-persisted'] }))
    for (const device of [{ hasTouch: true }, phone]) {
      const { page } = await openHtml(browser, html, '#view=1', device)
      await page.locator('.node.on-trace').first().tap()
      await expect.poll(() => page.locator('.beside h2').textContent()).toContain('State 0')
      expect(await page.locator('.beside pre').textContent()).not.toContain('…')
      for (const part of ['html', '.beside']) expect(await page.locator(part).evaluate((one) => one.scrollWidth - one.clientWidth)).toBe(0)
    }
  })
})
