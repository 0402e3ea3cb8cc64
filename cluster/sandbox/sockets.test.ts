/** Routing and faults. `runtime/differential.test.ts` compares simulated sockets with real ones. */
import dgram from 'node:dgram'
import net from 'node:net'
import { expect, it } from 'vitest'
import type { ClusterOptions } from '../options.ts'
import { checkBriefly, findFailure } from '../testing/check.ts'

const host = '127.0.0.1'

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
