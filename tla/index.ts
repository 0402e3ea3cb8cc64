/**
 * Loads unmodified TLA+ and PlusCal specifications as models. They can then be checked, drawn and fuzzed like models written in TypeScript.
 *
 * @example
 * import { check } from 'counterpoint'
 * import { loadTla } from 'counterpoint/tla'
 *
 * console.log(check(loadTla('Lease.tla')).verdict)
 * @module
 */

import { existsSync } from 'node:fs'
import { basename } from 'node:path'
import type { Model } from '../checker/index.ts'
import { mergeCaveats } from '../core/caveats.ts'
import { UserError } from '../core/errors.ts'
import { getOrMake } from '../core/get-or-make.ts'
import { createDefaultConfiguration } from './default-configuration.ts'
import { defaultConfigPath, findModule, listModuleDirectories, readText } from './files.ts'
import { modelOf } from './model.ts'
import { AlgorithmLoader } from './pluscal/module.ts'
import { findAlgorithm, placeAt } from './pluscal/source.ts'
import type { ModuleFile } from './resolve/modules.ts'
import { refuseOverflow } from './semantics/code.ts'
import { parseConfiguration, type TlcConfiguration } from './syntax/configuration.ts'
import { extractConfiguration, parseModule } from './syntax/parser.ts'
import type { Module } from './syntax/tree.ts'

/** The options of `loadTla`. */
export interface TlaOptions {
  /**
   * The path of a TLC configuration file, or of a module with a CONFIG block. Defaults to the module's path with the extension `.cfg`, and
   * then to its own block. Without either, `Spec` or else `Init` and `Next` are checked for deadlock only, which is a gap.
   */
  readonly config?: string
  /** Rejects everything that TLC rejects. By default, a specification with a clear meaning is checked, with warnings. */
  readonly strict?: boolean
  /** The extra directories to search for modules, after that of the specification and before those in `TLA_PATH`. */
  readonly modulePath?: readonly string[]
  /** Applies SYMMETRY without verifying it, as TLC does. */
  readonly trustSymmetry?: boolean
  /** Checks PlusCal algorithms instead of the translations in their files. An algorithm without one is always translated in memory. */
  readonly retranslate?: boolean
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
  const translated = new Map<string, Module>()
  const readModule = (location: string): ModuleFile => {
    const [text, file] = [readText(location), basename(location)]
    const algorithm = findAlgorithm(text, file)
    if (algorithm === null) return { text, file }
    // A module is parsed again for each assignment of constants.
    const translate = (module: Module): Module =>
      getOrMake(translated, `${location} ${module.name}`, () =>
        refuseOverflow(placeAt(algorithm, algorithm.algorithm.from), () => algorithms.includeTranslation(algorithm, location, module)),
      )
    return { text, file, translate, printTranslated: () => algorithms.translatedTexts.get(location)?.() ?? text }
  }
  const read = (name: string): ModuleFile | null => {
    const location = findModule(directories, name)
    return location === null ? null : readModule(location)
  }
  const algorithms: AlgorithmLoader = new AlgorithmLoader(read, options.retranslate === true)
  const root = readModule(path)
  const parsed = parseModule(root.text, root.file)
  const source = { ...root, module: root.translate?.(parsed) ?? parsed, read }
  const given = readConfiguration(path, root.text, options.config)
  const assumed = given === null ? createDefaultConfiguration(source, defaultConfigPath(path)) : null
  const configuration = given ?? parseConfiguration(assumed?.text ?? '', 'the default configuration')
  return modelOf(source, options.strict ? configuration : algorithms.assignDefaultInitValue(source.module, configuration), {
    ...options,
    listFileCaveats: () => mergeCaveats([algorithms.listCaveats(configuration), assumed?.caveats ?? {}]),
    actionPlaces: algorithms.actionPlaces,
  })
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
