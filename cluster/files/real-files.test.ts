import fs from 'node:fs'
import { describe, expect, it } from 'vitest'
import { readResult, runLives } from './testing/lives.ts'
import { at, readTree, useRealTree } from './testing/real-tree.ts'

useRealTree()

describe('a function that was saved before the check', () => {
  const saved = { ...fs }
  const { O_CREAT, O_RDWR, O_TRUNC, O_WRONLY } = fs.constants
  const { uid, gid } = fs.statSync(import.meta.filename)

  it.each<[string, (path: string) => unknown]>([
    ['openSync with O_WRONLY', (path) => saved.openSync(path, O_WRONLY)],
    ['openSync with O_RDWR', (path) => saved.openSync(path, O_RDWR)],
    ['openSync with O_CREAT', (path) => saved.openSync(path, O_CREAT)],
    ['openSync with O_TRUNC', (path) => saved.openSync(path, O_TRUNC)],
    ['mkdirSync', (path) => saved.mkdirSync(path)],
    ['rmdirSync', (path) => saved.rmdirSync(path)],
    ['unlinkSync', (path) => saved.unlinkSync(path)],
    ['linkSync', (path) => saved.linkSync(at('dir/a'), path)],
    ['chmodSync', (path) => saved.chmodSync(path, 0o600)],
    ['lchownSync', (path) => saved.lchownSync(path, uid, gid)],
    ['utimesSync', (path) => saved.utimesSync(path, 1, 1)],
    ['lutimesSync', (path) => saved.lutimesSync(path, 1, 1)],
    ['stat', (path) => saved.stat(path, () => {})],
    ['lstat', (path) => saved.lstat(path, () => {})],
  ])('is refused in %s, even if the node catches the error', async (_, call) => {
    const before = readTree()
    let caught: unknown
    const catchError = (): void => {
      try {
        call(at('a'))
      } catch (error) {
        caught = error
      }
    }
    await expect(runLives([catchError])).rejects.toMatchObject({ code: 'impure' })
    expect(String(caught)).toMatch(/node 0 reached the real file \S+\/a .*saved before the check; call it as a member of fs/)
    expect(readTree()).toEqual(before)
  })

  it('may read real files synchronously', async () => {
    const read = (): unknown => {
      const fd = saved.openSync(at('dir/a'), 'r')
      return [saved.fstatSync(fd).size, saved.closeSync(fd), saved.statSync(at('dir/a')).size, saved.readlinkSync(at('link'))]
    }
    expect(await readResult(read)).toEqual([6, undefined, 6, 'dir'])
  })
})
