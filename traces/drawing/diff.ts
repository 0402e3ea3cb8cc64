/** Structural diff of JSON values, so that a step can show `log[2]: + {term: 3}` instead of two complete logs. */
import type { Json } from '../../checker/index.ts'
import { canonicalKey, sameJson } from '../../core/json.ts'
import { visible } from '../../core/text/text.ts'
import { alignSequences } from './alignment.ts'
import { literal, tagOf } from './literal.ts'

/** A change at a path inside a value. `before` is absent for an addition and `after` for a removal. */
export interface ValueChange {
  readonly path: string
  readonly before?: Json
  readonly after?: Json
}

/** Returns the changes from `before` to `after` in key order, with paths prefixed by `path`. */
export function diff(before: Json, after: Json, path: string): ValueChange[] {
  if (sameJson(before, after)) return []
  if (Array.isArray(before) && Array.isArray(after)) return diffArrays(before, after, path)
  if (isRecord(before) && isRecord(after)) return diffRecords(before, after, path)
  return [{ path, before, after }]
}

// Arrays up to this width are easier to read whole than element by element.
const maxWholeArrayWidth = 24
// Beyond this width, a diagram could truncate the part of an array that changed.
const maxUncutArrayWidth = 100

function diffArrays(before: readonly Json[], after: readonly Json[], path: string): ValueChange[] {
  const whole = { path, before, after }
  if (literal(before).length <= maxWholeArrayWidth && literal(after).length <= maxWholeArrayWidth) return [whole]
  const shared = Math.min(before.length, after.length)
  const changed = Array.from({ length: shared }, (_, i) => i).filter((i) => !sameJson(before[i], after[i]))
  const isRearranged = changed.length > (before.length === after.length ? Math.max(1, shared / 2) : 0)
  if (isRearranged && literal(before).length <= maxUncutArrayWidth && literal(after).length <= maxUncutArrayWidth) return [whole]
  const keysOf = (elements: readonly Json[]): string[] => elements.map((element) => canonicalKey(element))
  return alignSequences(keysOf(before), keysOf(after)).flatMap((edit): ValueChange[] => {
    const [was, is] = [before[edit.before ?? -1] as Json, after[edit.after ?? -1] as Json]
    const inside = `${path}[${edit.after ?? edit.before}]`
    if (edit.before === undefined) return [{ path: inside, after: is }]
    return edit.after === undefined ? [{ path: inside, before: was }] : diff(was, is, inside)
  })
}

type JsonRecord = Readonly<Record<string, Json>>

function diffRecords(before: JsonRecord, after: JsonRecord, path: string): ValueChange[] {
  const names = [...new Set([...Object.keys(before), ...Object.keys(after)])]
  const shared = names.filter((name) => Object.hasOwn(before, name) && Object.hasOwn(after, name))
  const tag = tagOf(after)
  // A change of variant is reported as a replacement of the whole value.
  if (shared.length === 0 || (tag !== undefined && before[tag] !== after[tag] && names.length > 1)) return [{ path, before, after }]
  return names.flatMap((name): ValueChange[] => {
    const inside = /^[\p{L}_$][\p{L}\p{N}_$]*$/u.test(name) ? `${path}.${name}` : `${path}[${visible(JSON.stringify(name))}]`
    if (!Object.hasOwn(after, name)) return [{ path: inside, before: before[name] as Json }]
    if (!Object.hasOwn(before, name)) return [{ path: inside, after: after[name] as Json }]
    return diff(before[name] as Json, after[name] as Json, inside)
  })
}

function isRecord(value: Json): value is JsonRecord {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
