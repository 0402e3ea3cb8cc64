/** The two ways in which `ValueCanonicalizer` sees a state: as its slots, or as the components of its view. */
import type { Boundary } from '../../engine/boundary.ts'
import type { Machine } from '../../engine/machine.ts'
import type { Renaming, Symmetry } from '../../language/symmetry.ts'
import type { TermBuilder, ValueSymmetry } from '../../language/value-symmetry.ts'
import { boundaryKey, memoizeComponent } from '../view.ts'
import { ValueIdMap } from './transpositions.ts'
import type { OrbitComponents } from './value-canonicalizer.ts'

/** Takes each slot as a component. Every permutation must map slots to slots. */
export function listSlotComponents(
  { values }: Machine,
  symmetry: Symmetry,
  group: readonly Renaming[],
  encode: (value: unknown) => number,
): OrbitComponents {
  const { familyOf } = values
  const sources = familyOf.map(() => new Int32Array(group.length))
  for (const [permutation, to] of group.entries())
    for (const slot of familyOf.keys()) (sources[symmetry.slot(slot, to)] as Int32Array)[permutation] = slot
  const termsBySlot = ValueIdMap.bySlot(values)
  return {
    order: group.length,
    familyOf,
    sources: sources.map((all, slot) => (all.every((source) => source === slot) ? null : all)),
    read: (state, terms) => {
      for (let slot = 0; slot < state.length; slot++) {
        const known = termsBySlot[slot] as ValueIdMap
        const value = state[slot] as number
        let term = known.get(value)
        if (term < 0) {
          term = encode(values.decoded(slot, value))
          known.set(value, term)
        }
        terms[slot] = term
      }
    },
  }
}

/** Takes the components of the VIEW, or else the variables. This is slower, since they are evaluated in every state. */
export function listViewComponents(
  machine: Machine,
  boundary: Boundary | null,
  { components }: ValueSymmetry,
  order: number,
  terms: TermBuilder,
  encode: (value: unknown) => number,
): OrbitComponents {
  const view = machine.program.alikeBy
  const readers = components.map((component) => {
    const value = memoizeComponent(machine, view?.name ?? 'the state', component)
    return (state: Int32Array): number => encode(value.ask(state))
  })
  if (view !== null && boundary !== null) readers.push((state) => terms.atom(boundaryKey(boundary, state)))
  return {
    order,
    familyOf: [...readers.keys()],
    sources: readers.map(() => null),
    read: (state, into) => {
      for (let at = 0; at < readers.length; at++) into[at] = (readers[at] as (typeof readers)[number])(state)
    },
  }
}
