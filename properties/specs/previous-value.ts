/** A map whose updates return the value that they replace, like Java's `Map` or Redis's `GETSET`. */
import type { Value } from '../../core/value.ts'
import { noArgument } from '../signature.ts'
import { defineSpec, type Operation, type Outcome, type Spec } from '../spec.ts'
import { compareAndSet, compareAndSetSignature, isRefusedCompareAndSet } from './register.ts'

/** Applies a read. It accepts `""` for a missing key, which is what Go clients return. */
function read(value: Value, _: Value, { output }: Operation): Outcome<Value> {
  return { returns: value === null && output === '' ? '' : value }
}

function replace(value: Value, next: Value, operation: Operation): Outcome<Value> {
  return { ...read(value, next, operation), state: next }
}

/**
 * The specification of a map whose updates swap values, with `get`, `put v`, `delete` and `cas [from to]`. `put` and `delete` return the
 * previous value, or null if the key was missing.
 */
export const swapKeyValue: Spec<Value> = defineSpec<Value>({
  name: 'swap-key-value',
  about: 'A map whose updates return the previous value: get, put v, delete, cas [from to], each with a key',
  initial: null,
  operations: {
    get: read,
    read,
    put: replace,
    write: replace,
    swap: replace,
    delete: (value, _, operation) => replace(value, null, operation),
    cas: compareAndSet,
  },
  signatures: {
    get: { takes: noArgument },
    read: { takes: noArgument },
    put: {},
    write: {},
    swap: {},
    delete: { takes: noArgument },
    cas: compareAndSetSignature,
  },
  // Porcupine's format starts keys as "".
  normalize: (initial) => (initial === '' ? null : initial),
  observers: ['get', 'read'],
  changesNothing: isRefusedCompareAndSet,
  results: ['put', 'write', 'swap', 'delete'],
})
