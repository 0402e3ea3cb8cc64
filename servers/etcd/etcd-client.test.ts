import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { afterEach, expect, it } from 'vitest'
import { EtcdClient } from './etcd-client.ts'

let server: Server | undefined
afterEach(() => server?.close())

async function clientForResponse(status: number, body: object): Promise<EtcdClient> {
  const started = createServer((_, response) => response.writeHead(status).end(JSON.stringify(body)))
  server = started
  await new Promise<void>((listening) => started.listen(0, '127.0.0.1', listening))
  return new EtcdClient(`http://127.0.0.1:${(started.address() as AddressInfo).port}`)
}

it.each([
  ['before 3.5.16', { error: 'etcdserver: no leader', message: 'etcdserver: no leader', code: 14 }],
  ['since 3.5.16', { message: 'etcdserver: no leader', code: 14 }],
])('throws EtcdError for an error response in the format used %s', async (_, body) => {
  const client = await clientForResponse(503, body)
  await expect(client.put('x', '1')).rejects.toMatchObject({ name: 'EtcdError', message: 'etcdserver: no leader', code: 14 })
})

it('parses a successful response', async () => {
  await expect((await clientForResponse(200, { header: { revision: '7' } })).revision()).resolves.toBe(7)
})
