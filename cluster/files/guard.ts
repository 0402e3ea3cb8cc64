/** Protects real files from the functions that were saved before a check. They bypass the patches, but not Node's binding beneath them. */
import { constants } from 'node:fs'
import type { AnyFunction, Patches } from '../../runtime/patches.ts'
import type { Incarnation } from '../engine/simulator.ts'
import { currentNode } from '../sandbox/context.ts'

const writeFlags = constants.O_WRONLY | constants.O_RDWR | constants.O_CREAT | constants.O_TRUNC

/** By the name of a member of the binding, the test of whether a call may lead to a change. */
const hazards: readonly (readonly [name: RegExp, isHazard: (args: readonly unknown[]) => boolean])[] = [
  [/^(writeFile|rename|rm|mk|(un|sym)?link|copyFile|cp|l?ch(mod|own)|l?utimes)/i, () => true],
  [/^open/, ([, flags]) => (Number(flags) & writeFlags) !== 0],
  // The asynchronous `cp` and `rm` start with these, and would continue outside the node.
  [/^l?stat$/, ([, , request]) => request !== undefined],
]

/** @param refuse must throw */
export function guardRealFiles(patches: Patches, refuse: (node: Incarnation, path: unknown) => void): void {
  const binding = (process as { binding?(name: string): Record<string, AnyFunction> }).binding?.('fs') ?? {}
  for (const name of Object.keys(binding)) {
    const isHazard = hazards.find(([pattern]) => pattern.test(name))?.[1]
    if (isHazard === undefined) continue
    const traps: ProxyHandler<AnyFunction> = {
      apply: (original, receiver, args) => {
        const node = currentNode()
        if (node !== undefined && isHazard(args)) refuse(node, args[0])
        return Reflect.apply(original, receiver, args)
      },
    }
    // A class, such as `WriteFileJob`, starts its work in `run`.
    const [target, key] = /^[A-Z]/.test(name) ? [binding[name]?.prototype, 'run'] : [binding, name]
    if (typeof target?.[key] === 'function') patches.replace(target, key, (original) => new Proxy(original, traps))
  }
}
