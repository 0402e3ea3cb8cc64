/**
 * A **scope** is the list of slots that the handlers of a node read when they ignore a message. Its graph has a vertex for each value that
 * these slots have had together, and an edge for each step that has changed it.
 */
import { PairMap } from '../../../core/pair-map.ts'

export class Scope {
  readonly slots: readonly number[]
  /** For each value, a state that has it. Model functions run on these, so that they never see an unreachable combination of cells. */
  readonly examples: Int32Array[] = []
  readonly successors: number[][] = []
  readonly predecessors: number[][] = []
  /** Numbers the values of the first slots, and then those of all slots. */
  readonly #prefixes: PairMap = new PairMap()
  readonly #values: PairMap = new PairMap()
  readonly #edges: PairMap = new PairMap()

  constructor(slots: readonly number[]) {
    this.slots = slots
  }

  /** Returns the number of the scope's value in a state. Values are numbered consecutively. */
  valueIn(state: Int32Array): number {
    const { slots } = this
    let prefix = 0
    for (let i = 0; i < slots.length - 1; i++) {
      const cell = state[slots[i] as number] as number
      const known = this.#prefixes.get(prefix, cell)
      if (known < 0) this.#prefixes.set(prefix, cell, this.#prefixes.size + 1)
      prefix = known < 0 ? this.#prefixes.size : known
    }
    const last = slots.length === 0 ? 0 : (state[slots[slots.length - 1] as number] as number)
    const known = this.#values.get(prefix, last)
    if (known >= 0) return known
    this.#values.set(prefix, last, this.examples.length)
    this.successors.push([])
    this.predecessors.push([])
    return this.examples.push(state.slice()) - 1
  }

  /** Returns whether two states differ in the scope. */
  differs(one: Int32Array, other: Int32Array): boolean {
    const { slots } = this
    for (let i = 0; i < slots.length; i++) if (one[slots[i] as number] !== other[slots[i] as number]) return true
    return false
  }

  /** Adds an edge between different values, and returns whether it is new. */
  addEdge(from: number, to: number): boolean {
    if (this.#edges.get(from, to) >= 0) return false
    this.#edges.set(from, to, 0)
    this.successors[from]?.push(to)
    this.predecessors[to]?.push(from)
    return true
  }
}
