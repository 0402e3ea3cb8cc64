/** Validates, freezes, compares and hashes plain data without serializing it. */
import { isPlainContainer } from '../../core/canonical-key.ts'
import { equal, isList, keyOf, type Value } from '../../core/value.ts'
import type { Spec } from '../spec.ts'

/** The greatest nesting depth that is traversed directly. Deeper values are left to `keyOf`, which detects cycles. */
const maxDepth = 64
/** The number of nesting levels of a value that its hash covers. */
const hashedDepth = 4
/** The number of last elements of each list or string that a hash covers. */
const hashedElements = 32

/** @throws HistoryError `not-plain-data` */
export function requirePlainData(value: Value): void {
  if (!isPlainData(value, 0, false)) keyOf(value)
}

/**
 * Freezes a state of the specification deeply, and returns it.
 * @throws HistoryError `not-plain-data`
 */
export function freezeState(state: Value, spec: Spec): Value {
  if (isPlainData(state, 0, true)) return state
  keyOf(state, `a state of ${spec.name}`)
  return deepFreeze(state)
}

export function deepFreeze<V extends Value>(value: V): V {
  if (typeof value !== 'object' || value === null || Object.isFrozen(value)) return value
  for (const member of isList(value) ? value : Object.values(value)) deepFreeze(member)
  return Object.freeze(value)
}

/**
 * Returns whether a value is certainly plain data.
 * @param freezes whether to freeze it. Frozen parts are then skipped, because they are shared with an earlier state.
 */
function isPlainData(value: unknown, depth: number, freezes: boolean): boolean {
  if (typeof value !== 'object')
    return typeof value === 'number'
      ? Number.isFinite(value)
      : typeof value === 'string' || typeof value === 'boolean' || typeof value === 'bigint'
  if (value === null || (freezes && Object.isFrozen(value))) return true
  if (depth > maxDepth) return false
  if (Array.isArray(value)) {
    for (let i = 0; i < value.length; i++) {
      const member: unknown = value[i]
      if (!(typeof member === 'number' ? Number.isFinite(member) : isPlainData(member, depth + 1, freezes))) return false
    }
  } else {
    if (!isPlainObject(value)) return false
    for (const name in value) if (!isPlainData(value[name], depth + 1, freezes)) return false
  }
  if (freezes) Object.freeze(value)
  return true
}

/** Like `equal`, but skips shared parts and stops at the first difference. */
export function areEqual(a: unknown, b: unknown): boolean {
  if (a === b) return true
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return equal(a, b)
  if (Array.isArray(a) && Array.isArray(b)) {
    if (a.length !== b.length) return false
    // Logs differ near their ends.
    for (let i = a.length - 1; i >= 0; i--) if (a[i] !== b[i] && !areEqual(a[i], b[i])) return false
    return true
  }
  if (!isPlainObject(a) || !isPlainObject(b)) return keyOf(a) === keyOf(b)
  let surplus = 0
  for (const name in a) {
    // A member that is undefined is an error in the specification, which `equal` reports.
    if (a[name] === undefined) return equal(a, b)
    if (a[name] !== b[name] && (!Object.hasOwn(b, name) || !areEqual(a[name], b[name]))) return false
    surplus++
  }
  for (const _ in b) surplus--
  return surplus === 0
}

function isPlainObject(value: object): value is Readonly<Record<string, unknown>> {
  return value.constructor === Object || (!Array.isArray(value) && isPlainContainer(value))
}

/** Returns a hash that ignores the order of an object's members, and is the same for a number and the equal bigint. */
export function hashValue(value: Value, depth: number = hashedDepth): number {
  let hash = 1
  if (typeof value === 'string')
    for (let i = Math.max(0, value.length - hashedElements); i < value.length; i++) hash = mixHash(hash, value.charCodeAt(i))
  else if (typeof value !== 'object' || value === null) return Number(value) | 0
  else if (depth === 0) return hash
  else if (isList(value))
    for (let i = Math.max(0, value.length - hashedElements); i < value.length; i++)
      hash = mixHash(hash + value.length, hashValue(value[i] as Value, depth - 1))
  else for (const name in value) hash = (hash + mixHash(hashValue(name, 0), hashValue(value[name] as Value, depth - 1))) | 0
  return hash
}

export function mixHash(hash: number, word: number): number {
  const product = Math.imul(hash ^ word, 0xc2b2ae35)
  return product ^ (product >>> 15)
}
