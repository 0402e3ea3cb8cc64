/** The types of the state object that model functions receive, and the flattening of a layout into numbered slots. */

import type { CaveatLog } from '../../core/caveats.ts'
import { CellCodec } from '../values/cell-codec.ts'
import type { ValueRegistry } from '../values/registry.ts'
import { type SlotNode, StateObjects } from './calls/state-view.ts'
import { PlainFields } from './plain/plain-heap.ts'
import type { AccumulatorSlot, AnyOf, CellSlot, CompositeSlot, FamilySlot, Slot, SlotAccess } from './slots.ts'

/** The slots of a model by name, with a cell for each plain field. */
export type Layout = Readonly<Record<string, Slot<unknown, unknown>>>

export type FieldType<F> = F extends AnyOf<infer T> ? T : F
type View<S> = S extends Slot<infer V, unknown> ? V : FieldType<S>
type Draft<S> = S extends Slot<unknown, infer D> ? D : FieldType<S>
/** The names of cells and plain fields. */
type CellKeys<L> = { [K in keyof L]: L[K] extends { kind: 'cell' } ? K : PlainKey<K, L[K]> }[keyof L]
/** Selects the keys of plain fields: the result is `K` if a member of type `F` is not a slot, and otherwise `never`. */
export type PlainKey<K, F> = F extends Slot<unknown, unknown> | undefined ? never : K

/** The read-only state that guards, `over` and properties receive. A write stops the check. */
export type StateView<L> = { readonly [K in keyof L]: View<L[K]> }

/** The mutable state that `then` receives. Assign fields and cells or mutate them in place; change accumulators through their operations. */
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
  /** The first of the consecutive boolean slots that store a set's declared elements, if the set is stored that way. */
  readonly firstElementSlot?: number
}

/** A layout flattened into numbered slots, with factories for the state objects that model functions receive. */
export interface StateShape {
  readonly slots: readonly FlatSlot[]
  /** The plain fields, if the state has any. */
  readonly fields?: PlainFields | undefined
  /** Whether a slot that is missing here exists with other constants or bugs, and therefore reads as `undefined`. */
  readonly isOptional: (name: string) => boolean
  /** Creates the state object for one call of a model function. */
  build(access: SlotAccess): StateObject
  /** Creates the states before and after a step. They share the objects of families and collections whose slots are all unchanged. */
  buildStep(before: SlotAccess, after: SlotAccess, isUnchanged: (slot: number) => boolean): readonly [StateObject, StateObject]
}

export interface PlainStateOptions {
  readonly registry: ValueRegistry
  /** The prototype of the object that `state` returned. */
  readonly prototype: object
  readonly caveats: CaveatLog
}

function createPlainFields(slots: readonly FlatSlot[], layout: Layout, { prototype, ...rules }: PlainStateOptions): PlainFields {
  const slotsByName = new Map<string, number>()
  const inboxes = new Set<number>()
  for (const [at, { family, slot }] of slots.entries()) {
    if (slot.kind === 'cell' && slot.isPlain) slotsByName.set(family, at)
    // The parts of a network are not in the layout.
    else if (!(family in layout) && slot.kind === 'accumulator') inboxes.add(at)
  }
  return new PlainFields({ ...rules, inboxes, codec: new CellCodec(rules.registry) }, prototype, slotsByName)
}

/**
 * Flattens a model's layout into numbered slots.
 * @param plain present if the state has plain fields
 */
export function stateShape(layout: Layout, isOptional: (name: string) => boolean, plain?: PlainStateOptions): StateShape {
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
  const fields = plain && createPlainFields(slots, layout, plain)
  return {
    slots,
    fields,
    isOptional,
    build: (access) => new StateObjects(access, fields?.createHeap(access)).createRoot(root, isOptional),
    buildStep: (before, after, isUnchanged) => {
      const one = new StateObjects(before, fields?.createHeap(before))
      const other = new StateObjects(after, fields?.createHeap(after, one.heap))
      if (one.heap && other.heap) one.heap.step = other.heap.step = [one.heap, other.heap]
      one.twin = { objects: other, isUnchanged }
      other.twin = { objects: one, isUnchanged }
      return [one.createRoot(root, isOptional), other.createRoot(root, isOptional)]
    },
  }
}
