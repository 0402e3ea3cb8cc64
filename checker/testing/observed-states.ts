/**
 * Observes which states the engine visits through the public API. A property that reads the whole state has to run in every distinct state,
 * despite memoization. The keys match those of the reference explorer.
 */
import { canonicalKey, type Json } from '../../core/json.ts'
import type { Model } from '../language/model.ts'
import { propertyBuilder } from '../language/properties.ts'
import type { CompositeSlot, FamilySlot, Slot } from '../language/slots.ts'
import type { Layout } from '../language/state.ts'

/** Returns the model with its properties replaced by one that adds the key of each state inside the boundary to `seen`. */
export function withStateObserver(model: Model, seen: Set<string>): Model {
  const properties: Model['spec']['properties'] = (_on, c, bug) => {
    const layout = model.spec.state(c, bug)
    return {
      observed: propertyBuilder.always((s) => {
        if (model.spec.boundary?.(s, c) !== false) seen.add(canonicalKey(valuesOf(layout, s)))
        return true
      }),
    }
  }
  return { ...model, spec: { ...model.spec, properties } }
}

/** Returns one value per flat slot, in layout order. */
function valuesOf(layout: Layout, state: object): Json[] {
  return Object.entries(layout).flatMap(([name, slot]) => slotValues(slot, (state as Record<string, unknown>)[name]))
}

function slotValues(slot: Slot<unknown, unknown>, view: unknown): Json[] {
  switch (slot.kind) {
    case 'cell':
      return [JSON.parse(JSON.stringify(view)) as Json]
    case 'accumulator':
      return [[...(view as Iterable<Json>)] as Json]
    case 'family':
      return (slot as FamilySlot<unknown, unknown>).members.flatMap((member, i) => slotValues(member, (view as readonly unknown[])[i]))
    case 'composite':
      return valuesOf((slot as CompositeSlot<unknown, unknown>).parts, (view as { parts: object }).parts)
  }
}
