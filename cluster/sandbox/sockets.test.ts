/** Each scenario runs on real loopback sockets, which are the reference, and then on simulated ones. */
import dgram from 'node:dgram'
import { once } from 'node:events'
import http from 'node:http'
import net from 'node:net'
import { text } from 'node:stream/consumers'
import { expect, it } from 'vitest'
import type { ClusterOptions } from '../options.ts'
import { checkBriefly, findFailure } from '../testing/check.ts'

const host = '127.0.0.1'

async function listen(server: net.Server) {
  await once(server.listen(0, host), 'listening')
  return (server.address() as net.AddressInfo).port
}

function recordEvents(socket: net.Socket) {
  const events: unknown[] = []
  for (const name of ['connect', 'ready', 'timeout', 'end', 'error']) socket.on(name, (error) => events.push(error?.code ?? name))
  return new Promise((resolve) => socket.on('close', (hadError) => resolve([...events, hadError])))
}

const scenarios = {
  async 'a TCP echo'() {
    const server = net.createServer((socket) => socket.pipe(socket))
    const client = net.connect(await listen(server), host)
    client.write('é'.repeat(2000))
    return Promise.all([recordEvents(client), text(client.end('!'))]).finally(() => server.close())
  },
  async 'a refused connection, and its reuse'() {
    const server = net.createServer((socket) => socket.end('hello'))
    const port = await listen(server)
    await once(server.close(), 'close')
    const client = new net.Socket().connect({ port, host })
    const refused = await recordEvents(client)
    client.connect(await listen(server), host)
    return Promise.all([refused, recordEvents(client.resume())]).finally(() => server.close())
  },
  async 'an idle timeout'() {
    const server = net.createServer((socket) => socket.resume())
    const client: net.Socket = net.connect(await listen(server), host, () => client.setTimeout(20, () => client.destroy()))
    return recordEvents(client).finally(() => server.close())
  },
  async 'HTTP requests'() {
    const server = http.createServer(async (request, response) => response.end(`${request.url} ${await text(request)}`))
    const port = await listen(server)
    const replies = []
    for (const path of ['/a', '/b']) {
      const [response] = await once(http.request({ host, port, path, method: 'POST' }).end('body'), 'response')
      replies.push([response.statusCode, await text(response)])
    }
    server.close()
    return replies
  },
  async 'a UDP echo'() {
    const server: dgram.Socket = dgram.createSocket('udp4', (bytes, from) => server.send([bytes, '!'], from.port, from.address))
    await once(server.bind(0, host), 'listening')
    const client = dgram.createSocket('udp4').unref()
    client.send(Buffer.from('[ping]'), 1, 4, server.address().port, host)
    const [bytes, from] = await once(client, 'message')
    await Promise.all([server, client].map((socket) => once(socket.close(), 'close')))
    return [String(bytes), from.address, from.size]
  },
}

it.each(Object.entries(scenarios))('simulates %s as Node runs it', async (_, scenario) => {
  const results = new Set<string>()
  await checkBriefly({ nodes: 1, runs: 3, faults: [], start: async () => results.add(JSON.stringify(await scenario())) })
  expect([...results]).toEqual([JSON.stringify(await scenario())])
})

it('routes datagrams by host, and broadcasts to every node', async () => {
  const received = new Set<string>()
  const start = ({ id }: { id: number }) => {
    const socket = dgram.createSocket('udp4', (bytes, { address }) => received.add(`${id} gets ${bytes} from ${address}`)).bind(7000)
    if (id === 0) socket.send('one', 7000, '10.0.0.3')
    if (id === 1) socket.send('all', 7000, '255.255.255.255')
  }
  await checkBriefly({ start, runs: 1, faults: [] })
  expect([...received].sort()).toEqual([0, 1, 2].map((id) => `${id} gets all from 10.0.0.2`).concat('2 gets one from 10.0.0.1'))
})

it('broadcasts once to each socket that shares a port', async () => {
  const received: string[] = []
  const start = () => {
    received.length = 0
    for (const name of ['first', 'second']) dgram.createSocket({ type: 'udp4', reuseAddr: true }, () => received.push(name)).bind(7000)
    dgram.createSocket('udp4').send('all', 7000, '255.255.255.255')
  }
  await checkBriefly({ start, nodes: 1, runs: 1, faults: [] })
  expect(received).toEqual(['first', 'second'])
})

/** Every node streams the digits in order to the next one, and starts again on a new connection if that breaks. */
function streamDigits(reconnects: boolean): ClusterOptions<string[]> {
  return {
    start({ id }) {
      const streams: string[] = []
      const accept = (socket: net.Socket) => {
        const index = streams.push('') - 1
        socket.on('error', () => {}).on('data', (bytes) => streams.splice(index, 1, `${streams[index]}${bytes}`))
      }
      const connect = async () => {
        const socket = net.connect(7000 + ((id + 1) % 3), host).on('error', () => {})
        socket.on('close', () => reconnects && setTimeout(connect, 100)).resume()
        for (const digit of '01234') await new Promise((resolve) => setTimeout(resolve, 30, socket.write(digit)))
      }
      net.createServer(accept).listen(7000 + id)
      void connect()
      return streams
    },
    always: { inOrder: (nodes) => nodes.every((streams) => streams.every((digits) => '01234'.startsWith(digits))) },
    eventually: { complete: (nodes) => nodes.every((streams) => streams.includes('01234')) },
  }
}

it('keeps a TCP stream whole and in order until it breaks, and tells the sender when it does', { tags: ['slow'] }, async () => {
  expect((await checkBriefly({ ...streamDigits(true), durationMs: 200 })).messages).toBeGreaterThan(500)
  expect(
    (await checkBriefly({ ...streamDigits(false), faults: ['partition', 'delay', 'pause'], durationMs: 200 })).faults.partition,
  ).toBeGreaterThan(0)
  expect((await findFailure({ ...streamDigits(false), faults: ['drop'], durationMs: 200, settleMs: 300 })).property).toBe('complete')
})
