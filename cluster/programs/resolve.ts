/** Finds the file that a program imports or requires: as Node does, and in the project's own files also as TypeScript does. */
import { readFileSync, realpathSync, statSync } from 'node:fs'
import { dirname, isAbsolute, join, resolve } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { moduleResolve } from 'import-meta-resolve'
import { listAncestors } from '../../io/ancestors.ts'
import { findPackageName } from '../../runtime/caller-files.ts'
import { realProcess } from '../sandbox/process.ts'

/** Jest gives tests a copy of `node:module`, which leads to its own loader. */
export const realModule: typeof import('node:module') = realProcess.getBuiltinModule('node:module')

/** The condition of a package's `exports` to match. */
export type RequestKind = 'import' | 'require'

/** Returns the paths that `paths` and `baseUrl` of a tsconfig.json give for a specifier. */
export type AliasMatcher = (specifier: string) => string[]

const importConditions = new Set(['node', 'import', 'module-sync'])
const extensions = ['.ts', '.tsx', '.js', '.jsx', '.json']

/** Returns a real path, or the name of a built-in module. Throws Node's error if there is none. */
export function resolveModule(specifier: string, importer: string, kind: RequestKind, matchAliases: AliasMatcher): string {
  if (realModule.isBuiltin(specifier)) return specifier
  if (findPackageName(importer) !== undefined) return resolveAsNode(specifier, importer, kind)
  const isPath = /^\.\.?(\/|$)/.test(specifier) || isAbsolute(specifier)
  const isFolder = /(^|\/)\.{0,2}$/.test(specifier)
  const paths = isPath ? [resolve(dirname(importer), specifier, isFolder ? 'index' : '')] : matchAliases(specifier)
  // A compiled file may lie next to its source, and be out of date.
  const source = isTypeScript(importer) ? findSource(paths) : undefined
  if (source !== undefined) return source
  try {
    return resolveAsNode(specifier, importer, kind)
  } catch (error) {
    const { code, url } = error as { code?: string; url?: string }
    if (code === 'ERR_PACKAGE_PATH_NOT_EXPORTED' && kind === 'require') return resolveAsNode(specifier, importer, 'import')
    const found = findSource(url === undefined ? paths : [...paths, fileURLToPath(url)])
    if (found === undefined) throw error
    return found
  }
}

function resolveAsNode(specifier: string, importer: string, kind: RequestKind): string {
  if (kind === 'require') return realModule.createRequire(importer).resolve(specifier)
  const url = moduleResolve(specifier, pathToFileURL(importer), importConditions)
  return url.protocol === 'node:' ? url.href : fileURLToPath(url)
}

/** Returns the first file that one of the paths stands for, where `a.js`, `a` and `a/` may all mean TypeScript. */
export function findSource(paths: readonly string[]): string | undefined {
  const candidates = paths.flatMap((path) => [
    path.replace(/\.([cm]?)js(x?)$/, '.$1ts$2'),
    path,
    ...extensions.map((extension) => path + extension),
    ...extensions.map((extension) => join(path, `index${extension}`)),
  ])
  const file = candidates.find(isFile)
  return file && realpathSync(file)
}

export function isFile(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isFile() === true
}

export function isTypeScript(file: string): boolean {
  return /\.[cm]?tsx?$/.test(file)
}

/**
 * Returns whether a file's extension or package.json declares it to be an ES module.
 * @param isInModuleFolder the result of `isModuleFolder` for its folder
 */
export function isDeclaredModule(file: string, isInModuleFolder: boolean): boolean {
  return /\.[cm][jt]s$/.test(file) ? /\.m[jt]s$/.test(file) : isInModuleFolder
}

/** Returns whether the nearest package.json declares the files of a folder to be ES modules. */
export function isModuleFolder(folder: string): boolean {
  const manifest = listAncestors(folder)
    .map((ancestor) => join(ancestor, 'package.json'))
    .find(isFile)
  return manifest !== undefined && JSON.parse(readText(manifest)).type === 'module'
}

export function readText(file: string): string {
  return new TextDecoder().decode(readFileSync(file))
}
