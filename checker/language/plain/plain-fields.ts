/**
 * Plain fields are the members of a state that are not slots. Each becomes a cell that holds its encoding (see `tags`), so the engine stores,
 * caches and traces it like any other.
 */
import { badModel } from '../../../core/errors.ts'
import type { Json } from '../../../core/json.ts'
import { CellCodec } from '../../values/cell-codec.ts'
import { findReachable } from '../../values/classes.ts'
import { type FieldValue, GraphEncoder } from '../../values/encoder.ts'
import { FormTable } from '../../values/forms.ts'
import { ValueRegistry } from '../../values/registry.ts'
import { TermTable } from '../../values/terms.ts'
import type { NetworkActions } from '../actions.ts'
import { type CellSlot, isAnyOf, isSlot, type Slot } from '../slots.ts'
import type { Layout } from '../state.ts'

/**
 * Returns the slots of a state, with a cell for each plain field.
 * @param createState calls the model's `state` again. Objects that it returns a second time are constants.
 */
export function createLayout(state: object, createState: () => object, registry: ValueRegistry): Layout {
  if (Object.values(state).every(isSlot)) return state as Layout
  const { hidden, kind } = registry.classes.classify(state)
  const isField = (key: PropertyKey): boolean => {
    const { enumerable, get } = Object.getOwnPropertyDescriptor(state, key) as PropertyDescriptor
    return typeof key === 'string' && enumerable === true && get === undefined
  }
  if (hidden !== null || kind !== 'record' || !Reflect.ownKeys(state).every(isField))
    throw badModel('it returned an object with getters or internal state; make that a field, as in () => ({ system: new System() })')
  const fields = listInitialValues(state)

  const again = createState()
  // The classes of this run are not registered, because `state` may declare new ones in each call.
  const trial = new GraphEncoder(new FormTable(new TermTable(), new ValueRegistry(registry.classes)), again, null, null)
  trial.encodeFields(listInitialValues(again))
  const forms = new FormTable(new TermTable(), registry)
  forms.isInitial = true
  const encoder = new GraphEncoder(forms, state, null, trial)
  const terms = encoder.encodeFields(fields)
  requireSeparateAlternatives(state, fields, registry)
  if (encoder.error !== null) throw encoder.error

  const createCell = (name: string): CellSlot<Json> => ({
    kind: 'cell',
    alternatives: terms.filter((_, i) => fields[i]?.name === name).map((term) => forms.terms.value(term)),
    isPlain: true,
  })
  const codec = new CellCodec(registry)
  const encodeMessages = (slot: Slot<unknown, unknown> & Partial<NetworkActions>): Slot<unknown, unknown> =>
    slot.mapInitial?.((message) => codec.encodeCopy(message, 'an initial message')) ?? slot
  return Object.fromEntries(Object.entries(state).map(([name, value]) => [name, isSlot(value) ? encodeMessages(value) : createCell(name)]))
}

/** Returns the cell values of the plain fields of a state that no effect has produced. It can refer only to known constants. */
export function encodeFields(state: object, names: readonly string[], registry: ValueRegistry): Json[] {
  const forms = new FormTable(new TermTable(), registry)
  const encoder = new GraphEncoder(forms, state, null, null)
  const terms = encoder.encodeFields(names.map((name) => ({ name, value: Reflect.get(state, name) })))
  if (encoder.error !== null) throw encoder.error
  return terms.map((term) => forms.terms.value(term))
}

/** Lists each initial value of each plain field. */
function listInitialValues(state: object): FieldValue[] {
  return Object.entries(state).flatMap(([name, given]) => {
    if (isSlot(given)) return []
    return (isAnyOf(given) ? given['~anyOf'] : [given]).map((value) => ({ name, value }))
  })
}

/** Rejects slots inside plain fields, and objects that one value of an `anyOf` shares with another field or value. */
function requireSeparateAlternatives(state: object, fields: readonly FieldValue[], { classes, constants }: ValueRegistry): void {
  const owners = new Map<object, FieldValue>()
  const fixed = new Set<object>()
  const isAlternative = ({ name }: FieldValue): boolean => isAnyOf(Reflect.get(state, name))
  for (const field of fields) {
    for (const part of findReachable(field.value, classes, (one) => one === state)) {
      if (isSlot(part) || isAnyOf(part))
        throw badModel(`${field.name} contains a slot or anyOf(...); make that a field of the state itself`)
      if (constants.has(part)) for (const inner of findReachable(part, classes, (one) => fixed.has(one))) fixed.add(inner)
      if (fixed.has(part)) continue
      const owner = owners.get(part)
      if (owner !== undefined && (isAlternative(owner) || isAlternative(field)))
        throw badModel(`a value of anyOf(...) shares an object with ${field.name}; give it its own objects, or pick it in a first step`)
      owners.set(part, field)
    }
  }
}
