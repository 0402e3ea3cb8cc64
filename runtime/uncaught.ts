/** Intercepts the exceptions and rejections that nothing has handled. */
import { runInThisContext } from 'node:vm'
import { probeHost } from './host.ts'
import type { Patches } from './patches.ts'

type Listener = (...args: unknown[]) => void

/** The rejections that no listener has seen. If one is handled later, Node must not warn about that. */
const claimedPromises = new WeakSet<object>()

/**
 * Shows each uncaught error to `claim` before the listeners of the process, until `patches` is restored. `bun test` bypasses all listeners,
 * and fails the test itself.
 * @param claim returns true to hide the error from the listeners. It runs in the asynchronous context of the error, and gets the promise
 * of a rejection.
 */
export function interceptUncaught(patches: Patches, claim: (error: unknown, promise?: object) => boolean): void {
  const isClaimed = (event: string | symbol, [first, promise]: unknown[]): boolean => {
    if (event === 'uncaughtException') return claim(first)
    if (event === 'rejectionHandled') return claimedPromises.has(first as object)
    if (event !== 'unhandledRejection' || !claim(first, Object(promise))) return false
    claimedPromises.add(Object(promise))
    return true
  }
  // Jest gives each test file a copy of `process`, on which Node emits nothing.
  const emitter: NodeJS.EventEmitter = runInThisContext('process')
  if (probeHost().hasAsyncHooks)
    patches.replace(emitter, 'emit', (original) => {
      return function emit(this: unknown, event, ...args): boolean {
        return isClaimed(event, args) || original.call(this, event, ...args)
      }
    })
  else
    for (const event of ['uncaughtException', 'unhandledRejection', 'rejectionHandled'])
      filterListeners(patches, emitter, event, (args) => isClaimed(event, args))
}

/** Replaces the listeners of an event with one that forwards to them. Bun never calls `process.emit`, and Deno only for a listener. */
function filterListeners(patches: Patches, emitter: NodeJS.EventEmitter, event: string, isClaimed: (args: unknown[]) => boolean): void {
  const others = emitter.rawListeners(event) as Listener[]
  let isRestored = false
  const listen: Listener = (...args) => {
    if (!isRestored && isClaimed(args)) return
    for (const other of others) other.apply(emitter, args)
    if (others.length > 0 || emitter.listenerCount(event) > 1 || event === 'rejectionHandled') return
    // Nobody else listens, so the error must end the process as usual.
    if (event === 'uncaughtException') emitter.removeAllListeners(event)
    process.nextTick(() => {
      throw args[0]
    })
  }
  emitter.removeAllListeners(event).on(event, listen)
  patches.onRestore(() => {
    isRestored = true
    // If an overlapping search has taken this listener, it stays in place and only forwards.
    if (!emitter.listeners(event).includes(listen)) return
    emitter.off(event, listen)
    for (const other of others) emitter.on(event, other)
  })
}
