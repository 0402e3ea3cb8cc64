/** `counterpoint/tla`: loads unmodified TLA+ specifications as models. */
import { existsSync } from 'node:fs'
import { basename } from 'node:path'
import type { Model } from '../checker/index.ts'
import { UserError } from '../core/errors.ts'
import { defaultConfigPath, findSiblingModule, readText } from './files.ts'
import { modelOf } from './model.ts'
import { parseConfiguration } from './syntax/configuration.ts'
import { extractConfiguration, parseModule } from './syntax/parser.ts'

export interface TlaOptions {
  /** The path of a TLC configuration file. Defaults to the module's path with the extension `.cfg`. */
  readonly config?: string
  /** Rejects everything that TLC rejects. By default, a specification with a clear meaning is checked, with warnings. */
  readonly strict?: boolean
  /** Further directories to search for modules, after that of the specification. */
  readonly modulePath?: readonly string[]
  /** Applies SYMMETRY without verifying it, as TLC does. */
  readonly trustSymmetry?: boolean
}

/**
 * Loads a TLA+ specification and its TLC configuration as a model.
 *
 * @throws UserError if a file is missing, malformed or uses an unsupported feature
 * @example
 * expect(loadTla('specs/TwoPhase.tla')).toHold()
 */
export function loadTla(path: string, options: TlaOptions = {}): Model {
  const config = options.config ?? defaultConfigPath(path)
  if (!existsSync(path)) throw new UserError('bad-file', `${path}: file not found; pass the path of a .tla file`)
  const text = readText(path)
  const embedded = config === path || (options.config === undefined && !existsSync(config)) ? extractConfiguration(text) : null
  if (embedded === null && !existsSync(config))
    throw new UserError('bad-file', `${config}: file not found; a specification needs a configuration that defines what to check`)
  const read = (name: string): { text: string; file: string } | null => {
    const file = findSiblingModule(path, name)
    return file === null ? null : { text: readText(file), file: basename(file) }
  }
  const module = parseModule(text, basename(path))
  const configuration =
    embedded === null ? parseConfiguration(readText(config), basename(config)) : parseConfiguration(embedded, basename(path))
  const mayHaveVariables = module.units.some(({ kind }) => kind === 'variables') || module.extends.some(({ name }) => read(name) !== null)
  if (/--(fair\s+)?algorithm\b/.test(text) && !mayHaveVariables && (configuration.specification ?? configuration.next) !== null)
    throw new UserError('bad-file', `${path}: its PlusCal algorithm has not been translated; run pcal.trans from the TLA+ tools on it`)
  return modelOf({ module, read, text, file: basename(path) }, configuration, options)
}
