/** The states of a search as a journal or a store has them: in blocks, each packed as the states were when it was made. */

import { firstWhere } from '../../core/bisect.ts'
import { invariant } from '../../core/invariant.ts'
import type { Space } from '../engine/space.ts'
import type { JournalStates, JournalStore } from '../search/checkpoint.ts'
import type { PerState } from '../search/search.ts'
import type { StateStore } from '../store/disk-set.ts'
import type { StateLayout } from '../store/layout.ts'
import { Repacking } from '../store/repacking.ts'

/** As many states are handed over at once. */
const sliceStates = 2 ** 16

interface Block {
  readonly first: number
  readonly count: number
  readonly layout: StateLayout
}

/** Hands the states of a search over in blocks, and reads those back that are not in memory. */
export class StateBlocks implements StateStore {
  readonly #space: Space
  readonly #parents: PerState
  readonly #store: JournalStore | undefined
  readonly #blocks: Block[] = []
  /** States, and values by family, that are handed over already. */
  #states = 0
  #values: number[]
  /** Whether states stay in the store instead of in memory. */
  #isLeft = false
  #repackings: { readonly after: StateLayout; readonly from: Map<StateLayout, Repacking | null> } | null = null
  readonly #one: Int32Array = new Int32Array(1)

  constructor(space: Space, parents: PerState, store: JournalStore | undefined) {
    this.#space = space
    this.#parents = parents
    this.#store = store
    this.#values = space.machine.values.families.map(() => 0)
  }

  get size(): number {
    return this.#states
  }

  /** Gives a search that has not begun these states. `leave` has them stay in the store, and says whether that is possible. */
  restore(states: Iterable<JournalStates>, leave: () => boolean): void {
    const { machine } = this.#space
    const unread: (readonly [JournalStates, StateLayout])[] = []
    for (const block of states) {
      for (const [family, added] of block.values.entries()) {
        const slot = machine.values.familyOf.indexOf(family)
        // A new machine knows the values of the initial states, which have the same numbers.
        for (const value of added) machine.values.intern(slot, value)
      }
      const layout = this.#layoutOf(block.bits)
      this.#blocks.push({ first: this.#states, count: block.parents.length, layout })
      this.#states += block.parents.length
      // Where there is nothing to read them back from, this is the only time.
      if (this.#store === undefined) unread.push([block, layout])
    }
    this.#values = machine.values.sizes()
    // Only now: a table of orbits gives numbers to values of its own, which must come after those that were saved.
    for (const [block, layout] of unread) this.#load(block, layout)
    if (this.#store !== undefined) {
      this.flush()
      this.#isLeft = leave()
      if (!this.#isLeft) this.#loadAll()
    }
  }

  /** Where states stay in the store, has the parents of those that were handed over stay there, too. */
  leaveParents(): void {
    if (!this.#isLeft) return
    this.#parents.keepElsewhere(this.#states, (state) => {
      const [block, from] = this.#place(state)
      this.#store?.readParents(block, from, this.#one)
      return this.#one[0] as number
    })
  }

  flush(): void {
    this.#isLeft = true
    for (const states of this.takeNew()) this.#store?.add(states)
    this.leaveParents()
  }

  read(from: number, layout: StateLayout, to: Int32Array): number {
    const [block, at] = this.#place(from)
    const { count, layout: before } = this.#blocks[block] as Block
    const some = Math.min(count - at, to.length / layout.words)
    const repacking = this.#repacking(before, layout)
    if (repacking === null) {
      this.#store?.readWords(block, at, to.subarray(0, some * layout.words))
      return some
    }
    const words = new Int32Array(some * before.words)
    this.#store?.readWords(block, at, words)
    repacking.repack(words, to)
    return some
  }

  /** Those that were found since the last time. */
  *takeNew(): Generator<JournalStates> {
    const { table, machine } = this.#space
    const { layout, size } = table
    while (this.#states < size) {
      const first = this.#states
      const count = Math.min(sliceStates, size - first)
      const words = new Int32Array(count * layout.words)
      const parents = new Int32Array(count)
      if (table.copy) table.copy(first, words)
      else for (let i = 0; i < count; i++) table.get(first + i, words.subarray(i * layout.words, (i + 1) * layout.words))
      this.#parents.copy(first, parents)
      const values = this.#values.map((known, family) => [...machine.values.valuesOf(family, known)])
      this.#values = machine.values.sizes()
      this.#blocks.push({ first, count, layout })
      yield { values, bits: layout.bits, words, parents }
      this.#states += count
    }
  }

  /** `null` where nothing moves. */
  #repacking(before: StateLayout, after: StateLayout): Repacking | null {
    if (this.#repackings?.after !== after) this.#repackings = { after, from: new Map() }
    const { from } = this.#repackings
    if (!from.has(before)) from.set(before, sameBits(before, after) ? null : new Repacking(before, after))
    return from.get(before) ?? null
  }

  /** The block of a state, and its place there. */
  #place(state: number): readonly [block: number, from: number] {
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
      space.keep(values)
    }
    invariant(space.table.size === first + parents.length, 'all states of a journal are different')
    this.#parents.setAll(first, parents)
  }

  /** Blocks with the same bits share a layout. */
  #layoutOf(bits: readonly number[]): StateLayout {
    const last = this.#blocks.at(-1)?.layout
    const layout = this.#space.table.layout.withBits(bits)
    return last !== undefined && sameBits(last, layout) ? last : layout
  }
}

function sameBits(a: StateLayout, b: StateLayout): boolean {
  return a.bits.join() === b.bits.join()
}
