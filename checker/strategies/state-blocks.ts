/** Writes a search's states and parents to a journal in blocks, and reads them back. Each block keeps the layout it was written with. */

import { firstWhere } from '../../core/bisect.ts'
import { invariant } from '../../core/invariant.ts'
import type { Space } from '../engine/space.ts'
import { ValueChannel } from '../engine/value-channel.ts'
import type { JournalStates, JournalStore } from '../search/checkpoint.ts'
import type { StateIntArray } from '../search/search.ts'
import type { ExternalStateLog } from '../store/disk-set.ts'
import type { StateLayout } from '../store/layout.ts'
import type { Paging } from '../store/page-cache.ts'
import { Repacker } from '../store/repacking.ts'
import { copyPackedStates } from '../store/visited-set.ts'

/** The maximum number of states per block. */
const blockStatesMax = 2 ** 16
/** The size in words of values and their terms at which a block is full. This bounds the memory that writing a block needs. */
const blockValueWordsMax = 2 ** 18

interface Block {
  readonly first: number
  readonly count: number
  readonly layout: StateLayout
}

export class BlockStateLog implements ExternalStateLog {
  readonly #space: Space
  readonly #parents: StateIntArray
  readonly #store: JournalStore | undefined
  readonly #blocks: Block[] = []
  /** The number of states written so far. `#writtenValues` counts the written values per family. */
  #writtenStates = 0
  #writtenValues: number[]
  readonly #channel: ValueChannel
  /** Whether written states and their parents are evicted from memory. */
  #isSpilled = false
  #repackings: { readonly after: StateLayout; readonly from: Map<StateLayout, Repacker | null> } | null = null
  readonly #parentBuffer: Int32Array = new Int32Array(1)

  constructor(space: Space, parents: StateIntArray, store: JournalStore | undefined) {
    this.#space = space
    this.#parents = parents
    this.#store = store
    this.#writtenValues = space.machine.values.families.map(() => 0)
    this.#channel = new ValueChannel(space.machine.values, 0)
  }

  get paging(): Paging {
    return this.#space.machine.settings.paging
  }

  get size(): number {
    return this.#writtenStates
  }

  /**
   * Restores saved blocks into a search that has not started.
   * @param trySpill returns true if it has arranged for the states to stay in the store; otherwise they are loaded into memory
   */
  restore(states: Iterable<JournalStates>, trySpill: () => boolean): void {
    const { machine } = this.#space
    const pending: (readonly [JournalStates, StateLayout])[] = []
    for (const block of states) {
      this.#restoreValues(block)
      const layout = this.#layoutOf(block.bits)
      this.#blocks.push({ first: this.#writtenStates, count: block.parents.length, layout })
      this.#writtenStates += block.parents.length
      // Without a store, the block cannot be read again later.
      if (this.#store === undefined) pending.push([block, layout])
    }
    this.#writtenValues = machine.values.sizes()
    // Load only after all saved values have their IDs, because canonicalization interns further values.
    for (const [block, layout] of pending) this.#load(block, layout)
    if (this.#store !== undefined) {
      this.flush()
      this.#isSpilled = trySpill()
      if (!this.#isSpilled) this.#loadAll()
    }
  }

  #restoreValues({ values, terms }: JournalStates): void {
    const { values: interned } = this.#space.machine
    if (terms !== undefined) this.#channel.readBatch(terms, 0)
    for (const [family, added] of values.entries()) {
      const slot = interned.familyOf.indexOf(family)
      // A new machine has already interned the values of the initial states, under the same IDs.
      for (const value of added) {
        if (terms === undefined) interned.intern(slot, value)
        else this.#channel.read(slot, value as number)
      }
    }
  }

  /** Evicts the parents of all written states, if the search spills. */
  evictParents(): void {
    if (!this.#isSpilled) return
    this.#parents.keepElsewhere(this.#writtenStates, (state) => {
      const [block, from] = this.#locate(state)
      this.#store?.readParents(block, from, this.#parentBuffer)
      return this.#parentBuffer[0] as number
    })
  }

  flush(): void {
    this.#isSpilled = true
    for (const states of this.takeNewBlocks()) this.#store?.add(states)
    this.evictParents()
  }

  read(from: number, layout: StateLayout, to: Int32Array): number {
    const [block, at] = this.#locate(from)
    const { count, layout: before } = this.#blocks[block] as Block
    const readCount = Math.min(count - at, to.length / layout.words)
    const repacking = this.#repacking(before, layout)
    if (repacking === null) {
      this.#store?.readWords(block, at, to.subarray(0, readCount * layout.words))
      return readCount
    }
    const words = new Int32Array(readCount * before.words)
    this.#store?.readWords(block, at, words)
    repacking.repack(words, to)
    return readCount
  }

  /** Yields the states discovered since the last call, as blocks. */
  *takeNewBlocks(): Generator<JournalStates> {
    const { table, machine } = this.#space
    const { layout, size } = table
    while (this.#writtenStates < size) {
      const first = this.#writtenStates
      const values = this.#store?.isTemporary ? { values: [] } : this.#takeNewValues()
      const hasAllValues = this.#store?.isTemporary || machine.values.sizes().every((size, family) => size === this.#writtenValues[family])
      const count = hasAllValues ? Math.min(blockStatesMax, size - first) : 0
      const words = new Int32Array(count * layout.words)
      const parents = new Int32Array(count)
      if (count > 0) copyPackedStates(table, first, words)
      this.#parents.copy(first, parents)
      this.#blocks.push({ first, count, layout })
      yield { ...values, bits: layout.bits, words, parents }
      this.#writtenStates += count
    }
  }

  /** Returns the values that have not been written, or as many of them as fit in a block. */
  #takeNewValues(): Pick<JournalStates, 'values' | 'terms'> {
    const { values: interned } = this.#space.machine
    const channel = this.#channel
    let count = 0
    const values = interned.sizes().map((size, family) => {
      const slot = interned.familyOf.indexOf(family)
      const references: number[] = []
      let id = this.#writtenValues[family] as number
      for (; id < size && count + channel.pendingWords < blockValueWordsMax; id++, count++) references.push(channel.write(slot, id))
      this.#writtenValues[family] = id
      return references
    })
    const { words, primitives } = channel.takeBatch()
    return { values, terms: { words: [...words], primitives } }
  }

  /** Returns a cached converter between two layouts, or `null` if they are equal. */
  #repacking(before: StateLayout, after: StateLayout): Repacker | null {
    if (this.#repackings?.after !== after) this.#repackings = { after, from: new Map() }
    const { from } = this.#repackings
    if (!from.has(before)) from.set(before, sameBits(before, after) ? null : new Repacker(before, after))
    return from.get(before) ?? null
  }

  /** Returns the block that contains a state, and the state's index in it. */
  #locate(state: number): readonly [block: number, from: number] {
    const after = firstWhere(0, this.#blocks.length, (block) => (this.#blocks[block] as Block).first > state)
    return [after - 1, state - (this.#blocks[after - 1] as Block).first]
  }

  #read(block: number): Pick<JournalStates, 'words' | 'parents'> {
    const { count, layout } = this.#blocks[block] as Block
    const [words, parents] = [new Int32Array(count * layout.words), new Int32Array(count)]
    this.#store?.readWords(block, 0, words)
    this.#store?.readParents(block, 0, parents)
    return { words, parents }
  }

  #loadAll(): void {
    this.#parents.keepElsewhere(0, () => 0)
    for (const [block, { layout }] of this.#blocks.entries()) this.#load(this.#read(block), layout)
  }

  #load({ words, parents }: Pick<JournalStates, 'words' | 'parents'>, layout: StateLayout): void {
    const space = this.#space
    const values = new Int32Array(space.machine.slots)
    const first = space.table.size
    for (let at = 0; at < words.length; at += layout.words) {
      layout.unpack(words, values, at)
      space.addUnchecked(values)
    }
    invariant(space.table.size === first + parents.length, 'the states of a journal are distinct')
    this.#parents.setAll(first, parents)
  }

  /**
   * Returns the state layout for the given slot widths. Consecutive blocks with equal widths share one layout object, and so one converter.
   */
  #layoutOf(bits: readonly number[]): StateLayout {
    const last = this.#blocks.at(-1)?.layout
    const layout = this.#space.table.layout.withBits(bits)
    return last !== undefined && sameBits(last, layout) ? last : layout
  }
}

function sameBits(a: StateLayout, b: StateLayout): boolean {
  return a.bits.join() === b.bits.join()
}
