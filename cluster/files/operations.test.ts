import fs from 'node:fs'
import { basename } from 'node:path'
import { pathToFileURL } from 'node:url'
import { describe, expect, it } from 'vitest'
import { listResults, readResult, runLives } from './testing/lives.ts'
import { at, attempt, expectRealBehaviour, useRealTree } from './testing/real-tree.ts'

useRealTree()

const { O_APPEND, O_CREAT, O_DIRECTORY, O_EXCL, O_NOFOLLOW, O_RDWR, O_SYNC, O_TRUNC, O_WRONLY } = fs.constants

describe('simulated operations agree with real ones', () => {
  it.each<[string, string, string | number]>([
    ['O_WRONLY', 'a', O_WRONLY],
    ['O_RDWR and O_TRUNC', 'a', O_RDWR | O_TRUNC],
    ['O_APPEND', 'a', O_RDWR | O_APPEND],
    ['O_CREAT', 'b', O_WRONLY | O_CREAT],
    ['O_EXCL', 'a', O_WRONLY | O_CREAT | O_EXCL],
    ['O_DIRECTORY', 'a', O_DIRECTORY],
    ['O_NOFOLLOW', 'link', O_NOFOLLOW],
    ['as', 'b', 'as'],
    ['as+', 'a', 'as+'],
    ['sa+', 'a', 'sa+'],
    ['an unknown flag that starts with as', 'a', 'ask'],
    ['an unknown flag that ends with as', 'a', 'was'],
  ])('on opening a file with %s', (_, name, flags) =>
    expectRealBehaviour(() =>
      attempt(async () => {
        const fd = fs.openSync(at(name), flags)
        return [fs.writeSync(fd, 'X'), await attempt(() => fs.readSync(fd, Buffer.alloc(4), 0, 4, 0)), fs.closeSync(fd)]
      }),
    ),
  )

  it.each<[string, () => unknown]>([
    ['the empty path', () => Promise.all([attempt(() => fs.readdirSync('')), attempt(() => fs.statSync('')), fs.realpathSync('')])],
    ['paths as buffers and URLs', () => [fs.mkdirSync(Buffer.from(at('b'))), fs.readdirSync(pathToFileURL(at('dir')))]],
    ['encodings of names', () => [fs.readdirSync(at('dir'), 'buffer'), fs.readdirSync(at('dir'), { encoding: 'hex' })]],
    ['encodings of data', () => [fs.writeFileSync(at('b'), 'é', 'latin1'), fs.readFileSync(at('b')), fs.writeFileSync(at('b'), 'é')]],
    ['a part of a typed array', () => fs.writeFileSync(at('b'), new DataView(new Uint8Array([65, 66, 67, 68]).buffer, 1, 2))],
    ['appendFile with options', () => [fs.appendFileSync(at('a'), '41', 'hex'), fs.appendFileSync(at('dir/a'), 'N', { flag: 'r+' })]],
    [
      'the types of entries',
      () => fs.readdirSync(at(''), { withFileTypes: true }).map((entry) => [entry.isFile(), entry.isSymbolicLink()]),
    ],
    ['a recursive mkdir', () => [fs.mkdirSync(at('b/c/d'), { recursive: true }), fs.mkdirSync(at('b/e'), { recursive: true })]],
    ['mkdir without options', () => Promise.all(['b', 'dir', 'c/d'].map((name) => attempt(() => fs.mkdirSync(at(name)))))],
    ['the removal of a missing file', async () => [await attempt(() => fs.rmSync(at('b'))), fs.rmSync(at('b'), { force: true })]],
    ['concurrent removals', () => Promise.all([1, 2, 3].map(() => fs.promises.rm(at('dir'), { recursive: true, force: true })))],
    ['missing statistics', () => [fs.statSync(at('b'), { throwIfNoEntry: false }), fs.lstatSync(at('b'), { throwIfNoEntry: false })]],
    ['big statistics', () => [fs.statSync(at('a'), { bigint: true }).size, fs.statSync(at('a'), { bigint: true }) instanceof fs.Stats]],
    ['statfs', () => typeof fs.statfsSync(at('a')).bsize],
    ['the times of a link', () => [fs.lutimesSync(at('link'), 1, 2), fs.lstatSync(at('link')).mtimeMs]],
    [
      'permissions',
      () => {
        fs.mkdirSync(at('b'), 0o700)
        fs.mkdirSync(at('c'), { mode: 0o700 })
        fs.writeFileSync(at('d'), '', { mode: 0o600 })
        return ['b', 'c', 'd'].map((name) => fs.statSync(at(name)).mode)
      },
    ],
    [
      'an aborted signal',
      () =>
        fs.promises
          .writeFile(at('b'), 'x', { signal: AbortSignal.abort('reason') })
          .catch(({ name, code, cause, message }) => [name, code, cause, message]),
    ],
  ])('on %s', (_, script) => expectRealBehaviour(script))
})

it('removes a tree with rmdir if it is recursive, as Node 20 does', async () => {
  const remove = (): void => Reflect.apply(fs.rmdirSync, fs, [at('dir'), { recursive: true }])
  expect(await readResult(remove, () => fs.existsSync(at('dir')))).toBe(false)
})

it('gives each temporary folder six random characters, and only its owner access', async () => {
  const create = (): unknown => {
    const paths = [fs.mkdtempSync(at('temp-')), fs.mkdtempSync(at('temp-'))]
    return [...paths.map((path) => [basename(path), fs.statSync(path).mode & 0o777]), fs.mkdtempSync('', 'buffer')]
  }
  const folder = [expect.stringMatching(/^temp-[a-z\d]{6}$/), 0o700]
  expect(await readResult(create)).toEqual([folder, folder, expect.any(Buffer)])
})

it('treats the standard error as a pipe that may be synced and closed', async () => {
  const print = (): boolean => {
    fs.writeFileSync('/dev/stderr', 'text', { flush: true })
    return fs.fstatSync(2).isFIFO()
  }
  expect((await runLives([print]))[0]).toMatchObject({ result: true, outputs: ['text'] })
})

it.each<[string, boolean, string | number]>([
  ['O_SYNC', true, O_WRONLY | O_SYNC],
  ['O_WRONLY', false, O_WRONLY],
  ['rs+', true, 'rs+'],
])('syncs each write to a file that is opened with %s: %s', async (_, syncs, flags) => {
  const [outcome] = await runLives([() => fs.writeSync(fs.openSync(at('a'), flags), 'x')])
  expect(outcome?.outputs.includes(`sync ${at('a')}`)).toBe(syncs)
})

describe('an asynchronous operation', () => {
  it.each<[string, number, () => unknown]>([
    ['readFile', 3, () => fs.promises.readFile(at('a'))],
    ['readFile of a descriptor', 1, () => fs.readFile(fs.openSync(at('a'), 'r'), () => {})],
    ['writeFile with flush', 4, () => fs.promises.writeFile(at('a'), '', { flush: true } as never)],
    ['rm of a folder with one file', 2, () => fs.promises.rm(at('dir'), { recursive: true })],
    ['cp', 1, () => fs.promises.cp(at('a'), at('b'))],
  ])('%s takes %i events, between which others can happen', async (title, count, call) => {
    const [outcome] = await runLives([call])
    expect(outcome?.events.filter((text) => text === `fs.${title.split(' ')[0]}`)).toHaveLength(count)
  })

  it('stops after opening its file if its signal aborts, and closes the file', async () => {
    const abort = async (): Promise<unknown> => {
      const controller = new AbortController()
      const unused = fs.openSync(at('a'), 'r')
      fs.closeSync(unused)
      const watcher = fs.watch(at('dir'), () => controller.abort())
      const outcome = await attempt(() => fs.promises.writeFile(at('dir/b'), 'x', { signal: controller.signal }))
      watcher.close()
      return [outcome, fs.readFileSync(at('dir/b'), 'utf8'), fs.openSync(at('a'), 'r') === unused]
    }
    expect(await readResult(abort)).toEqual(['ABORT_ERR', '', true])
  })

  it('does not call back if the node crashes in it', async () => {
    let callbacks = 0
    const results = await listResults([() => fs.mkdir(at('b'), () => callbacks++), () => fs.existsSync(at('b'))], { crashesAtEffect: 1 })
    expect([results, callbacks]).toEqual([[false], 0])
  })

  it('takes up to 2 ms, on disks of several speeds', async () => {
    const measure = async (): Promise<number[]> => {
      const durationsMs: number[] = []
      for (let i = 0; i < 20; i++) {
        const startMs = performance.now()
        await fs.promises.access('/')
        durationsMs.push(performance.now() - startMs)
      }
      return durationsMs
    }
    const runs = (await runLives([measure], { runs: 12 })).map(({ result }) => result as number[])
    expect(Math.min(...runs.flat())).toBeGreaterThan(0)
    expect(Math.max(...runs.flat())).toBe(2)
    expect(runs.some((durationsMs) => Math.max(...durationsMs) <= 0.125)).toBe(true)
  })
})
