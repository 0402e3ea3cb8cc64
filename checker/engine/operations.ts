/** Static analysis of operations on slots, based on their arguments. It is conservative: when in doubt, an operation may change a value. */
import type { Json } from '../../core/json.ts'
import { type AccumulatorKind, bagKind, fifoKind } from '../language/collections.ts'
import type { DraftChange } from '../memo/drafts.ts'
import type { ReadPart } from '../memo/projections.ts'
import { patchOperation } from '../memo/recorded-effect.ts'

/** An operation on a slot, with its argument. */
export interface EngineOperation {
  readonly name: string
  /** The ID of the argument. `given` is its value. */
  readonly argument: number
  readonly given: Json
  /** The slot's accumulator kind, or `null` for a cell. */
  readonly kind: AccumulatorKind | null
}

/**
 * Returns whether an operation may change the result of reading `part` of its slot. A `null` part is the whole slot.
 * @param valueOf returns the value of a query's argument ID
 */
export function affects({ kind, name, given }: EngineOperation, part: ReadPart | null, valueOf: (argument: number) => Json): boolean {
  if (part === null || part.kind === 'is' || part.kind === 'equals' || part.kind === 'tree') return true
  if (part.kind === 'keeps') return name !== patchOperation || overlap(changesOf(given), part.changes)
  if (part.kind !== 'query') return name !== patchOperation || changesOf(given).some((change) => alters(change, part))
  return name !== 'deliver' && kind?.concerns?.(part.name, valueOf(part.argument), given) !== false
}

function alters(change: DraftChange, { kind, path }: ReadPart & { readonly path: readonly string[] }): boolean {
  const isInside = isPrefix(path, change.path)
  if (isPrefix(change.path, path)) return true
  if (kind === 'whole') return isInside
  // Setting a direct child may add a key, and so lengthen an array.
  return isInside && change.path.length === path.length + 1 && (kind === 'keys' || /^\d+$/.test(change.path.at(-1) as string))
}

/** Returns whether two operations on the same slot are certain to give the same result in either order. */
export function operationsCommute(a: EngineOperation, b: EngineOperation): boolean {
  if (a.name === patchOperation && b.name === patchOperation) return !overlap(changesOf(a.given), changesOf(b.given))
  if (a.kind !== b.kind || a.kind === null) return false
  if (a.kind === bagKind || a.kind.name === 'set') return a.argument !== b.argument || (a.name === 'add' && b.name === 'add')
  return a.kind === fifoKind && a.name !== b.name
}

/**
 * Returns how much of a slot's value determines whether an operation changes it: nothing, one part, or all of it.
 * @param isAlone whether this is the step's only operation on the slot
 */
export function changeDependsOn({ kind, name, argument, given }: EngineOperation, isAlone: boolean): ReadPart | 'nothing' | 'all' {
  if (name === 'deliver' || kind === bagKind || (kind === fifoKind && isAlone)) return 'nothing'
  if (kind?.name === 'set' || kind?.name === 'inbox') return { kind: 'query', name: 'has', argument }
  return name === patchOperation ? { kind: 'keeps', changes: changesOf(given) } : 'all'
}

function overlap(changes: readonly DraftChange[], others: readonly DraftChange[]): boolean {
  return changes.some((x) => others.some((y) => isPrefix(x.path, y.path) || isPrefix(y.path, x.path)))
}

/** Casts the argument of a patch operation to its list of changes. */
export function changesOf(argument: unknown): readonly DraftChange[] {
  return argument as readonly DraftChange[]
}

function isPrefix(path: readonly string[], fullPath: readonly string[]): boolean {
  // Paths are frozen, and `every` is slow on frozen arrays.
  for (let i = 0; i < path.length; i++) if (path[i] !== fullPath[i]) return false
  return true
}
