/** Copies and snapshots of the values that nodes send, store and return. */
import { isUtf8 } from 'node:buffer'
import { types } from 'node:util'
import type { Json } from '../../core/json.ts'
import { formatValue } from '../../races/format-value.ts'

/** Deeper values may be cyclic. */
const maxCopyDepth = 64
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

/** Converts any value to JSON for display. Bytes are shown as the JSON or text that they encode, if any. */
export function snapshotValue(value: unknown, depth = 0): Json {
  if (value === undefined || value === null) return null
  if (typeof value === 'string' || typeof value === 'boolean' || Number.isFinite(value)) return value as Json
  if (typeof value !== 'object' || types.isDate(value) || types.isRegExp(value)) return formatValue(value)
  if (types.isNativeError(value)) return String(value)
  if (types.isUint8Array(value)) return snapshotBytes(Buffer.from(value))
  if (depth >= maxSnapshotDepth) return '…'
  if (Array.isArray(value) || types.isSet(value)) return [...value].map((element) => snapshotValue(element, depth + 1))
  const entries = types.isMap(value) ? [...value] : Object.entries(value).filter(([, member]) => member !== undefined)
  return Object.fromEntries(entries.map(([key, member]) => [String(key), snapshotValue(member, depth + 1)]))
}

function snapshotBytes(bytes: Buffer): Json {
  if (!isUtf8(bytes)) return `0x${bytes.toString('hex')}`
  try {
    return JSON.parse(bytes.toString())
  } catch {
    return bytes.toString()
  }
}
