import { View } from '../calls/view.ts'

/** A shallow copy of an object's members. */
export interface ObjectContents {
  /** The names of the members, or `null` for an array, a map, a set or a date. */
  readonly names: readonly string[] | null
  /** The values of the members. For a map, keys and values alternate. */
  readonly members: readonly unknown[]
}

export function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null
}

export function contentsOf(object: object): ObjectContents {
  if (Array.isArray(object)) return { names: null, members: [...object] }
  const names = Object.keys(object)
  if (object.constructor !== Object) {
    if (object instanceof Set) return { names: null, members: [...object] }
    if (object instanceof Map) return { names: null, members: [...object].flat() }
    if (object instanceof Date) return { names: null, members: [object.getTime()] }
  }
  // Faster than `Object.values`.
  const members = new Array<unknown>(names.length)
  let count = 0
  for (const name in object) if (count < names.length) members[count++] = (object as Record<string, unknown>)[name]
  return { names, members }
}

/** Returns the objects that are reachable from some values, except through the proxies of the state. */
export function findObjects(values: readonly unknown[]): Set<object> {
  const found = new Set<object>()
  const add = (value: unknown): void => {
    if (isObject(value) && View.of(value) === undefined) found.add(value)
  }
  values.forEach(add)
  for (const object of found) contentsOf(object).members.forEach(add)
  return found
}
