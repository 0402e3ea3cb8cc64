/** Builds a tree of the differences between two states. */
import type { Json } from '../../../../core/json.ts'
import { alignElements, looksEqual } from '../../../../traces/drawing/diff.ts'
import { literal } from '../../../../traces/drawing/literal.ts'
import { removeAliases } from '../../../../traces/drawing/shared-objects.ts'
import { containsTags, isTagged, parseContents } from '../../../../traces/drawing/tagged-values.ts'

export interface TreeNode {
  readonly name: string
  /** The names from the root, as a JSON array. Unique within the tree. */
  readonly path: string
  readonly before: Json | undefined
  readonly after: Json | undefined
  readonly isChanged: boolean
  /** The nodes for the value's members. The list is empty if either value is a primitive, in which case the node is shown whole. */
  readonly children: readonly TreeNode[]
}

/** Returns one diff tree per slot. */
export function stateTree(before: Readonly<Record<string, Json>>, after: Readonly<Record<string, Json>>): readonly TreeNode[] {
  return children(before, after, [])
}

function node(name: string, before: Json | undefined, after: Json | undefined, above: readonly string[]): TreeNode {
  const names = [...above, name]
  const isChanged = before !== after && !looksEqual(before && removeAliases(before), after && removeAliases(after))
  const below = children(isChanged ? before : after, after, names)
  // A change of order or class appears in no child.
  const isWhole = isChanged && [before, after].some(isTagged) && !below.some((child) => child.isChanged)
  return { name, path: JSON.stringify(names), before, after, isChanged, children: isWhole ? [] : below }
}

function children(before: Json | undefined, after: Json | undefined, above: readonly string[]): TreeNode[] {
  const was = parts(before, nameOldElements(before, after))
  const is = parts(after)
  if (was === null && is === null) return []
  if ((was === null && before !== undefined) || (is === null && after !== undefined)) return []
  const names = [...new Set([...(was?.keys() ?? []), ...(is?.keys() ?? [])])]
  return names.map((name) => node(name, was?.get(name), is?.get(name), above))
}

/** Names each element of an array or set after its new index, or `was 2` if it was removed from index 2. */
function nameOldElements(before: Json | undefined, after: Json | undefined): readonly string[] {
  const was = parseContents(before ?? null)
  const is = parseContents(after ?? null)
  if (before === after || !('elements' in was && 'elements' in is) || is.kind === 'map') return []
  const edits = alignElements(was.elements.map(removeAliases), is.elements.map(removeAliases))
  const removed = new Set(edits.filter((edit) => edit.after === undefined).map((edit) => edit.before))
  const added = new Set(edits.filter((edit) => edit.before === undefined).map((edit) => edit.after))
  const kept = [...is.elements.keys()].filter((index) => !added.has(index))
  return was.elements.map((_, index) => (removed.has(index) ? `was ${index}` : String(kept.shift())))
}

function parts(value: Json | undefined, elementNames: readonly string[] = []): ReadonlyMap<string, Json> | null {
  const parsed = parseContents(value ?? null)
  if (!('elements' in parsed)) return null
  const { kind, elements, properties } = parsed
  const entries = elements.map((element, i): readonly [string, Json] => {
    if (kind !== 'map') return [elementNames[i] ?? String(i), element]
    const [key, member] = element as readonly [Json, Json]
    return [literal(key), member]
  })
  const byName = new Map([...entries, ...properties])
  // The keys of a map may look alike.
  return byName.size === elements.length + properties.length ? byName : null
}

/** Finds a node by its `path`. */
export function nodeAt(roots: readonly TreeNode[], path: string): TreeNode | null {
  for (const root of roots) {
    if (root.path === path) return root
    if (path.startsWith(`${root.path.slice(0, -1)},`)) return nodeAt(root.children, path)
  }
  return null
}

/** Formats a value on one line. Escapes control, bidirectional and invisible characters, which could reorder the surrounding text. */
export function formatShort(value: Json | undefined, max = 80): string {
  if (value === undefined) return '—'
  if (containsTags(value)) return literal(value, max)
  const text = JSON.stringify(value)
    .replace(/"([A-Za-z_][\w-]*)":/g, '$1: ')
    .replace(/,/g, ', ')
    .replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, (character) => `\\u{${(character.codePointAt(0) ?? 0).toString(16)}}`)
  return text.length > max ? `${text.slice(0, max - 1)}…` : text
}
