/**
 * Implements TLC's VIEW: two states count as equal if every component of the view has the same value in both. With a symmetry, they also
 * count as equal if one permutation maps every component of one to that of the other.
 */
import { badModel } from '../../core/errors.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import type { Boundary } from '../engine/boundary.ts'
import type { Machine } from '../engine/machine.ts'
import type { StateEquivalence } from '../language/model.ts'
import type { ValuePermutation } from '../language/value-symmetry.ts'
import type { Canonicalizer } from '../store/canonical-set.ts'
import { StateLayout } from '../store/layout.ts'

/** Maps a state to a dense ID for the value of one view component. `size` returns the number of IDs so far. */
interface ViewComponent {
  readonly of: (state: Int32Array) => number
  readonly size: () => number
  /** Returns the ID of a value's image under the permutation with this index. Absent if permutations do not affect the component. */
  readonly imageOf?: (id: number, permutation: number) => number
}

/**
 * The canonical form is the lexicographically least vector of component IDs among the images of the view. The components are minimized one
 * at a time, so a value is permuted only by the permutations that tie on all earlier components.
 */
export class ViewCanonicalizer implements Canonicalizer {
  readonly layout: StateLayout
  size = 1
  readonly #parts: readonly ViewComponent[]
  readonly #form: Int32Array
  /** Scratch space for the indices of the permutations that yield the least form so far. */
  readonly #candidates: Int32Array

  /** @param group all permutations of a symmetry, which requires that every part is a function; empty without symmetry */
  constructor(machine: Machine, boundary: Boundary | null, { name, parts }: StateEquivalence, group: readonly ValuePermutation[] = []) {
    const components = parts.map((part) => {
      if (typeof part === 'string') return slotComponent(machine, part, name)
      const value = machine.predicate(name, () => part(machine.view))
      return internedComponent((state) => value.ask(state), group)
    })
    this.#parts = boundary === null ? components : [...components, internedComponent((state) => boundaryKey(boundary, state), [])]
    this.#form = new Int32Array(this.#parts.length)
    this.#candidates = new Int32Array(group.length)
    this.layout = new StateLayout({ familyOf: [...this.#parts.keys()], sizes: () => this.#parts.map(({ size }) => size()) })
  }

  canonicalize(state: Int32Array): Int32Array {
    const candidates = this.#candidates
    let count = candidates.length
    for (let i = 0; i < count; i++) candidates[i] = i
    for (let at = 0; at < this.#form.length; at++) {
      const { of, imageOf } = this.#parts[at] as ViewComponent
      const id = of(state)
      this.#form[at] = id
      if (imageOf === undefined) continue
      let least = Number.POSITIVE_INFINITY
      let kept = 0
      for (let i = 0; i < count; i++) {
        const permutation = candidates[i] as number
        const image = imageOf(id, permutation)
        if (image > least) continue
        if (image < least) kept = 0
        least = image
        candidates[kept++] = permutation
      }
      count = kept
      this.#form[at] = least
    }
    if (count > 0) this.size = candidates.length / count
    return this.#form
  }
}

function slotComponent({ program, values }: Machine, wanted: string, viewName: string): ViewComponent {
  const slot = program.shape.slots.findIndex(({ name }) => name === wanted)
  if (slot < 0) throw badModel(`${viewName} of model ${program.model.name} refers to ${wanted}, which is not a slot of its state`)
  return { of: (state) => state[slot] as number, size: () => values.sizeOf(slot) }
}

function internedComponent(of: (state: Int32Array) => unknown, group: readonly ValuePermutation[]): ViewComponent {
  const ids = new Map<unknown, number>()
  const values: unknown[] = []
  const intern = (value: unknown): number => getOrMake(ids, value, () => values.push(value) - 1)
  return {
    of: (state) => intern(of(state)),
    size: () => values.length,
    ...(group.length > 0 && { imageOf: (id, permutation) => intern((group[permutation] as ValuePermutation).apply(values[id])) }),
  }
}

/**
 * The extra component for a model with a boundary. A state outside it is stored only if it violates a property, so it must not be merged
 * with another.
 */
function boundaryKey(boundary: Boundary, state: Int32Array): string {
  if (boundary.isInside(state)) return 'inside'
  return boundary.admits(state) ? state.join() : 'left out'
}
