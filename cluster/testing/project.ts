import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { onTestFinished } from 'vitest'

/** Writes a project for the current test, in which this repository's packages can be imported. Returns a function that resolves its paths. */
export function createProject(files: Readonly<Record<string, string>>): (path: string) => string {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'counterpoint-programs-')))
  onTestFinished(() => rmSync(root, { recursive: true }))
  symlinkSync(join(import.meta.dirname, '../../node_modules'), join(root, 'node_modules'))
  const locate = (path: string): string => join(root, 'project', path)
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(locate(path)), { recursive: true })
    writeFileSync(locate(path), text)
  }
  return locate
}
