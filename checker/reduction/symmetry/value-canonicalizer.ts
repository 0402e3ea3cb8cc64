/**
 * Computes canonical forms under a symmetry of values, by trying every permutation of the group.
 *
 * A state is a vector of components. Hashes of their images first narrow down the permutations, one component at a time, without building
 * any image. The canonical form is the least exact image under the permutations that remain. Every step depends only on the images, so all
 * states of an orbit get the same form, and a hash collision costs only time.
 */
import { PairMap } from '../../../core/pair-map.ts'
import type { Canonicalizer } from '../../store/canonical-set.ts'
import { StateLayout } from '../../store/layout.ts'
import type { ImageTerms } from './image-terms.ts'

/** The parts of a state that determine its orbit, and how permutations rearrange them. */
export interface OrbitComponents {
  /** The number of permutations. */
  readonly order: number
  /** The components of one family share the IDs of their images. Families are numbered from 0. */
  readonly familyOf: readonly number[]
  /**
   * The origin of each component: `sources[i][p]` is the component that permutation `p` moves to place `i`. `sources[i]` is `null` if no
   * permutation moves that component.
   */
  readonly sources: readonly (Int32Array | null)[]
  /** Writes the term of each component. */
  readonly read: (state: Int32Array, terms: Int32Array) => void
}

/**
 * The threshold for eliminating permutations by hash. Hashes are computed for the whole group at once, which does not pay if less than one
 * permutation in this many is left.
 */
const hashedOneIn = 32

export class ValueCanonicalizer implements Canonicalizer {
  readonly layout: StateLayout
  size = 1
  readonly #terms: ImageTerms
  readonly #components: OrbitComponents
  /** The term of each component of the current state. */
  readonly #current: Int32Array
  readonly #form: Int32Array
  /** The indices of the permutations that yield the least image so far. */
  readonly #candidates: Int32Array
  /** Maps a family and a term to a dense ID, which keeps the packed forms narrow. */
  readonly #ids: PairMap = new PairMap()
  readonly #sizes: number[] = []

  constructor(terms: ImageTerms, components: OrbitComponents) {
    const { familyOf, order } = components
    this.#terms = terms
    this.#components = components
    this.#current = new Int32Array(familyOf.length)
    this.#form = new Int32Array(familyOf.length)
    this.#candidates = new Int32Array(order)
    for (const family of familyOf) this.#sizes[family] = 0
    this.layout = new StateLayout({ familyOf, sizes: () => this.#sizes })
  }

  get bytes(): number {
    return this.#terms.bytes + this.#ids.bytes
  }

  canonicalize(state: Int32Array): Int32Array {
    const { order, familyOf, read } = this.#components
    const form = this.#form
    read(state, this.#current)
    let count = order
    for (let i = 0; i < count; i++) this.#candidates[i] = i
    for (let at = 0; at < form.length && count > 1 && count * hashedOneIn >= order; at++) count = this.#keepLeast(at, count, false)
    for (let at = 0; at < form.length; at++) {
      if (count > 1) count = this.#keepLeast(at, count, true)
      const permutation = this.#candidates[0] as number
      form[at] = this.#idOf(familyOf[at] as number, this.#terms.imageOf(this.#sourceOf(at, permutation), permutation))
    }
    this.size = order / count
    return form
  }

  /** Keeps those of the first `count` candidates that give a component the least image, or the least hash, and returns their number. */
  #keepLeast(at: number, count: number, isExact: boolean): number {
    const terms = this.#terms
    if (this.#components.sources[at] === null && terms.isFixed(this.#current[at] as number)) return count
    const candidates = this.#candidates
    let least = 0
    let kept = 0
    for (let i = 0; i < count; i++) {
      const permutation = candidates[i] as number
      const term = this.#sourceOf(at, permutation)
      const key = isExact ? terms.imageOf(term, permutation) : terms.hashOfImage(term, permutation)
      if (kept > 0 && key > least) continue
      if (key < least) kept = 0
      least = key
      candidates[kept++] = permutation
    }
    return kept
  }

  /** Returns the term that a permutation moves to this component. */
  #sourceOf(at: number, permutation: number): number {
    const sources = this.#components.sources[at] as Int32Array | null
    return this.#current[sources === null ? at : (sources[permutation] as number)] as number
  }

  #idOf(family: number, term: number): number {
    const known = this.#ids.get(family, term)
    if (known >= 0) return known
    const id = this.#sizes[family] as number
    this.#sizes[family] = id + 1
    this.#ids.set(family, term, id)
    return id
  }
}
