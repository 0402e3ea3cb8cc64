/** The limit on the nesting of a state's values. Comparing, copying and drawing a value all recurse into it. */
import { UserError } from '../../core/errors.ts'
import type { Json } from '../../core/json.ts'

/** The most levels of objects in the value of a field or a slot, or in a message. */
export const depthMax = 500

export function createDepthError(name: string): UserError {
  return new UserError('not-plain-data', `${name} is nested more than ${depthMax} levels deep`)
}

/**
 * @param key the value's canonical key. Each level takes two of its characters, so most values need not be visited.
 * @throws UserError `not-plain-data` if the value exceeds `depthMax`
 */
export function requireShallow(value: Json, key: string, name: string): void {
  if (key.length > 2 * depthMax && exceedsDepth(value, depthMax)) throw createDepthError(name)
}

function exceedsDepth(value: Json, levels: number): boolean {
  if (typeof value !== 'object' || value === null) return false
  return levels === 0 || Object.values(value).some((member: Json) => exceedsDepth(member, levels - 1))
}
