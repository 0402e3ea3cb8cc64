/** The folders of this package that its code refers to by name. */
import { pathToFileURL } from 'node:url'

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
