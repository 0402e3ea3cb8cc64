/** Symmetry reduction: supplies visited sets that store one state per orbit, and verifies during the search that the model is symmetric. */

import { badModel } from '../../../core/errors.ts'
import { invariant } from '../../../core/invariant.ts'
import type { Space } from '../../engine/space.ts'
import { FormTable } from '../../store/canonical-set.ts'
import { KeptFormTable } from '../../store/disk-canonical-set.ts'
import type { StateStore } from '../../store/disk-set.ts'
import type { KeptIndex } from '../../store/fingerprint-index.ts'
import type { StateLayout } from '../../store/layout.ts'
import type { VisitedSet } from '../../store/visited-set.ts'
import { Images } from './images.ts'
import { Orbits } from './orbits.ts'
import { SymmetryCheck } from './symmetry-check.ts'
import { Exchanges } from './transpositions.ts'

export class Reduction {
  readonly #space: Space
  readonly #exchanges: Exchanges
  /** `null` if the model is symmetric by construction. */
  readonly #check: SymmetryCheck | null
  readonly #reserve: (bytes: number) => void
  /** Symmetry support for WebAssembly; `null` if there are too many permutations to tabulate. */
  readonly orbits: KeptOrbits | null

  constructor(space: Space, reserve: (bytes: number) => void) {
    // The machine's program, unlike the planned one, covers inferred network symmetry and the slots of set elements.
    const { symmetry } = space.machine.program
    invariant(symmetry !== null, 'symmetry reduction is planned only for models that declare a symmetry')
    const exchanges = new Exchanges(symmetry(), space.machine.values)
    this.#space = space
    this.#exchanges = exchanges
    this.#reserve = reserve
    this.#check = exchanges.symmetry.isCertain === true ? null : new SymmetryCheck(space.machine, exchanges)
    if (this.#check !== null) space.beyond = []
    const images = Images.of(exchanges, space.machine.values)
    this.orbits = images && { images, check: this.#check, table: (...args) => this.table(...args) }
  }

  /** Memory used by the run-time symmetry check. */
  get bytes(): number {
    return this.#check?.bytes ?? 0
  }

  get warnings(): readonly string[] {
    return this.#exchanges.symmetry.findUnusedAnnotations?.() ?? []
  }

  /** The total size of the explored orbits. */
  get represented(): number {
    const { represented, size } = this.#space.table
    return represented ?? size
  }

  /** @throws UserError `bad-model` if the set of initial states is not closed under permutations */
  requireInitial(initial: Iterable<readonly number[]>): void {
    const all = new Set([...initial].map((state) => state.join()))
    for (const state of initial) {
      for (const exchange of this.#exchanges.neighbours) {
        const other = new Int32Array(state.length)
        this.#exchanges.apply(exchange, Int32Array.from(state), other)
        if (all.has(other.join())) continue
        const slot = other.findIndex((value, at) => value !== state[at])
        throw badModel(
          `symmetry of model ${this.#space.machine.program.model.name}: it starts with other values of ${this.#space.machine.values.nameOf(slot)} after ${this.#exchanges.namesOf(exchange)} have been exchanged; ${this.#exchanges.symmetry.remedy}`,
        )
      }
    }
  }

  /** @throws UserError `bad-model` if the model is not symmetric in this state */
  check(state: Int32Array): void {
    this.#check?.check(state)
  }

  /** Checks symmetry for the successors that the boundary pruned in the last expansion. */
  checkCut(): void {
    for (const state of this.#space.beyond ?? []) this.#check?.checkCut(state)
  }

  /**
   * Creates a JavaScript visited set of orbits. It starts with the states of `store`, or empty and in memory if there is no store.
   * @param recycled an index whose memory is reused
   */
  table(layout: StateLayout, store: StateStore | null = null, before: KeptIndex | null = null): FormTable {
    const forms = new Orbits(this.#exchanges, this.#space.machine.values, layout.wider())
    return store === null
      ? FormTable.inMemory(forms, layout, this.#reserve)
      : new KeptFormTable(forms, layout, store, this.#reserve, before)
  }
}

/** The parts of a symmetry reduction that an external WebAssembly set needs. */
export interface KeptOrbits {
  readonly images: Images
  /** `null` if the model is symmetric by construction. */
  readonly check: SymmetryCheck | null
  /** Creates the equivalent JavaScript set, as a fallback. */
  table(layout: StateLayout, store: StateStore | null, before: KeptIndex | null): VisitedSet
}
