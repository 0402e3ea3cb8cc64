/**
 * Installs hooks that the functions of `node:fs` call with their arguments, also through references that were saved earlier. Node 26 has
 * these hooks for its virtual file system, which is not public, so the inspector has to find them.
 */
import { readVariables } from '../../../core/closures.ts'
import type { Patches } from '../../../runtime/patches.ts'

/**
 * Maps the names of file system functions to their hooks. A hook returns a promise for the result, or `undefined` to let Node make the
 * call.
 */
type FileHooks = Readonly<Record<string, (...args: never[]) => Promise<unknown> | undefined>>

interface HookRegistry {
  handlers: FileHooks | null
}

let registry: HookRegistry | undefined

/**
 * Registers hooks for the functions of `node:fs`. Does nothing if Node's registry cannot be found, or if a virtual file system is using
 * it.
 */
export function installFileHooks(patches: Patches, hooks: FileHooks): void {
  registry ??= findRegistry()
  if (registry?.handlers !== null) return
  // Node expects a hook for every function.
  const decline = (): undefined => undefined
  patches.replace(registry, 'handlers', () => new Proxy(hooks, { get: (_, name: string) => hooks[name] ?? decline }))
}

/** Reads the variable `vfsState` from the closure of a function of `node:fs` that libraries do not replace. */
function findRegistry(): HookRegistry | undefined {
  const start = Reflect.get(process.getBuiltinModule('node:fs'), '_toUnixTimestamp')
  return readVariables(start).vfsState as HookRegistry | undefined
}
