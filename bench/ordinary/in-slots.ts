import { cell, cells, defineModel, type Model } from 'counterpoint'

/** Returns the same model with a family of cells for each array, and a cell for each other field. */
export function storeInSlots({ spec }: Model): Model {
  const toSlot = (value: unknown): unknown => (Array.isArray(value) ? cells(value.length, (i) => value[i]) : cell(value))
  const state = (...args: Parameters<typeof spec.state>): object =>
    Object.fromEntries(Object.entries(spec.state(...args)).map(([name, value]) => [name, toSlot(value)]))
  return defineModel({ ...spec, state } as never)
}
