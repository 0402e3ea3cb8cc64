import Module, { createRequire } from 'node:module'
import { basename, dirname } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { Patches } from '../../runtime/patches.ts'
import { ProjectModules } from './project-modules.ts'

interface Loader {
  _load(name: string, parent: NodeJS.Module | null, ...rest: unknown[]): unknown
}

it("finds a client if only files inside packages may load it, as under Yarn's Plug'n'Play", () => {
  const patches = new Patches()
  onTestFinished(() => patches.restore())
  patches.replace(Module as unknown as Loader, '_load', (load) => (name, parent, ...rest) => {
    if (basename(dirname(parent?.filename ?? '')) === 'node_modules') throw new Error('the file belongs to no package')
    return load(name, parent, ...rest)
  })
  const found: unknown[] = []
  const modules = new ProjectModules([import.meta.url])
  modules.add('pg', (exports) => found.push(exports))
  modules.refresh()
  expect(found).toContain(createRequire(import.meta.url)('pg'))
})
