/** Copies and snapshots of the values that nodes send, store and return. */
import { isUtf8 } from 'node:buffer'
import { types } from 'node:util'
import type { Json } from '../../core/json.ts'
import { formatValue } from '../../core/text/format-value.ts'

/** Deeper values may be cyclic. */
export const maxCopyDepth = 64
const maxSnapshotDepth = 6

/** Like `structuredClone`, but many times faster on small plain data. A `Buffer` remains a `Buffer`. */
export function copyValue<T>(value: T): T {
  try {
    return copyTree(value, 0) as T
  } catch {
    return structuredClone(value)
  }
}

function copyTree(value: unknown, depth: number): unknown {
  if (value === null || (typeof value !== 'object' && typeof value !== 'function')) return value
  if (depth > maxCopyDepth) throw new RangeError('the value is not a shallow tree')
  if (Array.isArray(value)) return value.map((element) => copyTree(element, depth + 1))
  if (Object.getPrototypeOf(value) !== Object.prototype) return Buffer.isBuffer(value) ? Buffer.from(value) : structuredClone(value)
  const copy: Record<string, unknown> = { ...value }
  for (const key in copy) copy[key] = copyTree(copy[key], depth + 1)
  return copy
}

/**
 * Converts any value to JSON for display. Bytes are shown as the JSON or text that they encode, if any.
 * @param depthLeft the number of levels of nested objects to keep
 */
export function snapshotValue(value: unknown, depthLeft: number = maxSnapshotDepth): Json {
  if (value === undefined || value === null) return null
  if (typeof value === 'string' || typeof value === 'boolean' || Number.isFinite(value)) return value as Json
  if (typeof value !== 'object' || types.isDate(value) || types.isRegExp(value)) return formatValue(value)
  if (types.isNativeError(value)) return String(value)
  if (types.isUint8Array(value)) return snapshotBytes(Buffer.from(value))
  if (depthLeft <= 0) return '…'
  if (Array.isArray(value) || types.isSet(value)) return [...value].map((element) => snapshotValue(element, depthLeft - 1))
  const entries = types.isMap(value) ? [...value] : Object.entries(value).filter(([, member]) => member !== undefined)
  return Object.fromEntries(entries.map(([key, member]) => [String(key), snapshotValue(member, depthLeft - 1)]))
}

/** Returns whether bytes are UTF-8 without the lowest control characters, which binary protocols use as tags and lengths. */
export function isText(bytes: Buffer): boolean {
  return isUtf8(bytes) && bytes.every((byte) => byte >= 0x09)
}

/** Shows bytes in hexadecimal, except for runs of at least four visible ASCII characters, as in `0x300a0005 items 0x01`. */
export function formatBinary(bytes: Buffer): string {
  // The captured runs are at the odd indexes.
  const parts = bytes.toString('latin1').split(/([!-~]{4,})/)
  return parts
    .map((part, index) => (index % 2 === 1 || part === '' ? part : `0x${Buffer.from(part, 'latin1').toString('hex')}`))
    .join(' ')
    .trim()
}

function snapshotBytes(bytes: Buffer): Json {
  if (!isText(bytes)) return formatBinary(bytes)
  try {
    return JSON.parse(bytes.toString())
  } catch {
    return bytes.toString()
  }
}
