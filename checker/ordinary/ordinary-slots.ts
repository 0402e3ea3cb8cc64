/** The parts of a model's state as ordinary JavaScript values. The audit and swarm walks both build their states from them. */
import { CaveatLog } from '../../core/caveats.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import { canonicalKey, type Json, sameJson } from '../../core/json.ts'
import type { ActionRecord } from '../language/actions.ts'
import { addCrashBudgets } from '../language/processes.ts'
import { declareActions, initialValues, type Program, withFaults } from '../language/program.ts'
import {
  type AccumulatorSlot,
  type CellSlot,
  type CompositeSlot,
  cell,
  type FamilySlot,
  isAnyOf,
  isSlot,
  type Slot,
} from '../language/slots.ts'
import type { FlatSlot, Layout, StateObject } from '../language/state.ts'
import { LabelledArguments } from '../values/summary.ts'
import { addMembers } from './collections.ts'

export type Accumulator = AccumulatorSlot<unknown, unknown>

/** The results of new calls of a model's `state` and `actions`, without the adaptations that the engine needs. */
export interface Declaration {
  readonly declared: StateObject
  /** The slots of `declared`, with a cell for each plain field. */
  readonly layout: Layout
  readonly actions: ActionRecord
}

export function declareAgain({ model, parameters }: Program): Declaration {
  const declared: StateObject = addCrashBudgets(model.spec.state(...parameters))
  const layout = Object.fromEntries(Object.entries(declared).map(([name, value]) => [name, isSlot(value) ? value : cell(value)]))
  return {
    declared,
    layout,
    actions: withFaults(layout, declareActions(model, layout, parameters, new CaveatLog())),
  }
}

/** The position of a cell or an accumulator in an ordinary state. */
export interface SlotPlace {
  /** Returns the object that holds the slot's value. Call it only once the state is complete. */
  readonly owner: () => object
  readonly key: PropertyKey
  /** Whether the slot belongs to a network or a disk. */
  readonly isPart: boolean
}

/**
 * Creates the ordinary value of a slot: an array for a family, and the usual handle for a network or a disk.
 * @param createLeaf returns the value of a cell or an accumulator. It is called in the order of `StateShape.slots`.
 */
export function createOrdinary(
  slot: Slot<unknown, unknown>,
  place: SlotPlace,
  createLeaf: (slot: FlatSlot['slot'], place: SlotPlace) => unknown,
): unknown {
  if (slot.kind === 'family') {
    const { members } = slot as FamilySlot<unknown, unknown>
    const owner = (): unknown[] => family
    const family: unknown[] = members.map((member, key) => createOrdinary(member, { owner, key, isPart: place.isPart }, createLeaf))
    return place.isPart ? family : addMembers(family, { count: (test: () => boolean) => family.filter(test).length })
  }
  if (slot.kind !== 'composite') return createLeaf(slot as FlatSlot['slot'], place)
  const { parts, view } = slot as CompositeSlot<unknown, unknown>
  const values: StateObject = {}
  for (const [key, part] of Object.entries(parts))
    values[key] = createOrdinary(part, { owner: () => values, key, isPart: true }, createLeaf)
  return view(values)
}

/** Returns the position of a stored initial value among the alternatives of its cell. */
export function findAlternative(program: Program, flat: FlatSlot, stored: Json): number {
  if ((flat.slot as CellSlot<unknown>).alternatives.length === 1) return 0
  return initialValues(program, flat).findIndex((alternative) => sameJson(alternative, stored))
}

/** Returns the initial value that a result of `state` has for a plain field. */
export function selectAlternative(field: unknown, position: number): unknown {
  return isAnyOf(field) ? field['~anyOf'][position] : field
}

/** The elements of `over` or `choose`, by the canonical keys of the labels that steps have for them. */
export type Candidates = Map<string, unknown>

export function labelCandidates({ shape, registry }: Program, elements: Iterable<unknown>): Candidates {
  const candidates: Candidates = new Map()
  const labelled = shape.fields === undefined ? null : new LabelledArguments(elements, registry.classes)
  for (const label of labelled?.labels ?? elements)
    getOrMake(candidates, canonicalKey(label), () => (labelled ? labelled.find(label) : label))
  return candidates
}
