import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { expect, it } from 'vitest'
import { commandsPath, renderCommands } from './commands-page.ts'

it('the reference of the commands matches their definitions; if not, run npm run docs -- commands', async () => {
  expect(readFileSync(resolve(import.meta.dirname, '../..', commandsPath), 'utf8')).toBe(await renderCommands())
})
