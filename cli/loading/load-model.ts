/** Resolves a model argument to a bundled model, a TLA+ specification, or the default export of a TypeScript or JavaScript file. */

import { existsSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import type { Model } from '../../checker/index.ts'
import { isModel } from '../../checker/index.ts'
import { UserError } from '../../core/errors.ts'
import { launcher } from '../../core/launcher.ts'
import { shellQuote } from '../../core/text/shell-quote.ts'
import { modelNamed, modelNames } from '../../models/by-name.ts'
import { watchInterrupts } from '../interrupt-thread.ts'
import { campaignKind, type LoadedCampaign } from './campaign-file.ts'
import { type ExportKind, type LoadOptions, loadDefaultExport, looksLikeFile } from './default-export.ts'
import { addImport, importedFiles, sourceFilesOf } from './import-graph.ts'
import { suggestForName } from './resolve-name.ts'
import {
  addLoadOptions,
  formatSpecificationName,
  parseBareOptions,
  parseSpecificationName,
  type SpecificationName,
  splitModelName,
} from './specification-name.ts'

export interface LoadedModel {
  readonly model: Model
  /** The absolute path of the user's file, with the suffix of a `SpecificationName`; `null` for a bundled model. */
  readonly file: string | null
  /** The absolute paths of all the model's files, main file first. Empty for a bundled model. */
  readonly parts: readonly string[]
}

const scriptKind: ExportKind<Model | LoadedCampaign['options']> = {
  is: (value) => isModel(value) || campaignKind.is(value),
  noun: 'model',
  factory: 'defineModel',
}

/** Called after each attempt to load a model, with the error if it failed. */
export const loadListeners: ((error?: unknown) => void)[] = []

/**
 * Loads a model by name or path.
 * @throws UserError with a one-line message that includes the source location, if there is one
 * @example
 * const { model } = await loadModel('Lease.tla#small.cfg', process.cwd())
 */
export async function loadModel(name: string, cwd: string, options: LoadOptions = {}): Promise<LoadedModel> {
  let failure: unknown
  try {
    return await loadByKind(name, cwd, options)
  } catch (error) {
    failure = error
    throw error
  } finally {
    for (const listener of loadListeners) listener(failure)
  }
}

async function loadByKind(name: string, cwd: string, options: LoadOptions): Promise<LoadedModel> {
  const specification = parseSpecificationName(name)
  if (specification !== null) return loadSpecification(specification, cwd)
  if (isSpecificationStem(name, cwd))
    throw new UserError('bad-file', `${name}: file not found; give the specification with its extension: ${shellQuote(`${name}.tla`)}`)
  if (!looksLikeFile(name)) return loadBundledModel(name)
  const loaded = await loadScript(name, cwd, options)
  if ('model' in loaded) return loaded
  throw new UserError('bad-file', `${name}: exports the options of checkCluster, not a model; run: ${launcher()} check ${shellQuote(name)}`)
}

/** Returns whether a name is that of a TLA+ specification without its extension. Only a bundled model's own name takes precedence. */
export function isSpecificationStem(name: string, cwd: string): boolean {
  const file = resolve(cwd, name)
  return !modelNames.includes(name) && !/\.[cm]?[jt]s$/.test(name) && existsSync(`${file}.tla`) && !existsSync(file)
}

/** Loads a TypeScript or JavaScript file that exports a model or a campaign. */
export async function loadScript(name: string, cwd: string, options: LoadOptions): Promise<LoadedModel | LoadedCampaign> {
  const { loadWithWrappers } = await import('../../checker/internal.ts')
  const exported = await loadWithWrappers(() => loadDefaultExport(name, cwd, scriptKind, options))
  const file = resolve(cwd, name)
  const parts = sourceFilesOf(file)
  return isModel(exported) ? { model: exported, file, parts } : { options: exported, parts }
}

/**
 * Returns the model to load for a trace or log. Omits the recorded module directories that no longer exist, so that others can replace them.
 * @param recorded the model that the file names, relative to `cwd`
 * @param override the value of `--model`: another model, or only options for the recorded one
 * @throws UserError if TLA+ options were given for another kind of model
 */
export function chooseRecordedModel(recorded: string, override: string | undefined, cwd: string): string {
  const added = parseBareOptions(override)
  if (override !== undefined && added === null) return override
  const specification = parseSpecificationName(recorded)
  if (specification === null) {
    if (override === undefined) return recorded
    throw new UserError('bad-option', `${splitModelName(override).options[0]} applies only to TLA+ specifications (.tla files); remove it`)
  }
  const modulePath = specification.modulePath.filter((directory) => existsSync(resolve(cwd, dirname(specification.path), directory)))
  const existing = { ...specification, modulePath }
  return formatSpecificationName(added === null ? existing : addLoadOptions(existing, added))
}

async function loadSpecification(specification: SpecificationName, cwd: string): Promise<LoadedModel> {
  watchInterrupts()
  const [{ loadTla }, { specificationFiles }] = await Promise.all([import('../../tla/index.ts'), import('../../tla/files.ts')])
  const { config, strict, trustSymmetry, retranslate, modulePath } = specification
  const absolute = resolve(cwd, specification.path)
  const path = relative(process.cwd(), absolute)
  const locate = (file: string): string => join(dirname(path), file)
  const options = {
    ...(config !== undefined && { config: locate(config) }),
    strict,
    trustSymmetry,
    retranslate,
    modulePath: modulePath.map(locate),
  }
  const model = loadTla(path, options)
  const parts = specificationFiles(path, options.config, options.modulePath).map((part) => resolve(part))
  for (const part of parts) addImport(path, part)
  // Include the directories of TLA_PATH that supplied modules, so that a saved trace opens without that variable.
  const used = parts.flatMap((part) =>
    part.endsWith('.tla') && part !== resolve(options.config ?? path) ? [relative(dirname(absolute), dirname(part))] : [],
  )
  const directories = [...new Set([...modulePath, ...used.filter((directory) => directory !== '')])]
  return { model, parts, file: formatSpecificationName({ ...specification, path: absolute, modulePath: directories }) }
}

/** Returns the data files that a model has read so far. */
export async function listInputFiles({ model, file }: LoadedModel): Promise<readonly string[]> {
  if (file === null) return []
  if (model.spec.tlc !== undefined) return [...(await import('../../tla/library/data-files.ts')).dataFilesRead]
  const modules = importedFiles()
  return sourceFilesOf(file).filter((one) => !modules.has(one))
}

export async function loadBundledModel(name: string): Promise<LoadedModel> {
  const model = await modelNamed(name)
  if (model !== null) return { model, file: null, parts: [] }
  throw new UserError('bad-option', `unknown model "${name}"; ${await suggestForName(name)} (for a file, give its path: ./${name}.ts)`)
}
