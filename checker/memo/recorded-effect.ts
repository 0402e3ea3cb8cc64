/** The result of an effect, in a form that applies to every state that agrees on its read set. */

/** The writes of an effect: new value IDs of cells, and operation IDs (see `SlotValues.operation`) in call order, each with its slot. */
export interface RecordedEffect {
  readonly writes: readonly (readonly [slot: number, value: number])[]
  readonly operations: readonly (readonly [slot: number, operation: number])[]
  /** Slots that the effect provably changes in every state that agrees on its read set. May be incomplete. */
  readonly altered: readonly number[]
}

export const emptyEffect: RecordedEffect = { writes: [], operations: [], altered: [] }

/** The operation that applies changes to parts of a cell. Its argument is the list of changes. */
export const patchOperation = 'patch'

/** The new value ID of each slot that a step changes. */
export type SlotChanges = (readonly [slot: number, value: number])[]

export function listChanges(
  { writes, operations }: RecordedEffect,
  state: Int32Array,
  values: { apply(slot: number, operation: number, value: number): number },
): SlotChanges {
  const after = writes.slice()
  for (const [slot, operation] of operations) {
    const at = after.findIndex((write) => write[0] === slot)
    const value = values.apply(slot, operation, at < 0 ? (state[slot] as number) : (after[at]?.[1] as number))
    after[at < 0 ? after.length : at] = [slot, value]
  }
  return after.filter((write) => state[write[0]] !== write[1])
}

/** Whether two runs of an effect made the same writes. */
export function isSameEffect(a: RecordedEffect, b: RecordedEffect): boolean {
  return a === b || (samePairs(a.writes, b.writes) && samePairs(a.operations, b.operations))
}

function samePairs(some: RecordedEffect['writes'], others: RecordedEffect['writes']): boolean {
  return some.length === others.length && some.every(([slot, id], i) => others[i]?.[0] === slot && others[i][1] === id)
}
