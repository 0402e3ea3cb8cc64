import { execFile, spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { Agent, createServer, type IncomingMessage, type RequestListener, request, type Server } from 'node:http'
import { createRequire } from 'node:module'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { gzipSync } from 'node:zlib'
import Fastify from 'fastify'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { checkRaces, controlled } from '../../../api/races.ts'
import { raceOf } from '../../testing/outcomes.ts'

const express = createRequire(import.meta.url)('express')

let count = 0
const reset = () => {
  count = 0
}
const get = controlled(async () => count, 'get')
const set = controlled(async (value: number) => {
  count = value
}, 'set')
const atomic = controlled(async () => ++count, 'increment')
async function racy() {
  const next = (await get()) + 1
  await set(next)
  return next
}

const urlOf = (server: Server) => `http://127.0.0.1:${(server.address() as AddressInfo).port}`
const close = (server: Server) => new Promise((resolve) => server.close(resolve))
async function listen(handler: RequestListener) {
  const server = createServer(handler).listen(0, '127.0.0.1')
  await once(server, 'listening')
  return server
}
async function serve(handler: RequestListener) {
  const server = await listen(handler)
  onTestFinished(() => void server.close().closeAllConnections())
  return urlOf(server)
}
const counting =
  (increment: () => Promise<number>): RequestListener =>
  (req, res) =>
    req.resume().on('end', async () => res.end(String(await increment())))
const send = (options: string | object, more: object = {}) =>
  new Promise<IncomingMessage>((resolve, reject) => {
    const req = typeof options === 'string' ? request(options, more, resolve) : request(options, resolve)
    req.on('error', reject).end()
  }).then(text)
const twice = (call: () => unknown) => ({ setup: reset, calls: { first: call, second: call } })
const exhaustive = { exhausted: true, uncontrolled: [] }

describe('a request to a server in this process', () => {
  it('finds a race behind an Express body parser, replays it, and shows no credentials', async () => {
    const app = express().use(express.json())
    app.post('/add', async (_: unknown, res: { json(body: unknown): void }) => res.json({ count: await racy() }))
    const url = await serve(app)
    const headers = { 'content-type': 'application/json', authorization: 'Bearer hunter2' }
    const options = twice(() => fetch(`${url}/add?key=hunter2`, { method: 'POST', headers, body: '{"password":"hunter2"}' }))
    const { message, replay } = await raceOf(checkRaces(options))
    expect(message).toMatch(/first = .*status: 200.*count: 1|first = .*count: 1.*status: 200/)
    expect(message).toMatch(/second +POST \/add .*\n.*second +get\(\) → 0/)
    expect(message).toContain('response to POST /add → 200')
    expect(message).not.toMatch(/hunter2|background/)
    expect((await raceOf(checkRaces({ ...options, replay }))).replay).toBe(replay)
  })

  it('needs no more schedules than direct calls of the handler, on a connection that predates the search', async () => {
    const url = await serve(counting(atomic))
    await (await fetch(url)).text()
    const { schedules } = await checkRaces(twice(() => atomic()))
    const result = await checkRaces(twice(() => fetch(url)))
    expect(result).toMatchObject({ ...exhaustive, schedules: schedules + Number(result.serverOrders?.schedules) })
  })

  it('attributes handlers to their calls on a keep-alive agent, and adds no header', async () => {
    const agent = new Agent({ keepAlive: true })
    const names = new Set<string>()
    const url = await serve((req, res) => {
      for (const name of Object.keys(req.headers)) names.add(name)
      counting(req.url === '/racy' ? racy : atomic)(req, res)
    })
    expect((await raceOf(checkRaces(twice(() => send(`${url}/racy`, { agent }))))).message).toMatch(/second +set\(1\)/)
    expect(await checkRaces(twice(() => send(url, { agent })))).toMatchObject(exhaustive)
    expect([...names].sort()).toEqual(['connection', 'host'])
  })

  it('accepts calls that queue for the only socket of an agent', async () => {
    const agent = new Agent({ keepAlive: true, maxSockets: 1 })
    const url = await serve(counting(racy))
    expect(await checkRaces(twice(() => send(url, { agent })))).toMatchObject({ uncontrolled: [] })
  })

  it('follows a server that each call starts and closes, as supertest does', async () => {
    const call = (increment: typeof racy) => async () => {
      const server = createServer(counting(increment)).listen(0)
      const body = await send(urlOf(server), { agent: false })
      await close(server)
      return body
    }
    await raceOf(checkRaces(twice(call(racy))))
    expect(await checkRaces(twice(call(atomic)))).toMatchObject(exhaustive)
  })

  it('follows a Unix socket', async () => {
    const socketPath = join(tmpdir(), `counterpoint-http-${process.pid}.sock`)
    const server = createServer(counting(atomic)).listen(socketPath)
    onTestFinished(() => void server.close().closeAllConnections())
    expect(await checkRaces(twice(() => send({ socketPath })))).toMatchObject(exhaustive)
  })

  it.each(['inject', 'listen'])('tells a racy Fastify handler from its fix through %s, if setup starts the server', async (way) => {
    const search = (increment: typeof racy) => {
      const call = (app: ReturnType<typeof Fastify>) =>
        way === 'inject'
          ? app.inject({ method: 'POST', url: '/', payload: {} })
          : fetch(urlOf(app.server), { method: 'POST', body: 'text' })
      const setup = async () => {
        reset()
        const app = Fastify().post('/', async () => ({ count: await increment() }))
        await (way === 'inject' ? app.ready() : app.listen({ host: '127.0.0.1', port: 0 }))
        return app
      }
      return checkRaces({ setup, calls: { first: call, second: call }, teardown: (app) => app.close() })
    }
    await raceOf(search(racy))
    expect(await search(atomic)).toMatchObject(exhaustive)
  })

  it('schedules work that a handler starts after responding', async () => {
    const url = await serve((_, res) => res.end('accepted').on('finish', () => setTimeout(racy, 10)))
    const { message } = await raceOf(checkRaces({ ...twice(() => fetch(url)), check: () => count === 2 }))
    expect(message).toMatch(/second +set\(1\)/)
  })

  it('reorders the requests of handlers to a mock server that has no scheduling point', async () => {
    const payments = await serve((req, res) => res.end(String(req.method === 'POST' ? ++count : count)))
    const url = await serve(async (_, res) => {
      if ((await (await fetch(`${payments}/charges`)).text()) === '0') await fetch(`${payments}/charges`, { method: 'POST' })
      res.end()
    })
    const { message } = await raceOf(checkRaces({ ...twice(() => fetch(url)), check: () => count === 1 }))
    expect(message).toMatch(/second +POST \/charges → 200/)
  })

  it('delays the reply of a mock server, so that it overwrites a newer value', async () => {
    const url = await serve((_, res) => res.end(String(++count)))
    let latest = ''
    const refresh = async () => {
      latest = await (await fetch(url)).text()
    }
    expect((await raceOf(checkRaces({ ...twice(refresh), check: () => latest === '2' }))).message).toContain('gets the reply')
  })

  it('waits for large, compressed and streamed bodies, and follows redirects', async () => {
    const large = 'x'.repeat(2_000_000)
    const compressed = gzipSync(large)
    const url = await serve(async (req, res) => {
      if (req.url === '/old') return void res.writeHead(303, { location: '/new' }).end(String((await text(req)).length))
      res.writeHead(200, { 'content-encoding': 'gzip' }).write(compressed.subarray(0, 100))
      await atomic()
      res.end(compressed.subarray(100))
    })
    const call = async () => (await (await fetch(`${url}/old`, { method: 'POST', body: large })).text()).length
    const check = (_: unknown, results: object) => void expect({ ...results }).toEqual({ first: large.length, second: large.length })
    const { uncontrolled, notes } = await checkRaces({ ...twice(call), check, schedules: 8 })
    expect([uncontrolled, notes.filter((note) => note.includes('did not repeat'))]).toEqual([[], []])
  })

  it('schedules the timers of a streamed request body', async () => {
    const url = await serve(async (req, res) => res.end(await text(req)))
    async function* upload() {
      yield Buffer.from('a')
      await sleep(60_000)
      yield Buffer.from(String(await atomic()))
    }
    const call = () => fetch(url, { method: 'POST', body: upload(), duplex: 'half' } as RequestInit)
    expect(await checkRaces({ setup: reset, calls: { call, other: () => atomic() } })).toMatchObject(exhaustive)
  })

  it('finds a retry after a timeout that repeats the work of the handler', async () => {
    const url = await serve(counting(atomic))
    const call = () => fetch(url, { signal: AbortSignal.timeout(500) }).catch(() => fetch(url))
    const { message } = await raceOf(checkRaces({ setup: reset, calls: { call }, check: () => count === 1 }))
    expect(message).toContain('timer of 500 ms fires')
  })

  it('measures the timeout of http.request in virtual time', async () => {
    const url = await serve((_, res) => setTimeout(() => res.end('late'), 120_000))
    const call = () =>
      new Promise((resolve) => {
        const req = request(url, { timeout: 60_000 }, () => resolve('answered'))
        req.on('timeout', () => req.destroy(new Error('timed out'))).on('error', ({ message }) => resolve(message))
        req.end()
      })
    const check = (_: unknown, results: { call: unknown }) => results.call === 'timed out'
    // The handler's timer is due long after the call has returned, and never fires.
    const expected = { exhausted: false, uncontrolled: [], notes: expect.arrayContaining([expect.stringContaining('No schedule fired')]) }
    expect(await checkRaces({ setup: reset, calls: { call }, check })).toMatchObject(expected)
  })

  it('reorders requests that one call sends together', async () => {
    const arrivals: unknown[] = []
    const url = await serve((req, res) => {
      arrivals.push(req.url)
      counting(atomic)(req, res)
    })
    const call = () => Promise.all([fetch(`${url}/a`), fetch(`${url}/b`)])
    await raceOf(checkRaces({ setup: () => arrivals.splice(0), calls: { call }, check: () => arrivals[0] === '/a' }))
    expect(await checkRaces({ setup: reset, calls: { call }, check: () => count === 2 })).toMatchObject(exhaustive)
  })

  it('passes on a connection that the handler destroys, and one that is refused', async () => {
    const url = await serve((req) => void atomic().then(() => req.socket.destroy()))
    const closed = await listen(() => {})
    const refusing = urlOf(closed)
    await close(closed)
    const call = (target: string) => () => fetch(target).catch((error) => error.cause.code)
    const check = (_: unknown, results: object) => void expect({ ...results }).toEqual({ a: 'UND_ERR_SOCKET', b: 'ECONNREFUSED' })
    expect(await checkRaces({ setup: reset, calls: { a: call(url), b: call(refusing) }, check })).toMatchObject(exhaustive)
  })

  it('reports a handler that never responds, and closes its connection so that teardown finishes', async () => {
    const setup = () => {
      reset()
      return listen(async (_, res) => {
        const before = await get()
        if ((await atomic()) === before + 1) res.end('done')
      })
    }
    const call = (server: Server) => fetch(urlOf(server))
    const { message } = await raceOf(checkRaces({ setup, calls: { first: call, second: call }, teardown: close }))
    expect(message).toContain('cannot finish')
  })
})

describe('a request to another process', () => {
  it('is one operation, through fetch and through http.request', async () => {
    const program = `
      let count = 0
      const server = require('node:http').createServer((req, res) => {
        const [, verb, value] = req.url.split('/')
        res.flushHeaders()
        setTimeout(() => res.end(String(verb === 'set' ? (count = Number(value)) : verb === 'add' ? ++count : count)), 2)
      }).listen(0, '127.0.0.1', () => console.log(server.address().port))`
    const child = spawn(process.execPath, ['-e', program], { stdio: ['ignore', 'pipe', 'inherit'] })
    onTestFinished(() => void child.kill())
    const url = `http://127.0.0.1:${Number.parseInt(String((await once(child.stdout, 'data'))[0]), 10)}`
    const setup = async () => (await fetch(`${url}/set/0`)).text()
    for (const read of [async (to: string) => (await fetch(to)).text(), send]) {
      const update = async () => read(`${url}/set/${Number(await read(`${url}/get`)) + 1}`)
      expect((await raceOf(checkRaces({ ...twice(update), setup }))).message).toMatch(/second +GET \/set\/1 → 200/)
      expect(await checkRaces({ ...twice(() => read(`${url}/add`)), setup })).toMatchObject(exhaustive)
    }
  })
})

describe('a mock of fetch', () => {
  it.each(['before the search', 'in setup'])('is a scheduling point if it is installed %s, and stays installed', async (when) => {
    const mock = vi.fn(async (_: unknown, init?: RequestInit) => Response.json(init?.method === 'POST' ? ++count : count))
    onTestFinished(() => void vi.unstubAllGlobals())
    if (when === 'before the search') vi.stubGlobal('fetch', mock)
    const setup = () => {
      reset()
      if (when === 'in setup') vi.stubGlobal('fetch', mock)
    }
    const url = 'https://ann:hunter2@payments.invalid/charges?key=hunter2'
    const chargeOnce = async () => (await (await fetch(url)).json()) === 0 && fetch(url, { method: 'POST' })
    const { message } = await raceOf(checkRaces({ ...twice(chargeOnce), setup }))
    expect(message).toMatch(/second +POST \/charges → 200/)
    expect(message).not.toContain('hunter2')
    expect(fetch).toBe(mock)
  })
})

describe('outgoing effects', () => {
  /** Each call sends a request if the count is 0, and then sets the count. All schedules have the same results. */
  const notifyOnce = (notify: () => unknown) =>
    twice(async () => {
      if ((await get()) === 0) await notify()
      await set(1)
      return 'done'
    })
  const answer: RequestListener = (req, res) => req.resume().on('end', () => res.writeHead(req.url === '/refused' ? 409 : 200).end())

  it('reports a request that is sent more often than in any serial order, without its content', async () => {
    const url = await serve(answer)
    const { message } = await raceOf(checkRaces(notifyOnce(() => fetch(`${url}/users/42/mail`, { method: 'POST', body: 'hunter2' }))))
    expect(message).toContain(
      'this schedule: effect POST /users/*/mail sent 2 times\n  first, then second: effect POST /users/*/mail sent 1 time',
    )
    expect(message).toContain('the option harmless')
    expect(message).not.toContain('hunter2')
  })

  it.each<[string, string, RequestInit]>([
    ['has an equal idempotency key in a header', '/mail', { method: 'POST', headers: { 'Idempotency-Key': 'k' } }],
    ['has an equal idempotency key in its body', '/mail', { method: 'POST', body: '{"idempotency_key":"k"}' }],
    ['is an equal PUT', '/mail', { method: 'PUT', body: 'text' }],
    ['is a GET', '/mail', {}],
    ['is refused', '/refused', { method: 'POST' }],
    ['is marked as harmless', '/search', { method: 'POST' }],
  ])('accepts a repeated request that %s', async (_, path, init) => {
    const url = await serve(answer)
    const options = { harmless: /^POST \/search/, separate: true, accept: ['nothing-ran'] }
    expect(await checkRaces({ ...notifyOnce(() => fetch(url + path, init)), ...options })).toMatchObject({
      exhausted: true,
      uncontrolled: [],
    })
  })

  it.each([null, ''])('counts requests with the idempotency key %j separately', async (key) => {
    const url = await serve(answer)
    await raceOf(checkRaces(notifyOnce(() => fetch(url, { method: 'POST', body: JSON.stringify({ idempotency_key: key }) }))))
  })

  it('compares the last PUT of a resource', async () => {
    const url = await serve(answer)
    const publish = async () => void (await fetch(`${url}/count`, { method: 'PUT', body: String(await atomic()) }))
    expect((await raceOf(checkRaces(twice(publish)))).message).toContain('effect PUT /count')
  })

  it('does not take a slow provider for the application because of concurrent operations', async () => {
    const url = await serve((req, res) => req.resume().on('end', () => setTimeout(() => res.end(), 20)))
    const pay = async () => void ((await atomic()) === 1 && (await Promise.all([fetch(url, { method: 'POST' }), get()])))
    expect(await checkRaces({ ...twice(pay), schedules: 60 })).toMatchObject({ uncontrolled: [] })
  })

  it('does not take a request for an effect if the application answers it from memory', async () => {
    let payment: Promise<unknown> | undefined
    const url = await serve(async (_, res) => {
      payment ??= atomic()
      res.end(String(await payment))
    })
    const setup = () => {
      payment = undefined
      return reset()
    }
    const options = { ...twice(() => fetch(url, { method: 'POST' })), setup, observe: () => get(), schedules: 40 }
    expect(await checkRaces({ ...options, faults: { duplicate: true } })).toMatchObject({ uncontrolled: [] })
  })

  it('lets two requests reach a handler within one millisecond', async () => {
    const ids = new Set<number>()
    const url = await serve((_, res) => void res.end(String(ids.add(Date.now()).size)))
    await raceOf(checkRaces({ ...twice(() => fetch(url)), setup: () => ids.clear(), check: () => ids.size === 2 }))
  })

  it('names the varying part of a request, also with observe', async () => {
    const url = await serve(answer)
    let length = 0
    const call = async () => void (await fetch(url, { method: 'POST', body: 'x '.repeat(++length) }))
    const { untested } = await checkRaces({ ...twice(call), observe: () => 0, separate: true })
    expect(untested).toContainEqual(expect.stringContaining('effect POST /.body'))
  })

  it('counts requests with new idempotency keys separately', async () => {
    const url = await serve(answer)
    await raceOf(checkRaces(notifyOnce(() => send(url, { method: 'POST', headers: { 'Idempotency-Key': randomUUID() } }))))
  })

  it('shows the field that differs if the number of requests is right', async () => {
    const url = await serve(answer)
    const bill = (next: typeof racy) => async () => {
      const body = new URLSearchParams({ invoice: String(await next()), id: randomUUID(), secret: 'hunter2' })
      await fetch(`${url}/bills`, { method: 'POST', body })
    }
    const { message } = await raceOf(checkRaces(twice(bill(racy))))
    expect(message).toContain("sent 2 times with [ { body: { invoice: '2' } } ]")
    expect(message).not.toContain('hunter2')
    expect(await checkRaces({ ...twice(bill(atomic)), separate: true })).toMatchObject(exhaustive)
  })

  it('still counts requests whose bodies cannot be compared', async () => {
    const url = await serve(answer)
    let length = 0
    await raceOf(checkRaces(notifyOnce(() => fetch(url, { method: 'POST', body: 'x'.repeat(++length) }))))
  })

  it('finds a charge that a handler repeats after a crash or a lost reply, unless it has an idempotency key', async () => {
    const provider = await serve(answer)
    let headers = {}
    const url = await serve(async (_, res) => {
      try {
        if ((await get()) === 0) await fetch(`${provider}/charges`, { method: 'POST', headers })
        await set(1)
      } catch {
        res.statusCode = 500
      }
      res.end()
    })
    const search = (faults: object) => checkRaces({ setup: reset, calls: { pay: () => fetch(url, { method: 'POST' }) }, faults })
    expect((await raceOf(search({ crash: true }))).message).toMatch(/crashes before set\(1\).*pay \(retry\) +POST \/charges/s)
    expect((await raceOf(search({ lostReply: /charges/ }))).message).toContain('loses the reply')
    headers = { 'idempotency-key': 'order-1' }
    expect(await search({ crash: true, lostReply: true })).toMatchObject(exhaustive)
  })
})

describe('handlers that reach no scheduling point', () => {
  it('are an error if the route is mistyped', async () => {
    const url = await serve(express().post('/add', counting(racy)))
    await expect(checkRaces(twice(() => fetch(`${url}/ad`, { method: 'POST' })))).rejects.toThrow('nothing was explored')
  })

  it('are an error if they use I/O that is not controlled', async () => {
    const url = await serve((_, res) => execFile('true', () => res.end()))
    await expect(checkRaces({ ...twice(() => fetch(url)), schedules: 2 })).rejects.toThrow(/nothing was explored.*a child process/)
  })
})
