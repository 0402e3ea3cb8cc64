import { equal, isList, type Value } from '../core/value.ts'
import { appendsWithEmptyAsMissingProcedure } from './linearizability/procedures/appends.ts'
import { isDone } from './signature.ts'
import type { Operation, Outcome, Spec } from './spec.ts'
import { definePresenceUpdates, keyValue } from './specs/key-value.ts'
import { compareAndSet } from './specs/register.ts'

/** The specification `key-value` for clients that read a missing key as `""`: null and `""` are one value. */
export const keyValueWithEmptyAsMissing: Spec<Value> = {
  ...keyValue,
  operations: {
    ...keyValue.operations,
    get: readEmptyAsMissing,
    read: readEmptyAsMissing,
    put: (_, value: Value) => ({ state: value ?? '' }),
    write: (_, value: Value) => ({ state: value ?? '' }),
    delete: () => ({ state: '' }),
    ...definePresenceUpdates(''),
    cas: (value, [from, to]: [Value, Value]) =>
      to === null && equal(value, from ?? '')
        ? { state: '', returns: (output) => isDone(output, [from, to]) }
        : compareAndSet(from === null && value === '' ? null : value, [from, to]),
  },
  monitors: [appendsWithEmptyAsMissingProcedure],
  access: (operation) => {
    const isMiss = operation.f === 'get-and-delete' && operation.output === ''
    const { reads, writes } = keyValue.access?.(isMiss ? { ...operation, output: null } : operation) ?? {}
    return { ...(reads !== undefined && { reads: reads ?? '' }), ...(writes !== undefined && { writes: writes ?? '' }) }
  },
}

/** Whether a call of `key-value` with this argument would store `""`. */
export function storesEmptyText(f: string, input: Value): boolean {
  const written = f === 'cas' && isList(input) ? input[1] : input
  return written === '' && f !== 'delete' && !keyValue.observers.has(f)
}

/** A read that accepts either `""` or null as its result when the stored value is `""`. */
function readEmptyAsMissing(value: Value, _: never, { output }: Operation): Outcome<Value> {
  return { returns: value === '' && output === null ? null : value }
}
