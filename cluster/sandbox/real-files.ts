/** Intercepts changes to real files at Node's binding, which even a function that was saved before a check cannot bypass. */
import { constants } from 'node:fs'
import type { AnyFunction, Patches } from '../../runtime/patches.ts'
import type { Incarnation } from '../engine/simulator.ts'
import { currentNode } from './context.ts'

const writeFlags = constants.O_WRONLY | constants.O_RDWR | constants.O_CREAT | constants.O_TRUNC

/** The members of the binding that can change files, each with the test of whether a given call may do so. */
const hazards: readonly (readonly [name: RegExp, isHazard: (args: readonly unknown[]) => boolean])[] = [
  [/^(writeFile|rename|rm|mk|(un|sym)?link|copyFile|cp|l?ch(mod|own)|l?utimes)/i, () => true],
  [/^open/, ([, flags]) => (Number(flags) & writeFlags) !== 0],
  // The asynchronous `cp` and `rm` start with these.
  [/^l?stat$/, ([, , request]) => request !== undefined],
]

/** Returns whether an argument of the binding asks for a promise or a callback. */
function isRequest(argument: unknown): boolean {
  return typeof argument === 'symbol' || 'oncomplete' in Object(argument)
}

/** Calls `onChange` before a node changes a real file. That function throws to prevent the change. */
export function guardRealFiles(patches: Patches, onChange: (node: Incarnation, path: unknown, isAsynchronous: boolean) => void): void {
  const binding = (process as { binding?(name: string): Record<string, AnyFunction> }).binding?.('fs') ?? {}
  for (const name of Object.keys(binding)) {
    const isHazard = hazards.find(([pattern]) => pattern.test(name))?.[1]
    if (isHazard === undefined) continue
    // A class, such as `WriteFileJob`, starts its work in `run`.
    const isJob = /^[A-Z]/.test(name)
    const traps: ProxyHandler<AnyFunction> = {
      apply: (original, receiver, args) => {
        const node = currentNode()
        if (node !== undefined && isHazard(args)) onChange(node, args[0], isJob || args.some(isRequest))
        return Reflect.apply(original, receiver, args)
      },
    }
    const [target, key] = isJob ? [binding[name]?.prototype, 'run'] : [binding, name]
    if (typeof target?.[key] === 'function') patches.replace(target, key, (original) => new Proxy(original, traps))
  }
}
