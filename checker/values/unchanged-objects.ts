/** Decides which objects a step property sees as the same before and after the step: those that are unchanged, in place or moved. */
import { getOrMake } from '../../core/get-or-make.ts'
import { isReference, listMembers, type ObjectMembers } from './classes.ts'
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
  const partners = new Map<unknown, unknown>()
  const taken = new Set<unknown>()
  // The two states differ, so an object that refers to its state has no partner. It would lead from `after` back to `before`.
  const isOwn = (value: unknown): value is object =>
    isReference(value) && !constants.has(value) && value !== before.root && value !== after.root
  const known = new Map<object, ObjectMembers>()
  const getMembers = (object: object): ObjectMembers => getOrMake(known, object, () => listMembers(object, classes.classify(object)))

  const match = (now: unknown, old: unknown, added: unknown[]): boolean => {
    if (!isOwn(now) || !isOwn(old)) return Object.is(now, old)
    if (partners.has(now)) return partners.get(now) === old
    if (taken.has(old)) return false
    const [members, others] = [getMembers(now), getMembers(old)]
    if (members.keys.length !== others.keys.length || classes.classify(now) !== classes.classify(old)) return false
    partners.set(now, old)
    taken.add(old)
    added.push(now)
    for (let i = 0; i < members.keys.length; i++)
      if (members.keys[i] !== others.keys[i] || !match(members.values[i], others.values[i], added)) return false
    return true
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

  const visited = new Set<unknown>()
  const pairInPlace = (now: unknown, old: unknown): void => {
    if (!isOwn(now) || !isOwn(old) || visited.has(now) || tryPair(now, old)) return
    visited.add(now)
    const [members, others] = [getMembers(now), getMembers(old)]
    for (const [i, key] of members.keys.entries()) pairInPlace(members.values[i], others.values[others.keys.indexOf(key)])
  }
  for (const [i, value] of after.values.entries()) pairInPlace(value, before.values[i])
  return after.objects.map((now) => (partners.get(now) as object | undefined) ?? before.objects.find((old) => tryPair(now, old)))
}
