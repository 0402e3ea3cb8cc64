/**
 * Notices the real timers and I/O that code under test starts. Observers hear of each when it starts and when it ends, so what they learn
 * does not depend on how soon it completes.
 */

import { AsyncLocalStorage, createHook, executionAsyncResource } from 'node:async_hooks'
import { webcrypto } from 'node:crypto'
import dgram from 'node:dgram'
import timers from 'node:timers'
import timerPromises from 'node:timers/promises'
import { realTimers } from '../core/timers.ts'
import { type AddonListener, followAddonResource, noticePromise } from './addons.ts'
import { listCallerFiles } from './caller-files.ts'
import { gateCompression, isCompressing, watchCompression } from './compression.ts'
import { type Computation, describeComputation, gateCallback, type ResultGate } from './computations.ts'
import { probeHost } from './host.ts'
import { type AnyFunction, divertMethods, type Patches, SharedPatches } from './patches.ts'
import {
  classifyResource,
  cryptoCall,
  describeUnknown,
  mayBeAddonComputation,
  type ResourceKind,
  udpSocket,
  zlibCall,
} from './resource-types.ts'
import { adoptSleep, isForwardingTimer, isResolver, type RealSleep } from './timers.ts'
import { type UnreportedIoObserver, watchUnreportedIo } from './unreported-io.ts'

/** Node's object for a timeout, an interval or an immediate. No public member tells its state or delay. */
export interface TimerResource {
  readonly _destroyed: boolean
  readonly _idleTimeout?: number
  readonly _repeat?: number | null
  _onImmediate?: AnyFunction
  close(): void
}

/** A timer that bypassed the patched functions, or a real immediate. */
export interface RealTimer {
  /** The timer's delay in milliseconds, which is 0 for an immediate. */
  readonly delayMs: number
  readonly repeats: boolean
  /** Returns false once the timer has fired or is cancelled. */
  readonly isPending: () => boolean
  /** Returns the file that started the timer. It is slow, and works only within `onTimer`. */
  readonly findCreator: () => string
  /** Cancels the timer. It works only after the function that started the timer has returned. */
  readonly cancel: () => void
  /** The callback of an immediate. */
  readonly onImmediate: (() => unknown) | undefined
  /** Passes the callback of an immediate through a gate. */
  readonly gateImmediate: (gate: ResultGate | undefined) => void
  /** Returns whether this is an immediate that only resolves a promise. */
  readonly isYield: () => boolean
}

/** Work that Node does on another thread, and that ends with one callback. */
export interface RealRequest {
  /** A noun phrase that describes the work in messages. */
  readonly what: string
  /** Node's object for the work. */
  readonly resource: object
  /**
   * Returns whether the callback is still to come, which is never so for a synchronous call. The answer is valid once the function that
   * made the request has returned. A request cannot end before the microtasks of that turn have run.
   */
  readonly isPending: () => boolean
}

/**
 * A listener for the real timers and I/O of the code under test. Each method is called on the stack of the code that starts the work,
 * except that `onUnknown` may also be called when work ends.
 */
export interface RealIoObserver extends UnreportedIoObserver {
  onTimer?(timer: RealTimer): void
  onRequest(request: RealRequest): void
  /** Called for crypto and compression, besides `onRequest`. Returns a gate if the result should pass through one. */
  onComputation?(computation: Computation): ResultGate | undefined
  /** Called for a resource of a native addon. Without a listener, the resource counts as unknown. */
  onAddonResource?(computation: Computation): AddonListener | undefined
  /** Called with a noun phrase for I/O whose end cannot be observed, and with the type of its resource if it has one. */
  onUnobservable?(what: string, type?: string): void
  /** Called with a noun phrase that names a resource which the runtime does not understand. */
  onUnknown(what: string): void
}

/** Returns the observer of the running code, or `undefined` if that code is not under test. */
type ObserverFinder = () => RealIoObserver | undefined

/** The function to call after the next callback of each watched resource. */
const callbackListeners = new WeakMap<object, () => void>()
/** The async hook that calls `callbackListeners`. It runs after every promise too, so it is enabled only once a resource needs it. */
const afterHook = createHook({ after: () => callbackListeners.get(executionAsyncResource())?.() })
const initHook = createHook({ init: noticeResource })
/** The WebCrypto call that Node is executing. Some, such as `importKey`, make no request, and settle without a turn of the event loop. */
const webCryptoCall = new AsyncLocalStorage<{ hasRequest: boolean }>()

const ioPatches = new SharedPatches<ObserverFinder>((patches) => {
  // The probe creates resources, so it must precede the hook.
  const { hasAsyncHooks } = probeHost()
  initHook.enable()
  patches.onRestore(() => initHook.disable())
  patches.onRestore(() => afterHook.disable())
  patches.onRestore(() => webCryptoCall.disable())
  if (!hasAsyncHooks) {
    watchUnreportedIo(patches, findObserver)
    watchImmediates(patches)
  }
  watchWebCrypto(patches)
  watchDatagrams(patches)
  watchCompression(patches, (stream) => {
    if (!hasAsyncHooks) findObserver()?.onUnreported?.({ what: 'zlib calls', kind: 'request' }, () => false)
    findObserver()?.onRequest({ what: zlibCall, resource: stream, isPending: () => isCompressing(stream) })
  })
})

/** Reports real timers and I/O until `patches` is restored. */
export function watchRealIo(patches: Patches, finder: ObserverFinder): void {
  ioPatches.addUser(patches, finder)
}

function findObserver(): RealIoObserver | undefined {
  return ioPatches.ask((finder) => finder())
}

function noticeResource(_id: number, type: string, _triggerId: number, resource: object): void {
  if (type === 'PROMISE') noticePromise(resource as Promise<unknown>)
  // Nearly all resources are of these types.
  if (type === 'PROMISE' || type === 'TickObject') return
  // Of the resources that other runtimes report, only timeouts behave like Node's.
  if (type !== 'Timeout' && !probeHost().hasAsyncHooks) return
  if (type === 'Timeout' && !probeHost().updatesImports && adoptSleep(resource as RealSleep, noticeResource)) return
  if (type === 'ZLIB') noticeCompression(resource)
  const kind = classifyResource(type, resource)
  const observer = kind.behaviour === 'inert' ? undefined : findObserver()
  if (observer === undefined) return
  if (kind.behaviour === 'timer') noticeTimer(observer, type, resource as TimerResource)
  else if (kind.behaviour === 'unobservable') observer.onUnobservable?.(kind.what, type)
  else if (kind.behaviour === 'unknown') noticeUnknown(observer, type, kind, resource)
  else noticeRequest(observer, type, kind, resource)
}

function noticeCompression(resource: object): void {
  const observer = findObserver()
  if (observer?.onComputation === undefined) return
  const computation = describeComputation(zlibCall)
  gateCompression(resource, () => observer.onComputation?.(computation))
}

function noticeUnknown(observer: RealIoObserver, type: string, { what }: ResourceKind, resource: object): void {
  const listener = mayBeAddonComputation(type) ? observer.onAddonResource?.(describeComputation(what)) : undefined
  if (listener === undefined) observer.onUnknown(what)
  else followAddonResource(resource, listener)
}

function noticeTimer(observer: RealIoObserver, type: string, timer: TimerResource): void {
  if (observer.onTimer === undefined || isForwardingTimer()) return
  let hasFired = false
  listenForCallback(timer, () => {
    hasFired = true
    observer.onCallback?.()
  })
  observer.onTimer({
    delayMs: timer._idleTimeout ?? 0,
    repeats: Boolean(timer._repeat),
    isPending: () => !hasFired && !timer._destroyed,
    findCreator: findTimerCreator,
    cancel: () => (type === 'Immediate' ? realTimers.clearImmediate(timer as never) : timer.close()),
    onImmediate: timer._onImmediate,
    isYield: () => isResolver(timer._onImmediate),
    gateImmediate: (gate) => {
      if (timer._onImmediate !== undefined) timer._onImmediate = gateCallback(timer._onImmediate, gate)
    },
  })
}

/** Reports immediates on a runtime without async hooks, each through an object that stands for Node's. */
function watchImmediates(patches: Patches): void {
  for (const target of [globalThis, timers] as (typeof timers)[])
    divertMethods(patches, findObserver, target, {
      setImmediate(observer, callback: AnyFunction, ...args: never[]) {
        const immediate = realTimers.setImmediate(() => {
          resource._onImmediate?.(...args)
          callbackListeners.get(resource)?.()
        })
        const resource: TimerResource = {
          get _destroyed() {
            return Reflect.get(immediate, '_destroyed')
          },
          _onImmediate: callback,
          close: () => realTimers.clearImmediate(immediate),
        }
        noticeTimer(observer, '', resource)
        return immediate
      },
    })
  divertMethods(patches, findObserver, timerPromises, {
    setImmediate: (_, value: unknown) => new Promise((resolve) => void timers.setImmediate(resolve, value)),
  })
}

function findTimerCreator(): string {
  // The first frames are Node's, up to its `setTimeout` or whichever of its functions needs a timer.
  return listCallerFiles(noticeResource, 8).find((file) => !/^node:(internal\/(async_hooks|timers)|timers)/.test(file)) ?? 'node:timers'
}

function noticeRequest(observer: RealIoObserver, type: string, { behaviour, what }: ResourceKind, resource: object): void {
  const owner = webCryptoCall.getStore()
  if (owner !== undefined) {
    owner.hasRequest = true
    return
  }
  if (what === cryptoCall && observer.onComputation !== undefined) gateCryptoRequest(observer, resource)
  const isAsynchronous = (): boolean => behaviour === 'request' || hasCallback(resource)
  let hasEnded = false
  listenForCallback(resource, () => {
    hasEnded = true
    // The request was taken for synchronous, so this version of Node keeps its callback elsewhere, and nobody has waited for it.
    if (!isAsynchronous()) observer.onUnknown(describeUnknown(type))
    observer.onCallback?.()
  })
  observer.onRequest({ what, resource, isPending: () => !hasEnded && isAsynchronous() })
}

/**
 * Passes the result of a crypto request through the observer's gate. Node assigns the callback of an asynchronous request just after it has
 * created the request.
 */
function gateCryptoRequest(observer: RealIoObserver, request: object): void {
  const set = (callback: AnyFunction): void => {
    const gate = observer.onComputation?.(describeComputation(cryptoCall))
    Object.defineProperty(request, 'ondone', { value: gateCallback(callback, gate), writable: true })
  }
  Object.defineProperty(request, 'ondone', { set, configurable: true })
}

function hasCallback(request: object): boolean {
  return Reflect.get(request, 'ondone') !== undefined || 'oncomplete' in request || 'promise' in request
}

function listenForCallback(resource: object, listener: () => void): void {
  callbackListeners.set(resource, listener)
  afterHook.enable()
}

/** Follows WebCrypto through its promises, because in Node 26 its requests look like synchronous ones. */
function watchWebCrypto(patches: Patches): void {
  const prototype: Record<string, AnyFunction> = Object.getPrototypeOf(webcrypto.subtle)
  for (const name of Object.keys(prototype))
    patches.replace(prototype, name, (original) => {
      return function callWebCrypto(this: unknown, ...args: never[]): unknown {
        const observer = findObserver()
        if (observer === undefined || webCryptoCall.getStore() !== undefined) return original.apply(this, args)
        let isPending = true
        const call = { hasRequest: !probeHost().hasAsyncHooks }
        const gate = observer.onComputation?.(describeComputation(cryptoCall))
        const result = webCryptoCall
          .run(call, () => original.apply(this, args) as Promise<unknown>)
          .finally(() => {
            isPending = false
            observer.onCallback?.()
            return call.hasRequest && gate !== undefined ? new Promise<void>(gate) : undefined
          })
        observer.onRequest({ what: cryptoCall, resource: result, isPending: () => isPending })
        return result
      }
    })
}

/** Reports the sending of UDP datagrams. Async hooks do not suffice, because a datagram that can be sent at once creates no resource. */
function watchDatagrams(patches: Patches): void {
  patches.replace(dgram.Socket.prototype, 'send', (original) => {
    return function send(this: dgram.Socket, ...args: unknown[]): void {
      findObserver()?.onUnobservable?.(udpSocket)
      Reflect.apply(original, this, args)
    }
  })
}
