/** Gives each node of a program its own files, and keeps nodes and properties from changing real ones. */
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { resolve } from 'node:path'
import { UserError } from '../../core/errors.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import { divertMethods, type Patches } from '../../runtime/patches.ts'
import type { ClusterSimulator, Incarnation } from '../engine/simulator.ts'
import type { HostFiles } from '../node-host.ts'
import { currentNode } from '../sandbox/context.ts'
import { guardRealFiles } from '../sandbox/real-files.ts'
import type { ClusterFiles } from './cluster-files.ts'
import { FileDevice } from './device.ts'
import { type FileFunction, fsFunctions, promiseFunctions } from './functions.ts'
import { loadMemfs } from './memfs.ts'
import { formatPath, type Mount } from './mount.ts'
import { toPath } from './operations.ts'

/** The files of the running check. A module may keep a patched function, and call it in a later check. */
let installed: SimulatedFiles | undefined

/** The files of all nodes in all runs of a check. */
export class SimulatedFiles implements HostFiles {
  readonly losesUnsyncedWrites: boolean
  /** The devices of each run, keyed by node ID. The observer has a device too, through which properties read real files. */
  readonly #devices: WeakMap<ClusterSimulator, Map<number, FileDevice>> = new WeakMap()
  #refusal: UserError | undefined

  constructor(losesUnsyncedWrites: boolean) {
    this.losesUnsyncedWrites = losesUnsyncedWrites
  }

  install(patches: Patches): void {
    loadMemfs()
    installed = this
    patches.onRestore(() => {
      installed = undefined
      syncBuiltinESMExports()
    })
    this.#divert(patches, fs.realpath, 'fs.realpath', { native: fsFunctions.realpath })
    this.#divert(patches, fs.realpathSync, 'fs.realpathSync', { native: fsFunctions.realpathSync })
    this.#divert(patches, fs, 'fs', fsFunctions)
    this.#divert(patches, fs.promises, 'fs.promises', promiseFunctions)
    guardRealFiles(patches, (node, path) => {
      const remedy = 'call it as a member of fs, or import the module that saved it only from programs'
      this.refuse(node, `reached the real file ${path} through a function that was saved before the check; ${remedy}`)
    })
    syncBuiltinESMExports()
  }

  createViews(simulator: ClusterSimulator): Record<string, ClusterFiles> {
    const views: Record<string, ClusterFiles> = {}
    for (const [id, { program, host }] of (simulator.roles ?? []).entries()) {
      views[host] = this.#deviceOf(simulator, id).view
      if (Object.hasOwn(views, program)) continue
      const problem = `read files.${program}, but each node of that program has its own files; name one, as in files['${host}']`
      Object.defineProperty(views, program, { get: () => this.refuse(simulator.observer, problem) })
    }
    return views
  }

  hasStoredData(simulator: ClusterSimulator): boolean {
    return [...(this.#devices.get(simulator)?.values() ?? [])].some(({ changedPaths }) => changedPaths.size > 0)
  }

  /** @throws UserError `impure` if a call was refused, even if its caller caught that error */
  throwIfRefused(): void {
    if (this.#refusal !== undefined) throw this.#refusal
  }

  mount(node: Incarnation): Mount {
    return this.#deviceOf(node.simulator, node.id).mount(node)
  }

  /** Returns the ID of a node that has changed the file at an absolute path. */
  findWriter(simulator: ClusterSimulator, path: string): number | undefined {
    return [...(this.#devices.get(simulator) ?? [])].find(([, { changedPaths }]) => changedPaths.has(path))?.[0]
  }

  #deviceOf(simulator: ClusterSimulator, node: number): FileDevice {
    const devices = getOrMake(this.#devices, simulator, () => new Map<number, FileDevice>())
    return getOrMake(devices, node, () => new FileDevice(this.losesUnsyncedWrites))
  }

  /** Replaces every function of `target` except its classes, so that one from a later version of Node is refused. */
  #divert(patches: Patches, target: object, prefix: string, functions: Readonly<Record<string, FileFunction | undefined>>): void {
    for (const name of Object.keys(target)) {
      const original: unknown = /^[a-z]/.test(name) && Reflect.get(target, name)
      if (typeof original !== 'function') continue
      divertMethods(patches, () => installed && currentNode(), target, {
        [name]: (node, ...args) => (installed as SimulatedFiles).#call(node, `${prefix}.${name}`, functions[name], args),
      })
      // `util.promisify` reads these.
      for (const symbol of Object.getOwnPropertySymbols(original))
        Object.defineProperty(Reflect.get(target, name), symbol, { value: Reflect.get(original, symbol) })
    }
  }

  #call(node: Incarnation, name: string, simulate: FileFunction | undefined, args: unknown[]): unknown {
    const { simulator } = node
    if (simulate === undefined) this.refuse(node, `called ${name}, which is not simulated; use another function of node:fs, or a stub`)
    const mount = this.mount(node)
    if (node !== simulator.observer) return simulate(mount, ...args)
    this.#checkPropertyPath(node, name, args[0])
    try {
      return simulate(mount, ...args)
    } catch (error) {
      const failure = error as NodeJS.ErrnoException
      if (failure.code === 'ENOENT') failure.message += ` (a property reads the files of nodes through its third argument, files)`
      throw failure
    }
  }

  /** Refuses a path that a node has changed, for which a property would see the real file instead. */
  #checkPropertyPath(observer: Incarnation, name: string, given: unknown): void {
    if (typeof given !== 'string' && !Buffer.isBuffer(given) && !(given instanceof URL)) return
    const path = resolve(toPath(given))
    const { simulator } = observer
    const id = this.findWriter(simulator, path)
    if (id === undefined) return
    const remedy = `files['${simulator.nameOf(id)}'].${/(read|open)dir/.test(name) ? 'list' : 'read'}('${formatPath(path)}')`
    this.refuse(observer, `called ${name} on ${formatPath(path)}, but each node has its own files; use its third argument: ${remedy}`)
  }

  /** Throws an error that rejects the check, even if the node catches it. */
  refuse({ simulator, id }: Incarnation, problem: string): never {
    this.#refusal ??= new UserError('impure', `checkCluster: ${simulator.nameOf(id)} ${problem}`)
    throw this.#refusal
  }
}
