import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { checkRaces } from '../../api/races.ts'
import { currentCall } from './context.ts'
import type { RunCall } from './run.ts'

/** Gives the background a job that takes a single step. */
function enqueue(job: () => void): void {
  const { run } = currentCall() as RunCall
  let hasRun = false
  const start = (): void => {
    if (!hasRun) job()
    hasRun = true
  }
  run.addJob('a job', () => hasRun, start)
}

describe('jobs in serial runs', () => {
  const setup = () => ({ text: '' })
  type App = ReturnType<typeof setup>
  const observe = ({ text }: App) => text

  /** The jobs can run in any order, and each order has its own outcome. */
  function searchOrders(letters: string) {
    async function append(app: App): Promise<void> {
      await sleep(1)
      for (const letter of letters) enqueue(() => (app.text += letter))
    }
    return checkRaces({ setup, calls: { append }, observe })
  }

  it('accepts the outcomes of 120 orders of jobs', { tags: 'slow' }, async () => {
    expect(await searchOrders('abcde')).toMatchObject({ exhausted: true })
  })

  it('says so if it reports an outcome without having tried every order of the jobs', { tags: 'slow' }, async () => {
    await expect(searchOrders('abcdef')).rejects.toThrow('in more ways than were tried')
  })

  it('starts a job before the timeout of a call that waits for it, but not during its sleeps', async () => {
    async function wait(app: App): Promise<void> {
      const done = new Promise<string>((resolve) => enqueue(() => resolve(app.text)))
      for (let i = 0; i < 5; i++) await sleep(10).then(() => (app.text += i))
      const timeout = new AbortController()
      app.text = await Promise.race([done, sleep(5000, 'timeout', timeout)]).finally(() => timeout.abort())
    }
    await expect(checkRaces({ setup, calls: { wait }, observe })).rejects.toThrow(/wait: observed = '01234'.*wait seems to wait for a job/s)
  })
})
