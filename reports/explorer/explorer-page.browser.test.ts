import { readFileSync } from 'node:fs'
import type { Browser, Page, Route } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { anyOf, cell, defineModel, ids, type Model, program } from '../../checker/index.ts'
import { peterson, raft, twoPhaseCommit } from '../../models/index.ts'
import { readTrace } from '../../traces/document/read-trace.ts'
import { replay } from '../../traces/document/replay.ts'
import {
  accessibilityViolations,
  blockHistoryApi,
  browserProgram,
  browserRemedy,
  pageTimeoutMs,
  startBrowser,
} from '../html/testing/browser.ts'
import { startExplorer } from './server.ts'
import {
  digest,
  type ExplorerFixture,
  type ExploringOptions,
  stepButton,
  typeInto,
  waitForStatus,
  waitForStep,
  withExplorerPage,
} from './testing/page-driver.ts'

const hostile = '</script><img src=x onerror=alert(1)> \u202egnirts 👩‍💻 "quotes" \u2028 &amp;'

/** A model with markup in every name and value. */
const hostileModel: Model = defineModel({
  name: hostile,
  about: hostile,
  state: () => ({
    x: cell<Record<string, string | number>>(
      anyOf([
        { [hostile]: hostile, n: 0 },
        { [hostile]: 'x'.repeat(5000), n: 0 },
      ]),
    ),
  }),
  actions: (on) => ({
    [hostile]: on.action({
      each: ids(2),
      when: (s, i) => s.x['n'] !== i,
      then: (s, i) => {
        s.x['n'] = i
        s.x[`${hostile}${i}`] = hostile
      },
    }),
  }),
  properties: (on) => ({ [hostile]: on.always(hostile, (s) => s.x['n'] === 0 || hostile) }),
})

describe.skipIf(browserProgram === null)(`the explorer page${browserProgram === null ? ` (skipped: ${browserRemedy})` : ''}`, () => {
  let browser: Browser
  beforeAll(async () => {
    browser = await startBrowser()
  })
  afterAll(() => browser.close())

  const exploring = (model: Model, use: (opened: ExplorerFixture) => Promise<void>, options?: ExploringOptions): Promise<void> =>
    withExplorerPage(browser, model, use, options)

  it('takes steps, goes back, switches branches and removes a branch with the mouse', async () => {
    await exploring(raft, async ({ page }) => {
      await stepButton(page, 'server 0').click()
      await waitForStep(page, 1, 1)
      await stepButton(page, 'server 1', /votes for 0/).click()
      await waitForStep(page, 2, 2)
      const left = await digest(page)
      await page.getByRole('button', { name: 'step back' }).click()
      await waitForStep(page, 1, 2)
      await stepButton(page, 'server 2', /votes for 0/).click()
      await waitForStep(page, 2, 2)
      const tree = page.getByRole('region', { name: 'explored paths' })
      await tree.getByRole('heading', { name: '1 other branch' }).waitFor()
      expect(await digest(page)).not.toBe(left)
      const branch = tree.getByRole('list', { name: 'after step 1', exact: true })
      await branch.getByRole('button', { name: /^step 2: server 1 votes/ }).click()
      await page.waitForURL(new RegExp(`state=${left}`))
      await branch.getByRole('button', { name: /^step 2: server 2 votes/ }).waitFor()
      await tree.getByRole('button', { name: /^remove the branch that ends with step 2: server 2 votes/ }).click()
      await expect.poll(() => tree.count()).toBe(0)
      await page.locator('.row').nth(1).click()
      await waitForStep(page, 1, 2)
      for (const [name, step] of [
        ['last state', 2],
        ['first state', 0],
        ['step forward', 1],
      ] as const) {
        await page.getByRole('button', { name, exact: true }).click()
        await waitForStep(page, step, 2)
      }
      await page.goBack()
      await waitForStep(page, 0, 2)
    })
  })

  it('lists the changes of a step that has no sentence', async () => {
    await exploring(peterson, async ({ page }) => {
      await expect.poll(() => page.locator('.effects').first().textContent()).toContain('→')
    })
  })

  it('can be operated by keyboard alone and names the key after each step', async () => {
    await exploring(raft, async ({ page }) => {
      await expect
        .poll(() => page.getByRole('region', { name: 'by server 0' }).locator('.choice').first().textContent())
        .toBe('times out and campaigns in term 1 key 1')
      await page.keyboard.press('1')
      await waitForStep(page, 1, 1)
      await page.locator('.what', { hasText: 'server 0 times out' }).waitFor()
      await page.keyboard.press('k')
      await waitForStep(page, 0, 1)
      await page.keyboard.press('End')
      await waitForStep(page, 1, 1)
      await page.keyboard.press('Home')
      await waitForStep(page, 0, 1)
      await page.keyboard.press('n')
      await waitForStatus(page, /1 step from the start/)
      await page.keyboard.press('r')
      await waitForStatus(page, /random steps?/)
      await page.keyboard.press('/')
      await page.keyboard.type('s.server[2].currentTerm === 2')
      await page.keyboard.press('Enter')
      await waitForStatus(page, /from your previous state|is no matching state|current state matches/)
      for (let i = 0; i < 60 && (await page.locator('.choice:focus').count()) === 0; i++) await page.keyboard.press('Tab')
      const steps = await page.locator('output').textContent()
      await page.keyboard.press('Enter')
      await expect.poll(() => page.locator('output').textContent()).not.toBe(steps)
    })
  })

  it('shows the guards of disabled actions and passes accessibility checks in both themes', async () => {
    await exploring(twoPhaseCommit, async ({ page }) => {
      await page.locator('.choice').first().click()
      await waitForStep(page, 1, 1)
      await page.locator('.choices summary').focus()
      await page.keyboard.press('Enter')
      const guard = page.locator('.guard').filter({ hasText: /^commit/ })
      await expect.poll(() => guard.locator('pre').textContent()).toContain('when: (s)')
      await expect.poll(() => guard.locator('.looked').first().textContent()).toBe('tm = "init"')
      expect(await accessibilityViolations(page)).toEqual([])
      await page.emulateMedia({ colorScheme: 'dark' })
      expect(await accessibilityViolations(page)).toEqual([])
      await page.emulateMedia({ media: 'print' })
      await expect.poll(() => page.locator('.tools').isVisible()).toBe(false)
    })
  })

  it('jumps to the nearest state that satisfies a predicate and downloads the path as a trace', async () => {
    await exploring(
      raft,
      async ({ page }) => {
        const field = page.getByRole('textbox', { name: /nearest state/ })
        const find = page.getByRole('button', { name: 'find', exact: true })
        await typeInto(field, 's.server[')
        await find.click()
        await waitForStatus(page, /^✗ the predicate s\.server\[: syntax error/)
        await typeInto(field, "s.server.filter(({ role }) => role.is === 'leader').length === 2")
        await find.click()
        await waitForStatus(page, /^7 steps from your previous state; searched \d+ states$/)
        await waitForStep(page, 7, 7)
        await page.getByRole('heading', { name: 'servers 0 and 2 both lead term 1' }).waitFor()
        await expect.poll(() => page.getByRole('button', { name: /violated after step 7/ }).count()).toBe(1)
        await find.click()
        await waitForStatus(page, /^the current state matches/)
        const [download] = await Promise.all([
          page.waitForEvent('download'),
          page.getByRole('button', { name: 'save as trace', exact: true }).click(),
        ])
        expect(download.suggestedFilename()).toBe('raft-trace.json')
        const replayed = replay(raft, readTrace(readFileSync(await download.path(), 'utf8'), 'raft-trace.json'))
        expect(replayed.finding?.property).toBe('electionSafety')
        await waitForStatus(page, /^saved: electionSafety is violated at its end/)
      },
      { bugs: ['vote-not-persisted'] },
    )
  })

  it('cancels a search when stop is clicked', async () => {
    await exploring(raft, async ({ page }) => {
      await typeInto(page.getByRole('textbox', { name: /nearest state/ }), 'false')
      await page.getByRole('button', { name: 'find', exact: true }).click()
      await page.getByRole('button', { name: 'stop', exact: true }).click()
      await waitForStatus(page, /stopped/)
      await page.keyboard.press('Escape')
      await page.locator('.choice').first().click()
      await waitForStep(page, 1, 1)
    })
  })

  it('restores a link after a server restart and warns if the model has changed', async () => {
    let hash = ''
    let shown: string | null = ''
    const state = (page: Page): Promise<string | null> => page.getByRole('region', { name: 'state', exact: true }).textContent()
    await exploring(raft, async ({ page }) => {
      await page.getByRole('button', { name: 'random walk' }).click()
      await waitForStep(page, 10, 10)
      await page.keyboard.press('Shift+Tab')
      await page.locator('.row').nth(4).click()
      await expect.poll(() => page.locator('output').textContent()).not.toBe('step 10 of 10')
      await digest(page)
      hash = new URL(page.url()).hash
      shown = await state(page)
      await page.reload()
      await page.getByRole('heading', { name: 'Next steps' }).waitFor()
      await expect.poll(() => state(page)).toBe(shown)
    })
    await exploring(
      raft,
      async ({ page }) => {
        await digest(page)
        await expect.poll(() => state(page)).toBe(shown)
        await expect.poll(() => page.locator('.notice').textContent()).toBe('')
      },
      { hash },
    )
    await exploring(raft, async ({ page }) => page.getByText('this link originally led to a different state').waitFor(), {
      hash,
      constants: { maxLog: 0, crashes: 2 },
    })
    await exploring(raft, async ({ page }) => page.getByText('the model allows 1 of 2 steps of the path').waitFor(), {
      hash: '#path=0.0.99',
    })
  })

  it('escapes markup in model text and switches to another initial state', async () => {
    await exploring(hostileModel, async ({ page }) => {
      await page.locator('.choice').first().click()
      await waitForStep(page, 1, 1)
      await page.locator('.choices summary').click()
      await page.getByRole('combobox').click()
      await page.keyboard.press('ArrowDown')
      await page.keyboard.press('Enter')
      await waitForStep(page, 0, 0)
      expect(new URL(page.url()).hash).toMatch(/^#path=1&branches=0:0\.\d/)
      const elsewhere = page.getByRole('list', { name: 'from other initial states', exact: true })
      await expect.poll(() => elsewhere.textContent()).toMatch(/step 1: process 1: <\/script><img src=x onerror=alert\(1\)>/)
      await expect.poll(() => page.locator('img').count()).toBe(0)
      await expect.poll(() => page.locator('.where strong').textContent()).toContain(hostile)
      await expect.poll(() => page.locator('.strip strong').first().textContent()).toBe(hostile)
      expect(await accessibilityViolations(page)).toEqual([])
    })
  })

  it('shows an error thrown by the model, with no verdict, and recovers on going back', async () => {
    const throwing = defineModel({
      name: 'throwing',
      about: 'It throws at its second step',
      state: () => ({ x: cell(0) }),
      actions: (on) => ({
        go: on.action({
          then: (s) => {
            if (s.x > 0) throw new Error('there is no second step')
            s.x = 1
          },
        }),
      }),
      properties: (on) => ({ small: on.always('x is small', (s) => s.x < 2) }),
    })
    await exploring(throwing, async ({ page }) => {
      await page.keyboard.press('1')
      await page.getByRole('alert').getByText('action go of model throwing threw: there is no second step').waitFor()
      await page.getByRole('heading', { name: 'this state has not been checked yet' }).waitFor()
      await page.keyboard.press('Home')
      await page.getByRole('heading', { name: 'nothing is violated here' }).waitFor()
      await expect.poll(() => page.locator('.notice').textContent()).toBe('')
    })
  })

  it('shows no verdict while a request is pending', async () => {
    await exploring(raft, async ({ page }) => {
      await page.getByRole('heading', { name: 'nothing is violated here' }).waitFor()
      const held: Route[] = []
      await page.route('**/api/choices', (route) => void held.push(route))
      await page.keyboard.press('1')
      await page.getByRole('heading', { name: 'this state has not been checked yet' }).waitFor()
      await expect.poll(() => held.length).toBe(1)
      await held[0]?.continue()
      await page.getByRole('heading', { name: 'nothing is violated here' }).waitFor()
    })
  })

  it('keeps working while the browser rejects URL changes and updates the URL later', async () => {
    await exploring(raft, async ({ page }) => {
      const first = await digest(page)
      const allow = await blockHistoryApi(page)
      await page.keyboard.press('1')
      await waitForStep(page, 1, 1)
      expect(await digest(page)).toBe(first)
      await allow()
      await page.waitForURL((url) => !url.hash.includes(first))
      await page.reload()
      await waitForStep(page, 1, 1)
    })
  })

  it('shows an error when the server has stopped', async () => {
    const explorer = await startExplorer(program(raft))
    const page = await browser.newPage()
    page.setDefaultTimeout(pageTimeoutMs)
    await page.goto(explorer.url)
    await page.locator('.choice').first().waitFor()
    await explorer.close()
    await page.locator('.choice').first().click()
    await page
      .getByRole('alert')
      .getByText(/^the explorer is not responding .*; restart it$/)
      .waitFor()
    await page.close()
  })
})
