/** Locates and reads the files of a TLA+ specification. */
import { existsSync, readFileSync, statSync } from 'node:fs'
import { basename, delimiter, dirname, join } from 'node:path'
import { isUserError, UserError } from '../core/errors.ts'
import { decodeText } from '../io/text-file.ts'
import { parseAlgorithm } from './pluscal/parser.ts'
import { findAlgorithm } from './pluscal/source.ts'
import { parseEmbeddedModule, parseModule } from './syntax/parser.ts'
import { type Module, type Unit, walkTree } from './syntax/tree.ts'

/** Returns the default configuration file of a specification: `Spec.cfg` for `Spec.tla`. */
export function defaultConfigPath(path: string): string {
  return path.replace(/\.tla$/i, '.cfg')
}

/**
 * Returns the directories to search for modules, in order: that of the specification, `modulePath`, and those in `TLA_PATH`.
 * @throws UserError if a directory of `modulePath` does not exist. Like `PATH`, the variable may name missing ones.
 */
export function listModuleDirectories(path: string, modulePath: readonly string[] = []): readonly string[] {
  if (!Array.isArray(modulePath)) throw new UserError('bad-option', 'modulePath must be an array of directories')
  const missing = modulePath.find((directory) => !existsSync(directory) || !statSync(directory).isDirectory())
  if (missing !== undefined)
    throw new UserError('bad-option', `${missing}: directory not found; the module path takes directories that contain .tla files`)
  return [dirname(path), ...modulePath, ...(process.env['TLA_PATH'] ?? '').split(delimiter).filter((directory) => directory !== '')]
}

/** Returns the file of module `name` in the first directory that has one, or null. */
export function findModule(directories: readonly string[], name: string): string | null {
  return directories.map((directory) => join(directory, `${name}.tla`)).find((file) => existsSync(file)) ?? null
}

export function readText(path: string): string {
  try {
    return decodeText(readFileSync(path))
  } catch (error) {
    throw new UserError('bad-file', `${path}: cannot be read as text (${(error as Error).message}); save it as UTF-8`)
  }
}

/** Returns the specification, its configuration file if it has one, and the modules that it transitively extends or instantiates, in that order. */
export function specificationFiles(
  path: string,
  config: string = defaultConfigPath(path),
  modulePath: readonly string[] = [],
): readonly string[] {
  const directories = listModuleDirectories(path, modulePath)
  const files = new Set([path])
  // Iterating over a Set also visits the files added during the loop.
  for (const file of files) for (const name of importedModules(file)) files.add(findModule(directories, name) ?? path)
  return files.has(config) || !existsSync(config) ? [...files] : [...files].toSpliced(1, 0, config)
}

function importedModules(file: string): readonly string[] {
  const within = (tree: object): string[] =>
    [...walkTree(tree)].flatMap((node) => {
      const part = node as Unit | Module
      return 'extends' in part ? part.extends.map(({ name }) => name) : part.kind === 'instance' ? [part.module] : []
    })
  return ignoreUserError(() => {
    const text = readText(file)
    const [, ...others] = text.matchAll(/-{4,}[ \t]*MODULE[ \t]+(\w+)/g)
    const embedded = others.flatMap(([, name = '']) => ignoreUserError(() => within(parseEmbeddedModule(text, basename(file), name) ?? {})))
    const source = findAlgorithm(text, basename(file))
    const inAlgorithm = source === null ? [] : ignoreUserError(() => within(parseAlgorithm(source)))
    return [...within(parseModule(text, basename(file))), ...embedded, ...inAlgorithm]
  })
}

/** Returns the names that `list` finds, or none if the module is malformed. Its error is reported later, if the module is loaded. */
function ignoreUserError(list: () => readonly string[]): readonly string[] {
  try {
    return list()
  } catch (error) {
    if (isUserError(error)) return []
    throw error
  }
}
