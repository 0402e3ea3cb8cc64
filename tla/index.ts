/** `counterpoint/tla`: loads unmodified TLA+ specifications as models. */
import { existsSync } from 'node:fs'
import { basename } from 'node:path'
import type { Model } from '../checker/index.ts'
import { UserError } from '../core/errors.ts'
import { createDefaultConfiguration } from './default-configuration.ts'
import { defaultConfigPath, findModule, listModuleDirectories, readText } from './files.ts'
import { modelOf } from './model.ts'
import { findStaleTranslation, hasAlgorithm } from './pluscal.ts'
import type { ModuleFile } from './resolve/modules.ts'
import type { SpecificationSource } from './resolve/program.ts'
import { parseConfiguration, type TlcConfiguration } from './syntax/configuration.ts'
import { extractConfiguration, parseModule } from './syntax/parser.ts'

export interface TlaOptions {
  /**
   * The path of a TLC configuration file, or of a module with a CONFIG block. Defaults to the module's path with the extension `.cfg`, and
   * then to its own block. Without either, `Spec` or else `Init` and `Next` are checked for deadlock only, with a warning.
   */
  readonly config?: string
  /** Rejects everything that TLC rejects. By default, a specification with a clear meaning is checked, with warnings. */
  readonly strict?: boolean
  /** Further directories to search for modules, after that of the specification and before those in `TLA_PATH`. */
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
  if (!existsSync(path)) throw new UserError('bad-file', `${path}: file not found; pass the path of a .tla file`)
  const directories = listModuleDirectories(path, options.modulePath)
  // Modules are read on demand, so the set is complete only once the specification has been compiled.
  const warnings = new Set<string>()
  const readModule = (location: string): ModuleFile => {
    const [text, file] = [readText(location), basename(location)]
    const stale = findStaleTranslation(text)
    if (stale !== null) warnings.add(`${file}:${stale.line}: ${stale.message}.`)
    return { text, file }
  }
  const read = (name: string): ModuleFile | null => {
    const location = findModule(directories, name)
    return location === null ? null : readModule(location)
  }
  const { text, file } = readModule(path)
  const source = { module: parseModule(text, file), read, text, file }
  const configuration = readConfiguration(path, text, options.config)
  if (configuration === null || (configuration.specification ?? configuration.next) !== null) requireTranslation(source, path)
  const settings = { ...options, listFileWarnings: () => [...warnings] }
  if (configuration !== null) return modelOf(source, configuration, settings)
  const assumed = createDefaultConfiguration(source, defaultConfigPath(path))
  warnings.add(assumed.warning)
  return modelOf(source, parseConfiguration(assumed.text, 'the default configuration'), settings)
}

/**
 * Reads the file `config`, or else the default file, or else the module's CONFIG block. Returns null if there is none.
 * @param text the text of the module at `path`
 */
function readConfiguration(path: string, text: string, config: string | undefined): TlcConfiguration | null {
  const file = config ?? (existsSync(defaultConfigPath(path)) ? defaultConfigPath(path) : path)
  if (!existsSync(file)) throw new UserError('bad-file', `${file}: file not found; pass the path of a TLC configuration`)
  if (file !== path && !/\.tla$/i.test(file)) return parseConfiguration(readText(file), basename(file))
  const block = extractConfiguration(file === path ? text : readText(file))
  if (block === null && config !== undefined)
    throw new UserError('bad-file', `${file} has no CONFIG block; add one after the module, or pass the path of a .cfg file`)
  return block === null ? null : parseConfiguration(block, basename(file))
}

/** @throws UserError if the module has a PlusCal algorithm but cannot have any variables */
function requireTranslation({ module, text, read }: SpecificationSource, path: string): void {
  const mayHaveVariables = module.units.some(({ kind }) => kind === 'variables') || module.extends.some(({ name }) => read(name) !== null)
  if (hasAlgorithm(text) && !mayHaveVariables)
    throw new UserError('bad-file', `${path}: its PlusCal algorithm has not been translated; run pcal.trans from the TLA+ tools on it`)
}
