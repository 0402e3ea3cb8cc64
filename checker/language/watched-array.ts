import { inspect } from 'node:util'
import { requireNative } from './call.ts'
import type { TermAccess } from './collections.ts'
import { indexOfKey } from './view.ts'

/** The target of the array proxies. It has an inspection hook, because `util.inspect` bypasses traps and looks at the target. */
const target: unknown[] = Object.assign([], { [inspect.custom]: requireNative })

/**
 * Stands in for the array of a plain field in a call that is being cached, and records which elements the call uses. It only forwards reads
 * and assignments. Anything else repeats the call with the array itself, so the result is always that of the real array.
 */
export function watchArray(array: unknown[], slot: number, access: TermAccess): object {
  const use = (key: string | symbol): string | symbol => {
    if (typeof key === 'string') access.readElement?.(slot, indexOfKey(key))
    return key
  }
  return new Proxy(target, {
    get: (_, key) => Reflect.get(array, use(key)),
    has: (_, key) => Reflect.has(array, use(key)),
    set: (_, key, value) => (key === 'length' ? requireNative() : Reflect.set(array, use(key), value)),
    defineProperty: requireNative,
    deleteProperty: requireNative,
    getOwnPropertyDescriptor: requireNative,
    getPrototypeOf: requireNative,
    ownKeys: requireNative,
    preventExtensions: requireNative,
    setPrototypeOf: requireNative,
  })
}
