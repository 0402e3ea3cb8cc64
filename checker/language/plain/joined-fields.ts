/**
 * Symmetry reduction permutes each slot on its own. That fails for plain fields that share an object: a reference names the path of the
 * first occurrence, and only the other fields tell which occurrence comes first after a permutation. Such fields are therefore joined. The
 * slot of the first holds all their values, and the others hold its name.
 *
 * Invariant: if the symmetry describes a field that shares an object with another, all fields that do so are joined. Otherwise none is.
 * Permutations preserve this condition, and which field is the first.
 */
import type { Json } from '../../../core/json.ts'
import { findTag } from '../../../core/value-tags.ts'
import { isLinked } from '../../values/shared-objects.ts'
import type { PlainFields } from './plain-heap.ts'

/** The only member of the value of a joined field. It holds the values of all joined fields by name, or the name of the field that does. */
export const joinedTag = '~joined'

/** Converts between the values of a model's slots and the values that a symmetry can permute slot by slot. */
export class FieldJoiner {
  readonly #slotsByName: PlainFields['slotsByName']
  readonly #isDescribed: (field: string) => boolean

  constructor({ slotsByName }: PlainFields, isDescribed: (field: string) => boolean) {
    this.#slotsByName = slotsByName
    this.#isDescribed = isDescribed
  }

  /**
   * Moves the plain fields that share objects into one slot, so that they are permuted together.
   * @param state the value of each slot. Only the values of plain fields are read.
   */
  join(state: readonly Json[]): readonly Json[] {
    const linked = [...this.#slotsByName].filter(([name, slot]) => isLinked(name, state[slot] as Json))
    const [first] = linked
    if (first === undefined || !linked.some(([name]) => this.#isDescribed(name))) return state
    const [firstName, firstSlot] = first
    const joined = [...state]
    for (const [, slot] of linked) joined[slot] = { [joinedTag]: firstName }
    joined[firstSlot] = { [joinedTag]: Object.fromEntries(linked.map(([name, slot]) => [name, state[slot] as Json])) }
    return joined
  }

  /** The inverse of `join`. */
  separate(state: readonly Json[]): readonly Json[] {
    const separated = [...state]
    for (const slot of this.#slotsByName.values()) {
      const values = findTag(state[slot] as Json, joinedTag)
      if (typeof values !== 'object' || values === null) continue
      for (const [name, value] of Object.entries(values)) separated[this.#slotsByName.get(name) as number] = value
    }
    return separated
  }
}
