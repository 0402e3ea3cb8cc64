import { createServer, type Socket } from 'node:net'
import { expect, it } from 'vitest'
import { reservePort } from '../../servers/ports.ts'
import { lockTrace, lostUpdateTrace, replayOnUrl } from '../targets/testing/user-servers.ts'

it('every target gives up on a server that accepts connections but never responds', async () => {
  const sockets: Socket[] = []
  const server = createServer((socket) => sockets.push(socket.on('error', () => {})))
  const { port, release } = await reservePort()
  await new Promise<void>((listening) => server.listen(port, '127.0.0.1', listening))
  const [locks, lostUpdate] = [lockTrace(), lostUpdateTrace()]
  const errors = await Promise.all(
    [
      replayOnUrl('postgres', lostUpdate, { url: `postgres://ada:s3cret@127.0.0.1:${port}` }),
      replayOnUrl('mariadb', lostUpdate, { url: `mysql://ada:s3cret@127.0.0.1:${port}` }),
      replayOnUrl('redis-transactions', lostUpdate, { url: `redis://127.0.0.1:${port}` }),
      replayOnUrl('redis-lock', locks, { url: `redis://127.0.0.1:${port}?password=s3cret` }),
      replayOnUrl('etcd', locks, { url: `http://ada:s3cret@127.0.0.1:${port}` }),
    ].map((run) => run.catch((error: Error) => error.message)),
  )
  for (const socket of sockets) socket.destroy()
  server.close()
  release()
  expect(errors).toEqual(Array(5).fill(expect.stringMatching(/the server did not respond within 15 s$/)))
  expect(errors.join()).not.toContain('s3cret')
})
