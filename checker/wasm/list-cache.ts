/** Copies cached successor lists to WebAssembly memory. */
import { getOrMake } from '../../core/get-or-make.ts'
import { hashPair } from '../../core/pair-table.ts'
import { entryHead, type SuccessorLists } from '../engine/lists.ts'
import type { Space } from '../engine/space.ts'
import type { StateLayout } from '../store/layout.ts'
import type { IndependenceMatrix } from './independence-matrix.ts'
import { paddingWords, type WasmMemory } from './memory.ts'

const countersPerBlock = 256
/** Distance in words between the hit counters of consecutive threads. The padding prevents false sharing. */
export const countersApart: number = countersPerBlock + paddingWords
/** Words in a list header; see `LIST` in `assembly/layout.ts`. */
const listHead = 5
/** The flag of a watched effect, in the word that holds its outcome; see `STEP` in `assembly/layout.ts`. */
const watchedFlag = 1 << 16

/** An encoded effect, shared by all list entries with the same action, outcome, writes and operations. */
interface EncodedEffect {
  readonly action: number
  readonly outcome: number
  /** Offset of the effect's writes in `SuccessorLists.data`. */
  readonly from: number
  readonly address: number
}

/** Encodes the engine's successor lists in WebAssembly memory (see `assembly/layout.ts`), and collects their hit counts. */
export class WasmListCache {
  /** Maps each operation ID to the slot that it applies to. */
  readonly slotOf: Map<number, number> = new Map()
  readonly #space: Space
  readonly #lists: SuccessorLists
  readonly #layout: StateLayout
  readonly #memory: WasmMemory
  readonly #outcomes: IndependenceMatrix
  readonly #workers: number
  /** The address of each encoded list, or 0 if only JavaScript can follow the list. */
  readonly #addresses: Map<number, number> = new Map()
  /** Effects by hash. A collision only causes an effect to be encoded again. */
  readonly #effects: Map<number, EncodedEffect> = new Map()
  /**
   * Maps each action that is not yet known to be effective to the addresses of its effects. If one of those changes a state, WebAssembly
   * leaves the state to JavaScript. `Space.effective` is therefore the same with and without WebAssembly, for any number of threads.
   */
  readonly #watched: Map<number, number[]> = new Map()
  /** The address of the next free hit counter, and the number left in its block. */
  #counters = { next: 0, left: 0 }

  constructor(space: Space, states: { layout: StateLayout; memory: WasmMemory }, outcomes: IndependenceMatrix, workers: number) {
    this.#space = space
    this.#lists = space.machine.successors.lists
    this.#layout = states.layout
    this.#memory = states.memory
    this.#outcomes = outcomes
    this.#workers = workers
  }

  addressOf(list: number): number {
    const cached = this.#addresses.get(list)
    if (cached !== undefined) return cached
    const address = this.#write(list)
    this.#addresses.set(list, address)
    return address
  }

  /** Adds all threads' hit counts to the engine's lists, and resets them. */
  addCounts(): void {
    const { words } = this.#memory
    const { data } = this.#lists
    for (const [list, address] of this.#addresses) {
      if (address === 0) continue
      for (let thread = 0, at = (words[address >>> 2] as number) >>> 2; thread < this.#workers; thread++, at += countersApart) {
        data[list + 1] = (data[list + 1] as number) + ((words[at] as number) >>> 0)
        words[at] = 0
      }
    }
  }

  /** Stops watching the effects of the actions that have become effective. */
  releaseEffectiveActions(): void {
    const { words } = this.#memory
    for (const [action, effects] of this.#watched) {
      if (!this.#space.effective.has(action)) continue
      for (const effect of effects) words[effect >>> 2] = (words[effect >>> 2] as number) & ~watchedFlag
      this.#watched.delete(action)
    }
  }

  #write(list: number): number {
    const lists = this.#lists
    const positions = lists.positions(list)
    const effects: number[] = []
    for (const position of positions) {
      // A step property violation must be reported with its action, which only JavaScript can do.
      if (lists.failureAt(position) >= 0) return 0
      const effect = this.#effectAt(position)
      if (effect !== 0) effects.push(effect)
    }
    const actionWords = lists.header - 3
    const counter = this.#allocateCounter()
    const address = this.#memory.allocate(listHead + actionWords + effects.length)
    const { words } = this.#memory
    const head = address >>> 2
    words[head] = counter
    words[head + 1] = positions.length
    words[head + 2] = effects.length
    let at = head + listHead
    for (let word = 0; word < actionWords; word++) words[at++] = lists.data[list + 3 + word] as number
    for (const effect of effects) {
      words[at++] = effect
      if (!this.#outcomes.hasSets) continue
      const outcome = (words[effect >>> 2] as number) & ~watchedFlag
      const set = head + 3 + (outcome >> 5)
      words[set] = (words[set] as number) | (1 << (outcome & 31))
    }
    return address
  }

  #allocateCounter(): number {
    if (this.#counters.left === 0)
      this.#counters = { next: this.#memory.allocatePadded(this.#workers * countersApart), left: countersPerBlock }
    this.#counters.left--
    this.#counters.next += 4
    return this.#counters.next - 4
  }

  /** Returns the address of the encoded effect of the list entry at `position`, or 0 if the entry changes nothing. */
  #effectAt(position: number): number {
    const { data } = this.#lists
    const from = position + entryHead
    const length = this.#lists.entryEnd(position) - from
    // The entry holds just two zero counts: no writes and no operations.
    if (length === 2) return 0
    const outcome = this.#outcomes.numberOf(this.#lists.outcomeAt(position))
    const { action } = this.#space.machine.actions.describeStep(this.#lists.instanceAt(position))
    let hash = hashPair(action, outcome)
    for (let i = 0; i < length; i++) hash = hashPair(hash, data[from + i] as number)
    // Keep the hash within V8's small-integer range.
    hash >>= 2
    const cached = this.#effects.get(hash)
    if (cached?.outcome === outcome && cached.action === action) {
      let same = 0
      while (same < length && data[cached.from + same] === data[from + same]) same++
      if (same === length) return cached.address
    }
    const isWatched = !this.#space.effective.has(action)
    const address = this.#writeEffect(outcome, isWatched, from)
    if (isWatched) getOrMake(this.#watched, action, () => []).push(address)
    this.#effects.set(hash, { action, outcome, from, address })
    return address
  }

  #writeEffect(outcome: number, isWatched: boolean, from: number): number {
    const { wordOf, shiftOf, maskOf, words: width } = this.#layout
    const { data } = this.#lists
    const operationsAt = from + 1 + 2 * (data[from] as number)
    const operations = data[operationsAt] as number
    const address = this.#memory.allocate(2 + 2 * width + 4 * operations)
    const { words } = this.#memory
    const changes = (address >>> 2) + 2
    words[changes - 2] = isWatched ? outcome | watchedFlag : outcome
    words[changes - 1] = operations
    for (let word = 0; word < width; word++) words[changes + 2 * word] = -1
    for (let at = from + 1; at < operationsAt; at += 2) {
      const slot = data[at] as number
      const keepMask = changes + 2 * (wordOf[slot] as number)
      const bits = (maskOf[slot] as number) << (shiftOf[slot] as number)
      words[keepMask] = (words[keepMask] as number) & ~bits
      words[keepMask + 1] = ((words[keepMask + 1] as number) & ~bits) | ((data[at + 1] as number) << (shiftOf[slot] as number))
    }
    for (let left = operations, at = operationsAt + 1, to = changes + 2 * width; left > 0; left--, at += 2) {
      const slot = data[at] as number
      const operation = data[at + 1] as number
      this.slotOf.set(operation, slot)
      words[to++] = 4 * (wordOf[slot] as number)
      words[to++] = shiftOf[slot] as number
      words[to++] = maskOf[slot] as number
      words[to++] = operation
    }
    return address
  }
}
