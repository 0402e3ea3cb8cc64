import { once } from 'node:events'
import { createServer, get } from 'node:http'
import type { AddressInfo } from 'node:net'
import { describe, expect, it, vi } from 'vitest'
import { checkRaces, controlled } from '../api/races.ts'

describe('the signal of checkRaces', () => {
  const reason = new Error('timed out')

  it('must be an AbortSignal, and prevents setup if it is already aborted', async () => {
    const options = { setup: vi.fn(), calls: { a: vi.fn() } }
    await expect(checkRaces({ ...options, signal: new AbortController() as never })).rejects.toThrow('signal must be an AbortSignal')
    await expect(checkRaces({ ...options, signal: AbortSignal.abort(reason) })).rejects.toBe(reason)
    expect(options.setup).not.toHaveBeenCalled()
  })

  it('allows no operation after an abort at any point, and tears down every setup', { tags: 'slow' }, async () => {
    for (let limit = 1; limit <= 40; limit++) {
      const controller = new AbortController()
      let [count, open] = [0, 0]
      const write = controlled(async () => ++count === limit && controller.abort(reason))
      const call = () => write().finally(write)
      const search = checkRaces({
        setup: () => call().then(() => open++),
        calls: { a: call, b: call },
        observe: call,
        teardown: () => write().finally(() => open--),
        signal: controller.signal,
      })
      await expect(search).rejects.toBe(reason)
      expect([count, open]).toEqual([limit, 0])
    }
  })

  it('refuses the requests of a setup that continues after the search has rejected', async ({ onTestFinished }) => {
    const handle = vi.fn((_, response) => response.end())
    const server = createServer(handle).listen(0, '127.0.0.1')
    onTestFinished(() => void server.close())
    await once(server, 'listening')
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    const controller = new AbortController()
    async function setup(): Promise<unknown[]> {
      controller.abort(reason)
      await once(server, 'resume')
      return Promise.allSettled([fetch(url), once(get(url), 'response'), controlled(() => {})()])
    }
    const teardown = (results: unknown[]) => server.emit('teardown', ...results)
    await expect(checkRaces({ setup, calls: { a: vi.fn() }, teardown, signal: controller.signal })).rejects.toBe(reason)
    server.emit('resume')
    expect(await once(server, 'teardown')).toMatchObject(Array(3).fill({ status: 'rejected' }))
    expect(handle).not.toHaveBeenCalled()
    expect((await fetch(url)).ok).toBe(true)
  })
})
