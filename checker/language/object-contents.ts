/** Uniform access to the members of arrays, records, class instances, maps, sets and dates. */
import { setMember } from '../values/terms.ts'
import { View } from './view.ts'

/** A shallow copy of an object's members. */
export interface ObjectContents {
  /** `null` for an array, a map, a set or a date. */
  readonly names: readonly string[] | null
  /** For a map, keys and values alternate. */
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

/** Whether an object has exactly these members. The order of names does not count. */
export function hasContents(object: object, { names, members }: ObjectContents): boolean {
  const now = contentsOf(object).members
  if (now.length !== members.length) return false
  return members.every((member, i) => Object.is(member, names === null ? now[i] : (object as Record<string, unknown>)[names[i] as string]))
}

export function replaceContents(object: object, { names, members }: ObjectContents): void {
  const isInOrder = names === null || Object.keys(object).every((name, i) => name === names[i])
  if (isInOrder && hasContents(object, { names, members })) return
  if (names !== null) {
    for (const name of Object.keys(object)) Reflect.deleteProperty(object, name)
    for (const [i, name] of names.entries()) setMember(object as Record<string, unknown>, name, members[i])
  } else if (Array.isArray(object)) object.splice(0, object.length, ...members)
  else if (object instanceof Date) object.setTime(members[0] as number)
  else if (object instanceof Set) {
    object.clear()
    for (const member of members) object.add(member)
  } else if (object instanceof Map) {
    object.clear()
    for (let i = 0; i < members.length; i += 2) object.set(members[i], members[i + 1])
  }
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
