/** Describes reads of members that do not exist, for error messages and for the warning about misspelt fields. */
import { nearest, suggest } from '../../core/names.ts'

/** A member that a function read but that does not exist. It is either optional or misspelt. */
export interface MissingMember {
  /** Names the object and the member, and suggests an existing one. */
  readonly text: string
  /** Whether the object has a field with a similar name. */
  readonly isNear: boolean
}

/**
 * Describes a read of a missing member, and says whether its name resembles an existing one.
 * @param path leads to `owner`, which has no member `name`
 */
export function describeMissing(path: readonly string[], name: string, owner: object): MissingMember {
  const place = path.join('.') || 'a value'
  const known = Object.keys(owner)
  const text = Array.isArray(owner)
    ? `${place} has no element ${name}, its length is ${owner.length}`
    : `${place} has no "${name}"${suggest(name, known)}`
  return { text, isNear: isField(name) && nearest(name, known) !== null }
}

/** Whether a name is worth a spelling suggestion. Numbers and short names are usually map keys, and resemble any other. */
export function isField(name: string): boolean {
  return name.length > 2 && Number.isNaN(Number(name))
}
