/**
 * Passes the results of native addons through gates. Node announces an addon's work as an asynchronous resource, but keeps neither its
 * callback nor its promise there, so each is found in another way:
 *
 * - A callback is an argument of a function that the addon exports. Those functions are patched.
 * - A promise is created just before or just after the resource. Both neighbours are prepared for a delay, and the one that settles within
 *   the resource's callback is the result. This also covers methods, and functions that were saved before they could be patched.
 */
import { AsyncResource, createHook, executionAsyncResource } from 'node:async_hooks'
import Module from 'node:module'
import v8 from 'node:v8'
import type { ResultGate } from './computations.ts'
import type { AnyFunction, Patches } from './patches.ts'

/** An observer's handlers for one resource of an addon. */
export interface AddonListener {
  readonly gate: ResultGate
  /** Called after each callback of the resource, with whether it has passed a result to `gate`. */
  onCallback(isGated: boolean): void
}

/** The members of the CommonJS loader that test runners leave intact, unlike `require.cache`. */
interface ModuleLoader {
  readonly _cache: Record<string, Module | undefined>
  readonly _extensions: { '.node': (module: Module, file: string) => unknown }
}

const listeners = new WeakMap<object, AddonListener>()
/** Maps each promise that `prepareForDelay` has patched to the promise for which its reactions also wait, if any. */
const delays = new WeakMap<Promise<unknown>, Promise<void> | undefined>()
let latestPromise: Promise<unknown> | undefined
let preparesNextPromise = false
/** Whether a patched function is running that has been given a callback. */
let isCallbackKnown = false
/** The callback of an addon's resource that is running. */
let completion: { readonly asyncId: number; readonly listener: AddonListener; isGated: boolean } | undefined
let stopSettledHook: AnyFunction | undefined

/**
 * The async hook that tracks which callback of an addon's resource is running. It runs around every promise too, so it is enabled only once
 * an addon needs it.
 */
const completionHook = createHook({
  before: (asyncId) => {
    preparesNextPromise = false
    const listener = listeners.get(executionAsyncResource())
    if (listener !== undefined) completion ??= { asyncId, listener, isGated: false }
  },
  after: (asyncId) => {
    if (completion?.asyncId !== asyncId) return
    const { listener, isGated } = completion
    completion = undefined
    listener.onCallback(isGated)
  },
})

/** Calls `visit` with the exports and the file of each addon that is loaded now, or before `patches` is restored. */
export function visitAddons(patches: Patches, visit: (exports: Record<string, AnyFunction>, file: string) => void): void {
  const { _cache: cache, _extensions: loaders } = Module as unknown as ModuleLoader
  for (const file of Object.keys(cache)) if (file.endsWith('.node')) visit(Object(cache[file]?.exports), file)
  patches.replace(loaders, '.node', (load) => (module, file) => {
    load(module, file)
    visit(Object(module.exports), file)
  })
}

/**
 * Patches the addons that are loaded now or later. `followAddonResource` requires it.
 * @param isUnderTest returns whether the callbacks of the running code may need a gate
 */
export function patchAddons(patches: Patches, isUnderTest: () => boolean): void {
  visitAddons(patches, (exports) => {
    for (const [name, { value, configurable }] of Object.entries(Object.getOwnPropertyDescriptors(exports))) {
      // Classes must keep their identity.
      if (typeof value !== 'function' || !configurable || /^[A-Z]/.test(name)) continue
      const apply: typeof callAddon = (...call) => (isUnderTest() ? callAddon(...call) : Reflect.apply(...call))
      patches.replace(exports, name, (original) => new Proxy(original, { apply }))
    }
  })
  patches.onRestore(() => {
    completionHook.disable()
    stopSettledHook?.()
    stopSettledHook = latestPromise = completion = undefined
    preparesNextPromise = false
  })
}

/** Records a new promise, which may turn out to carry the result of an addon's work. Call it whenever a promise is created. */
export function noticePromise(promise: Promise<unknown>): void {
  latestPromise = promise
  if (preparesNextPromise) prepareForDelay(promise)
  preparesNextPromise = false
}

/**
 * Reports the callbacks of an addon's resource to a listener, and passes its result through the listener's gate. Call it while the addon
 * creates the resource.
 */
export function followAddonResource(resource: object, listener: AddonListener): void {
  listeners.set(resource, listener)
  completionHook.enable()
  if (isCallbackKnown) return
  stopSettledHook ??= v8.promiseHooks.onSettled(delayIfResult) as AnyFunction
  if (latestPromise !== undefined) prepareForDelay(latestPromise)
  preparesNextPromise = true
}

function callAddon(original: AnyFunction, receiver: unknown, args: unknown[]): unknown {
  const callback = args.at(-1)
  if (typeof callback !== 'function') return Reflect.apply(original, receiver, args)
  const scope = new AsyncResource('AddonCallback')
  const apply = (target: AnyFunction, self: unknown, results: never[]): unknown => {
    // A synchronous callback, such as a comparator, is not a result.
    if (completion === undefined || isCallbackKnown) return target.apply(self, results)
    completion.isGated = true
    return completion.listener.gate(() => scope.runInAsyncScope(() => target.apply(self, results)))
  }
  const wasCallbackKnown = isCallbackKnown
  isCallbackKnown = true
  try {
    return Reflect.apply(original, receiver, args.with(-1, new Proxy(callback as AnyFunction, { apply })))
  } finally {
    isCallbackKnown = wasCallbackKnown
  }
}

/** Makes the future reactions of a promise wait for its entry in `delays`. */
function prepareForDelay(promise: Promise<unknown>): void {
  if (delays.has(promise) || !Object.isExtensible(promise)) return
  delays.set(promise, undefined)
  const subscribe = promise.then.bind(promise)
  const findDelay = (): Promise<void> | undefined => delays.get(promise)
  const subscribeLater: typeof subscribe = (...reactions) => subscribe(findDelay, findDelay).then(() => subscribe(...reactions))
  Reflect.defineProperty(promise, 'then', { value: subscribeLater, configurable: true, writable: true })
  // `await` bypasses `then` if the constructor is `Promise`.
  if (promise.constructor.name === 'Promise')
    Reflect.defineProperty(promise, 'constructor', { value: Object, configurable: true, writable: true })
}

function delayIfResult(promise: Promise<unknown>): void {
  if (completion === undefined || completion.isGated || !delays.has(promise)) return
  completion.isGated = true
  delays.set(promise, new Promise<void>(completion.listener.gate))
}
