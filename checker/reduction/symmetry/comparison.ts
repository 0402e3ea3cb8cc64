/**
 * Compares what a part of a model says of a state with what it says of every state that this one becomes when processes are exchanged. It is done once for
 * all states that agree on the slots which the part reads.
 */
import { Trie, wholeSlots } from '../../memo/trie.ts'
import { type Exchange, type Exchanges, requireFew } from './transpositions.ts'

/** What a part says of a state, as a text. */
export interface ComparedText {
  readonly text: string
  /** What it should say of the state after an exchange. */
  after(exchange: Exchange): string
}

export abstract class ComparedPart {
  /** The process that it is about; `null` where it is about all of them. */
  readonly process: number | null
  /** The slots that it has read so far, or would read after exchanges. */
  readonly slots: number[] = []
  /** Of the states that it was asked about, by the values of these slots. */
  root = 0

  constructor(process: number | null) {
    this.process = process
  }

  /** Adds the slots that the answer depends on to `reads`. */
  abstract ask(state: Int32Array, reads: number[]): ComparedText
  /** The part that says the same after an exchange; often it is this one. */
  abstract after(exchange: Exchange): ComparedPart
}

interface Asked {
  readonly part: ComparedPart
  readonly state: Int32Array
  readonly answer: ComparedText
}

export class ImageComparison {
  readonly #exchanges: Exchanges
  readonly #trie: Trie = new Trie()
  /** How often a part was asked. */
  #count = 0

  constructor(exchanges: Exchanges) {
    this.#exchanges = exchanges
  }

  get bytes(): number {
    return this.#trie.bytes
  }

  /** The first exchange after which something else is said of a state, or of one that it becomes. */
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
        // Whether it is known can be seen from the slots that it reads.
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

  /** Asks a part about a state and remembers that; `null` where it has read slots that it had not read before. */
  #ask(part: ComparedPart, state: Int32Array): Asked | null {
    const reads: number[] = []
    const answer = part.ask(state, reads)
    if (this.#extend(part, reads)) return null
    if (part.root === 0) part.root = this.#trie.root()
    this.#trie.record(part.root, part.slots, wholeSlots, state, this.#count++)
    return { part, state, answer }
  }

  /** Notes slots that a part depends on, and with them all that others depend on after exchanges. Returns whether any is new. */
  #extend(part: ComparedPart, reads: readonly number[]): boolean {
    if (reads.every((slot) => part.slots.includes(slot))) return false
    const found = reads.map((slot) => ({ part, slot }))
    for (const one of found) {
      if (one.part.slots.includes(one.slot)) continue
      one.part.slots.push(one.slot)
      // What was remembered by fewer slots would be found too easily.
      one.part.root = 0
      for (const exchange of this.#exchanges.neighbours)
        found.push({ part: one.part.after(exchange), slot: exchange.slots[one.slot] as number })
    }
    return true
  }
}
