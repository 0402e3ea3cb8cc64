import { once } from 'node:events'
import fs from 'node:fs'
import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { describe, expect, it, onTestFinished } from 'vitest'
import { RandomStream } from '../../core/random-stream.ts'
import type { Untyped } from '../disk.ts'
import { listResults, readResult, runLives } from './testing/lives.ts'
import { at, attempt, expectRealBehaviour, readTree, useRealTree } from './testing/real-tree.ts'

useRealTree()

function callInForm(form: string, name: string, args: readonly unknown[]): unknown {
  const api: Untyped = fs
  return (form === 'sync' ? api[`${name}Sync`] : form === 'promise' ? api.promises[name] : promisify(api[name]))(...args)
}

describe('simulated files agree with real ones', () => {
  it.each([...new Array(20).keys()])('on random calls with seed %i', (seed) =>
    expectRealBehaviour(async () => {
      const random = new RandomStream(seed)
      const drawPath = (): string => at(random.pick(['a', 'b', 'dir', 'dir/a', 'dir/b', 'link', 'link/a', 'link/b', 'b/a', 'b/b']))
      const results: unknown[] = []
      for (let i = 0; i < 40; i++) {
        const [name, ...args] = random.pick<[string, ...unknown[]]>([
          ['writeFile', drawPath(), `text ${i}`, { flag: random.pick(['w', 'wx', 'r+', 'a', 'r']) }],
          ['appendFile', drawPath(), Buffer.from(`${i}`)],
          ['readFile', drawPath(), 'utf8'],
          ['truncate', drawPath(), random.below(9)],
          ['mkdir', drawPath(), { recursive: random.chance(0.5) }],
          ['symlink', at('dir'), at('b')],
          ['rm', at(random.pick(['dir', 'a'])), { recursive: true, force: true }],
          ...['rename', 'rename', 'link', 'copyFile'].map((call): [string, string, string] => [call, drawPath(), drawPath()]),
          ...['unlink', 'rmdir', 'readdir', 'readlink', 'realpath', 'access'].map((call): [string, string] => [call, drawPath()]),
        ])
        // The synchronous `rm` of later versions of Node skips a dangling link.
        const form = name === 'rm' ? 'promise' : random.pick(['sync', 'callback', 'promise'])
        const result = await attempt(() => callInForm(form, name, args))
        // Error codes vary between systems, and those of a recursive `mkdir` even between its forms.
        const isVague = (process.platform !== 'linux' || name === 'mkdir') && /^E[A-Z]+$/.test(String(result))
        results.push(`${form} ${name} ${JSON.stringify(args)}: ${isVague ? 'error' : result}`)
      }
      return results
    }),
  )

  it('on descriptors', () =>
    expectRealBehaviour(async () => {
      const fd = await promisify(fs.open)(pathToFileURL(at('a')), fs.constants.O_RDWR)
      fs.renameSync(at('a'), at('b'))
      return [
        await promisify(fs.read)(fd, Buffer.alloc(4), 1, 2, null),
        await promisify(fs.write)(fd, 'é'),
        await promisify(fs.writev)(fd, [Buffer.from('x'), new Uint8Array([121])], 20),
        fs.writeSync(fd, Buffer.from('abcd'), 1, 2, 0),
        fs.readFileSync(fd, 'hex'),
        fs.fstatSync(fd) instanceof fs.Stats,
        fs.closeSync(fd),
        await promisify(fs.exists)(at('b')),
        fs.realpathSync.native(at('b')),
        await promisify(fs.realpath.native)(at('b')),
        fs.existsSync(''),
        await attempt(() => fs.writeFileSync(at('b'), undefined as never)),
      ]
    }))

  it('on handles and streams', () =>
    expectRealBehaviour(async () => {
      await pipeline(fs.createReadStream(at('a'), { start: 1, highWaterMark: 3 }), fs.createWriteStream(at('b'), { flush: true }))
      await fs.promises.writeFile(at('c'), Readable.from(['x', 'y']))
      await pipeline(['z'], fs.createWriteStream('', { fd: await fs.promises.open(at('c'), 'a') }))
      const handle = await fs.promises.open(at('b'), 'a+')
      const results: unknown[] = [
        { ...(await handle.write('third')) },
        { ...(await handle.read({ buffer: Buffer.alloc(3), position: 2 })) },
      ]
      for await (const line of handle.readLines({ start: 0, autoClose: false })) results.push(line)
      await Promise.all([handle.truncate(7), handle.close()])
      return [results, handle.fd, await attempt(() => handle.sync()), await text((await fs.promises.open(at('b'))).createReadStream())]
    }))

  it('on trees', () =>
    expectRealBehaviour(async () => {
      fs.cpSync(at('dir'), at('copy/one'), { recursive: true })
      await fs.promises.cp(at('dir'), at('copy/two'), { recursive: true, filter: async (path) => path !== at('dir/a') })
      await fs.promises.rm(at('link'), { recursive: true })
      const names: string[] = []
      for await (const entry of await fs.promises.opendir(at(''))) names.push(`${entry.name} ${entry.isFile()}`)
      const entries = fs.readdirSync(at(''), { recursive: true, withFileTypes: true })
      return [
        names.sort(),
        fs.readdirSync(at(''), { recursive: true }).sort(),
        entries.map((entry) => `${entry.parentPath} ${entry.name} ${entry.isDirectory()}`).sort(),
        await attempt(() => fs.rmSync(at('copy'))),
      ]
    }))

  it('on watchers', () =>
    expectRealBehaviour(async () => {
      const watcher = fs.watch(at('a'))
      fs.appendFileSync(at('a'), 'more')
      return once(watcher, 'change').finally(() => watcher.close())
    }))

  it('on the arguments of callbacks', () =>
    expectRealBehaviour(async () => {
      const fd = fs.openSync(at('a'), 'r+')
      const listArguments = (call: Untyped, ...args: unknown[]): Promise<unknown[]> =>
        new Promise((resolve) => call(...args, (...results: Untyped[]) => resolve(results.map((result) => result?.code ?? result))))
      return [
        await listArguments(fs.read, fd, { buffer: Buffer.alloc(2), position: 1 }),
        await listArguments(fs.readv, fd, [Buffer.alloc(1), Buffer.alloc(2)], 3),
        await listArguments(fs.write, fd, Buffer.from('x')),
        await listArguments(fs.writev, fd, [Buffer.from('y')]),
        await listArguments(fs.close, fd),
        await listArguments(fs.read, fs.openSync(at('a'), 'a'), Buffer.alloc(1), 0, 1, 0),
        await listArguments(fs.readlink, at('link')),
        await listArguments(fs.readlink, at('absent')),
        await listArguments(fs.exists, at('absent')),
        (await listArguments(fs.cp, at('dir'), at('copy'), { recursive: true }))[0],
        await listArguments(fs.cp, at('absent'), at('other')),
        await attempt(() => Reflect.apply(fs.mkdir, fs, [at('new')])),
      ]
    }))

  it('on blobs', () =>
    expectRealBehaviour(async () => {
      const { size, type } = await fs.openAsBlob(at('a'), { type: 'text/plain' })
      return [size, type]
    }))

  it.each(['writeFile', 'appendFile'] as const)('on promises.%s with chunks or a handle', (name) =>
    expectRealBehaviour(async () => {
      await fs.promises[name](at('a'), ['6869', '21'] as never, 'hex')
      await fs.promises[name](at('dir/a'), ['N'] as never, { flag: 'r+' })
      const handle = await fs.promises.open(at('b'), 'w+')
      await fs.promises[name](handle, 'whole')
      await handle.write('and more', 5)
      return [await fs.promises.readFile(handle, 'utf8'), await handle.close()]
    }),
  )
})

it('closes a descriptor without a callback, and throws an uncaught exception if that fails', async () => {
  const closeTimes = (count: number) => (): void => {
    const fd = fs.openSync(at('a'), 'w')
    for (let i = 0; i < count; i++) fs.close(fd)
  }
  expect((await runLives([closeTimes(1)]))[0]?.events).toContain('fs.close')
  await expect(runLives([closeTimes(2)])).rejects.toMatchObject({ code: 'EBADF' })
})

it('names the callback if it is missing', async () => {
  await expect(runLives([() => Reflect.apply(fs.mkdir, fs, [at('new')])])).rejects.toThrow('"cb" argument')
})

it.each([
  [true, ['fs.open', 'fs.writeFile', 'fs.writeFile', 'fs.fsync', 'fs.close']],
  [false, ['fs.open', 'fs.writeFile', 'fs.writeFile', 'fs.close']],
])('writes each chunk in an event of its own and closes the file, with flush: %s', async (flush, expected) => {
  const [outcome] = await runLives([() => fs.promises.writeFile(at('b'), ['x', 'y'], { flush } as never)])
  expect(outcome?.events.filter((text) => text.startsWith('fs.'))).toEqual(expected)
})

it.each([
  ['mkdtempDisposableSync', fs],
  ['mkdtempDisposable', fs.promises],
])('removes the folder of %s with its contents', async (name, api: Untyped) => {
  // Only the functions that this version of Node has are simulated.
  if (!(name in api)) {
    api[name] = () => {}
    onTestFinished(() => void Reflect.deleteProperty(api, name))
  }
  const useFolder = async (): Promise<unknown> => {
    const { path, remove } = await api[name](at('temp-'))
    fs.writeFileSync(`${path}/file`, '')
    await remove()
    await remove()
    return [path.slice(0, -6), fs.existsSync(path)]
  }
  expect(await readResult(useFolder)).toEqual([at('temp-'), false])
})

describe('a watcher', () => {
  const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))

  it('is notified in a later event, and not once it is closed', async () => {
    const watch = async (): Promise<unknown> => {
      const seen: string[] = []
      const watcher = fs.watch(at('a'), (type) => seen.push(type)).on('close', () => seen.push('closed'))
      fs.appendFileSync(at('a'), '1')
      seen.push('written')
      await sleep(1)
      fs.appendFileSync(at('a'), '2')
      watcher.close()
      await sleep(1)
      return seen
    }
    const [outcome] = await runLives([watch])
    expect(outcome?.result).toEqual(['written', 'change', 'closed'])
    expect(outcome?.events).toContain('fs.watch')
  })

  it('of node:fs/promises yields changes until its loop ends or its signal aborts', async () => {
    const readFirstChange = async (options?: { signal: AbortSignal }): Promise<unknown> => {
      for await (const change of fs.promises.watch(at('a'), options)) return change
      return 'none'
    }
    const watch = async (): Promise<unknown> => {
      setTimeout(() => fs.appendFileSync(at('a'), '1'), 1)
      const results = [await readFirstChange(), await attempt(() => readFirstChange({ signal: AbortSignal.timeout(5) }))]
      fs.appendFileSync(at('a'), '2')
      return results
    }
    const [outcome] = await runLives([watch])
    expect(outcome?.result).toEqual([{ eventType: 'change', filename: 'a' }, 'ABORT_ERR'])
    expect(outcome?.events.filter((text) => text === 'fs.watch')).toHaveLength(1)
  })

  it('refuses a glob in the option ignore, but not a regular expression', async () => {
    const watch = (ignore: unknown) => () => fs.watch(at('dir'), { ignore } as never).close()
    await runLives([watch(/log$/)])
    for (const ignore of ['*.log', [/log$/, '*.log']]) await expect(runLives([watch(ignore)])).rejects.toThrow('glob in the option ignore')
  })

  it('polls a file in virtual time until unwatchFile', async () => {
    const poll = async (): Promise<unknown> => {
      const sizes: number[] = []
      const listener = ({ size }: fs.Stats): number => sizes.push(size)
      fs.watchFile(at('dir/a'), { interval: 100 }, listener)
      fs.appendFileSync(at('dir/a'), '1')
      await sleep(150)
      fs.unwatchFile(at('dir/a'), listener)
      fs.appendFileSync(at('dir/a'), '2')
      await sleep(150)
      return sizes
    }
    expect(await readResult(poll)).toEqual([7])
  })
})

describe('real files', () => {
  const listFunctions = (): Untyped[] =>
    [fs, fs.promises].flatMap((api) =>
      Object.entries(api).flatMap(([name, value]) => (/^(?!watch)[a-z]/.test(name) && typeof value === 'function' ? value : [])),
    )
  const readState = (): unknown => [readTree(), ...['', 'a', 'dir'].map((name) => fs.statSync(at(name)).ctimeMs)]

  async function callWithManyArguments(call: Untyped, fd: number): Promise<void> {
    for (const first of [at('a'), at('dir'), at('new'), fd])
      for (const rest of [[], [at('other')], ['w'], [0o700], [1, 1], [{ recursive: true }], [at('other'), { recursive: true }]])
        for (const callback of [[], [() => {}]])
          await attempt(async () => (await call(first, ...rest, ...callback))?.on?.('error', () => {}).write?.('x'))
  }

  it('are changed by no function of node:fs', async () => {
    const fd = fs.openSync(at('a'), 'r+')
    onTestFinished(() => fs.closeSync(fd))
    const before = readState()
    let isDone = false
    const callAll = async (): Promise<void> => {
      // Without a callback, a failure of `close` is an uncaught exception.
      for (const call of listFunctions()) if (call !== fs.close) await callWithManyArguments(call, fd)
      isDone = true
    }
    await runLives([callAll]).catch((error) => expect(error.message).toContain('which is not simulated'))
    expect(isDone).toBe(true)
    expect(readState()).toEqual(before)
  })

  it.each(['writeFile', 'appendFile', 'rename', 'copyFile', 'cp', 'symlink'])('are not changed by a saved %s', async (name) => {
    const before = readState()
    const api: Untyped = fs
    for (const saved of [api[`${name}Sync`], promisify(api[name]), api.promises[name]]) {
      const outcome = await attempt(() => listResults([() => saved(at('a'), at('other'))]))
      // Some functions only call others, which are patched.
      expect(['impure', [undefined]]).toContainEqual(outcome)
    }
    await fs.promises.readFile(at('a'))
    expect(readState()).toEqual(before)
  })

  it('are not reached by an unknown function, which is refused by name', async () => {
    const api = Object.assign(fs, { shred: () => {} })
    onTestFinished(() => void Reflect.deleteProperty(fs, 'shred'))
    await expect(runLives([() => attempt(api.shred)])).rejects.toThrow('node 0 called fs.shred, which is not simulated')
  })
})

it('repeats times, inode numbers, descriptors and temporary names', async () => {
  const observe = (): unknown => {
    fs.mkdirSync('/var/lib/app', { recursive: true })
    const folder = fs.mkdtempSync('/var/lib/app/')
    return [folder, fs.openSync(folder, 'r'), fs.statSync(folder), fs.statSync(at('a'))]
  }
  const first = await listResults([observe])
  fs.utimesSync(at('a'), 1, 1)
  expect(await listResults([observe])).toEqual(first)
})

it('logs writes to the standard descriptors, and discards those to /dev/null', async () => {
  const print = async (): Promise<void> => {
    fs.writeSync(1, 'one\n')
    await promisify(fs.write)(2, Buffer.from('two\n'))
    fs.appendFileSync('/dev/stdout', 'three')
    fs.writeFileSync('/dev/null', 'four')
  }
  expect((await runLives([print]))[0]?.outputs).toEqual(['one', 'two', 'three'])
})

it('interleaves the system calls of concurrent writes', async () => {
  const race = async (): Promise<string> => {
    await Promise.all(['long', 'S'].map((data) => fs.promises.writeFile('race', data)))
    return fs.readFileSync('race', 'utf8')
  }
  expect(await listResults([race], { runs: 50 })).toEqual(['S', 'Song', 'long'])
})
