/**
 * Bags, fifos and sets as ordinary arrays and sets, which hold the objects that were added, in insertion order. Like the slots, they look
 * elements up by value.
 */
import { uniqBy } from '../../core/collections.ts'
import { canonicalKey, type Json, sameJson } from '../../core/json.ts'
import { type AccumulatorKind, matches } from '../language/collections.ts'

/** Creates the ordinary array or `Set` that stands for a fifo, bag or set slot, with the methods of that slot. */
export function createCollection({ name }: AccumulatorKind, elements: unknown[]): Iterable<unknown> {
  if (name === 'fifo') return createFifo(elements)
  return name === 'bag' ? createBag(elements) : createSet(elements)
}

/** Adds methods and getters to an object, without making them enumerable. */
export function addMembers<T extends object>(target: T, members: object): T {
  for (const [name, descriptor] of Object.entries(Object.getOwnPropertyDescriptors(members)))
    Object.defineProperty(target, name, { ...descriptor, enumerable: false })
  return target
}

function createFifo(fifo: unknown[]): unknown[] {
  return addMembers(fifo, {
    get first() {
      return fifo[0]
    },
    get front() {
      return fifo.slice(0, 1)
    },
  })
}

function createBag(bag: unknown[]): unknown[] {
  return addMembers(bag, {
    get size() {
      return bag.length
    },
    has: (element: unknown) => bag.some((other) => sameJson(other, element)),
    count: (element: unknown) => bag.filter((other) => sameJson(other, element)).length,
    where: (pattern: Json) => uniqBy(selectMatching(bag, pattern), (element) => canonicalKey(element)),
    add: (element: unknown) => void bag.push(element),
    remove: (element: unknown) => {
      const index = bag.includes(element) ? bag.indexOf(element) : bag.findIndex((other) => sameJson(other, element))
      if (index < 0) throw new Error(`${canonicalKey(element)} is not in the bag`)
      bag.splice(index, 1)
    },
  })
}

function createSet(elements: readonly unknown[]): Set<unknown> {
  const byKey = new Map<string, unknown>()
  const set: Set<unknown> = addMembers(new Set(), {
    has: (element: unknown) => byKey.has(canonicalKey(element)),
    where: (pattern: Json) => selectMatching([...set], pattern),
    add: (element: unknown) => {
      const key = canonicalKey(element)
      if (byKey.has(key)) return set
      byKey.set(key, element)
      return Set.prototype.add.call(set, element)
    },
    delete: (element: unknown) => {
      const key = canonicalKey(element)
      Set.prototype.delete.call(set, byKey.get(key))
      return byKey.delete(key)
    },
    clear: () => {
      byKey.clear()
      Set.prototype.clear.call(set)
    },
    toJSON: () => [...set],
  })
  for (const element of elements) set.add(element)
  return set
}

function selectMatching(elements: readonly unknown[], pattern: Json): unknown[] {
  return elements.filter((element) => matches(element as Json, pattern))
}
