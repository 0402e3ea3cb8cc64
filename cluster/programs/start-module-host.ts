/** Runs the nodes of a `start` that names a module. Each life of a node evaluates the module, and calls its default export. */

import { types } from 'node:util'
import { badOption } from '../../core/errors.ts'
import { createHostRefusal, probeHost } from '../../runtime/host.ts'
import type { Patches } from '../../runtime/patches.ts'
import type { Untyped } from '../disk.ts'
import type { Incarnation } from '../engine/simulator.ts'
import type { NodeHost, RunOutside } from '../node-host.ts'
import type { ClusterNodeContext } from '../options.ts'
import { locateEntry, ModuleHost, type ProcessSettings } from './module-host.ts'
import { createEnvironment } from './process-state.ts'

export class StartModuleHost extends ModuleHost implements NodeHost {
  readonly #settings: ProcessSettings & { readonly entry: string }
  /** A mistake in the module's exports. It is noticed inside a node, where an exception would be blamed on the node. */
  #misuse: Error | undefined

  /** @param folders the folders in which to look for the module, in order */
  constructor(module: string | URL, folders: readonly string[]) {
    super()
    this.#settings = {
      entry: locateEntry('start', module, folders),
      environment: createEnvironment('localhost', {}),
      args: [],
      isolate: [],
    }
  }

  override install(patches: Patches): void {
    if (!probeHost().hasAsyncHooks) throw createHostRefusal('a module as the option start')
    // A missing import or a syntax error is not a failure of the system under test.
    this.compiler.compile(this.#settings.entry).copyFor(0)
    super.install(patches)
  }

  start(context: ClusterNodeContext, node: Incarnation, _runOutside: RunOutside, isExact: boolean): unknown {
    const exports = this.startProcess(node, this.#settings, isExact)
    return types.isPromise(exports) ? exports.then((loaded) => this.#createNode(loaded, context)) : this.#createNode(exports, context)
  }

  override async endRun(): Promise<void> {
    await super.endRun()
    if (this.#misuse !== undefined) throw this.#misuse
  }

  #createNode(exports: Untyped, context: ClusterNodeContext): unknown {
    const create = typeof exports === 'function' ? exports : exports?.default
    if (typeof create !== 'function') {
      const remedy = 'export a class or a function that gets the context, as in export default (context) => new MyNode(context)'
      this.#misuse = badOption(`checkCluster: start: the default export of ${this.#settings.entry} does not create a node; ${remedy}`)
      throw this.#misuse
    }
    // Only the prototype of a class is read-only. A plain constructor function has methods on its prototype.
    const { value: prototype, writable } = Object.getOwnPropertyDescriptor(create, 'prototype') ?? {}
    const isConstructor = writable === false || Reflect.ownKeys(prototype ?? {}).some((key) => key !== 'constructor')
    return isConstructor ? new create(context) : create(context)
  }
}
