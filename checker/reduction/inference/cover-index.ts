/**
 * Finds a stored state that covers a new one. A state **covers** another if they differ only in their unordered inboxes, and it has at
 * least the same messages. Under the conditions of `reduce`, it can then take every step of the other.
 *
 * The states with the same cells form a group, which lists those that no other one covers.
 */
import { extended } from '../../../core/growing-array.ts'
import type { Json } from '../../../core/json.ts'
import type { SlotValues } from '../../engine/slot-values.ts'
import { StateLayout } from '../../store/layout.ts'
import { TreeCompressedSet } from '../../store/tree-compressed-set.ts'

interface InboxContents {
  /** The argument IDs of the envelopes, in ascending order, with an entry for each copy. */
  readonly messages: Int32Array
  /** One bit for each message. A superset has at least the same bits, so most comparisons need nothing else. */
  readonly signature: number
}

/** The fields of a state's entry, which the contents of its inboxes follow. A link is a state's ID plus 1, or 0 at the end of a list. */
const [linkField, signatureField, entryHead] = [0, 1, 2]
/** The link of a state that a later one has covered. */
const covered = -1

export class CoverIndex {
  /** The number of entries that have been compared, as a measure of work. */
  comparisons = 0
  readonly #inboxes: readonly number[]
  readonly #values: SlotValues
  readonly #reserve: (bytes: number) => void
  /** The states without their messages. Their IDs number the groups. */
  readonly #groups: TreeCompressedSet
  /** The link to the first state of each group. */
  #firsts: Int32Array = new Int32Array(64)
  #entries: Int32Array = new Int32Array(64)
  /** The contents of inboxes, indexed by slot family and then by value ID. */
  readonly #contents: readonly (InboxContents | undefined)[][]
  readonly #cells: Int32Array
  #words: Int32Array

  constructor(inboxes: readonly number[], values: SlotValues, reserve: (bytes: number) => void) {
    const { familyOf } = values
    const isInbox = (family: number): boolean => inboxes.some((slot) => familyOf[slot] === family)
    const sizes = (): number[] => values.sizes().map((size, family) => (isInbox(family) ? 1 : size))
    this.#inboxes = inboxes
    this.#values = values
    this.#reserve = reserve
    this.#groups = new TreeCompressedSet(new StateLayout({ familyOf, sizes }), reserve)
    this.#contents = values.families.map(() => [])
    this.#cells = new Int32Array(familyOf.length)
    this.#words = new Int32Array(this.#groups.layout.words)
  }

  get bytes(): number {
    return this.#groups.bytes + this.#firsts.byteLength + this.#entries.byteLength
  }

  /** Returns whether a state that was added later covers this one. */
  isCovered(id: number): boolean {
    return this.#entries[id * (entryHead + this.#inboxes.length) + linkField] === covered
  }

  covers(large: Int32Array, small: Int32Array): boolean {
    return small.every(
      (value, slot) => value === large[slot] || (this.#inboxes.includes(slot) && this.#includes(slot, large[slot] as number, value)),
    )
  }

  /** Returns the ID of a listed state that covers `state`. If there is none, it lists the state under `id`, and returns that. */
  add(state: Int32Array, id: number): number {
    const inboxes = this.#inboxes
    const width = entryHead + inboxes.length
    const group = this.#findGroup(state)
    this.#firsts = this.#grow(this.#firsts, group + 1)
    this.#entries = this.#grow(this.#entries, (id + 1) * width)
    const entries = this.#entries
    const own = id * width
    let signature = 0
    for (let i = 0; i < inboxes.length; i++) {
      const slot = inboxes[i] as number
      const bits = this.#decode(slot, state[slot] as number).signature
      signature |= (bits << (7 * i)) | (bits >>> (32 - 7 * i))
      entries[own + entryHead + i] = state[slot] as number
    }
    entries[own + signatureField] = signature
    entries[own + linkField] = this.#firsts[group] as number
    // The list has no two states of which one covers the other, so a state that is covered has unlinked none.
    for (let previous = own, link = entries[own + linkField] as number; link > 0; link = entries[previous + linkField] as number) {
      const other = (link - 1) * width
      this.comparisons++
      if (this.#hasMessagesOf(other, own)) return link - 1
      if (this.#hasMessagesOf(own, other)) {
        entries[previous + linkField] = entries[other + linkField] as number
        entries[other + linkField] = covered
      } else previous = other
    }
    this.#firsts[group] = id + 1
    return id
  }

  #findGroup(state: Int32Array): number {
    const cells = this.#cells
    cells.set(state)
    for (const slot of this.#inboxes) cells[slot] = 0
    if (!this.#groups.layout.canPack(cells)) this.#words = new Int32Array(this.#groups.widen().layout.words)
    this.#groups.layout.pack(cells, this.#words)
    return this.#groups.put(this.#words)
  }

  /** Compares the entries at two offsets. */
  #hasMessagesOf(large: number, small: number): boolean {
    const entries = this.#entries
    if (((entries[small + signatureField] as number) & ~(entries[large + signatureField] as number)) !== 0) return false
    for (let i = 0; i < this.#inboxes.length; i++)
      if (!this.#includes(this.#inboxes[i] as number, entries[large + entryHead + i] as number, entries[small + entryHead + i] as number))
        return false
    return true
  }

  /** Returns whether one value of an inbox has at least as many copies of each message as another. */
  #includes(slot: number, large: number, small: number): boolean {
    if (large === small) return true
    const available = this.#decode(slot, large).messages
    const needed = this.#decode(slot, small).messages
    let found = 0
    for (let i = 0; i < available.length && found < needed.length; i++) if (available[i] === needed[found]) found++
    return found === needed.length
  }

  #decode(slot: number, id: number): InboxContents {
    const values = this.#values
    const known = this.#contents[values.familyOf[slot] as number] as (InboxContents | undefined)[]
    while (known.length <= id) known.push(undefined)
    if (known[id] === undefined) {
      const messages = Int32Array.from(values.valueOf(slot, id) as readonly Json[], (envelope) => values.argument(envelope)).sort()
      known[id] = { messages, signature: messages.reduce((bits, message) => bits | (1 << (Math.imul(message, 0x9e3779b1) >>> 27)), 0) }
    }
    return known[id]
  }

  #grow(array: Int32Array, length: number): Int32Array {
    if (length <= array.length) return array
    this.#reserve(2 * length * array.BYTES_PER_ELEMENT)
    return extended(array, 2 * length)
  }
}
