import fs from 'node:fs'
import { dirname, resolve } from 'node:path'
import { describe, expect, it } from 'vitest'
import { formatPath } from './mount.ts'
import { listResults, readResult, runLives } from './testing/lives.ts'
import { at, expectRealBehaviour, useRealTree } from './testing/real-tree.ts'

useRealTree()

describe('the log', () => {
  const open = (): number => fs.openSync(at('dir/a'), 'r+')
  const append = (data: string | Uint8Array): void => fs.appendFileSync(at('dir/a'), data)

  it.each<[string, () => unknown, string[]]>([
    ['an append on one line', () => append(' one\n\t two\n'), ['append to dir/a: one two']],
    ['the start of a long text', () => append('x'.repeat(1000)), [expect.stringMatching(/^append to dir\/a: x{40,47}(…|\.\.\.)$/)]],
    ['the size of blank text', () => append('\n'), ['append to dir/a: 1 byte']],
    ['the size of control characters', () => append('a\0'), ['append to dir/a: 2 bytes']],
    ['the size of invalid UTF-8', () => append(new Uint8Array([65, 255])), ['append to dir/a: 2 bytes']],
    ['the position of an overwrite', () => fs.writeSync(open(), 'x', 2), ['write dir/a at byte 2: x']],
    ['a truncation before a write', () => fs.writeFileSync(at('a'), 'x'), ['truncate a', 'write a: x']],
    ['the size after a truncation', () => fs.truncateSync(at('a'), 2), ['truncate a to 2 bytes']],
    ['a removal', () => fs.rmSync(at('dir'), { recursive: true }), ['remove dir/a', 'remove dir/']],
    ['the rename of a folder', () => fs.renameSync(at('dir'), at('b')), ['rename dir to b/']],
    ['a change of permissions', () => fs.chmodSync(at('a'), 0o600), ['set attributes of a']],
    ['nothing for a read', () => [fs.readFileSync(at('a')), fs.readdirSync(at('dir'))], []],
    ['nothing for an empty write', () => fs.writeSync(open(), ''), []],
    ['nothing for a truncation to the same size', () => fs.ftruncateSync(open(), 'nested'.length), []],
  ])('shows %s', async (_, change, expected) => {
    const [outcome] = await runLives([change])
    expect(outcome?.outputs.map((text) => String(text).replaceAll(`${at('')}/`, ''))).toEqual(expected)
  })

  it.each([
    [resolve('a/b'), 'a/b'],
    [resolve('.'), '.'],
    [resolve('../sibling'), resolve('../sibling')],
    [dirname(resolve('.')), dirname(resolve('.'))],
    ['', '/'],
  ])('shortens a path only if it is inside the working directory (%#)', (path, expected) => {
    expect(formatPath(path)).toBe(expected)
  })
})

it('stores each write at the position at which the node sees it', () =>
  expectRealBehaviour(() => {
    const fd = fs.openSync(at('a'), 'r+')
    fs.writeSync(fd, 'AB')
    fs.writeSync(fd, Buffer.from('xCD'), 1, 2, -1)
    fs.writeSync(fd, 'E', 0)
    fs.writeSync(fd, Buffer.from('xF'), 1)
    fs.closeSync(fd)
  }))

it('stores the bytes of a write, although its buffer is reused', () =>
  expectRealBehaviour(() => {
    const buffer = Buffer.from('AB')
    fs.appendFileSync(at('a'), buffer)
    buffer.fill('x')
  }))

it('discards the output, syncs and changes of a handler after its crash', async () => {
  const crash = (): void => {
    fs.appendFileSync(at('dir/a'), '!')
    fs.mkdirSync(at('b'))
    fs.writeSync(1, 'printed')
    fs.chmodSync(at('dir/a'), 0o600)
    fs.fsyncSync(fs.openSync(at('dir/a'), 'r'))
  }
  const read = (): string => `${fs.readFileSync(at('dir/a'))} ${(fs.statSync(at('dir/a')).mode & 0o777).toString(8)}`
  const outcomes = await runLives([crash, read], { crashesAtEffect: 2, losesUnsyncedWrites: true, runs: 10 })
  expect(new Set(outcomes.map(({ result }) => result))).toEqual(new Set(['nested 644', 'nested! 644']))
  expect(outcomes.flatMap(({ outputs }) => outputs)).not.toContain('printed')
})

it('keeps permissions and times in a power failure', async () => {
  const change = (): unknown => [fs.chmodSync(at('a'), 0o600), fs.utimesSync(at('a'), 1, 2)]
  const read = (): string => `${(fs.statSync(at('a')).mode & 0o777).toString(8)} ${fs.statSync(at('a')).mtimeMs}`
  expect(await listResults([change, read], { losesUnsyncedWrites: true, runs: 5 })).toEqual(['600 2000'])
})

it('keeps the inode numbers and times of new files in a restart', async () => {
  const describeFiles = (): number[][] => ['b', 'c', ''].map((name) => fs.statSync(at(name))).map((s) => [s.ino, s.birthtimeMs, s.mtimeMs])
  let before: number[][] = []
  const create = (): void => {
    fs.writeFileSync(at('b'), 'x')
    fs.mkdirSync(at('c'))
    before = describeFiles()
  }
  expect(await readResult(create, describeFiles)).toEqual(before)
  const nowMs = Date.UTC(2024, 0, 1) + 1
  expect(before.slice(0, 2)).toEqual([
    [2, nowMs, nowMs],
    [3, nowMs, nowMs],
  ])
})
