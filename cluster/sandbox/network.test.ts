/** Host names, the boundary of the simulation, and diagrams. `runtime/differential.slow.test.ts` compares `fetch` with the real one. */
import dns from 'node:dns'
import { once } from 'node:events'
import http from 'node:http'
import http2 from 'node:http2'
import net from 'node:net'
import tls from 'node:tls'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { type ClusterError, checkCluster } from '../../api/cluster.ts'
import { describeGap } from '../../core/gaps.ts'
import { measureLiveMemory } from '../../core/testing/memory.ts'
import { findFailure, observeRuns } from '../testing/check.ts'
import { createProject } from '../testing/project.ts'

const host = '127.0.0.1'
const brief = { runs: 1, quiet: true, faults: [] } as const
const fetchText = async (url: string, init?: RequestInit) => (await fetch(url, init)).text()

/** Returns programs that all listen on port 3000 of the loopback interface, and answer with their names. */
function createServices() {
  const entry = createProject({
    'main.cjs': `require('http').createServer((_, response) => response.end(process.env.NAME)).listen(3000, 'localhost')`,
  })('main.cjs')
  return {
    payments: { entry, env: { NAME: 'p' } },
    orders: { entry, count: 2, env: (index: number) => ({ NAME: `o${index}` }) },
    client: {},
  }
}

/** Returns the distinct results of the calls of `ask` on a program, and the gaps of the check. */
async function collectAnswers(nodes: string, ask: () => Promise<unknown>, accept: string[] = []) {
  const answers = new Set<unknown>()
  const run = async () => void answers.add(await ask().catch(({ code }) => code))
  const { gaps } = await checkCluster({ ...brief, programs: createServices(), calls: { ask: { nodes, run } }, accept })
  return { answers: [...answers].sort(), gaps }
}

describe('host names', { tags: 'slow' }, () => {
  it.each([
    ['client', 'payments', ['p']],
    ['client', 'orders-1', ['o1']],
    ['client', 'orders', ['o0', 'o1']],
    ['payments', 'localhost', ['p']],
  ])('routes a request from %s to %s', async (from, to, answers) => {
    expect(await collectAnswers(from, () => fetchText(`http://${to}:3000`, { headers: { connection: 'close' } }))).toEqual({
      answers,
      gaps: [],
    })
  })

  it('resolves a name to the address of its node', async () => {
    const ask = async () => fetchText(`http://${(await dns.promises.lookup('orders-0')).address}:3000`)
    expect((await collectAnswers('client', ask)).answers).toEqual(['o0'])
  })

  it.each([
    ['cache', 3000, 'ENOTFOUND', /No node has bound cache:3000, which client.*server: 'postgres' or 'redis'/],
    ['cache', 6379, 'ENOTFOUND', /cache:6379 \(Redis\)/],
    ['payments', 80, 'ECONNREFUSED', /payments listens on 3000/],
    ['localhost', 3000, 'ECONNREFUSED', /ambiguous: payments, orders-0 and orders-1/],
  ])('explains why %s:%i is unreachable', async (name, port, code, cause) => {
    // A real connection would wait for this lookup forever.
    const connect = () => once(net.connect({ host: name, port, lookup: () => {} }), 'connect')
    const { answers, gaps } = await collectAnswers('client', connect, [`unbound-address:${name}:${port}`])
    expect(answers).toEqual([code])
    expect(gaps.map(describeGap).join()).toMatch(cause)
  })

  it('lets a property fetch, and spares the links of a program', async () => {
    const { calls, untested, warnings } = await checkCluster({
      ...brief,
      runs: 8,
      faults: ['drop', 'halfOpen'],
      programs: { ...createServices(), client: { spare: ['drop', 'halfOpen'] } },
      calls: { get: { nodes: 'client', run: () => fetchText('http://payments:3000') } },
      eventually: { answers: async () => (await fetchText('http://orders-1:3000')) === 'o1' },
    })
    expect([calls['get']?.info, untested, warnings]).toEqual([0, [], []])
  })
})

describe('the boundary of the simulation', () => {
  it.each<[string, (port: number) => unknown]>([
    ['never succeeded.*No node has bound 127.0.0.1', (port) => fetch(`http://${host}:${port}`)],
    ['noFailure.*note: No node has bound', (port) => void net.connect(port, host)],
    ['a TLS connection to 127.0.0.1', (port) => fetch(`https://${host}:${port}`)],
    ['a TLS connection', (port) => new tls.TLSSocket(net.connect(port, host))],
    ['HTTP/2 or gRPC', (port) => http2.connect(`http://${host}:${port}`)],
  ])('reports "%s", and leaves a real server alone', async (message, use) => {
    const onConnection = vi.fn()
    const server = http.createServer((_, response) => response.end('real')).on('connection', onConnection)
    onTestFinished(() => server.close().closeAllConnections())
    await once(server.listen(0, host), 'listening')
    const { port } = server.address() as net.AddressInfo
    const error = await findFailure({ ...brief, start: () => ({}), calls: { use: () => use(port) } })
    expect(error.message).toMatch(new RegExp(message, 's'))
    expect(await fetchText(`http://${host}:${port}`)).toBe('real')
    expect(onConnection).toHaveBeenCalledOnce()
  })

  it('is inconclusive if an address is never bound, unless that gap is accepted', async () => {
    const options = { ...brief, nodes: 1, start: () => net.connect(7000, host).on('error', () => {}) }
    const name = `unbound-address:${host}:7000`
    await expect(observeRuns(options)).rejects.toThrow(`inconclusive: no violation, but the check has the gap ${name}`)
    expect(await observeRuns({ ...options, accept: [name, 'lmdb', 'rocksdb-js', 'other'] })).toMatchObject({
      summary: expect.stringContaining(`accepted gap: ${name}`),
      warnings: [expect.stringContaining('other has no effect')],
    })
  })

  it('has no gap if a node listens late', async () => {
    const connect = (): unknown => net.connect(7000, host).on('error', () => setTimeout(connect, 60))
    const start = ({ id }: { id: number }) => (id === 0 ? setTimeout(() => net.createServer().listen(7000), 100) : connect())
    expect((await observeRuns({ ...brief, start })).gaps).toEqual([])
  })
})

describe('HTTP', () => {
  it.each(['closeAllConnections', 'closeIdleConnections'] as const)('%s closes them in the order of their acceptance', async (method) => {
    const orders = new Set<string>()
    const start = async () => {
      const closed: number[] = []
      let accepted = 0
      const server = http.createServer((_, response) => response.end()).listen(7000)
      server.on('connection', (socket) => {
        const number = accepted++
        socket.on('close', () => closed.push(number) === 8 && orders.add(closed.join('')))
      })
      await Promise.all(Array.from({ length: 8 }, () => fetchText(`http://${host}:7000`)))
      server[method]()
    }
    await observeRuns({ ...brief, nodes: 1, runs: 3, start, durationMs: 1000 })
    expect([...orders]).toEqual(['01234567'])
  })

  it.each([
    ['UND_ERR_HEADERS_TIMEOUT', () => {}],
    ['UND_ERR_BODY_TIMEOUT', (_: unknown, response: http.ServerResponse) => response.write('half')],
  ])('waits five minutes for %s', async (code, listener) => {
    let outcome: unknown
    const start = async () => {
      http.createServer(listener).listen(7000)
      outcome = await fetchText(`http://${host}:7000`).catch(({ cause }) => [cause.code, Math.floor(process.uptime())])
    }
    await observeRuns({ ...brief, nodes: 1, start })
    expect(outcome).toEqual([code, 300])
  })

  it('sends the virtual date', async () => {
    let date: unknown
    const start = async () => {
      http.createServer((_, response) => response.end()).listen(7000)
      date = (await fetch(`http://${host}:7000`)).headers.get('date')
    }
    await observeRuns({ ...brief, nodes: 1, start })
    expect(date).toBe('Mon, 01 Jan 2024 00:00:00 GMT')
  })

  it('keeps the global dispatcher that a node sets to that node', async () => {
    const answers = new Set<string>()
    const start = async ({ id }: { id: number }) => {
      http.createServer((_, response) => response.end('simulated')).listen(7000)
      const dispatch = () => {
        throw new Error('own')
      }
      if (id === 0) for (const version of [1, 2]) Reflect.set(globalThis, Symbol.for(`undici.globalDispatcher.${version}`), { dispatch })
      await new Promise((resolve) => setTimeout(resolve, 1))
      answers.add(`${id} ${await fetchText(`http://${host}:7000`).catch(({ cause }) => cause.message)}`)
    }
    await observeRuns({ ...brief, nodes: 2, start })
    expect([...answers]).toEqual(['0 own', '1 simulated'])
  })

  it('frees the runs that end with open connections', { tags: 'slow' }, async () => {
    const start = () => {
      const ballast = new Array(250_000).fill(0.5)
      http.createServer((_, response) => response.write(`${ballast.length}`)).listen(7000)
      return fetch(`http://${host}:7000`, { signal: AbortSignal.timeout(1e6) })
    }
    const check = (runs: number) => observeRuns({ ...brief, nodes: 1, start, runs, durationMs: 10, settleMs: 1000 })
    await check(1)
    const before = measureLiveMemory().heapUsed
    await check(40)
    expect(measureLiveMemory().heapUsed - before).toBeLessThan(30e6)
  })

  it('draws one arrow for each request, response, event and WebSocket message', { tags: 'slow' }, async () => {
    const locate = createProject({
      'server.cjs': `const server = require('http').createServer((request, response) => request.resume().on('end', () => {
          if (request.url === '/charge') return response.end('{"ok":true}')
          response.write('data: 1\\n\\n')
          setTimeout(() => response.end('data: 2\\n\\n'), 5)
        })).listen(80)
        new (require('ws').Server)({ server }).on('connection', (socket) => socket.on('message', (data) => socket.send('got ' + data)))`,
      'client.mjs': `import Fallback from 'ws'
        await (await fetch('http://shop/charge', { method: 'POST', body: '{"order":1}' + ' '.repeat(3000) })).json()
        await (await fetch('http://shop/events')).text()
        const socket = new (globalThis.WebSocket ?? Fallback)('ws://shop/live')
        socket.onopen = () => socket.send('hello')
        socket.onmessage = () => Promise.reject(new Error('done'))`,
    })
    const programs = { shop: { entry: locate('server.cjs') }, browser: { entry: locate('client.mjs') } }
    const { message }: ClusterError = await checkCluster({ ...brief, programs }).catch((error) => error)
    expect(message.match(/(?<=sends to ).*/g)).toEqual([
      'shop: POST /charge {"order":1}',
      'browser: 200 {"ok":true}',
      'shop: GET /events',
      'browser: 200 data: 1',
      'browser: data: 2',
      'shop: GET /live (WebSocket)',
      'browser: 101 (WebSocket)',
      'shop: hello',
      'browser: got hello',
    ])
    expect(message).toMatch(/^ +shop\n +│ +browser$/m)
    expect(message).not.toMatch(/note:|in flight/)
  })
})
