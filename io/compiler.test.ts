import { createRequire } from 'node:module'
import { expect, it } from 'vitest'
import { loadCompiler } from './compiler.ts'

it('loads the copy of esbuild that tsx uses, so that the package installs only one', () => {
  const requireFromTsx = createRequire(createRequire(import.meta.url).resolve('tsx/package.json'))
  expect(loadCompiler()).toBe(requireFromTsx('esbuild'))
})
