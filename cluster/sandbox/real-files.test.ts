import fs, { rmSync } from 'node:fs'
import { createRequire } from 'node:module'
import { describe, expect, it, onTestFinished } from 'vitest'
import { at, expectRefusal, useRealTree } from '../files/testing/real-tree.ts'
import { observeRuns } from '../testing/check.ts'
import { createProject } from '../testing/project.ts'

useRealTree()

describe('a node of start', () => {
  const { uid, gid } = fs.statSync(import.meta.filename)
  const call = (owner: object, name: string, args: unknown[]): unknown => Reflect.get(owner, name)(...args)

  it.each<[string, () => unknown[]]>([
    ['appendFile', () => [at('a'), 'more']],
    ['writeFile', () => [at('a'), Buffer.from('other')]],
    ['truncate', () => [at('a')]],
    ['open', () => [at('a'), 'w']],
    ['rm', () => [at('dir'), { recursive: true, force: true }]],
    ['unlink', () => [at('a')]],
    ['rename', () => [at('a'), at('b')]],
    ['copyFile', () => [at('a'), at('dir/a')]],
    ['cp', () => [at('dir'), at('b'), { recursive: true }]],
    ['link', () => [at('a'), at('b')]],
    ['symlink', () => [at('a'), at('b')]],
    ['mkdir', () => [at('b')]],
    ['mkdtemp', () => [at('b')]],
    ['chmod', () => [at('a'), 0o600]],
    ['chown', () => [at('a'), uid, gid]],
    ['utimes', () => [at('a'), 1, 1]],
  ])('is refused in every form of %s', async (name, listArgs) => {
    await expectRefusal(() => call(fs, `${name}Sync`, listArgs()), /node 0 was stopped from changing the real file \/.*as programs/)
    await expectRefusal(() => call(fs, name, [...listArgs(), () => {}]), /a file system call/)
    await expectRefusal(() => call(fs.promises, name, listArgs()), /a file system call/)
  })

  it('is refused in a named import and in a stream', async () => {
    await expectRefusal(() => rmSync(at('a')), /stopped from changing/)
    await expectRefusal(() => fs.createWriteStream(at('a')).on('error', () => {}), /a file system call/)
  })

  it.each<[string, (handle: fs.promises.FileHandle) => unknown]>([
    ['writeSync', ({ fd }) => fs.writeSync(fd, 'other')],
    ['writevSync', ({ fd }) => fs.writevSync(fd, [Buffer.from('other')])],
    ['writeFileSync', ({ fd }) => fs.writeFileSync(fd, 'other')],
    ['ftruncateSync', ({ fd }) => fs.ftruncateSync(fd)],
    ['fchmodSync', ({ fd }) => fs.fchmodSync(fd, 0o600)],
    ['write', ({ fd }) => fs.write(fd, 'other', () => {})],
    ['FileHandle.writeFile', (handle) => handle.writeFile('other')],
    ['FileHandle.truncate', (handle) => handle.truncate()],
  ])('is refused in %s on a file that was opened before the check', async (_, change) => {
    const handle = await fs.promises.open(at('a'), 'r+')
    onTestFinished(() => handle.close())
    await expectRefusal(() => change(handle), /real file with descriptor \d+|a file system call/)
  })

  it('may read files, load modules and write to the terminal', async () => {
    const load = createRequire(createProject({ 'answer.cjs': 'module.exports = 42' })('main.js'))
    let results: unknown
    const start = (): void => {
      results = [fs.readFileSync(at('dir/a'), 'utf8'), load('./answer.cjs'), fs.writeSync(2, ''), fs.appendFileSync('/dev/null', 'text')]
    }
    await observeRuns({ nodes: 1, start })
    expect(results).toEqual(['nested', 42, 0, undefined])
  })
})
