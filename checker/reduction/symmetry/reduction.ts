/** Symmetry reduction: supplies visited sets that store one state per orbit, and verifies during the search that the model is symmetric. */

import { badModel } from '../../../core/errors.ts'
import { invariant } from '../../../core/invariant.ts'
import type { Space } from '../../engine/space.ts'
import { CanonicalSet } from '../../store/canonical-set.ts'
import { DiskCanonicalSet } from '../../store/disk-canonical-set.ts'
import type { ExternalStateLog } from '../../store/disk-set.ts'
import type { FingerprintIndex } from '../../store/fingerprint-index.ts'
import type { StateLayout } from '../../store/layout.ts'
import type { VisitedSet } from '../../store/visited-set.ts'
import { PermutationImages } from './images.ts'
import { OrbitCanonicalizer } from './orbits.ts'
import { SymmetryCheck } from './symmetry-check.ts'
import { Transpositions } from './transpositions.ts'

export class SymmetryReduction {
  readonly #space: Space
  readonly #exchanges: Transpositions
  /** `null` if the model is symmetric by construction. */
  readonly #check: SymmetryCheck | null
  readonly #reserve: (bytes: number) => void
  /** Symmetry support for WebAssembly; `null` if there are too many permutations to tabulate. */
  readonly orbits: CompiledSymmetry | null

  constructor(space: Space, reserve: (bytes: number) => void) {
    // The machine's program, unlike the planned one, covers inferred network symmetry and the slots of set elements.
    const { symmetry } = space.machine.program
    invariant(symmetry !== null, 'symmetry reduction is planned only for models that declare a symmetry')
    const exchanges = new Transpositions(symmetry(), space.machine.values)
    this.#space = space
    this.#exchanges = exchanges
    this.#reserve = reserve
    this.#check = exchanges.symmetry.isCertain === true ? null : new SymmetryCheck(space.machine, exchanges)
    if (this.#check !== null) space.prunedStates = []
    const images = PermutationImages.of(exchanges, space.machine.values)
    this.orbits = images && { images, check: this.#check, createVisitedSet: (...args) => this.createVisitedSet(...args) }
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
          `symmetry of model ${this.#space.machine.program.model.name}: the initial values of ${this.#space.machine.values.nameOf(slot)} change when ${this.#exchanges.namesOf(exchange)} are swapped; ${this.#exchanges.symmetry.remedy}`,
        )
      }
    }
  }

  /** @throws UserError `bad-model` if the model is not symmetric in this state */
  check(state: Int32Array): void {
    this.#check?.check(state)
  }

  /** Checks symmetry for the successors that the boundary pruned in the last expansion. */
  checkPruned(): void {
    for (const state of this.#space.prunedStates ?? []) this.#check?.checkPruned(state)
  }

  /**
   * Creates a JavaScript visited set of orbits. It starts with the states of `store`, or empty and in memory if there is no store.
   * @param recycled an index whose memory is reused
   */
  createVisitedSet(layout: StateLayout, store: ExternalStateLog | null = null, recycled: FingerprintIndex | null = null): CanonicalSet {
    const forms = new OrbitCanonicalizer(this.#exchanges, this.#space.machine.values, layout.wider())
    return store === null
      ? CanonicalSet.inMemory(forms, layout, this.#reserve)
      : new DiskCanonicalSet(forms, layout, store, this.#reserve, recycled)
  }
}

/** The parts of a symmetry reduction that an external WebAssembly set needs. */
export interface CompiledSymmetry {
  readonly images: PermutationImages
  /** `null` if the model is symmetric by construction. */
  readonly check: SymmetryCheck | null
  /** Creates the equivalent JavaScript set, as a fallback. */
  createVisitedSet(layout: StateLayout, store: ExternalStateLog | null, recycled: FingerprintIndex | null): VisitedSet
}
