/** The files that a specification is made of. */
import { existsSync, readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { isUserError, UserError } from '../core/errors.ts'
import { decodeText } from '../io/text-file.ts'
import { parseModule } from './syntax/parser.ts'
import type { Module, Unit } from './syntax/tree.ts'

/** The configuration that belongs to a specification where no other is named. */
export function configurationBeside(path: string): string {
  return path.replace(/\.tla$/i, '.cfg')
}

/** The file of a module that a specification names; `null`: there is none. */
export function moduleBeside(path: string, name: string): string | null {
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

/** The specification, its configuration, and every module beside it that it extends or has an instance of, itself or by others. */
export function specificationFiles(path: string, config: string = configurationBeside(path)): readonly string[] {
  const files = new Set([path])
  // Those that are added are read, too.
  for (const file of files) for (const name of modulesNamedIn(file)) files.add(moduleBeside(path, name) ?? path)
  return [...files].toSpliced(1, 0, config)
}

function modulesNamedIn(file: string): readonly string[] {
  const within = (node: unknown): string[] => {
    if (typeof node !== 'object' || node === null) return []
    const part = node as Unit | Module
    const own = 'extends' in part ? part.extends.map(({ name }) => name) : part.kind === 'instance' ? [part.module] : []
    return [...own, ...Object.values(node).flatMap(within)]
  }
  try {
    return within(parseModule(readText(file), basename(file)))
  } catch (error) {
    // What is wrong with it is told where it is used.
    if (isUserError(error)) return []
    throw error
  }
}
