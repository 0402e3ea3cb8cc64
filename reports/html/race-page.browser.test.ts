import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { checkRaces, controlled } from '../../api/races.ts'
import { raceOf } from '../../races/testing/outcomes.ts'
import { accessibilityViolations, browserProgram, browserRemedy, copyWith, openHtml, startBrowser, tabTo } from './testing/browser.ts'

const folder = mkdtempSync(join(tmpdir(), 'race-page-'))
const html = join(folder, 'race.html')
afterAll(() => rmSync(folder, { recursive: true }))

/** Returns the options for two sales that lose an update, and then each log some lines. */
function createSales(lines: number, logName = 'log') {
  const setup = () => {
    let stock = 10
    return { read: controlled(async () => stock, 'read'), write: controlled(async (value: number) => (stock = value), 'write') }
  }
  type Shop = ReturnType<typeof setup>
  const log = controlled(async (_line: number) => {}, logName)
  const sell = async (shop: Shop): Promise<void> => {
    await shop.write((await shop.read()) - 1)
    for (let line = 0; line < lines; line++) await log(line)
  }
  return { setup, calls: { ann: sell, bob: sell }, observe: (shop: Shop) => shop.read(), html }
}

describe.skipIf(browserProgram === null)(`the report of a race${browserProgram === null ? ` (skipped: ${browserRemedy})` : ''}`, () => {
  let browser: Browser
  beforeAll(async () => {
    browser = await startBrowser()
  })
  afterAll(() => browser.close())

  async function openReport(search: Promise<unknown>) {
    const { message } = await raceOf(search)
    const { page, errors } = await openHtml(browser, readFileSync(html, 'utf8'))
    const listNumbers = async (rows = 'tbody tr') => (await page.locator(`${rows} th:visible`).allInnerTexts()).map(Number.parseFloat)
    return { page, errors, message, listNumbers, printedNumbers: message.match(/^ +\d+ {2}/gm)?.map(Number) }
  }

  it('shows the cause, the difference and 20 steps on one screen', async () => {
    const { page, errors, listNumbers } = await openReport(checkRaces(createSales(8)))
    expect(await page.locator('h1').textContent()).toContain('ann called read() at step 1, and bob called write(9) at step 3')
    expect(await page.locator('.race-difference dd').allInnerTexts()).toEqual(['observed = 9', 'observed = 8'])
    expect(await listNumbers('.race-cause')).toEqual([1, 3])
    expect(await listNumbers()).toHaveLength(20)
    expect(await page.locator('table').evaluate((table) => table.getBoundingClientRect().bottom)).toBeLessThan(900)
    expect([...errors, ...(await accessibilityViolations(page))]).toEqual([])
  })

  it('opens a long schedule with the steps of the message, and shows the rest on request', async () => {
    const { page, listNumbers, printedNumbers } = await openReport(checkRaces(createSales(14)))
    expect(await listNumbers()).toEqual(printedNumbers)
    await page.getByText('Show all 32 steps').click()
    await expect.poll(listNumbers).toHaveLength(32)
    await page.keyboard.press('Space')
    await expect.poll(listNumbers).toEqual(printedNumbers)
  })

  it('unfolds the other serial orders and copies the option that repeats the run', async () => {
    const { page, message } = await openReport(checkRaces(createSales(0)))
    await tabTo(page.getByText('Compare with the other serial orders'))
    await page.keyboard.press('Enter')
    await expect.poll(() => page.locator('.race details').innerText()).toContain('bob, then ann')
    expect(await copyWith(page.getByRole('button', { name: 'copy the command' }))).toBe(/replay: '\w+'/.exec(message)?.[0])
  })

  it('unfolds the steps before the clients start', async () => {
    const wait = controlled(async () => {}, 'wait')
    const setup = () => ({ isOpen: false, count: 0 })
    type Counter = ReturnType<typeof setup>
    const open = async (counter: Counter): Promise<void> => {
      await wait()
      counter.isOpen = true
    }
    const add = async (counter: Counter): Promise<void> => {
      const { isOpen, count } = counter
      await wait()
      if (isOpen) counter.count = count + 1
    }
    const { page } = await openReport(checkRaces({ setup, operations: { open, add }, observe: ({ count }) => count, html }))
    await page.getByText('Steps before the clients start').click()
    await expect.poll(() => page.locator('details .race-operation:visible').allInnerTexts()).toContain('open()')
  })

  it('expands a long operation as text, within the width of a phone', async () => {
    const name = '<img/src=x>'.repeat(20)
    const { page } = await openReport(checkRaces(createSales(1, name)))
    await page.setViewportSize({ width: 360, height: 740 })
    expect(await page.locator('table').innerText()).not.toContain(name)
    await page.getByRole('button', { name: 'more' }).first().click()
    await expect.poll(() => page.locator('table').innerText()).toContain(name)
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(360)
    await page.keyboard.press('Enter')
    await expect.poll(() => page.locator('table').innerText()).not.toContain(name)
  })

  it('shows every line of a failed assertion', async () => {
    const { observe, ...sales } = createSales(0)
    const { page } = await openReport(checkRaces({ ...sales, check: async (shop) => assert.equal(await observe(shop), 8) }))
    expect(await page.locator('body').innerText()).toContain('9 !== 8')
  })

  it('has a section with the calls and the replay string of each finding', async () => {
    const wait = controlled(async () => {}, 'wait')
    const setup = () => ({ balance: 0, count: 0 })
    const deposit = async (account: ReturnType<typeof setup>): Promise<void> => {
      const { balance, count } = account
      await wait()
      Object.assign(account, { balance: balance + 10, count: count + 1 })
    }
    const { page } = await openReport(checkRaces({ setup, operations: { deposit }, observe: (account) => account, html }))
    expect(await page.locator('.race section').allInnerTexts()).toEqual([
      expect.stringMatching(/wrong balance.*client 1 +│.*No sequential order.*wait\(\).*replay: '/s),
      expect.stringMatching(/wrong count.*client 1 +│.*No sequential order.*wait\(\).*replay: '/s),
    ])
  })
})
