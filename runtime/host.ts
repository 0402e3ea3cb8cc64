/**
 * Tests what the JavaScript runtime can do. Bun and Deno provide `node:async_hooks` and `node:v8`, but report only some events to their
 * hooks. The tests are of behaviour, so they also hold for later versions and other runtimes.
 */
import { createHook } from 'node:async_hooks'
import { syncBuiltinESMExports } from 'node:module'
import os, { uptime } from 'node:os'
import v8 from 'node:v8'
import { MessageChannel } from 'node:worker_threads'
import { badOption, type UserError } from '../core/errors.ts'

interface HostCapabilities {
  /** Whether async hooks hear of promises and of native resources. If not, unreported-io.ts stands in for them. */
  readonly hasAsyncHooks: boolean
  /** Whether `watchMicrotasks` works. */
  readonly hasMicrotaskHook: boolean
  /** Whether the patch of a built-in module reaches the code that has imported a function by name. */
  readonly updatesImports: boolean
}

/** The name of the runtime. It is only for messages. */
const hostName: string = 'bun' in process.versions ? 'Bun' : 'deno' in process.versions ? 'Deno' : 'this runtime'

let capabilities: HostCapabilities | undefined

/** Returns the capabilities of the runtime. The first call tests them, which must not happen on import, since hooks slow down promises. */
export function probeHost(): HostCapabilities {
  if (capabilities !== undefined) return capabilities
  const types = new Set<string>()
  const hook = createHook({ init: (_id, type) => void types.add(type) }).enable()
  void createPromise()
  new MessageChannel().port1.close()
  hook.disable()
  const hasAsyncHooks = types.has('PROMISE') && types.has('MESSAGEPORT')
  capabilities = { hasAsyncHooks, hasMicrotaskHook: hasAsyncHooks || hasPromiseHooks(), updatesImports: hasAsyncHooks || updatesImports() }
  return capabilities
}

/** Creates a native promise, even if a test has replaced the global `Promise` with a library's. */
async function createPromise(): Promise<void> {}

function updatesImports(): boolean {
  const original = os.uptime
  os.uptime = () => original()
  syncBuiltinESMExports()
  const isUpdated = uptime !== original
  os.uptime = original
  syncBuiltinESMExports()
  return isUpdated
}

function hasPromiseHooks(): boolean {
  let isCalled = false
  try {
    const stop = v8.promiseHooks.onInit(() => {
      isCalled = true
    })
    void createPromise()
    stop()
  } catch {
    // Bun throws because the function is not implemented.
  }
  return isCalled
}

/** Calls `observe` before each microtask, in its asynchronous context, if the runtime can. Returns a function that stops this. */
export function watchMicrotasks(observe: () => void): () => void {
  const { hasAsyncHooks, hasMicrotaskHook } = probeHost()
  if (!hasAsyncHooks) return hasMicrotaskHook ? (v8.promiseHooks.onBefore(observe) as () => void) : () => {}
  const hook = createHook({ before: observe }).enable()
  return () => hook.disable()
}

/**
 * Returns the clause that explains why something is not controlled on this runtime, with the remedy.
 * @param what a noun phrase
 */
export function describeHostLimit(what: string): string {
  return `${hostName} lacks the hooks with which Counterpoint controls ${what}; run this test with Node`
}

/** Extends the noun phrase for some I/O with the reason why it is not controlled on this runtime, and the remedy. */
export function addHostRemedy(what: string): string {
  return `${what} (${describeHostLimit('this')})`
}

/** Returns the error that refuses something on this runtime. */
export function createHostRefusal(what: string): UserError {
  return badOption(describeHostLimit(what))
}
