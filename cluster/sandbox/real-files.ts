/** Intercepts changes to real files at Node's binding, which even a function that was saved before a check cannot bypass. */
import fs from 'node:fs'
import { findPackageName, listCallerFiles } from '../../runtime/caller-files.ts'
import { probeHost } from '../../runtime/host.ts'
import type { AnyFunction, Patches } from '../../runtime/patches.ts'
import type { Incarnation } from '../engine/simulator.ts'
import { currentNode, runAsNode } from './context.ts'

const { O_WRONLY, O_RDWR, O_CREAT, O_TRUNC } = fs.constants
const writeFlags = O_WRONLY | O_RDWR | O_CREAT | O_TRUNC
/** The number of frames between a change and the transformer that has asked for it is lower than this. */
const maxFrames = 20

/** The functions that can change files, each with the test of whether a given call may do so. The first match applies. */
const hazards: readonly (readonly [name: RegExp, isHazard: (args: readonly unknown[]) => boolean])[] = [
  [/^(write|append|f?truncate|fch(mod|own)|futimes)/, ([target]) => isFile(target)],
  [/^(WriteFile|rename|rm|mk|(un|sym)?link|copyFile|cp|l?ch(mod|own)|l?utimes)/i, () => true],
  [/^open(?!dir|AsBlob)/, ([path, flags]) => (/[wa+]/.test(String(flags)) || (Number(flags) & writeFlags) !== 0) && isFile(path)],
  // The asynchronous `cp` and `rm` start with these.
  [/^l?stat$/, ([, , request]) => request !== undefined],
]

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

/** Returns the binding, or on a runtime without one, the synchronous functions of `node:fs`. Such a runtime refuses all the others. */
function listFunctions(): [owner: Record<string, AnyFunction>, names: string[]] {
  if (!probeHost().hasAsyncHooks) return [fs as never, Object.keys(fs).filter((name) => name.endsWith('Sync'))]
  const binding = (process as { binding?(name: string): Record<string, AnyFunction> }).binding?.('fs') ?? {}
  return [binding, Object.keys(binding)]
}

/** Calls `onChange` before a node changes a real file, with its path or its descriptor. That function throws to prevent the change. */
export function guardRealFiles(patches: Patches, onChange: (node: Incarnation, file: string, isAsynchronous: boolean) => never): void {
  const [owner, names] = listFunctions()
  for (const name of names) {
    const isHazard = hazards.find(([pattern]) => pattern.test(name))?.[1]
    if (isHazard === undefined) continue
    // A class, such as `WriteFileJob`, starts its work in `run`.
    const isJob = /^[A-Z]/.test(name)
    const traps: ProxyHandler<AnyFunction> = {
      apply: (original, receiver, args) => {
        const node = currentNode()
        if (node !== undefined && isHazard(args) && !isCachingModule()) {
          const file = args[/^(copyFile|cp|(sym)?link)/.test(name) && (typeof args[1] === 'string' || Buffer.isBuffer(args[1])) ? 1 : 0]
          onChange(node, typeof file === 'number' ? `with descriptor ${file}` : String(file), isJob || args.some(isRequest))
        }
        return Reflect.apply(original, receiver, args)
      },
    }
    const [target, key] = isJob ? [owner[name]?.prototype, 'run'] : [owner, name]
    if (typeof target?.[key] === 'function') patches.replace(target, key, (original) => new Proxy(original, traps))
  }
}
