/** The temporary folder of the subjects that use files. */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import once from 'lodash/once.js'

const createFolder = once(() => {
  const folder = mkdtempSync(join(tmpdir(), 'corpus-'))
  process.on('exit', () => rmSync(folder, { recursive: true }))
  return folder
})

/** Empties the folder and returns its path, which is the same in every run. */
export function resetFolder(): string {
  const folder = createFolder()
  for (const name of readdirSync(folder)) rmSync(join(folder, name), { recursive: true })
  return folder
}
