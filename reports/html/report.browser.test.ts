import { describe, expect, it } from 'vitest'
import { cell, check, defineModel, program } from '../../checker/index.ts'
import { raft } from '../../models/index.ts'
import { replay } from '../../traces/document/replay.ts'
import { checkReport } from './check-report.ts'
import type { ReportDocument } from './document.ts'
import { reportHtml } from './report.ts'
import { accessibilityViolations, browserProgram, browserRemedy, openHtml, startBrowser } from './testing/browser.ts'
import { traceReport } from './trace-report.ts'

const document = (): ReportDocument => {
  const [violation] = check(raft, { bugs: ['vote-not-persisted'] }).violations
  if (violation === undefined) throw new Error('the bug is not found')
  return traceReport(replay(raft, violation.trace), { command: 'counterpoint check raft --bug vote-not-persisted' })
}

/** Text that would run a script if it were parsed as markup. */
const hostile =
  '</script><script>document.title="taken"</script><img src=x onerror=document.title="taken"> \u202egnirts\u202c 👩‍💻 "quotes" \u2028 &amp;'

describe('a report', () => {
  it('is under 190 kB, excluding its data', () => {
    const whole = document()
    expect(reportHtml(whole).length - JSON.stringify(whole).length).toBeLessThan(190_000)
  })

  it('states that a verdict is limited to the boundary and escapes model messages', () => {
    const counting = (max: number) =>
      defineModel({
        name: 'counting',
        about: 'A number grows',
        state: () => ({ n: cell(0), name: cell('' as string) }),
        actions: (on) => ({
          grow: on.action({
            when: (s) => s.n < 3,
            then: (s) => {
              s.n += 1
              s.name = `\u202e${s.n}`
            },
          }),
        }),
        boundary: (s) => s.n <= max,
        properties: (on) => ({ small: on.always('it is small', (s) => s.n < 3 || `it is ${s.name} by now`) }),
        done: () => true,
      })
    const reportOf = (max: number): ReportDocument =>
      checkReport(check(counting(max)), program(counting(max)), 'counterpoint check ./counting.ts')
    expect(reportOf(1).header.sentence).toMatch(/^counting holds: .*, in every state within the boundary$/)
    // Bidirectional overrides in a model's message are escaped.
    expect(reportOf(3).views).toMatchObject([{ kind: 'trace', properties: [{ message: 'it is \\u{202e}3 by now' }] }, {}])
  })
})

/** A report whose property description contains a right-to-left override. */
const turned = (): ReportDocument => {
  const model = defineModel({
    name: 'turned',
    about: 'A number grows',
    state: () => ({ n: cell(0) }),
    actions: (on) => ({
      grow: on.action({
        then: (s) => {
          s.n = 1
        },
      }),
    }),
    properties: (on) => ({ zero: on.always('\u202eabc', (s) => s.n === 0 || 'it is 1') }),
  })
  return checkReport(check(model), program(model), 'counterpoint check ./turned.ts')
}

describe.skipIf(browserProgram === null)(`a report in a browser${browserProgram === null ? ` (skipped: ${browserRemedy})` : ''}`, () => {
  it('escapes bidirectional override characters', async () => {
    const browser = await startBrowser()
    try {
      const { page, close } = await openHtml(browser, reportHtml(turned()))
      expect(await page.locator('h1').textContent()).toBe('✗ it is 1')
      expect(await page.locator('.rule').textContent()).toBe('zero requires: \\u{202e}abc')
      await close()
    } finally {
      await browser.close()
    }
  })

  it('shows its verdict with no network requests, console errors or serious accessibility violations', { tags: 'smoke' }, async () => {
    const browser = await startBrowser()
    try {
      const { page, requests, errors, close } = await openHtml(browser, reportHtml(document()))
      expect(await page.title()).toBe('✗ servers 0 and 2 both lead term 1 · raft')
      expect(await page.locator('h1').textContent()).toBe('✗ servers 0 and 2 both lead term 1')
      expect(await page.locator('.rule').allTextContents()).toEqual([
        'electionSafety requires: at most one server leads in a given term',
        'A server loses its vote on restart, and votes again in the same term',
      ])
      expect(await page.locator('.next code').allTextContents()).toEqual(['counterpoint check raft --bug vote-not-persisted'])
      expect(await accessibilityViolations(page)).toEqual([])
      expect({ requests, errors }).toEqual({ requests: [], errors: [] })
      await close()
    } finally {
      await browser.close()
    }
  })

  it('escapes markup in the header', async () => {
    const browser = await startBrowser()
    try {
      const { header, views } = document()
      const opening = {
        what: hostile,
        bugs: [hostile],
        headline: hostile,
        rule: { name: hostile, text: hostile },
        about: [hostile],
        step: 0,
        next: [{ what: hostile, command: hostile }],
      }
      const html = reportHtml({ header: { ...header, title: hostile, sentence: hostile, command: hostile, opening }, views })
      const { page, requests, errors, close } = await openHtml(browser, html)
      expect(await page.title()).toContain('</script>')
      expect(await page.locator('h1 bdi').textContent()).toBe(hostile)
      expect({ requests, errors }).toEqual({ requests: [], errors: [] })
      await close()
    } finally {
      await browser.close()
    }
  })
})
