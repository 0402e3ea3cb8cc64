/** A map from what is seen of a state to a number: its key is the words of the state under a mask for the slots that matter. */
import { HashTable } from './hash-table.ts'
import type { CompiledMemory } from './memory.ts'

export class MaskedMap {
  /** The address under which the compiled search knows it. */
  readonly address: number
  readonly #memory: CompiledMemory
  readonly #table: HashTable
  readonly #key: Int32Array

  constructor(memory: CompiledMemory, mask: Int32Array) {
    this.#memory = memory
    this.#key = new Int32Array(mask.length)
    this.address = memory.take(1)
    this.#table = new HashTable(memory, this.address, mask.length, mask)
  }

  /** Sets the number, which is not 0, for states that agree with the one at an address under a mask. */
  set(state: number, mask: Int32Array, value: number): void {
    const known = this.#table.head
    let more = 0
    for (let i = 0; i < known.length; i++) more |= (mask[i] as number) & ~(known[i] as number)
    // What was remembered under a narrower mask is asked for again.
    if (more !== 0) this.#table.begin(mask.map((bits, i) => bits | (known[i] as number)))
    const { words } = this.#memory
    const masks = this.#table.head
    for (let i = 0; i < masks.length; i++) this.#key[i] = (words[(state >>> 2) + i] as number) & (masks[i] as number)
    this.#table.set(this.#key, value)
  }
}
