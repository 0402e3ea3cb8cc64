/**
 * Builds the published form of the package in dist/, unless it is there and newer than its sources.
 *
 * Usage: tsx build/update-package.ts
 */
import { execFileSync } from 'node:child_process'
import { existsSync, readdirSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { sourceFolders } from '../core/package-folders.ts'

const root = resolve(import.meta.dirname, '..')

function isUpToDate(): boolean {
  // Only the bundler writes the notices, and only the compiler writes source maps, over or instead of the bundles.
  const notices = statSync(join(root, 'dist/THIRD-PARTY-NOTICES.txt'), { throwIfNoEntry: false })
  if (notices === undefined || existsSync(join(root, 'dist/cli/main.js.map'))) return false
  // `npm ci` builds only the ES modules.
  if (!existsSync(join(root, 'dist/cjs'))) return false
  const files = [...sourceFolders, 'build'].flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((file) => join(folder, file)),
  )
  // `npm test` writes the generated files again, from sources that are in this list.
  const sources = files.filter((file) => /\.(tsx?|css)$/.test(file) && !/\.(test|embedded)\.ts$|\/testing\//.test(file))
  return [...sources, 'package.json', 'package-lock.json'].every((file) => statSync(join(root, file)).mtimeMs <= notices.mtimeMs)
}

if (!isUpToDate()) execFileSync('npm', ['run', '--silent', 'build:package'], { cwd: root, stdio: 'inherit' })
