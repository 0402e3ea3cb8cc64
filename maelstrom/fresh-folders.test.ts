import { existsSync, mkdirSync, readFileSync, realpathSync, rmSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createProject } from '../cluster/testing/project.ts'
import { ProcessReaper } from '../io/reaper.ts'
import { FreshFolders } from './fresh-folders.ts'

function createFolders(folder: string, args: readonly string[] = []): FreshFolders {
  const reaper = new ProcessReaper()
  onTestFinished(() => reaper.end())
  return new FreshFolders({ command: 'node', args, folder: realpathSync(folder), clock: 'real' }, reaper)
}

it('keeps the originals of hidden, large, linked and neighbouring files, and restores their copies for the next schedule', () => {
  const many = Object.fromEntries(Array.from({ length: 101 }, (_, i) => [`app/many/${i}`, 'kept']))
  const at = createProject({ ...many, 'app/.data/log': 'kept', 'app/large': 'kept'.repeat(300_000), 'app/log': 'kept', 'data/log': 'kept' })
  const elsewhere = createProject({ 'volume/log': 'kept', file: 'kept' })
  symlinkSync(at('app/log'), at('app/inner'))
  symlinkSync(elsewhere('volume'), at('app/volume'))
  symlinkSync(elsewhere('file'), at('app/outer'))
  const files = ['.data/log', 'large', 'many/100', 'inner', 'volume/log', 'outer', '../data/log']
  const readAll = (folder: string): string[] => files.map((file) => readFileSync(join(folder, file), 'utf8').slice(0, 4))
  const folders = createFolders(at('app'), [realpathSync(at('app/log'))])

  const first = folders.make()
  for (const file of [...files, 'new']) writeFileSync(join(first.folder, file), 'lost')
  writeFileSync(first.args[0] as string, 'lost')
  rmSync(join(first.folder, 'many'), { recursive: true })
  expect(readAll(at('app'))).toEqual(files.map(() => 'kept'))
  expect(readAll(folders.make().folder)).toEqual(files.map(() => 'kept'))

  folders.release(first)
  const { folder } = folders.make()
  expect([folder, existsSync(join(folder, 'new')), readAll(folder)]).toEqual([first.folder, false, files.map(() => 'kept')])
})

it('links dependencies and the tools of the home directory, but not its data', () => {
  const at = createProject({ 'app/node_modules/a/index.js': '', 'home/.pyenv/version': '', 'home/.local/share/app/log': 'kept' })
  vi.stubEnv('HOME', at('home'))
  onTestFinished(() => void vi.unstubAllEnvs())
  const { folder, home = '' } = createFolders(at('app')).make()
  expect(realpathSync(join(folder, 'node_modules'))).toBe(realpathSync(at('app/node_modules')))
  expect(realpathSync(join(home, '.pyenv'))).toBe(realpathSync(at('home/.pyenv')))
  const log = join(home, '.local/share/app/log')
  mkdirSync(dirname(log), { recursive: true })
  writeFileSync(log, 'lost')
  expect(readFileSync(at('home/.local/share/app/log'), 'utf8')).toBe('kept')
})

it('refuses a folder that is too large to copy', () => {
  const at = createProject({ 'app/sparse': '' })
  truncateSync(at('app/sparse'), 3e9)
  expect(() => createFolders(at('app'))).toThrow(/a copy of \S+app, but that has over 50000 files or 2 GB; move the program/)
})
