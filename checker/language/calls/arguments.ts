/**
 * The identity of arguments. A step is identified by the values of its arguments, but the functions of an action must receive the very objects that
 * `each`, `over` or `choose` listed: a constant stays that constant, and a part of a cell stays that part.
 */

import { isPlainContainer, isSorted } from '../../../core/canonical-key.ts'
import { UserError } from '../../../core/errors.ts'
import { type Json, plain, type Reveal } from '../../../core/json.ts'
import { contentsOf, isObject } from '../plain/object-contents.ts'
import { errorWithCallers, pickAmongEqual } from './call.ts'
import { View } from './view.ts'

/** A position inside the value of a cell. */
export interface CellPath {
  readonly slot: number
  readonly path: readonly string[]
}

/**
 * An element that `over` listed, with its references to objects in the state recorded as paths.
 * A later call on the same state gets new objects, so the references must be resolved again.
 */
export interface ArgumentBinding {
  /** Encodes the cell paths that the element refers to, and where in the element they occur. Empty if it refers to none. */
  readonly key: string
  /** Rebuilds the element. `cell` returns the value of a slot in the current call. */
  resolve(cell: (slot: number) => unknown): unknown
}

/**
 * Records how to rebuild an element of `over`, so that parts of cells in it resolve to the objects of a later call.
 * @param locate returns the position of an object that is a part of a cell, and `undefined` for any other
 */
export function bindArgument(element: unknown, locate: (value: object) => CellPath | undefined, reveal: Reveal): ArgumentBinding {
  const place = typeof element === 'object' && element !== null ? locate(element) : undefined
  if (place !== undefined) {
    const { slot, path } = place
    return {
      key: `${slot}${JSON.stringify(path)}`,
      resolve: (cell) => path.reduce(memberOf, cell(slot)),
    }
  }
  if (!containsPart(element, locate)) {
    const constant = staticArgument(element, 'an argument', reveal)
    return { key: '', resolve: () => constant }
  }
  const members = Object.entries(element as object).map(([name, member]) => [name, bindArgument(member, locate, reveal)] as const)
  const isList = Array.isArray(element)
  return {
    key: `(${members.map(([, { key }]) => key).join()})`,
    resolve: (cell) => {
      const entries = members.map(([name, member]) => [name, member.resolve(cell)] as const)
      return Object.freeze(isList ? entries.map(([, member]) => member) : Object.fromEntries(entries))
    },
  }
}

/** Returns the position of each object in a cell's value. The members of maps and sets are named by their index in `contentsOf`. */
export function locateParts(slot: number, value: unknown): Map<object, CellPath> {
  const paths = new Map<object, CellPath>(isObject(value) ? [[value, { slot, path: [] }]] : [])
  for (const [parent, { path }] of paths) {
    const { names, members } = contentsOf(parent)
    for (const [i, member] of members.entries())
      if (isObject(member) && !paths.has(member)) paths.set(member, { slot, path: [...path, names?.[i] ?? String(i)] })
  }
  return paths
}

function memberOf(value: unknown, name: string): unknown {
  return value instanceof Map || value instanceof Set ? contentsOf(value).members[Number(name)] : (value as Record<string, unknown>)[name]
}

/** Whether a value is or contains a part of a cell. `value` must not be circular. */
export function containsPart(value: unknown, locate: (value: object) => CellPath | undefined): boolean {
  if (typeof value !== 'object' || value === null) return false
  return locate(value) !== undefined || Object.values(value).some((member) => containsPart(member, locate))
}

/** The greatest nesting depth at which the keys of an argument are sorted. Deeper values may be circular, which `plain` reports. */
const sortedDepthMax = 8

/** Sorts the keys of an argument in place. `plain` then freezes the object itself instead of a sorted copy, which would have another identity. */
export function sortKeys<T>(value: T, depth: number = 0): T {
  if (typeof value !== 'object' || value === null || depth > sortedDepthMax) return value
  if (View.of(value) !== undefined || !Object.isExtensible(value) || !isPlainContainer(value)) return value
  const record = value as Record<string, unknown>
  const names = Object.keys(record)
  for (const name of names) sortKeys(record[name], depth + 1)
  if (Array.isArray(value) || isSorted(names)) return value
  for (const name of names.toSorted()) {
    const descriptor = Object.getOwnPropertyDescriptor(record, name) as PropertyDescriptor
    if (Reflect.deleteProperty(record, name)) Object.defineProperty(record, name, descriptor)
  }
  return value
}

/** Validates and freezes an argument that contains no part of a cell, keeping its identity. */
export function staticArgument(value: unknown, path: string, reveal?: Reveal): Json {
  const copy = plain(sortKeys(value), path, reveal)
  // The keys of a frozen constant cannot be sorted.
  return copy !== value && isDeeplyFrozen(value) && value !== 0 ? (value as Json) : copy
}

function isDeeplyFrozen(value: unknown): boolean {
  return (
    typeof value !== 'object' ||
    value === null ||
    (View.of(value) === undefined && Object.isFrozen(value) && Object.values(value).every(isDeeplyFrozen))
  )
}

/** Maps the `over` function of an action to an error whose stack shows where the action is defined. */
const definitions = new WeakMap<object, Error>()

export function recordDefinition(over: object): void {
  definitions.set(over, errorWithCallers('bad-model', ''))
}

/** Returns the argument for the current call. `bindings` has one entry for each of the equal elements that `over` listed. */
export function resolveArgument(bindings: readonly ArgumentBinding[], cell: (slot: number) => unknown, over: object): unknown {
  const ambiguity = (): UserError => {
    const error = new UserError('bad-model', ambiguityText('`over`', 'over: (s) => s.list.keys()'))
    error.stack = definitions.get(over)?.stack ?? ''
    return error
  }
  return pickAmongEqual(bindings, ambiguity).resolve(cell)
}

export function ambiguityText(source: string, example: string): string {
  return `${source} lists equal objects, which count as one argument, but the result depends on which one is chosen; list their indexes instead, as in ${example}`
}
