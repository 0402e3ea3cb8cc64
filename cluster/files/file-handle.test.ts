import { once } from 'node:events'
import fs from 'node:fs'
import type { FileHandle } from 'node:fs/promises'
import { text } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { describe, expect, it } from 'vitest'
import type { Untyped } from '../disk.ts'
import { readResult, runLives } from './testing/lives.ts'
import { at, attempt, expectRealBehaviour, useRealTree } from './testing/real-tree.ts'

useRealTree()

/** Returns a script that calls `use` with a handle of the file `a`. */
function withHandle(use: (handle: FileHandle) => unknown): () => Promise<unknown> {
  return async () => {
    const handle = await fs.promises.open(at('a'), 'r+')
    try {
      return await use(handle)
    } finally {
      await handle.close()
    }
  }
}

describe('a simulated handle agrees with a real one', () => {
  it.each<[string, () => unknown[]]>([
    ['no argument', () => []],
    ['a buffer', () => [Buffer.alloc(4)]],
    ['a range', () => [Buffer.alloc(4), 1, 2, 3]],
    ['a range of nulls', () => [Buffer.alloc(4), null, 2, null]],
    ['a buffer and options', () => [Buffer.alloc(4), { offset: 1, position: 6 }]],
    ['options', () => [{ buffer: new Uint8Array(4), length: 3 }]],
  ])('on two reads with %s', (_, createArguments) =>
    expectRealBehaviour(
      withHandle(async (handle: Untyped) => {
        const read = async (): Promise<unknown> => {
          const { bytesRead, buffer } = await handle.read(...createArguments())
          return [bytesRead, buffer.length, [...buffer.subarray(0, 16)]]
        }
        return [await read(), await read()]
      }),
    ),
  )

  it.each<[string, (handle: FileHandle) => unknown]>([
    ['readv', async (handle) => ({ ...(await handle.readv([Buffer.alloc(1), Buffer.alloc(2)], 2)) })],
    ['writev', async (handle) => ({ ...(await handle.writev([Buffer.from('x'), Buffer.from('yz')], 2)) })],
    ['readFile', (handle) => handle.readFile('hex')],
    ['writeFile', (handle) => handle.writeFile(new Uint8Array([65, 66]))],
    ['appendFile', (handle) => handle.appendFile('4142', 'hex')],
    [
      'invalid data',
      async (handle) => [await attempt(() => handle.writeFile(null as never)), await attempt(() => handle.writeFile({} as never))],
    ],
    [
      'attributes',
      async (handle) => {
        const { uid, gid } = await handle.stat()
        await handle.chown(uid, gid)
        await handle.chmod(0o600)
        await handle.utimes(1, 2)
        const { mode, mtimeMs, size } = await handle.stat({ bigint: true })
        return [mode, mtimeMs, size]
      },
    ],
    ['a web stream, which leaves it open', async (handle) => [await text(handle.readableWebStream() as never), (await handle.stat()).size]],
    [
      'a stream that closes it',
      async (handle) => {
        const stream = fs.createReadStream('', { fd: handle, start: 6 })
        const [contents] = await Promise.all([text(stream), once(stream, 'close')])
        return [contents, handle.fd]
      },
    ],
    ['a stream that flushes', (handle) => pipeline(['x', 'y', 'z'], handle.createWriteStream({ start: 1, flush: true }))],
    [
      'close, which waits for pending calls',
      async (handle) => {
        const results = await Promise.all([...[0, 1, 2, 3, 4, 5].map((position) => handle.write('x', position)), handle.close()])
        return results.map((result) => result?.bytesWritten)
      },
    ],
    [
      'calls after close',
      async (handle) => {
        let closings = 0
        Reflect.get(handle, 'on').call(handle, 'close', () => closings++)
        await handle[Symbol.asyncDispose]()
        await handle.close()
        return [closings, await handle.sync().catch(({ message, code, syscall }) => [message, code, syscall])]
      },
    ],
  ])('on %s', (_, use) => expectRealBehaviour(withHandle(use)))
})

it('closes the streams of a handle with it', async () => {
  const closeEarly = async (handle: FileHandle): Promise<boolean> => {
    const stream = handle.createReadStream()
    await handle.close()
    return stream.destroyed
  }
  expect(await readResult(withHandle(closeEarly))).toBe(true)
})

it.each<[string, boolean, (handle: FileHandle) => unknown]>([
  ['sync', true, (handle) => handle.sync()],
  ['datasync', true, (handle) => handle.datasync()],
  ['writeFile with flush, which Node ignores', false, (handle) => handle.writeFile('x', { flush: true } as never)],
])('a handle syncs its file in %s: %s', async (_, syncs, use) => {
  const [outcome] = await runLives([withHandle(use)])
  expect(outcome?.outputs.includes(`sync ${at('a')}`)).toBe(syncs)
})
