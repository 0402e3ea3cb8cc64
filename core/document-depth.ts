/** The limit on the nesting of a trace, a schedule or a line of a log. `JSON.parse` has none, but comparing and drawing a value recurse. */
import { tags } from './value-tags.ts'

/** A value of a state has up to 500 levels, and its encoding counts at most two for each. */
const documentDepthMax = 1024

export const deepDocumentMessage: string = `found values nested more than ${documentDepthMax} levels deep`

/** Returns the path of the first array or object that is nested too deeply, or null if there is none. */
export function findDeepPath(value: unknown, levels: number = documentDepthMax): (string | number)[] | null {
  if (typeof value !== 'object' || value === null) return null
  if (levels === 0) return []
  for (const [key, member] of Array.isArray(value) ? value.entries() : Object.entries(value)) {
    const isEntryList = key === tags.map && Array.isArray(member) && member.every(Array.isArray)
    const path = findDeepPath(member, isEntryList ? levels : levels - 1)
    if (path !== null) return [key, ...path]
  }
  return null
}
