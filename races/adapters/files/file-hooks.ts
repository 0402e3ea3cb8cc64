/**
 * Installs hooks that the functions of `node:fs` call with their arguments, also through references that were saved earlier. Node 26 has
 * these hooks for its virtual file system, which is not public, so the inspector has to find them.
 */
import type { Runtime } from 'node:inspector'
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
  if (!process.features.inspector) return undefined
  const inspector = process.getBuiltinModule('node:inspector')
  const session = new inspector.Session()
  // A session in the same thread answers synchronously.
  const post = <Reply>(method: string, parameters: object): Reply | undefined => {
    let reply: Reply | undefined
    session.post(method, parameters, (_, result) => {
      reply = result as Reply | undefined
    })
    return reply
  }
  const readMember = (object: Runtime.RemoteObject | undefined, name: string): Runtime.RemoteObject | undefined => {
    const reply = post<Runtime.GetPropertiesReturnType>('Runtime.getProperties', { objectId: object?.objectId, ownProperties: true })
    return [...(reply?.result ?? []), ...(reply?.internalProperties ?? [])].find((member) => member.name === name)?.value
  }
  session.connect()
  try {
    const start = post<Runtime.EvaluateReturnType>('Runtime.evaluate', {
      expression: "process.getBuiltinModule('node:fs')._toUnixTimestamp",
    })
    const variable = ['[[Scopes]]', '0', 'vfsState'].reduce(readMember, start?.result)
    // The inspector returns only descriptions, so the object is handed over on a module. Test runners have globals of their own.
    post('Runtime.callFunctionOn', {
      objectId: variable?.objectId,
      functionDeclaration: "function () { process.getBuiltinModule('node:inspector').hookRegistry = this }",
    })
    return Reflect.get(inspector, 'hookRegistry')
  } finally {
    Reflect.deleteProperty(inspector, 'hookRegistry')
    session.disconnect()
  }
}
