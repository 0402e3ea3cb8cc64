/**
 * Makes `structuredClone` and `v8.serialize` work on the state. V8's serializer rejects every proxy without calling a trap, and a model may catch
 * that error, so the only way to give the plain result is to remove the proxies first. Outside model functions, the wrappers only delegate.
 */
import { types } from 'node:util'
import { DefaultSerializer } from 'node:v8'
import { calls } from './call.ts'

// Symbol.for: a user's model file may load a second copy of this module.
const installed: unique symbol = Symbol.for('counterpoint.cloning') as never

/** Idempotent. Must run before a model file is evaluated, which may keep `structuredClone` in a variable. */
export function installCloning(): void {
  wrap(globalThis, 'structuredClone')
  wrap(DefaultSerializer.prototype, 'writeValue')
}

function wrap(owner: object, name: string): void {
  const original: unknown = Reflect.get(owner, name)
  if (typeof original !== 'function' || Reflect.get(original, installed) === true) return
  const wrapper = new Proxy(original, {
    get: (target, key) => key === installed || Reflect.get(target, key),
    apply: (target, self, args: unknown[]) =>
      Reflect.apply(target, self, calls.current === null || args.length === 0 ? args : args.with(0, copyWithoutProxies(args[0], new Map()))),
  })
  Reflect.set(owner, name, wrapper)
}

/** @param copies by original, so that shared and circular references survive as they do in a structured clone */
function copyWithoutProxies(value: unknown, copies: Map<object, unknown>): unknown {
  if (typeof value !== 'object' || value === null) return value
  if (copies.has(value)) return copies.get(value)
  const copyOf = (member: unknown): unknown => copyWithoutProxies(member, copies)
  const tag = Object.prototype.toString.call(value)
  if (types.isSet(value)) {
    const copy = new Set<unknown>()
    copies.set(value, copy)
    for (const element of value) copy.add(copyOf(element))
    return copy
  }
  if (types.isMap(value)) {
    const copy = new Map<unknown, unknown>()
    copies.set(value, copy)
    for (const [key, member] of value) copy.set(copyOf(key), copyOf(member))
    return copy
  }
  if (tag !== '[object Array]' && tag !== '[object Object]') return value
  const copy = Array.isArray(value) ? new Array<unknown>(value.length) : {}
  copies.set(value, copy)
  for (const [key, member] of Object.entries(value))
    Object.defineProperty(copy, key, { value: copyOf(member), enumerable: true, writable: true, configurable: true })
  return copy
}
