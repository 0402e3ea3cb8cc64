import fs from 'node:fs'
import { constants } from 'node:os'
import { describe, expect, it } from 'vitest'
import { createSystemError } from './memfs.ts'
import { readResult, runLives } from './testing/lives.ts'
import { at, expectRealBehaviour, useRealTree } from './testing/real-tree.ts'

useRealTree()

it.each([
  [[], 'EIO: i/o error, read', {}],
  [['a'], "EIO: i/o error, read 'a'", { path: 'a' }],
  [['a', 'b'], "EIO: i/o error, read 'a' -> 'b'", { path: 'a', dest: 'b' }],
])("creates Node's form of a system error for the paths %j", (paths: string[], message, fields) => {
  const error = createSystemError('EIO', 'read', ...paths)
  expect([error.message, { ...error }]).toStrictEqual([message, { errno: -constants.errno.EIO, code: 'EIO', syscall: 'read', ...fields }])
})

describe('a call fails as on Linux', () => {
  const open = (name: string, flags: string): number => fs.openSync(at(name), flags)
  const rename = (from: string, to: string): void => fs.renameSync(at(from), at(to))
  const closed = 2 ** 24

  it.each<[string, string, string, () => unknown]>([
    ['read', 'EBADF', 'a file that is open for writing', () => fs.readSync(open('a', 'a'), Buffer.alloc(1))],
    ['read', 'EBADF', 'a closed descriptor', () => fs.readSync(closed, Buffer.alloc(1))],
    ['read', 'EISDIR', 'a folder', () => fs.readSync(open('dir', 'r'), Buffer.alloc(1))],
    ['write', 'EBADF', 'a file that is open for reading', () => fs.writeSync(open('a', 'r'), 'x')],
    ['write', 'EBADF', 'a closed descriptor', () => fs.writeSync(closed, Buffer.alloc(1))],
    ['ftruncate', 'EINVAL', 'a file that is open for reading', () => fs.ftruncateSync(open('a', 'r'))],
    ['ftruncate', 'EBADF', 'a closed descriptor', () => fs.ftruncateSync(closed)],
    ['fsync', 'EBADF', 'a closed descriptor', () => fs.fsyncSync(closed)],
    ['mkdir', 'ENOTDIR', 'a parent that is a file', () => fs.mkdirSync(at('a/b'))],
    ['link', 'EPERM', 'a folder', () => fs.linkSync(at('dir'), at('b'))],
    ['link', 'EEXIST', 'a folder and a name that is taken', () => fs.linkSync(at('dir'), at('a'))],
    ['link', 'ENOENT', 'a missing source', () => fs.linkSync(at('b'), at('c'))],
    ['link', 'ENOENT', 'a missing parent', () => fs.linkSync(at('a'), at('b/c'))],
    ['unlink', 'EISDIR', 'a folder', () => fs.unlinkSync(at('dir'))],
    ['unlink', 'ENOENT', 'a missing file', () => fs.unlinkSync(at('b'))],
    ['rmdir', 'ENOTEMPTY', 'a folder with an unread file', () => fs.rmdirSync(at('dir'))],
    ['rmdir', 'ENOTDIR', 'a file', () => fs.rmdirSync(at('a'))],
    ['rm', 'ERR_FS_EISDIR', 'a folder', () => fs.rmSync(at('dir'))],
    ['rename', 'EINVAL', 'a folder that moves into itself', () => rename('dir', 'dir/b')],
    ['rename', 'ENOTEMPTY', 'a file that replaces its folder', () => rename('dir/a', 'dir')],
    ['rename', 'ENOTEMPTY', 'a folder that replaces a full one', () => [fs.mkdirSync(at('b')), rename('b', 'dir')]],
    ['rename', 'EISDIR', 'a file that replaces a folder', () => rename('a', 'dir')],
    ['rename', 'ENOTDIR', 'a folder that replaces a file', () => rename('dir', 'a')],
    ['rename', 'EACCES', 'a read-only source folder', () => [fs.chmodSync(at('dir'), 0o555), rename('dir/a', 'b')]],
    ['rename', 'EACCES', 'a read-only target folder', () => [fs.chmodSync(at('dir'), 0o555), rename('a', 'dir/b')]],
  ])('%s with %s for %s', async (syscall, code, _, call) => {
    await expect(runLives([call])).rejects.toMatchObject({ code, message: expect.stringContaining(`, ${syscall}`) })
  })
})

describe('a rename agrees with a real one', () => {
  it.each<[string, () => unknown]>([
    ['if a folder replaces an empty one', () => [fs.mkdirSync(at('b')), fs.renameSync(at('dir'), at('b'))]],
    ['if both names are links to one file', () => [fs.linkSync(at('a'), at('b')), fs.renameSync(at('a'), at('b'))]],
    ['if it replaces one of two links', () => [fs.linkSync(at('a'), at('b')), fs.renameSync(at('dir/a'), at('b'))]],
    ['if it moves a symbolic link', () => fs.renameSync(at('link'), at('b'))],
    ['if a moved file is changed', () => [fs.statSync(at('dir/a')).size, fs.renameSync(at('dir'), at('b')), fs.unlinkSync(at('b/a'))]],
  ])('%s', (_, script) => expectRealBehaviour(script))
})

it('creates files and folders with a umask of 022', async () => {
  const create = (): unknown => [fs.writeFileSync(at('b'), ''), fs.mkdirSync(at('c'))]
  expect(await readResult(create, () => ['b', 'c'].map((name) => fs.statSync(at(name)).mode & 0o777))).toEqual([0o644, 0o755])
})

it('numbers descriptors far above real ones, and reuses closed ones', async () => {
  const open = (): number => fs.openSync(at('a'), 'r') - 2 ** 24
  expect(await readResult(() => [open(), open(), fs.closeSync(2 ** 24), open(), open()])).toEqual([0, 1, undefined, 0, 2])
})
