/** Symmetry reduction: supplies visited sets that store one state per orbit, and verifies during the search that the model is symmetric. */

import type { Caveats } from '../../../core/caveats.ts'
import { badModel, badOption, isUserError } from '../../../core/errors.ts'
import { invariant } from '../../../core/invariant.ts'
import type { Space } from '../../engine/space.ts'
import type { Symmetry } from '../../language/symmetry.ts'
import type { Canonicalizer, CanonicalSet } from '../../store/canonical-set.ts'
import { createCanonicalSet } from '../../store/disk-canonical-set.ts'
import type { ExternalStateLog } from '../../store/disk-set.ts'
import type { FingerprintIndex } from '../../store/fingerprint-index.ts'
import type { StateLayout } from '../../store/layout.ts'
import type { VisitedSet } from '../../store/visited-set.ts'
import { ImageTerms } from './image-terms.ts'
import { PermutationImages } from './images.ts'
import { OrbitCheck } from './orbit-check.ts'
import { listSlotComponents, listViewComponents } from './orbit-components.ts'
import { OrbitCanonicalizer } from './orbits.ts'
import { permuteBySlots, permuteByValues, type StatePermutation } from './state-images.ts'
import { SymmetryCheck, type SymmetryVerifier } from './symmetry-check.ts'
import { blameSymmetry } from './symmetry-error.ts'
import { Transpositions } from './transpositions.ts'
import { ValueCanonicalizer } from './value-canonicalizer.ts'

/** The number of orbits explored and of the states in them; see `CheckResult.symmetry`. */
interface OrbitCounts {
  readonly orbits: number
  readonly states: number
  readonly isLowerBound?: true
}

export class SymmetryReduction {
  /** Symmetry support for WebAssembly; `null` if there are too many permutations to tabulate, or they do not act on slots. */
  readonly orbits: CompiledSymmetry | null
  /** The swaps of two processes, or `null` if the permutations do not act on slots. */
  readonly transpositions: Transpositions | null
  readonly #space: Space
  readonly #symmetry: Symmetry
  readonly #generators: readonly StatePermutation[]
  readonly #createCanonicalizer: (layout: StateLayout) => Canonicalizer
  readonly #byValues: ValueCanonicalizer | null
  /** Verifies that the model is symmetric. It is `null` if the model is symmetric by construction, or is trusted to be. */
  readonly #check: SymmetryVerifier | null
  /** The check that the states of an orbit behave alike. Every symmetry of values has one, even if it is not used for verification. */
  readonly #orbitCheck: OrbitCheck | null
  readonly #reserve: (bytes: number) => void
  #areInitialStatesSymmetric = true

  /**
   * Creates the reduction for the symmetry that the model declares.
   * @throws SymmetryError if the declaration is invalid or not supported
   */
  static create(space: Space, reserve: (bytes: number) => void): SymmetryReduction {
    return blameSymmetry(() => new SymmetryReduction(space, reserve))
  }

  private constructor(space: Space, reserve: (bytes: number) => void) {
    const { machine } = space
    // The machine's program, unlike the planned one, covers inferred network symmetry and the slots of set elements.
    invariant(machine.program.symmetry !== null, 'symmetry reduction is planned only for models that declare a symmetry')
    const symmetry = machine.program.symmetry()
    const { ofValues } = symmetry
    this.#space = space
    this.#symmetry = symmetry
    this.#reserve = reserve

    const transpositions = findTranspositions(space, symmetry)
    const generators = transpositions ? permuteBySlots(transpositions) : permuteByValues(machine, ofValues?.generators ?? [])
    this.transpositions = transpositions
    this.#generators = generators
    const bySlots = machine.program.alikeBy === null ? transpositions : null
    const byValues = canonicalizeByValues(space, symmetry, bySlots !== null)
    this.#byValues = byValues
    this.#createCanonicalizer = (layout) => byValues ?? new OrbitCanonicalizer(bySlots as Transpositions, machine.values, layout.wider())

    const images = bySlots && PermutationImages.of(bySlots, machine.values)
    if (ofValues === undefined) {
      this.#orbitCheck = null
      this.#check = transpositions === null || symmetry.isCertain === true ? null : new SymmetryCheck(machine, transpositions, images)
    } else {
      const canonicalizer = this.#createCanonicalizer(space.table.layout)
      this.#orbitCheck = new OrbitCheck(machine, { symmetry: ofValues, generators, transpositions, canonicalizer })
      this.#check = ofValues.isTrusted || this.#orbitCheck.isNeedless ? null : this.#orbitCheck
    }
    if (this.#check !== null) space.prunedStates = []
    this.orbits = images && { images, check: this.#check, createVisitedSet: (...args) => this.createVisitedSet(...args) }
  }

  /** Memory used by the run-time symmetry check and for the images of values. */
  get bytes(): number {
    return (this.#check?.bytes ?? 0) + (this.#byValues?.bytes ?? 0)
  }

  get isTrusted(): boolean {
    return this.#symmetry.ofValues?.isTrusted === true
  }

  get caveats(): Caveats {
    return { untested: this.isTrusted ? [trustedSymmetry] : [], warnings: this.#symmetry.findUnusedAnnotations?.() }
  }

  get counts(): OrbitCounts {
    const { represented, size } = this.#space.table
    const check = this.#orbitCheck
    const isApproximate = check !== null && (check.isApproximate || (this.isTrusted && check.hasSuspectAction))
    if (isApproximate || !this.#areInitialStatesSymmetric) return { orbits: size, states: size, isLowerBound: true }
    return { orbits: size, states: represented ?? size }
  }

  /**
   * Tests whether the set of initial states is closed under permutations. A symmetry of values does not need that, but for one that a
   * model declares slot by slot, it reveals a wrong annotation.
   * @throws SymmetryError if the set is not closed, and the symmetry is not one of values
   */
  checkInitial(initial: Iterable<readonly number[]>): void {
    const { program, values } = this.#space.machine
    const all = new Set([...initial].map((state) => state.join()))
    blameSymmetry(() => {
      for (const state of initial)
        for (const { apply, description } of this.#generators) {
          const other = apply(Int32Array.from(state))
          if (all.has(other.join())) continue
          this.#areInitialStatesSymmetric = false
          if (this.#symmetry.ofValues !== undefined) return
          const slot = other.findIndex((value, at) => value !== state[at])
          throw badModel(
            `symmetry of model ${program.model.name}: the initial values of ${values.nameOf(slot)} change when ${description}; ${this.#symmetry.remedy}`,
          )
        }
    })
  }

  /** Tells the symmetry check how many unexpanded states a resumed search has. Call it before the first expansion. */
  resume(frontier: number): void {
    this.#orbitCheck?.resume(frontier)
  }

  /**
   * Verifies the symmetry in the state that was just expanded, and in the successors that the boundary pruned.
   * @throws SymmetryError if the model is not symmetric there
   */
  checkExpanded(): void {
    if (this.#check === null) return
    this.#check.check(this.#space.values)
    for (const state of this.#space.prunedStates ?? []) this.#check.checkPruned(state)
  }

  /**
   * Verifies the state properties on the rest of a level after a finding has ended the search. An image of one of these states could
   * otherwise hide a shorter counterexample.
   * @throws SymmetryError if a property is not symmetric there
   */
  checkUnexpanded(from: number, to: number): void {
    const check = this.#orbitCheck
    if (check === null || check !== this.#check || !check.hasSuspectPredicate) return
    for (let id = from; id < to; id++) check.checkPredicates(this.#space.peek(id).slice())
  }

  /**
   * Creates a JavaScript visited set of orbits. It starts with the states of `store`, or empty and in memory if there is no store.
   * @param recycled an index whose memory is reused
   */
  createVisitedSet(layout: StateLayout, store: ExternalStateLog | null = null, recycled: FingerprintIndex | null = null): CanonicalSet {
    return createCanonicalSet(this.#createCanonicalizer(layout), layout, store, this.#reserve, recycled)
  }
}

const trustedSymmetry = 'The check assumes that the specification is symmetric, as SYMMETRY declares (--trust-symmetry).'

/**
 * Returns the swaps of two processes, as operations on slots. Returns `null` for a symmetry of values that does not allow every swap, or in
 * which only some processes have a slot. Throws for any other symmetry that the slots cannot express.
 */
function findTranspositions({ machine }: Space, symmetry: Symmetry): Transpositions | null {
  if (symmetry.ofValues?.isProduct === false) return null
  try {
    return new Transpositions(symmetry, machine.values, machine.settings.orbitSizeMax)
  } catch (error) {
    if (symmetry.ofValues !== undefined && isUserError(error)) return null
    throw error
  }
}

/**
 * The largest group for which a symmetry of values tries all permutations although it could sort the processes. From six processes on,
 * sorting is faster. If sorting is not possible, the limit is `orbitSizeMax` instead.
 */
const hashedMax = 719

/**
 * Creates a canonicalizer that tries every permutation. Returns `null` if sorting the processes is the better method, or the only one.
 * @param isBySlots whether the slots identify a state, and every permutation maps slots to slots
 */
function canonicalizeByValues({ machine, boundary }: Space, symmetry: Symmetry, isBySlots: boolean): ValueCanonicalizer | null {
  const { ofValues } = symmetry
  const name = machine.program.alikeBy?.name ?? 'the state'
  const { orbitSizeMax } = machine.settings
  const group = ofValues?.listGroup(isBySlots ? hashedMax : orbitSizeMax) ?? null
  if (group === null && isBySlots) return null
  if (ofValues === undefined) throw badOption(`symmetry cannot be combined with ${name}; check without symmetry`)
  if (group === null)
    throw badOption(
      `symmetry: there are more than ${orbitSizeMax.toLocaleString('en')} permutations, too many to apply to ${name}; check fewer processes, or check without symmetry`,
    )
  const terms = new ImageTerms(group)
  const encode = ofValues.createEncoder(terms)
  const components = isBySlots
    ? listSlotComponents(machine, symmetry, group, encode)
    : listViewComponents(machine, boundary, ofValues, group.length, terms, encode)
  return new ValueCanonicalizer(terms, components)
}

/** The parts of a symmetry reduction that a WebAssembly set needs. */
export interface CompiledSymmetry {
  readonly images: PermutationImages
  /** Verifies that the model is symmetric. It is `null` if the model is symmetric by construction, or is trusted to be. */
  readonly check: SymmetryVerifier | null
  /** Creates the equivalent JavaScript set, as a fallback. */
  createVisitedSet(layout: StateLayout, store: ExternalStateLog | null, recycled: FingerprintIndex | null): VisitedSet
}
