/** Loads the buggy and the fixed release of a published package. examples/found installs them, and the gate runs without them. */
import { existsSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { resolve } from 'import-meta-resolve'

// biome-ignore lint/suspicious/noExplicitAny: The packages are not installed when the types are checked.
export type Untyped = any

const manifest = new URL('../../examples/found/package.json', import.meta.url)

/** Returns a suffix for a title that says what to install, or an empty string if both releases are installed. */
export function formatInstallNote(name: string): string {
  const isInstalled = [false, true].every((isFixed) => existsSync(new URL(`node_modules/${aliasOf(name, isFixed)}`, manifest)))
  return isInstalled ? '' : ' (skipped: run npm ci --ignore-scripts --prefix examples/found)'
}

export function importRelease(name: string, isFixed: boolean, subpath: string): Promise<Untyped> {
  return importInstalled(aliasOf(name, isFixed) + subpath)
}

/** Imports a dependency of examples/found. */
export function importInstalled(specifier: string): Promise<Untyped> {
  return import(resolve(specifier, manifest.href))
}

/** Returns the options that run `programs/NAME-ROLE.js` of examples/found. That file imports the release that `PACKAGE` names. */
export function locateProgram(name: string, isFixed: boolean, role: string): { entry: string; env: { PACKAGE: string } } {
  return { entry: locateEntry(`${name}-${role}`), env: { PACKAGE: aliasOf(name, isFixed) } }
}

/** Returns the path of `programs/NAME.js` of examples/found. */
export function locateEntry(name: string): string {
  return fileURLToPath(new URL(`programs/${name}.js`, manifest))
}

function aliasOf(name: string, isFixed: boolean): string {
  return `${name}-${isFixed ? 'fixed' : 'buggy'}`
}
