/** Decides which objects a step property sees as the same before and after the step: those that are unchanged, in place or moved. */
import { getOrMake } from '../../core/get-or-make.ts'
import { isReference, listMembers } from './classes.ts'
import type { ValueRegistry } from './registry.ts'

export interface DecodedState {
  readonly root: object | null
  /** The values of the same fields on both sides. */
  readonly values: readonly unknown[]
  /** In preorder. */
  readonly objects: readonly object[]
}

/** Returns the partner in `before` of each object of `after`, if it has one. Partners have isomorphic graphs. */
export function pairUnchangedObjects(before: DecodedState, after: DecodedState, registry: ValueRegistry): (object | undefined)[] {
  const { classes, constants } = registry
  const partners = new Map<unknown, unknown>([[after.root, before.root]])
  const taken = new Set<unknown>([before.root])
  const isOwn = (value: unknown): value is object => isReference(value) && !constants.has(value)
  const members = new Map<object, Map<PropertyKey, unknown>>()
  const getMembers = (object: object): Map<PropertyKey, unknown> =>
    getOrMake(members, object, () => listMembers(object, classes.classify(object)))

  const match = (now: unknown, old: unknown, added: unknown[]): boolean => {
    if (!isOwn(now) || !isOwn(old)) return Object.is(now, old)
    if (partners.has(now)) return partners.get(now) === old
    if (taken.has(old) || classes.classify(now) !== classes.classify(old) || getMembers(now).size !== getMembers(old).size) return false
    partners.set(now, old)
    taken.add(old)
    added.push(now)
    const others = [...getMembers(old)]
    return [...getMembers(now)].every(([key, member], i) => key === others[i]?.[0] && match(member, others[i]?.[1], added))
  }
  const tryPair = (now: unknown, old: unknown): boolean => {
    const added: unknown[] = []
    if (match(now, old, added)) return true
    for (const object of added) {
      taken.delete(partners.get(object))
      partners.delete(object)
    }
    return false
  }

  const visited = new Set<unknown>([after.root])
  const pairInPlace = (now: unknown, old: unknown): void => {
    if (!isOwn(now) || !isOwn(old) || old === before.root || visited.has(now) || tryPair(now, old)) return
    visited.add(now)
    for (const [key, member] of getMembers(now)) pairInPlace(member, getMembers(old).get(key))
  }
  for (const [i, value] of after.values.entries()) pairInPlace(value, before.values[i])
  return after.objects.map((now) => (partners.get(now) as object | undefined) ?? before.objects.find((old) => tryPair(now, old)))
}
