/** Ties the objects that a node creates in the real process to the life of that node. */
import type { Patches } from '../../runtime/patches.ts'
import type { Incarnation } from '../engine/simulator.ts'
import { currentNode } from './context.ts'

type Constructor = new (...args: never[]) => object

const resourceCounts = new WeakMap<Incarnation, number>()

/** Calls `release` when the node stops. A package that acquires such a resource as it is evaluated cannot be shared with the next start. */
export function releaseWithNode(node: Incarnation, release: () => void): void {
  resourceCounts.set(node, countResources(node) + 1)
  node.onStop(release)
}

export function countResources(node: Incarnation): number {
  return resourceCounts.get(node) ?? 0
}

/** Replaces the construction of an exported class, and of its subclasses, for the code of nodes. */
export function simulateConstructor<Name extends string>(
  patches: Patches,
  module: Record<NoInfer<Name>, Constructor>,
  name: Name,
  create: (node: Incarnation, args: unknown[], construct: (args: unknown[]) => object, newTarget: { prototype: object }) => object,
): void {
  const traps: ProxyHandler<Constructor> = {
    construct: (target, args, newTarget) => {
      const node = currentNode()
      const construct = (actual: unknown[]): object => Reflect.construct(target, actual, newTarget)
      return node === undefined ? construct(args) : create(node, args, construct, newTarget)
    },
  }
  patches.replace(module, name, (original) => new Proxy(original, traps))
}
