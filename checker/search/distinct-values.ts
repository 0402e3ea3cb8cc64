/**
 * Counts the distinct values of each slot or family in the stored states, in one pass over their packed words.
 *
 * The number of interned values would be cheaper to report, but it depends on how the model was evaluated. It includes the intermediate
 * results of operations, and the values of successors that were pruned or never visited.
 */
import { isOutOfMemory } from '../../core/budget.ts'
import { groupsOf } from '../../core/groups.ts'
import { PairTable } from '../../core/pair-table.ts'
import type { Space } from '../engine/space.ts'
import type { StateLayout } from '../store/layout.ts'
import { copyPackedStates } from '../store/visited-set.ts'

/** The number of words to read at a time. A block is scanned once per slot, so it should fit in the processor's cache. */
const blockWords = 2 ** 13

interface ValueCounter {
  readonly count: number
  /** Whether further states cannot raise the count. */
  readonly isFinished: boolean
  /** Counts the values in a block of consecutive packed states. */
  scan(block: Int32Array): void
}

/**
 * Returns the counts by the name of the slot or family. Sets that are spread over several slots are omitted.
 * @param reserve see `SearchLimits.reserve`; if it throws, the count of a split array covers only the states scanned until then
 */
export function countDistinctValues({ machine, table }: Space, reserve: (bytes: number) => void): Record<string, number> {
  const { layout, size } = table
  const { slots } = machine.program.shape
  const slotsByFamily = groupsOf([...slots.keys()], (at) => slots[at]?.family)
  const counters = new Map<string, ValueCounter>()
  for (const [at, { family, slot }] of machine.given.shape.slots.entries()) {
    if (counters.has(family) || (slot.kind !== 'cell' && slot.among !== undefined)) continue
    const members = slotsByFamily.get(family) as readonly number[]
    // The slots that `splitFields` adds follow those of the model, and belong to the family of their field.
    const isSplit = members.some((member) => member >= machine.given.shape.slots.length)
    counters.set(
      family,
      isSplit ? new SplitArrayCounter(layout, members, reserve) : new FamilyCounter(layout, members, machine.values.sizeOf(at)),
    )
  }

  const blockStates = Math.min(size, Math.ceil(blockWords / layout.words))
  const buffer = new Int32Array(blockStates * layout.words)
  let unfinished = [...counters.values()]
  const blocks = Math.ceil(size / blockStates)
  for (let turn = 0; turn < blocks && unfinished.length > 0; turn++) {
    // Some values occur only in early states and others only in late ones, so most counters finish sooner if both ends take turns.
    const first = blockStates * (turn % 2 === 0 ? turn / 2 : blocks - (turn + 1) / 2)
    const block = buffer.subarray(0, Math.min(blockStates, size - first) * layout.words)
    copyPackedStates(table, first, block)
    for (const counter of unfinished) counter.scan(block)
    unfinished = unfinished.filter(({ isFinished }) => !isFinished)
  }
  return Object.fromEntries([...counters].map(([family, { count }]) => [family, count]))
}

/** Counts the value IDs that occur in any slot of a family. */
class FamilyCounter implements ValueCounter {
  count = 0
  readonly #layout: StateLayout
  readonly #slots: readonly number[]
  /** Holds 1 for each value ID that has occurred. */
  readonly #seen: Uint8Array

  /** @param interned the number of value IDs in the family */
  constructor(layout: StateLayout, slots: readonly number[], interned: number) {
    this.#layout = layout
    this.#slots = slots
    this.#seen = new Uint8Array(interned)
  }

  get isFinished(): boolean {
    return this.count === this.#seen.length
  }

  scan(block: Int32Array): void {
    const { words, wordOf, shiftOf, maskOf } = this.#layout
    const seen = this.#seen
    for (const slot of this.#slots) {
      const shift = shiftOf[slot] as number
      const mask = maskOf[slot] as number
      for (let at = wordOf[slot] as number; at < block.length; at += words) {
        const value = ((block[at] as number) >>> shift) & mask
        if (seen[value] === 1) continue
        seen[value] = 1
        this.count++
      }
    }
  }
}

/** Counts the values of a field that `splitFields` has spread over several slots. Each combination of their value IDs is one value. */
class SplitArrayCounter implements ValueCounter {
  isFinished = false
  readonly #stride: number
  /** The words of a state that hold the slots, at least two, and the bits of the slots in each of them. */
  readonly #words: Int32Array
  readonly #masks: Int32Array
  /**
   * The tables that number the distinct combinations. Table `i` interns the result of the previous table, or the first word, together with
   * word `i + 1`.
   */
  readonly #tables: readonly PairTable[]

  constructor({ words, wordOf, shiftOf, maskOf }: StateLayout, slots: readonly number[], reserve: (bytes: number) => void) {
    const masks = new Int32Array(words)
    for (const slot of slots) {
      const word = wordOf[slot] as number
      masks[word] = (masks[word] as number) | ((maskOf[slot] as number) << (shiftOf[slot] as number))
    }
    const used = [...masks.keys()].filter((word) => masks[word] !== 0)
    while (used.length < 2) used.push(0)
    this.#stride = words
    this.#words = Int32Array.from(used)
    this.#masks = Int32Array.from(used, (word) => masks[word] as number)
    this.#tables = used.slice(1).map(() => new PairTable(64, reserve))
  }

  get count(): number {
    return (this.#tables.at(-1) as PairTable).size
  }

  scan(block: Int32Array): void {
    const words = this.#words
    const masks = this.#masks
    const tables = this.#tables
    try {
      for (let state = 0; state < block.length; state += this.#stride) {
        let key = (block[state + (words[0] as number)] as number) & (masks[0] as number)
        for (let i = 1; i < words.length; i++)
          key = (tables[i - 1] as PairTable).put(key, (block[state + (words[i] as number)] as number) & (masks[i] as number))
      }
    } catch (error) {
      // A statistic must not cost the search its result.
      if (!isOutOfMemory(error)) throw error
      this.isFinished = true
    }
  }
}
