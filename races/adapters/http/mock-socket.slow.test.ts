import { once } from 'node:events'
import http from 'node:http'
import { type AddressInfo, BlockList, Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { gzipSync } from 'node:zlib'
import nock from 'nock'
import { afterAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { checkRaces, controlled } from '../../../api/races.ts'
import { Patches } from '../../../runtime/patches.ts'
import { raceOf } from '../../testing/outcomes.ts'
import { announceRequest } from './mock-socket.ts'

type Post = (url: string) => Promise<string>

const provider = 'http://payments.invalid'
const savedFetch = fetch
nock.disableNetConnect()
afterAll(() => nock.restore())

let isPaid = false
const readPaid = controlled(() => isPaid, 'readPaid')
const markPaid = controlled(() => {
  const wasPaid = isPaid
  isPaid = true
  return wasPaid
}, 'markPaid')

function setup(): void {
  isPaid = false
  nock.cleanAll()
  nock(provider).persist().post('/charges', 'cents=500').reply(201, gzipSync('charged'), { 'content-encoding': 'gzip' })
}

const twice = (call: () => unknown) => ({ setup, calls: { a: call, b: call }, separate: true })

async function postInParts(url: string): Promise<string> {
  const request = http.request(url, { method: 'POST' })
  request.write('cents=')
  const [response] = await once(request.end('500'), 'response')
  return text(response)
}

describe.each<[string, Post]>([
  ['node:http', postInParts],
  ['fetch', async (url) => (await fetch(url, { method: 'POST', body: 'cents=500' })).text()],
  ['a saved fetch', async (url) => (await savedFetch(url, { method: 'POST', body: 'cents=500' })).text()],
])('requests of %s under nock', (_, post) => {
  async function payRacily(): Promise<void> {
    if (await readPaid()) return
    await post(`${provider}/charges`)
    await markPaid()
  }

  it('are steps and effects', async () => {
    const { message } = await raceOf(checkRaces(twice(payRacily)))
    expect(message).toContain('effect POST /charges sent 2 times')
    expect(message).toMatch(/b +POST \/charges → 201/)
    const pay = async () => (await markPaid()) || post(`${provider}/charges`)
    expect(await checkRaces(twice(pay))).toMatchObject({ exhausted: true, uncontrolled: [] })
  })

  it('to a public address are refused only if the mock lets them through', async () => {
    let connections = 0
    const server = http.createServer((_request, response) => response.end()).on('connection', () => connections++)
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const host = `127.0.0.1:${(server.address() as AddressInfo).port}`
    // The guard now takes loopback for a public address.
    const spy = vi.spyOn(BlockList.prototype, 'check').mockReturnValue(false)
    onTestFinished(() => {
      spy.mockRestore()
      server.close()
      nock.disableNetConnect()
    })
    nock.enableNetConnect(host)
    const options = { ...twice(() => post(`http://${host}/pay`).catch(() => {})), check: () => true }
    await expect(checkRaces(options)).rejects.toThrow('refused to send a POST request to 127.0.0.1')
    expect((await checkRaces({ ...options, setup: () => void nock(`http://${host}`).post('/pay').twice().reply(201) })).warnings).toEqual(
      [],
    )
    expect(connections).toBe(0)
  })

  it('reach the handlers of the application if the mock lets them through', async () => {
    const server = http.createServer((_request, response) => void payRacily().finally(() => response.end()))
    await once(server.listen(0, '127.0.0.1'), 'listening')
    onTestFinished(() => server.close().closeAllConnections())
    const host = `127.0.0.1:${(server.address() as AddressInfo).port}`
    nock.enableNetConnect(host)
    onTestFinished(() => nock.disableNetConnect())
    const { message } = await raceOf(checkRaces(twice(() => post(`http://${host}/pay`))))
    expect(message).toContain('effect POST /charges sent 2 times')
    expect(message).toMatch(/b +readPaid/)
  })
})

it('names the requests of a mock as uncontrolled if it emits their events itself, as nock 13 does', async () => {
  async function pay(): Promise<void> {
    const request = Reflect.construct(http.OutgoingMessage, [], http.ClientRequest)
    process.nextTick(() => request.emit('socket', {}))
    await once(request, 'socket')
    await markPaid()
  }
  const result = await checkRaces({ ...twice(pay), observe: () => isPaid, accept: ['not-reordered'] })
  expect(result).toMatchObject({ exhausted: false, uncontrolled: ['HTTP requests that a mock of node:http answers'] })
})

it('shows a mock of sockets the method of a held request as soon as it listens, and does not repeat it', async () => {
  const socket = new Socket()
  const received: string[] = []
  announceRequest(new Patches(), socket, 'POST')
  socket.on('internal:write', (bytes: Buffer) => received.push(String(bytes)))
  await expect.poll(() => received).toEqual(['POST '])
  socket.emit('internal:write', 'POST /charges HTTP/1.1\r\n\r\n')
  socket.emit('internal:write', 'cents=500')
  expect(received).toEqual(['POST ', '/charges HTTP/1.1\r\n\r\n', 'cents=500'])
})
