/** The location, version and build hash of this package, whether it runs from source or from `dist/`. */
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { sourceFolders } from '../core/package-folders.ts'

export function packageFolder(): string {
  let folder = dirname(fileURLToPath(import.meta.url))
  while (!existsSync(join(folder, 'package.json'))) folder = dirname(folder)
  return folder
}

export function packageVersion(): string {
  const { version } = JSON.parse(readFileSync(join(packageFolder(), 'package.json'), 'utf8')) as { version: string }
  return version
}

/** Identifies the code on disk by its version and a hash, because builds from a clone differ without a change of version. */
export function packageBuild(): string {
  if (import.meta.url.endsWith('.ts')) return `${packageVersion()} from sources`
  const folder = packageFolder()
  // The bundle is always built from scratch, and its files do not correspond to sources.
  const isBundled = !existsSync(join(folder, 'dist/cli/package.js.map'))
  const hash = createHash('sha256')
  for (const layer of sourceFolders) {
    const built = join(folder, 'dist', layer)
    // Skip stale build output whose source no longer exists.
    const sources = isBundled ? null : new Set(filesIn(join(folder, layer)))
    for (const file of filesIn(built))
      if (file.endsWith('.js') && (sources?.has(file.replace(/js$/, 'ts')) ?? true)) hash.update(readFileSync(join(built, file)))
  }
  return `${packageVersion()} ${hash.digest('hex').slice(0, 12)}`
}

function filesIn(folder: string): string[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' }).sort()
}
