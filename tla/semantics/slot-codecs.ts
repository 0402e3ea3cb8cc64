/**
 * The contents of slots, and their encoding as plain data. Numbers and booleans encode as themselves, other values as their TLA+ text, and
 * the value of a set slot as the list of its encoded elements.
 */
import type { SetCodec, SlotCodec } from '../../checker/internal.ts'
import { sortBy } from '../../core/collections.ts'
import { canonicalKey } from '../../core/json.ts'
import { storedText, storedValue } from '../values/stored.ts'
import { compare, type ListedSet, setInOrder, type TlaValue } from '../values/value.ts'

/**
 * The content of each slot of a split function whose domain has changed. It encodes as `[text, '', ...]`, with `depth` empty strings.
 * Instances are interned.
 */
export class UnsplitValue {
  /** The instances for each value, by depth. */
  static readonly #ofObjects: WeakMap<object, UnsplitValue[]> = new WeakMap()
  static readonly #ofPrimitives: Map<TlaValue, UnsplitValue[]> = new Map()
  readonly value: TlaValue
  /** The number of arguments that lead from the variable to `value`. */
  readonly depth: number

  private constructor(value: TlaValue, depth: number) {
    this.value = value
    this.depth = depth
  }

  static of(value: TlaValue, depth: number): UnsplitValue {
    const byDepth = (typeof value === 'object' ? UnsplitValue.#ofObjects.get(value) : UnsplitValue.#ofPrimitives.get(value)) ?? []
    if (byDepth[depth] !== undefined) return byDepth[depth]
    if (typeof value === 'object') UnsplitValue.#ofObjects.set(value, byDepth)
    else UnsplitValue.#ofPrimitives.set(value, byDepth)
    byDepth[depth] = new UnsplitValue(value, depth)
    return byDepth[depth]
  }
}

export type SlotContent = TlaValue | UnsplitValue
/** The content of a cell as plain data. */
export type Stored = number | boolean | string | readonly string[]

export function encodeContent(content: SlotContent): Stored {
  if (typeof content === 'number' || typeof content === 'boolean') return content
  return content instanceof UnsplitValue ? [storedText(content.value), ...Array<string>(content.depth).fill('')] : storedText(content)
}

export function decodeContent(stored: Stored): SlotContent {
  if (typeof stored === 'object') return UnsplitValue.of(storedValue(stored[0] as string), stored.length - 1)
  return typeof stored === 'string' ? storedValue(stored) : stored
}

/**
 * Builds a set whose elements may have different types, unlike `setOf`. A step may store such a set, and only reading all of it is an
 * error.
 */
export function uncheckedSetOf(elements: readonly TlaValue[]): ListedSet {
  return setInOrder(elements.toSorted((a, b) => compare(a, b, true)))
}

export function decodeSet(elements: Iterable<Stored>): ListedSet {
  return uncheckedSetOf([...elements].map(decodeContent) as TlaValue[])
}

/** Returns a set with elements removed and added. Like `uncheckedSetOf`, it accepts elements of different types. */
export function changedSet(set: ListedSet, added: readonly TlaValue[], removed: readonly TlaValue[]): ListedSet {
  const elements = set.elements.slice()
  for (const element of removed) {
    const at = elements.indexOf(element)
    if (at >= 0) elements.splice(at, 1)
  }
  for (const element of added) {
    if (elements.includes(element)) continue
    let from = 0
    for (let to = elements.length; from < to; ) {
      const middle = (from + to) >> 1
      if (compare(elements[middle] as TlaValue, element, true) < 0) from = middle + 1
      else to = middle
    }
    elements.splice(from, 0, element)
  }
  return setInOrder(elements)
}

export const cellCodec: SlotCodec = { encode: encodeContent, decode: decodeContent }

export const setCodec: SetCodec = {
  // The checker keeps the elements of a set in the order of their keys.
  encode: (set: ListedSet) => sortBy(set.elements.map(encodeContent), (element) => canonicalKey(element)),
  decode: (elements) => decodeSet(elements as readonly Stored[]),
  has: (set: ListedSet, element: Stored) => set.elements.includes(decodeContent(element) as TlaValue),
  apply: (set: ListedSet, operation, element: Stored) => {
    const elements = [decodeContent(element) as TlaValue]
    return operation === 'add' ? changedSet(set, elements, []) : changedSet(set, [], elements)
  },
}
