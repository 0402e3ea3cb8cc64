/** Errors for members that the state or a slot does not have. Types report these too, but a check does not run the type checker. */

import { suggest } from '../../../core/names.ts'
import { locateFrameFolders } from '../../../core/package-folders.ts'
import { fail } from './call.ts'

/** Members that promises, JSON, test libraries and debuggers probe on any object. */
export const probedByTools: readonly string[] = ['then', 'toJSON', 'inspect', 'nodeType', 'asymmetricMatch', '$$typeof']

type Accessor = (...args: never[]) => unknown

/**
 * Handles the read of an unknown member. In a model's own code it is a typo, and fails. Libraries probe members to detect types, such as `length`
 * or `__wrapped__`, and get `undefined` as they would from plain data.
 * @param accessor the trap or getter that is running; its caller is the code that reads the member
 */
export function readUnknown(name: string, accessor: Accessor, describe: () => string): undefined {
  if (probedByTools.includes(name) || isLibraryFile(callerFile(accessor))) return undefined
  return fail('bad-model', describe())
}

export function unknownMemberText(name: string, members: readonly string[]): string {
  return `unknown slot member "${name}"${suggest(name, members)}`
}

const bundledModelFolders = locateFrameFolders('bundledModels').map((url) => url.pathname)

function isBundledModelFile(file: string): boolean {
  return bundledModelFolders.some((folder) => file.includes(folder))
}

function isLibraryFile(file: string): boolean {
  // The bundled models are in node_modules too when this package is installed.
  return file.startsWith('node:') || (/[\\/]node_modules[\\/]/.test(file) && !isBundledModelFile(file))
}

/** Returns the file of the code that called a running function: `node:...` for Node's own code and built-ins, and '' for `eval`. */
export function callerFile(callee: Accessor): string {
  const { prepareStackTrace, stackTraceLimit } = Error
  const holder: { stack?: readonly NodeJS.CallSite[] } = {}
  try {
    Error.stackTraceLimit = 1
    Error.prepareStackTrace = (_, sites) => sites
    Error.captureStackTrace(holder, callee)
    const [site] = holder.stack ?? []
    return site === undefined || site.isEval() ? '' : (site.getFileName() ?? 'node:')
  } finally {
    Error.prepareStackTrace = prepareStackTrace
    Error.stackTraceLimit = stackTraceLimit
  }
}

/** Returns a prototype that rejects unknown members of class instances, without slowing down their own or inherited members. */
export function strictPrototype(members: readonly string[]): object {
  const get = (target: object, name: string | symbol, receiver: unknown): unknown =>
    typeof name === 'symbol' || name in target
      ? Reflect.get(target, name, receiver)
      : readUnknown(name, get, () => unknownMemberText(name, members))
  return new Proxy(Object.prototype, { get, set: (_, name) => fail('bad-model', unknownMemberText(String(name), members)) })
}

/** Returns a stand-in for the prototype of a state object that is not a proxy. It rejects reads of unknown fields. */
export function createStrictStatePrototype(prototype: object, isOptional: (name: string) => boolean): object {
  const get = (target: object, name: string | symbol, receiver: unknown): unknown =>
    typeof name === 'symbol' || name in target || isOptional(name)
      ? Reflect.get(target, name, receiver)
      : readUnknown(name, get, () => `unknown field "${name}"`)
  // Libraries recognize a plain object by a prototype that has none itself, while `instanceof` must find a class in the chain.
  return new Proxy(prototype === Object.prototype ? prototype : Object.create(prototype), { get })
}
