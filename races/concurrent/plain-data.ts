/** Distinguishes data, which a scheduled dependency returns unchanged, from objects whose calls must be scheduled. */
import { types } from 'node:util'
import { isObject, isPlainObject } from '../../core/objects.ts'

/** How deep plain objects and arrays are searched for methods. It also ends the search in cyclic data. */
const maxDepth = 3

/** Returns whether a value is a function, or has or contains methods. Built-in types, such as `Date` and `Map`, count as data. */
export function hasMethods(value: unknown, depth: number = maxDepth): boolean {
  if (!isObject(value)) return false
  if (typeof value === 'function') return true
  if (Array.isArray(value)) return depth > 0 && value.some((element) => hasMethods(element, depth - 1))
  if (!isPlainObject(value) && isBuiltIn(value)) return false
  for (let holder: object | null = value; holder !== null && holder !== Object.prototype; holder = Object.getPrototypeOf(holder))
    for (const key of Object.getOwnPropertyNames(holder)) {
      // Reading the descriptor avoids calling getters.
      const member: unknown = Object.getOwnPropertyDescriptor(holder, key)?.value
      if (key !== 'constructor' && (typeof member === 'function' || (depth > 0 && hasMethods(member, depth - 1)))) return true
    }
  return false
}

function isBuiltIn(value: object): boolean {
  if (types.isDate(value) || types.isMap(value) || types.isSet(value) || types.isPromise(value)) return true
  if (value instanceof Error || ArrayBuffer.isView(value)) return true
  const { constructor } = value
  return typeof constructor === 'function' && constructor !== Object && Reflect.get(globalThis, constructor.name) === constructor
}
