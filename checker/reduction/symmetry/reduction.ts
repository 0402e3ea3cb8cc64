/** What a search needs to explore one state for all that are alike by symmetry. */

import { badModel } from '../../../core/errors.ts'
import type { Space } from '../../engine/space.ts'
import type { Program } from '../../language/program.ts'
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
  /** `null` where the model is known to be symmetric. */
  readonly #check: SymmetryCheck | null
  readonly #reserve: (bytes: number) => void
  /** What the compiled loop needs; `null` where there are too many permutations for it. */
  readonly orbits: KeptOrbits | null

  constructor(space: Space, declaration: NonNullable<Program['symmetry']>, reserve: (bytes: number) => void) {
    const exchanges = new Exchanges(declaration(), space.machine.values)
    this.#space = space
    this.#exchanges = exchanges
    this.#reserve = reserve
    this.#check = exchanges.symmetry.isCertain === true ? null : new SymmetryCheck(space.machine, exchanges)
    if (this.#check !== null) space.beyond = []
    const images = Images.of(exchanges, space.machine.values)
    this.orbits = images && { images, check: this.#check, table: (...args) => this.table(...args) }
  }

  /** What is remembered of the states that explored ones become. */
  get bytes(): number {
    return this.#check?.bytes ?? 0
  }

  get warnings(): readonly string[] {
    return this.#exchanges.symmetry.findUnusedAnnotations?.() ?? []
  }

  /** How many states the explored ones stand for. */
  get represented(): number {
    const { represented, size } = this.#space.table
    return represented ?? size
  }

  /** @throws UserError `bad-model` where the model does not start alike for all processes */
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

  /** @throws UserError `bad-model` where the model is not symmetric in a state */
  check(state: Int32Array): void {
    this.#check?.check(state)
  }

  /** The same for the states that the boundary has cut off from the one that was just expanded. */
  checkCut(): void {
    for (const state of this.#space.beyond ?? []) this.#check?.checkCut(state)
  }

  /**
   * A table of orbits without the compiled loop: an empty one, or one of the states that a store has.
   * @param before whose memory is used again
   */
  table(layout: StateLayout, store: StateStore | null = null, before: KeptIndex | null = null): FormTable {
    const forms = new Orbits(this.#exchanges, this.#space.machine.values, layout.wider())
    return store === null
      ? FormTable.inMemory(forms, layout, this.#reserve)
      : new KeptFormTable(forms, layout, store, this.#reserve, before)
  }
}

/** Where one state is kept for all that are alike by symmetry. */
export interface KeptOrbits {
  readonly images: Images
  /** `null` where the model is known to be symmetric. */
  readonly check: SymmetryCheck | null
  /** A table that does the same without the loop, see `Reduction`. */
  table(layout: StateLayout, store: StateStore | null, before: KeptIndex | null): VisitedSet
}
