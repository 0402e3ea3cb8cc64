import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { checkRaces, controlled, RaceError } from '../api/races.ts'

interface Service {
  starts: number
  instance?: unknown
}

const twice = (call: (service: Service) => unknown) => ({ setup: (): Service => ({ starts: 0 }), calls: { a: call, b: call } })
const start = async (service: Service) => ({ number: ++service.starts })
const racy = async (service: Service) => (service.instance ??= await start(service))
const fixed = (service: Service) => (service.instance ??= start(service))

it.each([
  ['nothing after an exhaustive search', 1, []],
  ['what the bound on context switches leaves untested', 4, [[expect.stringContaining('not tested: Schedules with 2 or more')]]],
])('prints %s', { tags: 'slow' }, async (_, steps, lines) => {
  const log = vi.spyOn(console, 'log').mockImplementation(() => {})
  onTestFinished(() => log.mockRestore())
  const read = controlled(async () => 0)
  const call = async (service: Service) => {
    for (let i = 0; i < steps; i++) await read()
    return ++service.starts
  }
  expect((await checkRaces(twice(call))).warnings).toEqual([])
  expect(log.mock.calls).toEqual(lines)
})

describe('calls that reach no scheduling point', () => {
  it('pass with a warning if they return an object', async () => {
    await expect(checkRaces(twice(racy))).rejects.toThrow(RaceError)
    expect((await checkRaces(twice(fixed))).notes).toEqual([expect.stringContaining('No call reached a scheduling point')])
  })

  it('pass with a warning if they await something, although the check also holds without them', async () => {
    const search = (get: typeof fixed) =>
      checkRaces({ ...twice(async (service) => void (await get(service))), check: ({ starts }) => starts <= 1 })
    await expect(search(racy)).rejects.toThrow(RaceError)
    expect((await search(fixed)).notes).toEqual([expect.stringContaining('No call reached a scheduling point')])
  })

  it('are an error if they do nothing', async () => {
    await expect(checkRaces(twice(async () => 1))).rejects.toThrow('nothing was explored')
  })

  it('are an error that quotes the refusal if all are refused', async () => {
    const inject = async () => await { status: 404, body: 'no such route' }
    await expect(checkRaces(twice(inject))).rejects.toThrow(/nothing was explored.*no such route/)
  })

  it('are an error that names the request if the route is mistyped', { tags: 'slow' }, async () => {
    const server = createServer((_, response) => response.writeHead(404).end())
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    onTestFinished(() => server.close().closeAllConnections())
    const post = async () => (await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}/ordres`, { method: 'POST' })).status
    await expect(checkRaces(twice(post))).rejects.toThrow(/nothing was explored.*POST .*\/ordres got status 404/)
  })
})
