import { once } from 'node:events'
import fs from 'node:fs'
import { createServer } from 'node:net'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { readResult, runLives } from './testing/lives.ts'
import { at, expectRealBehaviour, useRealTree } from './testing/real-tree.ts'

useRealTree()

describe('a real file', () => {
  it('has fixed times and permissions, of which only the executable bit is its own', async () => {
    fs.chmodSync(at('a'), 0o400)
    fs.chmodSync(at('dir/a'), 0o700)
    fs.chmodSync(at('dir'), 0o700)
    const describeFile = (path: string): unknown => {
      if (fs.statSync(path).isFile()) fs.readFileSync(path)
      const { mode, mtimeMs, birthtimeMs } = fs.statSync(path)
      return [mode & 0o777, mtimeMs, birthtimeMs]
    }
    const dayBeforeMs = Date.UTC(2023, 11, 31)
    expect(await readResult(() => [at('a'), at('dir/a'), at('dir'), '/'].map(describeFile))).toEqual(
      [0o644, 0o755, 0o755, 0o755].map((mode) => [mode, dayBeforeMs, dayBeforeMs]),
    )
  })

  it('has an inode number of its own, whichever file is looked up first', async () => {
    const listInodes = (names: string[]): Promise<unknown> => readResult(() => names.map((name) => fs.statSync(at(name)).ino))
    const inodes = (await listInodes(['a', 'dir/a'])) as [number, number]
    expect(await listInodes(['dir/a', 'a'])).toEqual(inodes.toReversed())
    expect(inodes[0]).not.toBe(inodes[1])
    expect(Math.min(...inodes)).toBeGreaterThanOrEqual(2 ** 32)
  })

  it('cannot be opened if it is a socket or a device', async () => {
    const server = createServer().listen(at('socket'))
    await once(server, 'listening')
    const failure = runLives([() => fs.openSync(at('socket'), 'r')]).finally(() => server.close())
    await expect(failure).rejects.toMatchObject({ code: 'ENXIO', syscall: 'open', path: at('socket') })
  })

  it.each([
    ['EACCES', 'ENOENT'],
    ['EPERM', 'ENOENT'],
    ['EIO', 'EIO'],
  ])('that fails with %s gives the node %s', async (code, expected) => {
    const { lstatSync } = fs
    const spy = vi.spyOn(fs, 'lstatSync').mockImplementation((path, options) => {
      if (path === at('a')) throw Object.assign(new Error('planted'), { code })
      return lstatSync(path, options)
    })
    onTestFinished(() => spy.mockRestore())
    await expect(runLives([() => fs.statSync(at('a'))])).rejects.toMatchObject({ code: expected })
  })

  it('is read into the given part of a buffer without a copy if it is large, and then closed', async () => {
    fs.truncateSync(at('a'), 2 ** 20 + 1)
    const spies = (['readFileSync', 'openSync', 'closeSync'] as const).map((name) => vi.spyOn(fs, name))
    onTestFinished(() => void vi.restoreAllMocks())
    const read = (): string => {
      for (const spy of spies) spy.mockClear()
      const buffer = Buffer.from('......')
      fs.readSync(fs.openSync(at('a'), 'r'), buffer.subarray(1), 1, 3, 6)
      return `${buffer} ${spies.map(({ mock }) => mock.calls.length)}`
    }
    expect(await readResult(read)).toBe('..sec. 0,1,1')
  })

  it('stays hidden once the node has removed it, and a new folder of its name is empty', () =>
    expectRealBehaviour(() => [fs.rmSync(at('dir'), { recursive: true }), fs.mkdirSync(at('dir')), fs.readdirSync(at('dir'))]))
})

it('lists real and new entries in sorted order', async () => {
  const list = async (): Promise<string[]> => {
    for (const name of ['z', 'b']) fs.writeFileSync(at(name), '')
    const names = fs.readdirSync(at(''))
    for await (const { name } of fs.opendirSync(at(''))) names.push(name)
    return names
  }
  const names = ['a', 'b', 'dir', 'link', 'z']
  expect(await readResult(list)).toEqual([...names, ...names])
})

it('keeps hard links to one file after a restart', async () => {
  const append = (): unknown => [fs.appendFileSync(at('b'), '!'), fs.readFileSync(at('dir/a'), 'utf8'), fs.statSync(at('b')).nlink]
  expect(await readResult(() => fs.linkSync(at('dir/a'), at('b')), append)).toEqual([undefined, 'nested!', 2])
})
