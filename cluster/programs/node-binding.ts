/**
 * Lets a program's code see its own node when a property calls it directly, as in `node.store.load()`. The property holds the program's real
 * objects, so nothing marks such a call. The modules therefore get versions of `fs`, `os`, `process` and `Date` that know their node.
 */
import { getOrMake } from '../../core/get-or-make.ts'
import type { Incarnation } from '../engine/simulator.ts'
import { currentNode, runAsNode } from '../sandbox/context.ts'

/** The built-in modules whose functions give different results on different nodes. */
export const boundModules: readonly string[] = ['fs', 'fs/promises', 'os']

export class NodeBinding {
  /** The node's latest life. */
  node: Incarnation | undefined
  /** The global variables that are bound while a property is running. At any other time, they keep their identity. */
  readonly variables: object = Object.create(null)
  readonly #proxies: WeakMap<object, object> = new WeakMap()

  constructor() {
    for (const name of ['Date', 'process'] as const)
      Object.defineProperty(this.variables, name, {
        get: () => (this.#isInProperty() ? this.bind(globalThis[name]) : globalThis[name]),
        set: (value) => Reflect.set(globalThis, name, value),
      })
  }

  /** Returns a proxy of a module, class or function that runs as the node when a property uses it. */
  bind(target: object): object {
    return getOrMake(this.#proxies, target, () => {
      return new Proxy(target as new () => object, {
        get: (_, name) => {
          const member = this.#enter(() => Reflect.get(target, name))
          const isFunction = typeof member === 'function' && /^[a-z]/.test(String(name)) && Object.hasOwn(target, name)
          return isFunction || (name === 'promises' && member !== undefined) ? this.bind(member) : member
        },
        set: (_, name, value) => Reflect.set(target, name, value),
        apply: (callee, receiver, args) => this.#enter(() => Reflect.apply(callee, receiver, args)),
        construct: (callee, args, newTarget) => this.#enter(() => Reflect.construct(callee, args, newTarget)),
      })
    })
  }

  #isInProperty(): boolean {
    return this.node !== undefined && currentNode() === this.node.simulator.observer
  }

  #enter<T>(body: () => T): T {
    return this.#isInProperty() ? runAsNode(this.node, body) : body()
  }
}
