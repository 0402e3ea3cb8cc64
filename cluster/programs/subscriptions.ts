/** Confines a program's diagnostics subscribers and async hooks to its node. Node registers them for the whole process, and never drops them. */
import asyncHooks, { AsyncLocalStorage } from 'node:async_hooks'
import diagnostics, { type Channel } from 'node:diagnostics_channel'
import { getOrMake } from '../../core/get-or-make.ts'
import type { Patches } from '../../runtime/patches.ts'
import type { Incarnation } from '../engine/simulator.ts'
import { currentNode, simulateMethods } from '../sandbox/context.ts'
import { releaseWithNode } from '../sandbox/node-resources.ts'

type Listener = (...args: unknown[]) => unknown

/** The confined form of each listener of each node, which `unsubscribe` must find again. */
const confinedListeners = new WeakMap<Incarnation, WeakMap<Listener, Listener>>()

export function confineSubscriptions(patches: Patches): void {
  confineChannels(patches)
  const { createHook } = asyncHooks
  simulateMethods(patches, asyncHooks, {
    createHook: (node, callbacks: Record<string, Listener>) => {
      const names = ['init', 'before', 'after', 'destroy', 'promiseResolve']
      const hook = createHook(Object.fromEntries(names.map((name) => [name, confine(node, callbacks[name] as Listener)])))
      releaseWithNode(node, () => hook.disable())
      return hook
    },
  })
  // Before Node 24, a storage that has been used stays in a list, which Node visits for every promise. Its next use enables it again.
  const enable = Reflect.get(AsyncLocalStorage.prototype, '_enable')
  simulateMethods(patches, AsyncLocalStorage.prototype, {
    _enable({ simulator }) {
      if (!Reflect.get(this, 'enabled')) simulator.observer.onStop(() => this.disable())
      enable.call(this)
    },
  })
}

function confineChannels(patches: Patches): void {
  // A channel gets another prototype with its first subscriber, and every way of subscribing ends in the methods of that one.
  const sample = diagnostics.channel(Symbol('sample'))
  const ignore = (): void => {}
  sample.subscribe(ignore)
  const prototype: Channel = Object.getPrototypeOf(sample)
  sample.unsubscribe(ignore)
  const { subscribe, unsubscribe, bindStore } = prototype
  simulateMethods(patches, prototype, {
    subscribe(node, listener: Listener) {
      const confined = confine(node, listener)
      subscribe.call(this, confined)
      releaseWithNode(node, () => this.hasSubscribers && unsubscribe.call(this, confined))
    },
    unsubscribe(node, listener: Listener) {
      return unsubscribe.call(this, confine(node, listener))
    },
    bindStore(node, store: AsyncLocalStorage<unknown>, transform?: Listener) {
      bindStore.call(this, store, transform && confine(node, transform))
      releaseWithNode(node, () => this.unbindStore(store))
    },
  })
}

/** Returns a listener that ignores the calls from other nodes and from the test. Any other value is left for Node to validate. */
function confine(node: Incarnation, listener: Listener): Listener {
  if (typeof listener !== 'function') return listener
  const known = getOrMake(confinedListeners, node, () => new WeakMap<Listener, Listener>())
  const confined: Listener = (...args) => (currentNode() === node ? listener(...args) : undefined)
  return getOrMake(known, listener, () => confined)
}
