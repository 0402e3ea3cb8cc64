import { Trie, wholeSlots } from '../../memo/trie.ts'
import { type Exchange, type Exchanges, requireFew } from './transpositions.ts'

/** The result of evaluating a part of the model in a state, as a canonical string. */
export interface ComparedText {
  readonly text: string
  /** Returns the result that symmetry requires in the transposed state. */
  after(exchange: Exchange): string
}

/** A part of the model, such as a property or the steps of one process, whose symmetry is checked as a unit. */
export abstract class ComparedPart {
  /** The process that the part belongs to, or `null` if it concerns all of them. */
  readonly process: number | null
  /** The slots that the part has read, plus the images of the slots that its counterparts have read. */
  readonly slots: number[] = []
  /** Root of the trie of states already evaluated, keyed by `slots`, or 0 if there are none. */
  root = 0

  constructor(process: number | null) {
    this.process = process
  }

  /** Evaluates the part, and appends the slots that the result depends on to `reads`. */
  abstract ask(state: Int32Array, reads: number[]): ComparedText
  /** Returns this part's counterpart under a transposition, which is often the part itself. */
  abstract after(exchange: Exchange): ComparedPart
}

interface Asked {
  readonly part: ComparedPart
  readonly state: Int32Array
  readonly answer: ComparedText
}

/**
 * Verifies that a part of the model is symmetric on the whole orbit of a state. It walks the orbit by adjacent transpositions, which
 * generate all permutations, and checks that each maps a part's result to its counterpart's result.
 *
 * Each part is evaluated once per combination of values in its `slots`. This is sound because those sets are closed under transpositions.
 * When a part reads a new slot, the affected tries are reset and the comparison restarts.
 */
export class ImageComparison {
  readonly #exchanges: Exchanges
  readonly #trie: Trie = new Trie()
  /** The number of recorded evaluations. The tries store each one's sequence number. */
  #count = 0

  constructor(exchanges: Exchanges) {
    this.#exchanges = exchanges
  }

  get bytes(): number {
    return this.#trie.bytes
  }

  /** Returns a transposition that breaks the symmetry somewhere in the orbit of `state`, or `null` if there is none. */
  difference(part: ComparedPart, state: Int32Array): Exchange | null {
    if (part.root !== 0 && this.#trie.find(part.root, state) >= 0) return null
    let found = this.#compareAll(part, state)
    while (found === 'again') found = this.#compareAll(part, state)
    return found
  }

  #compareAll(part: ComparedPart, state: Int32Array): Exchange | null | 'again' {
    const first = this.#count
    const all = [this.#ask(part, state.slice())]
    const after = new Int32Array(state.length)
    for (const one of all) {
      if (one === null) return 'again'
      for (const exchange of this.#exchanges.neighbours) {
        const other = one.part.after(exchange)
        // Transposing only the slots in the read set is enough for the lookup.
        this.#exchanges.applyTo(one.part.slots, exchange, one.state, after)
        const place = other.root === 0 ? -1 : this.#trie.find(other.root, after)
        let asked = place < 0 ? null : all[place - first]
        if (!asked) {
          const whole = new Int32Array(state.length)
          this.#exchanges.apply(exchange, one.state, whole)
          asked = this.#ask(other, whole)
          if (asked === null) return 'again'
          all.push(asked)
          requireFew(all.length)
        }
        if (asked.answer.text !== one.answer.after(exchange)) return exchange
      }
    }
    return null
  }

  /** Evaluates a part and records the state. Returns `null` if its read set grew, in which case the comparison must restart. */
  #ask(part: ComparedPart, state: Int32Array): Asked | null {
    const reads: number[] = []
    const answer = part.ask(state, reads)
    if (this.#extend(part, reads)) return null
    if (part.root === 0) part.root = this.#trie.root()
    this.#trie.record(part.root, part.slots, wholeSlots, state, this.#count++)
    return { part, state, answer }
  }

  /** Adds slots to a part's read set, and their images to those of its counterparts. Returns whether any was new. */
  #extend(part: ComparedPart, reads: readonly number[]): boolean {
    if (reads.every((slot) => part.slots.includes(slot))) return false
    const found = reads.map((slot) => ({ part, slot }))
    for (const one of found) {
      if (one.part.slots.includes(one.slot)) continue
      one.part.slots.push(one.slot)
      // Entries keyed by fewer slots would give false hits.
      one.part.root = 0
      for (const exchange of this.#exchanges.neighbours)
        found.push({ part: one.part.after(exchange), slot: exchange.slots[one.slot] as number })
    }
    return true
  }
}
