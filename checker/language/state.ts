/** The types of the state object that model functions receive, and the flattening of a layout into numbered slots. */
import type { AccumulatorSlot, CellSlot, CompositeSlot, FamilySlot, Slot, SlotAccess } from './slots.ts'
import { type SlotNode, StateObjects } from './state-view.ts'

/** The slots of a model by name, as its `state` function returns them. */
export type Layout = Readonly<Record<string, Slot<unknown, unknown>>>

type View<S> = S extends Slot<infer V, unknown> ? V : never
type Draft<S> = S extends Slot<unknown, infer D> ? D : never
type CellKeys<L> = { [K in keyof L]: L[K] extends { kind: 'cell' } ? K : never }[keyof L]

/** The read-only state that guards, `over` and properties receive. A write stops the check. */
export type StateView<L> = { readonly [K in keyof L]: View<L[K]> }

/** The mutable state that `then` receives. Assign cells or mutate them in place; change accumulators through their operations. */
export type StateDraft<L> = { [K in CellKeys<L>]: Draft<L[K]> } & { readonly [K in Exclude<keyof L, CellKeys<L>>]: Draft<L[K]> }

/** A state object with its types erased. */
export type StateObject = Record<string, unknown>

/** One flattened slot, such as `node[2]` or `net.inbox[0]`. */
export interface FlatSlot {
  readonly name: string
  /** The name without the index. The slots of one family share their value IDs. */
  readonly family: string
  readonly index: number | null
  readonly slot: CellSlot<unknown> | AccumulatorSlot<unknown, unknown>
  /** See `SlotAccess.firstElementSlot`. */
  readonly firstElementSlot?: number
}

/** A layout flattened into numbered slots, with factories for the state objects that model functions receive. */
export interface StateShape {
  readonly slots: readonly FlatSlot[]
  /** Creates the state object for one call of a model function. */
  build(access: SlotAccess): StateObject
  /** Creates the states before and after a step. They share the objects of families and collections whose slots are all unchanged. */
  buildStep(before: SlotAccess, after: SlotAccess, isUnchanged: (slot: number) => boolean): readonly [StateObject, StateObject]
}

/** @param isOptional whether a slot that is missing here exists with other constants or bugs */
export function stateShape(layout: Layout, isOptional: (name: string) => boolean): StateShape {
  const slots: FlatSlot[] = []
  let nodes = 0
  const add = (name: string, family: string, index: number | null, slot: Slot<unknown, unknown>): SlotNode => {
    const from = slots.length
    const members = slot.kind === 'family' ? (slot as FamilySlot<unknown, unknown>).members : []
    const parts = slot.kind === 'composite' ? Object.entries((slot as CompositeSlot<unknown, unknown>).parts) : []
    if (slot.kind === 'cell' || slot.kind === 'accumulator') slots.push({ name, family, index, slot: slot as FlatSlot['slot'] })
    return {
      name,
      slot,
      id: nodes++,
      from,
      members: members.map((member, i) => add(`${name}[${i}]`, name, i, member)),
      parts: new Map(parts.map(([part, inner]) => [part, add(`${name}.${part}`, `${name}.${part}`, null, inner)])),
      to: slots.length,
    }
  }
  const root = new Map(Object.entries(layout).map(([name, slot]) => [name, add(name, name, null, slot)]))
  return {
    slots,
    build: (access) => new StateObjects(access).record(root, isOptional),
    buildStep: (before, after, isUnchanged) => {
      const [one, other] = [new StateObjects(before), new StateObjects(after)]
      one.twin = { objects: other, isUnchanged }
      other.twin = { objects: one, isUnchanged }
      return [one.record(root, isOptional), other.record(root, isOptional)]
    },
  }
}
