/** The folders of this package that its code refers to by name. */
import { isAbsolute } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'

/** The top-level folders of the package's source, which `dist/` mirrors. */
export const sourceFolders: readonly string[] = [
  'core',
  'io',
  'checker',
  'properties',
  'models',
  'tla',
  'servers',
  'traces',
  'histories',
  'runtime',
  'races',
  'cluster',
  'maelstrom',
  'databases',
  'reports',
  'api',
  'cli',
]

/** Returns whether an absolute path lies in the code of the running copy of the package. Its examples count as a user's code. */
export function isPackageCode(path: string): boolean {
  const { href } = pathToFileURL(path)
  return sourceFolders.some((folder) => href.startsWith(new URL(`../${folder}/`, import.meta.url).href))
}

/** Returns whether a path or URL is that of a user's file, and not of a library, of Node or of this package. */
export function isUserFile(file: string): boolean {
  const path = file.startsWith('file:') ? fileURLToPath(file) : file
  return isAbsolute(path) && !/[\\/]node_modules[\\/]/.test(path) && !isPackageCode(path)
}

/** A part of this package that must be told from the user's code in a stack trace. */
export type FrameOwner = 'checker' | 'bundledModels' | 'scheduler'

/** The folders by which stack frames are attributed. The bundler keeps the code of each one in a folder of the same name. */
export const frameFolders: Readonly<Record<FrameOwner, readonly string[]>> = {
  // Monitors run in `properties`, typed-in predicates in the explorer, and implementation adapters in `traces/fuzz` and `traces/steering`.
  checker: ['checker', 'core', 'properties', 'tla', 'reports/explorer', 'traces/fuzz', 'traces/steering'],
  bundledModels: ['models'],
  scheduler: ['races', 'runtime'],
}

/** Returns the URLs of an owner's folders in the running copy of the package, each with a trailing slash. */
export function locateFrameFolders(owner: FrameOwner): URL[] {
  return frameFolders[owner].map((folder) => new URL(`../${folder}/`, import.meta.url))
}
