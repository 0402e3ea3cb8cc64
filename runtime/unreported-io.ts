/**
 * Notices real I/O on a runtime whose async hooks do not report it, by patching the functions that start it. A saved reference bypasses
 * these patches, so each user also needs a way to notice that code has waited for something unknown.
 */
import childProcess from 'node:child_process'
import crypto from 'node:crypto'
import dgram from 'node:dgram'
import dns from 'node:dns'
import fs from 'node:fs'
import http from 'node:http'
import https from 'node:https'
import net from 'node:net'
import { types } from 'node:util'
import { probeHost } from './host.ts'
import type { AnyFunction, Patches } from './patches.ts'
import { watchCalls } from './watch-calls.ts'

export interface UnreportedIo {
  /** A plural noun phrase for messages. */
  readonly what: string
  /**
   * - `request`: it ends with a promise or a callback.
   * - `synchronous`: it ends before its function returns.
   * - `stream`: it may call back at any time, and any number of times.
   * - `socket`, `http`: the same, on the network.
   */
  readonly kind: 'request' | 'synchronous' | 'stream' | 'socket' | 'http'
}

export interface UnreportedIoObserver {
  /** Called before I/O starts. It may throw to prevent that. `isPending` is valid for a request, once its function has returned. */
  onUnreported?(io: UnreportedIo, isPending: () => boolean): void
  /** Called after the callback of a timer or a request. */
  onCallback?(): void
}

type IoFunctions = readonly [owners: readonly (object | undefined)[], names: RegExp, what: string, kind: UnreportedIo['kind']]

const {
  Bun: bun,
  Deno: deno,
  fetch: nativeFetch,
} = globalThis as { Bun?: { sleep: AnyFunction; password: object }; Deno?: object; fetch: unknown }
const files = 'file system calls'
const fileChanges = 'appendFile|copyFile|cp|link|mkdir|open|remove|rename|rm|rmdir|symlink|truncate|unlink|write(Text)?File'
const fileRequests = new RegExp(`^(${fileChanges}|access|l?stat|read(dir|link|(Text)?File)?|realpath|write)$`)
/** The replacements of the runtime's own `fetch`. */
const patchedFetches = new WeakSet<object>()
const fetchGuards = new Set<(args: readonly unknown[]) => Error | undefined>()

/** Lets `guard` refuse the requests of the runtime's own `fetch`, until `patches` is restored. It works while `watchUnreportedIo` does. */
export function guardFetch(patches: Patches, guard: (args: readonly unknown[]) => Error | undefined): void {
  fetchGuards.add(guard)
  patches.onRestore(() => fetchGuards.delete(guard))
}

function listIoFunctions(): IoFunctions[] {
  const socketPrototypes = [net.Socket, net.Server, http.Server, dgram.Socket].map(({ prototype }) => prototype)
  return [
    [[fs, fs.promises, bun, deno], fileRequests, files, 'request'],
    [[fs, deno], new RegExp(`^(${fileChanges})Sync$`), files, 'synchronous'],
    [[fs, bun], /^(file|watch|create(Read|Write)Stream)$/, files, 'stream'],
    [[crypto], /^(argon2|generateKey(Pair)?|hkdf|pbkdf2|scrypt)$/, 'asynchronous crypto calls', 'request'],
    [[bun?.password], /^(hash|verify)$/, 'asynchronous crypto calls', 'request'],
    [[dns, dns.promises], /^(lookup|resolve\w*)$/, 'DNS lookups', 'socket'],
    [[...socketPrototypes, bun, deno], /^(bind|connect|listen|serve|udpSocket)$/, 'sockets', 'socket'],
    [[childProcess, bun], /^(exec|execFile|fork|spawn)$/, 'child processes', 'stream'],
    [[http, https], /^(get|request)$/, 'HTTP requests', 'http'],
    // Any other `fetch` is a mock.
    [[globalThis], fetch === nativeFetch ? /^(fetch|WebSocket)$/ : /^WebSocket$/, 'HTTP requests', 'http'],
  ]
}

/** Reports I/O to the observer of the running code, until `patches` is restored. */
export function watchUnreportedIo(patches: Patches, findObserver: () => UnreportedIoObserver | undefined): void {
  const isFetchNative = fetch === nativeFetch
  const reportWrite = (): void => findObserver()?.onUnreported?.({ what: files, kind: 'synchronous' }, () => false)
  // On Deno, no patch reaches a function that was imported by name. The other changes to files go through the patched functions of `Deno`.
  if (!probeHost().updatesImports) patches.onRestore(watchCalls([fs.writeFileSync, fs.openSync], reportWrite))
  for (const [owners, names, what, kind] of listIoFunctions()) {
    const start = (args: unknown[], proceed: (args: unknown[]) => unknown): object =>
      startIo(findObserver(), { what, kind }, args, proceed) as object
    const traps: ProxyHandler<AnyFunction> = {
      apply(original, receiver, args) {
        const refusal = original === nativeFetch ? [...fetchGuards].map((guard) => guard(args)).find(Boolean) : undefined
        return refusal === undefined ? start(args, (actual) => Reflect.apply(original, receiver, actual)) : Promise.reject(refusal)
      },
      construct: (original, args, newTarget) => start(args, (actual) => Reflect.construct(original, actual, newTarget)),
    }
    for (const owner of owners as (Record<string, AnyFunction> | undefined)[])
      for (const [name, { writable, set }] of Object.entries(Object.getOwnPropertyDescriptors(owner ?? {})))
        if (names.test(name) && (writable || set) && typeof owner?.[name] === 'function')
          patches.interpose(owner, name, (original) => new Proxy(original, traps))
  }
  if (isFetchNative) patchedFetches.add(fetch)
  // Unlike `setTimeout`, this function can be neither virtual nor reported.
  if (bun !== undefined)
    patches.interpose(bun, 'sleep', (original) => (delay: number | Date) => {
      if (findObserver() === undefined) return original(delay as never)
      return new Promise((resolve) => void setTimeout(resolve, typeof delay === 'number' ? delay : delay.getTime() - Date.now()))
    })
}

const bunHeap = bun && (process.getBuiltinModule('bun:jsc') as { getProtectedObjects?(): object[]; describe(value: object): string })

/**
 * Returns a function that tells whether real I/O has started since this call, even through a saved function. It is for Bun, which keeps the
 * callback or promise of pending I/O from being collected. The event loop must not turn in between.
 */
export function watchPendingIo(): (() => boolean) | undefined {
  const before = bunHeap?.getProtectedObjects?.()
  if (bunHeap === undefined || before === undefined) return undefined
  const isNewWaiter = (object: object): boolean =>
    !before.includes(object) && /, (AsyncContextFrame|Promise),/.test(bunHeap.describe(object))
  return () => {
    const after = bunHeap.getProtectedObjects?.() ?? []
    return after.length > before.length && after.some(isNewWaiter)
  }
}

/** Returns whether a function stands for the runtime's own `fetch`. */
export function isPatchedFetch(candidate: object): boolean {
  return patchedFetches.has(candidate)
}

function startIo(
  observer: UnreportedIoObserver | undefined,
  io: UnreportedIo,
  args: unknown[],
  proceed: (args: unknown[]) => unknown,
): unknown {
  if (observer === undefined) return proceed(args)
  let isPending = false
  observer.onUnreported?.(io, () => isPending)
  if (io.kind !== 'request') return proceed(args)
  const end = (): void => {
    isPending = false
    observer.onCallback?.()
  }
  const callback = args.at(-1)
  if (typeof callback !== 'function') {
    const result = proceed(args)
    isPending = types.isPromise(result)
    return types.isPromise(result) ? result.finally(end) : result
  }
  const result = proceed(
    args.with(-1, (...results: unknown[]) => {
      end()
      callback(...results)
    }),
  )
  isPending = true
  return result
}
