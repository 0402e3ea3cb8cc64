/** Implements TLC's VIEW: two states count as equal if every component of the view has the same value in both. */
import { badModel } from '../../core/errors.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import type { Boundary } from '../engine/boundary.ts'
import type { Machine } from '../engine/machine.ts'
import type { StateEquivalence } from '../language/model.ts'
import type { StateObject } from '../language/state.ts'
import type { MemoizedFunction } from '../memo/memo.ts'
import type { Canonicalizer } from '../store/canonical-set.ts'
import { StateLayout } from '../store/layout.ts'

/** Maps a state to a dense ID for the value of one view component. `size` returns the number of IDs so far. */
interface ViewComponent {
  readonly of: (state: Int32Array) => number
  readonly size: () => number
}

/** Maps a state to its canonical form under a VIEW, which is the vector of the IDs of the view's components. */
export class ViewCanonicalizer implements Canonicalizer {
  readonly layout: StateLayout
  readonly size = 1
  readonly #parts: readonly ViewComponent[]
  readonly #form: Int32Array

  constructor(machine: Machine, boundary: Boundary | null, { name, parts }: StateEquivalence) {
    const components = parts.map((part) => {
      if (typeof part === 'string') return slotComponent(machine, part, name)
      const value = memoizeComponent(machine, name, part)
      return internedComponent((state) => value.ask(state))
    })
    this.#parts = boundary === null ? components : [...components, internedComponent((state) => boundaryKey(boundary, state))]
    this.#form = new Int32Array(this.#parts.length)
    this.layout = new StateLayout({ familyOf: [...this.#parts.keys()], sizes: () => this.#parts.map(({ size }) => size()) })
  }

  canonicalize(state: Int32Array): Int32Array {
    for (let at = 0; at < this.#form.length; at++) this.#form[at] = (this.#parts[at] as ViewComponent).of(state)
    return this.#form
  }
}

/** Wraps a component of a view as a function of vectors of value IDs. `name` appears in errors. */
export function memoizeComponent(machine: Machine, name: string, component: (s: StateObject) => unknown): MemoizedFunction<unknown> {
  return machine.predicate<unknown>(name, () => component(machine.view), machine.evaluator?.predicate(component))
}

function slotComponent({ program, values }: Machine, wanted: string, viewName: string): ViewComponent {
  const slot = program.shape.slots.findIndex(({ name }) => name === wanted)
  if (slot < 0) throw badModel(`${viewName} of model ${program.model.name} refers to ${wanted}, which is not a slot of its state`)
  return { of: (state) => state[slot] as number, size: () => values.sizeOf(slot) }
}

function internedComponent(of: (state: Int32Array) => unknown): ViewComponent {
  const ids = new Map<unknown, number>()
  return { of: (state) => getOrMake(ids, of(state), () => ids.size), size: () => ids.size }
}

/**
 * The extra component for a model with a boundary. A state outside it is stored only if it violates a property, so it must not be merged
 * with another.
 */
export function boundaryKey(boundary: Boundary, state: Int32Array): string {
  if (boundary.isInside(state)) return 'inside'
  return boundary.admits(state) ? state.join() : 'left out'
}
