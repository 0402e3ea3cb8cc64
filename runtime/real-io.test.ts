import { AsyncResource } from 'node:async_hooks'
import { pbkdf2Sync } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { open } from 'node:fs/promises'
import { gzipSync } from 'node:zlib'
import { parseAstAsync } from 'rolldown/parseAst'
import { expect, it, onTestFinished } from 'vitest'
import { checkRaces, controlled } from '../api/races.ts'
import { observeRuns } from '../cluster/testing/check.ts'
import { classifyResource } from './resource-types.ts'

function searchWith(work: () => unknown) {
  const call = async () => {
    await work()
    await controlled(async () => {})()
  }
  return checkRaces({ setup: () => {}, calls: { call, other: () => {} }, check: () => true, accept: ['not-reordered'] })
}

it('names a read of a file that was opened earlier, even if it finishes before the event loop turns', async () => {
  const file = await open(import.meta.filename)
  onTestFinished(() => file.close())
  const readAndStall = () => {
    const reading = file.read({ position: 0 })
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10)
    return reading
  }
  expect(await searchWith(readAndStall)).toMatchObject({ exhausted: false, uncontrolled: ['file system calls'] })
})

it('names a datagram that is sent at once', async () => {
  const socket = createSocket('udp4').bind(0, '127.0.0.1')
  onTestFinished(() => void socket.close())
  await once(socket, 'listening')
  expect(await searchWith(() => socket.send('hello', socket.address().port, '127.0.0.1'))).toMatchObject({ uncontrolled: ['a UDP socket'] })
})

it('names the work of a native addon in a cluster', async () => {
  // The parser is a native addon.
  await expect(observeRuns({ start: () => void parseAstAsync('0') })).rejects.toThrow('an unnamed asynchronous resource of a native addon')
})

it('names a real message port in a race search and in a cluster', async () => {
  const what = 'a message port'
  const SavedChannel = MessageChannel
  const start = () => new SavedChannel().port1.close()
  expect(await searchWith(start)).toMatchObject({ exhausted: false, uncontrolled: [what] })
  await expect(observeRuns({ start })).rejects.toThrow(what)
})

it("reports neither synchronous work nor a library's own AsyncResource", async () => {
  const start = () => new AsyncResource('Library').runInAsyncScope(() => gzipSync(pbkdf2Sync('a', 'b', 1, 8, 'sha256')))
  expect(await searchWith(start)).toMatchObject({ exhausted: true, uncontrolled: [] })
  expect(await observeRuns({ start, nodes: 1 })).toMatchObject({ warnings: [] })
})

it.each(['FSREQRING', 'QUANTUMREQUEST', 'bcrypt:EncryptAsyncWorker'])(
  'names the unknown type %s, even if it resembles a known one',
  (type) => {
    expect(classifyResource(type, {})).toEqual({ behaviour: 'unknown', what: `an asynchronous resource of type ${type}` })
  },
)
