/** Locates and reads the files of a TLA+ specification. */
import { existsSync, readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { isUserError, UserError } from '../core/errors.ts'
import { decodeText } from '../io/text-file.ts'
import { parseModule } from './syntax/parser.ts'
import type { Module, Unit } from './syntax/tree.ts'

/** Returns the default configuration file of a specification: `Spec.cfg` for `Spec.tla`. */
export function defaultConfigPath(path: string): string {
  return path.replace(/\.tla$/i, '.cfg')
}

/** Returns the file of module `name` in the directory of `path`, or null if it does not exist. */
export function findSiblingModule(path: string, name: string): string | null {
  const file = join(dirname(path), `${name}.tla`)
  return existsSync(file) ? file : null
}

export function readText(path: string): string {
  try {
    return decodeText(readFileSync(path))
  } catch (error) {
    throw new UserError('bad-file', `${path}: cannot be read as text (${(error as Error).message}); save it as UTF-8`)
  }
}

/** Returns the specification, its configuration and the sibling modules that it transitively extends or instantiates, in that order. */
export function specificationFiles(path: string, config: string = defaultConfigPath(path)): readonly string[] {
  const files = new Set([path])
  // Iterating over a Set also visits the files added during the loop.
  for (const file of files) for (const name of importedModules(file)) files.add(findSiblingModule(path, name) ?? path)
  return [...files].toSpliced(1, 0, config)
}

function importedModules(file: string): readonly string[] {
  const within = (node: unknown): string[] => {
    if (typeof node !== 'object' || node === null) return []
    const part = node as Unit | Module
    const own = 'extends' in part ? part.extends.map(({ name }) => name) : part.kind === 'instance' ? [part.module] : []
    return [...own, ...Object.values(node).flatMap(within)]
  }
  try {
    return within(parseModule(readText(file), basename(file)))
  } catch (error) {
    // The error is reported later, when the module is loaded.
    if (isUserError(error)) return []
    throw error
  }
}
