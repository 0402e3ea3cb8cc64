/** All servers are on loopback. The tests make the guard take its addresses for public ones. */
import { once } from 'node:events'
import http from 'node:http'
import http2 from 'node:http2'
import https from 'node:https'
import { type AddressInfo, BlockList, connect, type LookupFunction, type Server, type Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import tls from 'node:tls'
import { Worker } from 'node:worker_threads'
import fc from 'fast-check'
import { ProxyAgent, request as sendWithUndici } from 'undici'
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { defineSystem } from '../../../api/drivers.ts'
import { linearizable } from '../../../api/fast-check.ts'
import { checkRaces, controlled } from '../../../api/races.ts'
import { register } from '../../../properties/index.ts'

const pause = controlled(async () => {})
const refusal = /refused to send a POST request to 127\.0\.0\.1, because that is a public address.*accept: \['127\.0\.0\.1'\]/

beforeEach(() => {
  const spy = vi.spyOn(BlockList.prototype, 'check').mockReturnValue(false)
  return () => spy.mockRestore()
})

/** Starts a server that redirects `/moved` to the URL in its query, and records what reaches it. */
async function serve(create: (handler: http.RequestListener & ((...args: never[]) => void)) => Server = http.createServer) {
  const seen = { methods: [] as unknown[], sockets: [] as Socket[] }
  const server = create((request, response) => {
    seen.methods.push(request.method)
    const location = request.url?.split('/moved?')[1]
    response.writeHead(location ? 307 : 200, location ? { location } : {}).end('ok')
  }).on('connection', (socket) => seen.sockets.push(socket))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => {
    server.close()
    for (const socket of seen.sockets) socket.destroy()
  })
  const { port } = server.address() as AddressInfo
  return { seen, port, url: `http://127.0.0.1:${port}` }
}

/** Searches a call that hides the errors of its request. */
function search(send: () => Promise<unknown>, accept: string[] = []) {
  return checkRaces({
    setup: () => {},
    calls: {
      a: () =>
        send()
          .catch(() => {})
          .then(pause),
    },
    check: () => true,
    accept,
  })
}

async function request(url: string, options: http.RequestOptions): Promise<string> {
  const [response] = await once((url.startsWith('https') ? https : http).request(url, options).end(), 'response')
  return text(response)
}

const post = async (url: string) => (await fetch(url, { method: 'POST', body: 'x' })).text()

const lookup: LookupFunction = (_name, { all }, done) =>
  process.nextTick(() => (all ? done(null, [{ address: '127.0.0.1', family: 4 }]) : done(null, '127.0.0.1', 4)))

describe.each<[string, (url: string, method: string) => Promise<string>]>([
  ['fetch', async (url, method) => (await fetch(url, { method })).text()],
  ['node:http', (url, method) => request(url, { method })],
])('a request of %s to a public address', (_, send) => {
  it('fails the search without a connection if it is unsafe, although the call catches the error', async () => {
    const { seen, url } = await serve()
    await expect(search(() => send(url, 'POST'))).rejects.toThrow(refusal)
    await send(url, 'DELETE')
    expect(seen).toMatchObject({ methods: ['DELETE'], sockets: { length: 1 } })
  })

  it('is refused over TLS', async () => {
    const { seen, url } = await serve()
    await expect(search(() => send(url.replace('http', 'https'), 'POST'))).rejects.toThrow(refusal)
    await send(url, 'GET')
    expect(seen.sockets).toHaveLength(1)
  })

  it('is refused on a connection that is already open', async () => {
    const { seen, url } = await serve()
    for (let i = 0; i < 3; i++) await send(url, 'GET')
    await expect(search(() => send(url, 'POST'))).rejects.toThrow(refusal)
    await send(url, 'GET')
    expect(seen.methods).not.toContain('POST')
  })

  it('is sent if it is safe, or if accept names its host', async () => {
    const { seen, url } = await serve()
    expect((await search(() => send(url, 'GET'))).warnings).toEqual([])
    expect((await search(() => send(url, 'POST'), ['127.0.0.1'])).warnings).toEqual([])
    expect(new Set(seen.methods)).toEqual(new Set(['GET', 'POST']))
  })
})

it.each([true, false])('judges a name by the address to which it resolves, with autoSelectFamily %s', async (autoSelectFamily) => {
  const { seen, port } = await serve()
  const send = () => request(`http://payments.invalid:${port}`, { method: 'PUT', lookup, ...{ autoSelectFamily } })
  await expect(search(send, ['other.invalid'])).rejects.toThrow('a PUT request to payments.invalid (127.0.0.1)')
  expect(seen.sockets).toEqual([])
  const { warnings } = await search(send, ['Payments.invalid', 'other.invalid'])
  expect(warnings).toEqual(['These entries of accept match nothing; remove them: other.invalid.'])
  expect(seen.methods).toContain('PUT')
})

it('refuses a redirect from an accepted host to another', async () => {
  const [first, second] = [await serve(), await serve()]
  await expect(search(() => post(`http://localhost:${first.port}/moved?${second.url}`), ['localhost'])).rejects.toThrow(refusal)
  expect([first.seen.methods, second.seen.sockets]).toEqual([['POST'], []])
})

it.each([true, false])('refuses a request of HTTP/2 if its session is new (%s) or open', async (isNew) => {
  const { seen, url } = await serve((handler) => http2.createServer(handler as never))
  const connect = () => http2.connect(url).on('error', () => {})
  const open = isNew ? undefined : connect()
  if (open !== undefined) await once(open.request().end().resume(), 'close')
  await expect(search(async () => text((open ?? connect()).request({ ':method': 'POST' }).end()))).rejects.toThrow(refusal)
  await text(connect().request().end())
  expect(seen).toMatchObject({ methods: isNew ? ['GET'] : ['GET', 'GET'], sockets: { length: isNew ? 1 : 2 } })
})

describe('a request through a proxy at a private address', () => {
  beforeEach(() => void vi.mocked(BlockList.prototype.check).mockRestore())

  /** A cipher with a shared key, which needs no certificate. */
  const cipher = { ciphers: 'PSK', maxVersion: 'TLSv1.2' } as const

  /** Starts a proxy that forwards nothing, but answers every request itself. A worker stands for another process. */
  async function startProxy() {
    const posts = new Int32Array(new SharedArrayBuffer(4))
    const program = `const { parentPort, workerData: { posts, cipher } } = require('node:worker_threads')
      const answer = ({ method }, response) => { if (method === 'POST') Atomics.add(posts, 0, 1); response.end() }
      const secure = require('node:https').createServer({ ...cipher, pskCallback: () => Buffer.alloc(16) }, answer)
      const proxy = require('node:http').createServer(answer).on('connect', ({ url }, socket) => {
        socket.write('HTTP/1.1 200 OK\\r\\n\\r\\n')
        ;(url.endsWith(':443') ? secure : proxy).emit('connection', socket)
      })
      proxy.listen(0, '127.0.0.1', () => parentPort.postMessage(proxy.address().port))`
    const worker = new Worker(program, { eval: true, workerData: { posts, cipher } })
    onTestFinished(async () => void (await worker.terminate()))
    const [port] = await once(worker, 'message')
    return { port, countPosts: () => Atomics.load(posts, 0) }
  }

  const requestTls = { ...cipher, pskCallback: () => ({ psk: Buffer.alloc(16), identity: 'test' }), checkServerIdentity: () => undefined }
  const sendAbsolute = (port: number, host: string, method: string) =>
    request(`http://127.0.0.1:${port}`, { method, path: `http://${host}/` })
  const tunnel = (protocol: string) => async (port: number, host: string, method: string) => {
    const dispatcher = new ProxyAgent({ uri: `http://127.0.0.1:${port}`, requestTls })
    const response = sendWithUndici(`${protocol}://${host}/`, { method: method as 'GET', dispatcher })
    return response.then(({ body }) => body.text()).finally(() => dispatcher.destroy())
  }

  it.each([
    ['an absolute target', sendAbsolute],
    ['a tunnel', tunnel('http')],
    ['TLS in a tunnel', tunnel('https')],
  ])('is judged by the host that %s names', { tags: 'slow' }, async (_, send) => {
    const { port, countPosts } = await startProxy()
    const gaps = send === sendAbsolute ? [] : ['not-reordered']
    for (const host of ['pay.example.com', '203.0.113.1'])
      await expect(search(() => send(port, host, 'POST'))).rejects.toThrow(`a POST request to ${host} through a proxy`)
    await search(() => send(port, 'pay.example.com', 'GET'), gaps)
    expect(countPosts()).toBe(0)
    for (const [host, ...accept] of [['pay.test'], ['localhost'], ['pay.example.com', 'pay.example.com']]) {
      const before = countPosts()
      await search(() => send(port, host as string, 'POST'), [...gaps, ...accept])
      expect(countPosts()).toBeGreaterThan(before)
    }
  })

  it('is refused in a tunnel that was opened before the search', { tags: 'slow' }, async () => {
    const { port, countPosts } = await startProxy()
    const socket = connect(port, '127.0.0.1')
    socket.write('CONNECT pay.example.com:443 HTTP/1.1\r\n\r\n')
    await once(socket, 'data')
    const secure = tls.connect({ ...requestTls, socket, servername: 'pay.example.com' })
    await once(secure, 'secureConnect')
    const send = () => request(`http://127.0.0.1:${port}`, { method: 'POST', createConnection: () => secure })
    await expect(search(send)).rejects.toThrow('through a proxy')
    expect(countPosts()).toBe(0)
  })

  it('is sent to a mock in this process', async () => {
    const { port, seen } = await serve()
    await search(() => sendAbsolute(port, 'pay.example.com', 'POST'))
    expect(seen.methods).toContain('POST')
  })
})

it.each(['setup', 'check', 'teardown'])('refuses a request of %s', async (name) => {
  const { seen, url } = await serve()
  const send = () => post(url).catch(() => true)
  await expect(checkRaces({ setup: () => {}, calls: { a: () => pause() }, [name]: send })).rejects.toThrow(refusal)
  expect(seen.sockets).toEqual([])
})

it('applies to operations', { tags: 'slow' }, async () => {
  const { seen, url } = await serve()
  const options = { setup: () => {}, operations: { pay: () => post(url).catch(() => 'failed') }, schedules: 3 }
  await expect(checkRaces({ ...options, accept: [/./] })).rejects.toThrow(refusal)
  expect(seen.sockets).toEqual([])
  expect((await checkRaces({ ...options, accept: ['127.0.0.1'] })).warnings.join()).not.toContain('accept')
})

it('applies to a fast-check property, even after many tests without I/O', { tags: 'slow' }, async () => {
  const { seen, url } = await serve()
  const check = (accept: string[]) => {
    const read = async () =>
      property.tried.programs < 12
        ? null
        : post(url).then(
            () => null,
            () => null,
          )
    const options = { commands: { read: fc.constant(null) }, system: () => ({ read }), clients: 1, operations: 1, accept }
    const property: ReturnType<typeof linearizable> = linearizable(register, options)
    return fc.check(property, { seed: 1, numRuns: 14 })
  }
  expect(String((await check([])).errorInstance)).toMatch(refusal)
  expect(seen.sockets).toEqual([])
  expect((await check(['127.0.0.1'])).failed).toBe(false)
})

it('refuses the requests of a system, unless accept names their host', { tags: 'slow' }, async () => {
  const { seen, url } = await serve()
  const system = defineSystem({
    model: 'chubby',
    guarantee: 'mutual-exclusion',
    start: () => new Set<string>(),
    acquire: (holders, client) => holders.size === 0 && holders.add(client).size === 1,
    release: (holders, client) => post(url).then(() => void holders.delete(client)),
    expire: null,
    restart: null,
  })
  const options = { only: 'double-grant', schedules: 1 }
  await expect(system.check(options)).rejects.toThrow(refusal)
  expect(seen.sockets).toEqual([])
  expect(await system.check({ ...options, accept: ['127.0.0.1'] })).toMatchObject({ verdict: 'holds', warnings: [] })
})
