/**
 * Computes the keys by which symmetry reduction sorts processes. A key is built from the classes of the slots' values. A class is a number
 * that describes a value as one process sees it, and stays the same if both are permuted.
 */
import type { SlotValues } from '../../engine/slot-values.ts'
import { transpose } from '../../language/symmetry.ts'
import { type Transpositions, ValueIdMap } from './transpositions.ts'

/**
 * The largest orbit of a value that is enumerated. A value with a larger orbit is treated as uninformative, since enumerating it would cost
 * more than trying the permutations.
 */
const maxOrbitSize = 1000
/** The class of a value whose orbit exceeds `maxOrbitSize`, and which therefore does not help to tell processes apart. */
const uninformative = 1

interface Process {
  readonly id: number
  /** The slots that belong to this process, and those that no permutation of its list moves. */
  readonly slots: readonly number[]
  /** The class of each value relative to this process, indexed by slot and then by value ID. */
  readonly classes: readonly ValueIdMap[]
}

/**
 * Computes a key for each process in a state that is invariant under renaming: permuting the processes permutes their keys in the same way.
 * Canonicalization can therefore sort processes by key, and only needs to try the permutations among equal keys.
 */
export class ProcessKeys {
  readonly #transpositions: Transpositions
  readonly #values: SlotValues
  readonly #processes: ReadonlyMap<number, Process>
  #classCount = 0

  /** @param ignored slots that do not affect the keys. Every permutation must map them to each other. */
  constructor(transpositions: Transpositions, values: SlotValues, ignored: readonly number[] = []) {
    this.#transpositions = transpositions
    this.#values = values
    const slots = [...values.familyOf.keys()].filter((slot) => !ignored.includes(slot))
    const moves = (id: number, other: number, slot: number): boolean => transpositions.of(id, other).slots[slot] !== slot
    this.#processes = new Map(
      transpositions.symmetry.ids.flatMap((ids) => {
        const fixedSlots = slots.filter((slot) => ids.slice(1).every((id, i) => !moves(ids[i] as number, id, slot)))
        return ids.map((id): [number, Process] => {
          const others = ids.filter((other) => other !== id)
          // With only two processes, their transposition moves the slots of both, so ownership cannot be inferred.
          const ownedSlots = others.length < 2 ? [] : slots.filter((slot) => others.every((other) => moves(id, other, slot)))
          return [id, { id, slots: [...ownedSlots, ...fixedSlots], classes: ValueIdMap.bySlot(values) }]
        })
      }),
    )
  }

  of(id: number, state: Int32Array): number {
    const process = this.#processes.get(id) as Process
    const { slots, classes } = process
    let key = 0
    for (let i = 0; i < slots.length; i++) {
      const slot = slots[i] as number
      const value = state[slot] as number
      const valueClass = (classes[slot] as ValueIdMap).get(value)
      // Summing makes the key independent of the order of the slots.
      key = (key + Math.imul(valueClass < 0 ? this.#classify(process, slot, value) : valueClass, 0x9e3779b1)) | 0
    }
    return key
  }

  /** Assigns one class to a (process, family, value) triple and all its images under permutations, and returns it. */
  #classify({ id, classes }: Process, slot: number, value: number): number {
    const { familyOf } = this.#values
    const family = familyOf[slot] as number
    const orbit: (readonly [id: number, slot: number, value: number])[] = [[id, slot, value]]
    const seen = new Set([`${id} ${family} ${value}`])
    const { neighbours } = this.#transpositions
    for (const [processId, at, before] of orbit) {
      for (const transposition of neighbours) {
        const [other, targetSlot, after] = [
          transpose(transposition, processId),
          transposition.slots[at] as number,
          this.#transpositions.valueOf(transposition, at, before),
        ]
        const key = `${other} ${familyOf[targetSlot]} ${after}`
        if (seen.has(key)) continue
        seen.add(key)
        orbit.push([other, targetSlot, after])
      }
      if (orbit.length <= maxOrbitSize) continue
      classes[slot]?.set(value, uninformative)
      return uninformative
    }
    const classId = ++this.#classCount + uninformative
    for (const [other, at, after] of orbit) this.#processes.get(other)?.classes[at]?.set(after, classId)
    return classId
  }
}
