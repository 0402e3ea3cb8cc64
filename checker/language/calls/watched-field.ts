import { inspect } from 'node:util'
import type { TermAccess } from '../collections.ts'
import { calls, requireNative } from './call.ts'

/** The targets of proxies for plain data. They have an inspection hook, because `util.inspect` bypasses traps and looks at the target. */
export const proxyTargets: { readonly array: object; readonly record: object } = {
  array: Object.assign([], { [inspect.custom]: requireNative }),
  record: { [inspect.custom]: requireNative },
}

/**
 * Stands in for the array or record of a split field in a call that is being cached, and records which members the call uses. Listing the
 * keys uses none, because a field is split only while it has its initial keys in their initial order.
 *
 * An operation that is not forwarded repeats the call with the object itself, so the result is always that of the real object.
 */
export function watchField(object: object, slot: number, access: TermAccess): object {
  const isArray = Array.isArray(object)
  const use = (key: string | symbol): string | symbol => {
    if (typeof key === 'string') access.readMember?.(slot, key)
    return key
  }
  return new Proxy(isArray ? proxyTargets.array : proxyTargets.record, {
    get: (_, key) => Reflect.get(object, use(key)),
    has: (_, key) => Reflect.has(object, use(key)),
    set: (_, key, value) => (isArray && key === 'length' ? requireNative() : Reflect.set(object, use(key), value)),
    getOwnPropertyDescriptor: (_, key) => Reflect.getOwnPropertyDescriptor(object, use(key)),
    // The keys of an array depend on which of its elements are holes.
    ownKeys: () => (isArray ? requireNative() : Reflect.ownKeys(object)),
    // Encoders ask for the prototype first, so no proxy is ever stored. A native call can meet one that a memoizing helper has kept.
    getPrototypeOf: () => (calls.current?.isNative === false ? requireNative() : Reflect.getPrototypeOf(object)),
    defineProperty: requireNative,
    deleteProperty: requireNative,
    preventExtensions: requireNative,
    setPrototypeOf: requireNative,
  })
}
