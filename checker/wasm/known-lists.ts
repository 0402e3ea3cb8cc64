/** The machine's lists of successors in the memory of the compiled loop, as `LIST` in `assembly/places.ts` says, and how often each was the answer. */
import { hashPair } from '../../core/pair-table.ts'
import { entryHead, type SuccessorLists } from '../engine/lists.ts'
import type { StateLayout } from '../store/layout.ts'
import type { KnownOutcomes } from './independence-matrix.ts'
import { type CompiledMemory, line } from './memory.ts'

const countersTogether = 256
/** Each thread has counters of its own, so many words after those of the one before. */
export const countersApart: number = countersTogether + line
/** Words of a list before its actions. */
const listHead = 5

/** What is written for an entry, and for all that do the same. */
interface KnownEffect {
  readonly outcome: number
  /** Where its writes start in the machine's lists. */
  readonly from: number
  readonly address: number
}

export class KnownLists {
  /** The slot that each operation of an effect is applied to. */
  readonly slotOf: Map<number, number> = new Map()
  readonly #lists: SuccessorLists
  readonly #layout: StateLayout
  readonly #memory: CompiledMemory
  readonly #outcomes: KnownOutcomes
  readonly #workers: number
  /** 0 for those that the engine in JavaScript must follow. */
  readonly #addresses: Map<number, number> = new Map()
  /** By hash. Where two have the same, one may be written more than once. */
  readonly #effects: Map<number, KnownEffect> = new Map()
  /** Where the next list is counted, and how many counters are left there. */
  #counters = { next: 0, left: 0 }

  constructor(lists: SuccessorLists, states: { layout: StateLayout; memory: CompiledMemory }, outcomes: KnownOutcomes, workers: number) {
    this.#lists = lists
    this.#layout = states.layout
    this.#memory = states.memory
    this.#outcomes = outcomes
    this.#workers = workers
  }

  addressOf(list: number): number {
    const known = this.#addresses.get(list)
    if (known !== undefined) return known
    const address = this.#write(list)
    this.#addresses.set(list, address)
    return address
  }

  /** Adds what the loop has counted to the counts of the machine. */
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

  #write(list: number): number {
    const lists = this.#lists
    const positions = lists.positions(list)
    const effects: number[] = []
    for (const position of positions) {
      // Whoever broke a step property must be reported.
      if (lists.failureAt(position) >= 0) return 0
      const effect = this.#effectAt(position)
      if (effect !== 0) effects.push(effect)
    }
    const actionWords = lists.header - 3
    const counter = this.#counter()
    const address = this.#memory.take(listHead + actionWords + effects.length)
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
      const outcome = words[effect >>> 2] as number
      const set = head + 3 + (outcome >> 5)
      words[set] = (words[set] as number) | (1 << (outcome & 31))
    }
    return address
  }

  #counter(): number {
    if (this.#counters.left === 0) this.#counters = { next: this.#memory.takeApart(this.#workers * countersApart), left: countersTogether }
    this.#counters.left--
    this.#counters.next += 4
    return this.#counters.next - 4
  }

  /** The address of what the entry at a position does, or 0 if it leads to no other state. */
  #effectAt(position: number): number {
    const { data } = this.#lists
    const from = position + entryHead
    const length = this.#lists.after(position) - from
    // Only the numbers of writes and of operations.
    if (length === 2) return 0
    const outcome = this.#outcomes.numberOf(this.#lists.outcomeAt(position))
    let hash = outcome
    for (let i = 0; i < length; i++) hash = hashPair(hash, data[from + i] as number)
    // Small enough for V8 to keep it as an integer.
    hash >>= 2
    const known = this.#effects.get(hash)
    if (known?.outcome === outcome) {
      let same = 0
      while (same < length && data[known.from + same] === data[from + same]) same++
      if (same === length) return known.address
    }
    const address = this.#writeEffect(outcome, from)
    this.#effects.set(hash, { outcome, from, address })
    return address
  }

  #writeEffect(outcome: number, from: number): number {
    const { wordOf, shiftOf, maskOf, words: width } = this.#layout
    const { data } = this.#lists
    const operationsAt = from + 1 + 2 * (data[from] as number)
    const operations = data[operationsAt] as number
    const address = this.#memory.take(2 + 2 * width + 4 * operations)
    const { words } = this.#memory
    const changes = (address >>> 2) + 2
    words[changes - 2] = outcome
    words[changes - 1] = operations
    for (let word = 0; word < width; word++) words[changes + 2 * word] = -1
    for (let at = from + 1; at < operationsAt; at += 2) {
      const slot = data[at] as number
      const kept = changes + 2 * (wordOf[slot] as number)
      const bits = (maskOf[slot] as number) << (shiftOf[slot] as number)
      words[kept] = (words[kept] as number) & ~bits
      words[kept + 1] = ((words[kept + 1] as number) & ~bits) | ((data[at + 1] as number) << (shiftOf[slot] as number))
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
