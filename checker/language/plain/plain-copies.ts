/** Copies of the values of cells for the interpreter, with the object identities that docs/reference/slot-values.md defines. */
import { getOrMake } from '../../../core/get-or-make.ts'
import { canonicalKey, type Json, sameJson } from '../../../core/json.ts'

/** Copies a value so that each place in it has an object of its own. `visit` is called with each new object and its path. */
export function copyValue(
  value: Json,
  isFrozen: boolean,
  visit: (part: object, path: readonly string[]) => void,
  path: readonly string[] = [],
): Json {
  if (!isContainer(value)) return value
  const copy = mapMembers(value, (member, name) => (isContainer(member) ? copyValue(member, isFrozen, visit, [...path, name]) : member))
  visit(copy, path)
  return isFrozen ? Object.freeze(copy) : copy
}

/** Copies the values of cells before and after a step. The two lists share the objects that the step left in place or moved. */
export function copyAcrossStep(before: readonly Json[], after: readonly Json[]): [Json[], Json[]] {
  const old = before.map((value) => copyValue(value, true, () => {}))
  /** The objects whose place holds another value after the step, grouped by canonical key. The step may have moved them elsewhere. */
  const displaced = new Map<string, Json[]>()
  const collect = (value: Json, twin: Json | undefined): void => {
    if (!isContainer(value) || isEqual(value, twin)) return
    getOrMake(displaced, canonicalKey(value), () => []).push(value)
    for (const [name, member] of Object.entries(value)) collect(member, memberOf(twin, name))
  }
  const share = (value: Json, twin: Json | undefined): Json => {
    if (!isContainer(value)) return value
    if (isEqual(value, twin)) return twin as Json
    return (
      displaced.get(canonicalKey(value))?.shift() ?? Object.freeze(mapMembers(value, (member, name) => share(member, memberOf(twin, name))))
    )
  }
  for (const [slot, value] of old.entries()) collect(value, after[slot])
  return [old, after.map((value, slot) => share(value, old[slot]))]
}

type Container = Extract<Json, object>

function isContainer(value: Json | undefined): value is Container {
  return typeof value === 'object' && value !== null
}

function isEqual(value: Container, other: Json | undefined): boolean {
  return isContainer(other) && sameJson(value, other)
}

function memberOf(value: Json | undefined, name: string): Json | undefined {
  return isContainer(value) && Object.hasOwn(value, name) ? (value as Record<string, Json>)[name] : undefined
}

function mapMembers(value: Container, change: (member: Json, name: string) => Json): Container {
  if (Array.isArray(value)) return [...value].map((member: Json, index) => change(member, String(index)))
  return Object.fromEntries(Object.entries(value).map(([name, member]) => [name, change(member, name)]))
}
