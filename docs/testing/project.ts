import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { onTestFinished } from 'vitest'
import { root } from '../../cli/testing/process.ts'

/** Creates an empty project with links to the build and to `dependencies`, and returns its folder. It is removed after the test. */
export function createProject(dependencies: readonly string[] = []): string {
  const folder = mkdtempSync(join(tmpdir(), 'counterpoint-manual-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFileSync(join(folder, 'package.json'), '{ "type": "commonjs" }\n')
  for (const name of ['counterpoint', ...dependencies]) {
    const link = join(folder, 'node_modules', name)
    mkdirSync(dirname(link), { recursive: true })
    symlinkSync(name === 'counterpoint' ? root : join(root, 'node_modules', name), link)
  }
  return folder
}
