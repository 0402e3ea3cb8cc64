/** Intercepts changes to real files at Node's binding, which even a function that was saved before a check cannot bypass. */
import fs, * as imported from 'node:fs'
import { findPackageName, listCallerFiles } from '../../runtime/caller-files.ts'
import { probeHost } from '../../runtime/host.ts'
import type { AnyFunction, Patches } from '../../runtime/patches.ts'
import { watchCalls } from '../../runtime/watch-calls.ts'
import type { Incarnation } from '../engine/simulator.ts'
import { currentNode, runAsNode } from './context.ts'

const { O_WRONLY, O_RDWR, O_CREAT, O_TRUNC } = fs.constants
const writeFlags = O_WRONLY | O_RDWR | O_CREAT | O_TRUNC
/** The number of frames between a change and the transformer that has asked for it is lower than this. */
const maxFrames = 20

/** The functions that can change files, each with the test of whether a given call may do so. The first match applies. */
const hazards: readonly (readonly [name: RegExp, isHazard: (args: readonly unknown[]) => boolean])[] = [
  [/^(write|append|f?truncate|fch(mod|own)|futimes)/, ([target]) => isFile(target)],
  [/^(WriteFile|rename|remove|rm|mk|(un|sym)?link|copyFile|cp|l?ch(mod|own)|l?utimes)/i, () => true],
  [/^open(?!dir|AsBlob)/, ([path, flags]) => isWriteMode(flags) && isFile(path)],
  // The asynchronous `cp` and `rm` start with these.
  [/^l?stat$/, ([, , request]) => request !== undefined],
]

/** Tests the flags of `node:fs`, or the options of `Deno.openSync`. */
function isWriteMode(flags: unknown): boolean {
  const { write, append } = Object(flags)
  return Boolean(write || append) || /[wa+]/.test(String(flags)) || (Number(flags) & writeFlags) !== 0
}

/** Returns whether a path or a descriptor stands for a file, as opposed to the terminal, a pipe or the null device. */
function isFile(target: unknown): boolean {
  if (typeof target !== 'number') return !/^\/dev\/(null|stdout|stderr|tty)$/.test(String(target))
  return target > 2 && runAsNode(undefined, () => fs.fstatSync(target).isFile())
}

/** Returns whether an argument of the binding asks for a promise or a callback. */
function isRequest(argument: unknown): boolean {
  return typeof argument === 'symbol' || 'oncomplete' in Object(argument)
}

/** Returns whether Jest is caching a module that a node requires. Its transformer returns before the module's own code runs. */
function isCachingModule(): boolean {
  return listCallerFiles(isCachingModule, maxFrames).some((file) => findPackageName(file) === '@jest/transform')
}

type Functions = Record<string, AnyFunction>

/** Lists the binding's functions that can change files, or on a runtime without one, the synchronous ones. Such a runtime refuses all others. */
function listFunctions(): (readonly [owner: Functions, name: string])[] {
  const { hasAsyncHooks } = probeHost()
  const owners = hasAsyncHooks ? [(process as { binding?(name: string): object }).binding?.('fs')] : [fs, Reflect.get(globalThis, 'Deno')]
  return owners.flatMap((owner: Functions = {}) =>
    Object.keys(owner)
      .filter((name) => (hasAsyncHooks || name.endsWith('Sync')) && hazards.some(([pattern]) => pattern.test(name)))
      .map((name) => [owner, name] as const),
  )
}

/** Calls `onChange` before a node changes a real file, with its path or its descriptor. That function throws to prevent the change. */
export function guardRealFiles(patches: Patches, onChange: (node: Incarnation, file: string, isAsynchronous: boolean) => never): void {
  const inspect = (name: string, args: readonly unknown[]): void => {
    const node = currentNode()
    if (node === undefined || !hazards.find(([pattern]) => pattern.test(name))?.[1](args) || isCachingModule()) return
    const file = args[/^(copyFile|cp|(sym)?link)/.test(name) && (typeof args[1] === 'string' || Buffer.isBuffer(args[1])) ? 1 : 0]
    onChange(node, typeof file === 'number' ? `with descriptor ${file}` : String(file), isJob(name) || args.some(isRequest))
  }
  const functions = listFunctions()
  for (const [owner, name] of functions) {
    const traps: ProxyHandler<AnyFunction> = {
      apply: (original, receiver, args) => {
        inspect(name, args)
        return Reflect.apply(original, receiver, args)
      },
    }
    const [target, key] = isJob(name) ? [owner[name]?.prototype, 'run'] : [owner, name]
    if (typeof target?.[key] === 'function') patches.replace(target, key, (original) => new Proxy(original, traps))
  }
  if (probeHost().updatesImports) return
  // On Deno, no patch reaches a function that was imported by name.
  const names = Object.keys(imported).filter((name) => functions.some(([, other]) => other === name) && Reflect.get(imported, name))
  const originals = names.map((name) => Reflect.get(imported, name))
  patches.onRestore(watchCalls(originals, (index, args = []) => inspect(names[index] as string, Array.from(args))))
}

/** Returns whether a name is that of a class, such as `WriteFileJob`, which starts its work in `run`. */
function isJob(name: string): boolean {
  return /^[A-Z]/.test(name)
}
