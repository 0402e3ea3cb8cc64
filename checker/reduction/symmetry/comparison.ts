/** Verifies symmetry by evaluating parts of a model in permuted states, and comparing the results. */
import { Trie, wholeSlots } from '../../memo/trie.ts'
import { requireSmallOrbit, type Transposition, type Transpositions } from './transpositions.ts'

/** The result of evaluating a part of the model in a state, as a canonical string. */
export interface PartResult {
  readonly text: string
  /** Returns the result that symmetry requires in the transposed state. */
  after(transposition: Transposition): string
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
  abstract evaluate(state: Int32Array, reads: number[]): PartResult
  /** Returns this part's counterpart under a transposition, which is often the part itself. */
  abstract after(transposition: Transposition): ComparedPart
}

interface Evaluation {
  readonly part: ComparedPart
  readonly state: Int32Array
  readonly answer: PartResult
}

/**
 * Verifies that a part of the model is symmetric on the whole orbit of a state. It walks the orbit by adjacent transpositions, which
 * generate all permutations, and checks that each maps a part's result to its counterpart's result.
 *
 * Each part is evaluated once per combination of values in its `slots`. This is sound because those sets are closed under transpositions.
 * When a part reads a new slot, the affected tries are reset and the comparison restarts.
 */
export class ImageComparison {
  readonly #transpositions: Transpositions
  readonly #trie: Trie = new Trie()
  /** The number of recorded evaluations. The tries store each one's sequence number. */
  #count = 0
  /** The result for each evaluation that belongs to a failed comparison, by sequence number. */
  readonly #failures: Map<number, Transposition> = new Map()

  constructor(transpositions: Transpositions) {
    this.#transpositions = transpositions
  }

  get bytes(): number {
    return this.#trie.bytes
  }

  /** Returns a transposition that breaks the symmetry somewhere in the orbit of `state`, or `null` if there is none. */
  findAsymmetry(part: ComparedPart, state: Int32Array): Transposition | null {
    const known = part.root === 0 ? -1 : this.#trie.find(part.root, state)
    if (known >= 0) return this.#failures.get(known) ?? null
    const first = this.#count
    let found = this.#compareAll(part, state)
    while (found === 'again') found = this.#compareAll(part, state)
    if (found !== null) for (let sequence = first; sequence < this.#count; sequence++) this.#failures.set(sequence, found)
    return found
  }

  #compareAll(part: ComparedPart, state: Int32Array): Transposition | null | 'again' {
    const first = this.#count
    const evaluations = [this.#evaluate(part, state.slice())]
    const after = new Int32Array(state.length)
    for (const current of evaluations) {
      if (current === null) return 'again'
      for (const transposition of this.#transpositions.neighbours) {
        const other = current.part.after(transposition)
        // Transposing only the slots in the read set is enough for the lookup.
        this.#transpositions.applyToSlots(current.part.slots, transposition, current.state, after)
        const sequence = other.root === 0 ? -1 : this.#trie.find(other.root, after)
        const failure = this.#failures.get(sequence)
        if (failure !== undefined) return failure
        let evaluation = sequence < 0 ? null : evaluations[sequence - first]
        if (!evaluation) {
          const whole = new Int32Array(state.length)
          this.#transpositions.apply(transposition, current.state, whole)
          evaluation = this.#evaluate(other, whole)
          if (evaluation === null) return 'again'
          evaluations.push(evaluation)
          requireSmallOrbit(evaluations.length, this.#transpositions.orbitSizeMax)
        }
        if (evaluation.answer.text !== current.answer.after(transposition)) return transposition
      }
    }
    return null
  }

  /** Evaluates a part and records the state. Returns `null` if its read set grew, in which case the comparison must restart. */
  #evaluate(part: ComparedPart, state: Int32Array): Evaluation | null {
    const reads: number[] = []
    const answer = part.evaluate(state, reads)
    if (this.#extendReadSet(part, reads)) return null
    if (part.root === 0) part.root = this.#trie.root()
    this.#trie.record(part.root, part.slots, wholeSlots, state, this.#count++)
    return { part, state, answer }
  }

  /** Adds slots to a part's read set, and their images to those of its counterparts. Returns whether any was new. */
  #extendReadSet(part: ComparedPart, reads: readonly number[]): boolean {
    if (reads.every((slot) => part.slots.includes(slot))) return false
    const found = reads.map((slot) => ({ part, slot }))
    for (const current of found) {
      if (current.part.slots.includes(current.slot)) continue
      current.part.slots.push(current.slot)
      // Entries keyed by fewer slots would give false hits.
      current.part.root = 0
      for (const transposition of this.#transpositions.neighbours)
        found.push({ part: current.part.after(transposition), slot: transposition.slots[current.slot] as number })
    }
    return true
  }
}
