/** Builds the `--map` option that renames the operations which a specification lacks. */
import { distance } from 'fastest-levenshtein'
import { type FieldMap, formatMapOption } from '../formats/field-map.ts'
import { normalizeOperation } from '../formats/rows/row-names.ts'

/**
 * Returns advice with a `--map` option that renames unknown operations to similar known ones.
 * @param map the renamings that were applied, so that the option uses the names in the file
 */
export function suggestOperationMapping(unknown: readonly string[], known: readonly string[], map: FieldMap = {}): string {
  const entries = unknown.map((f) => {
    const entry = Object.keys(map).find((name) => name.startsWith('f.') && map[name] === f) ?? `f.${f}`
    const similar = known.find((name) => name === normalizeOperation(f) || (f.length > 4 && distance(name, f) <= 2))
    return [entry, similar ?? known.find((name) => synonyms.get(name) === normalizeOperation(f)) ?? 'NAME']
  })
  return `to rename operations, add ${formatMapOption(Object.fromEntries(entries))}`
}

const synonyms: ReadonlyMap<string, string> = new Map([
  ['read', 'get'],
  ['write', 'put'],
  ['get', 'read'],
  ['put', 'write'],
])
