/**
 * Pairs the rows of an unordered collection with the patterns of another.
 *
 * The work is near linear in the rows. A pattern is tried only on its *bucket*, the rows that have its literal parts. Within a bucket, it
 * starts with the row after the one that was tried last, since two runs tend to create their rows in the same order, and the others are
 * tried only if that row does not fit.
 */
import { getOrMake } from '../../core/get-or-make.ts'
import type { Json } from '../../core/json.ts'
import { beforeKey } from '../adapters/adapter.ts'
import { findMaximumMatching, type MatchConditions } from './matching.ts'
import { elementsOf, isJsonObject, type RunClock, unorderedKey } from './outcome.ts'

export interface ValuePattern {
  /** The canonical text of the only value that matches, if the pattern has no holes. */
  readonly exact?: string
  /** The patterns of members or elements, by name or index, that every matching value must match. It need not list all. */
  readonly parts?: readonly (readonly [string, ValuePattern])[]
  /** Returns whether a value from a run with this clock matches, apart from the conditions that it adds. */
  readonly match: (value: Json, clock: RunClock, conditions: MatchConditions) => boolean
}

/** The literal parts of a pattern with holes. `layout` and `text` identify their paths and their values. */
interface Skeleton {
  readonly paths: readonly (readonly string[])[]
  readonly layout: string
  readonly text: string
}

const skeletons = new WeakMap<ValuePattern, Skeleton>()

/** The indexes of some rows. Each iteration visits all of them, and starts after the one that any iteration has visited last. */
class Bucket {
  readonly rows: number[] = []
  #next = 0;

  *[Symbol.iterator](): Iterator<number> {
    const { length } = this.rows
    for (let i = this.#next, end = i + length; i < end; i++) {
      this.#next = (i + 1) % length
      yield this.rows[i % length] as number
    }
  }
}

export function matchUnordered(
  patterns: readonly ValuePattern[],
  rows: readonly Json[],
  clock: RunClock,
  conditions: MatchConditions,
): boolean {
  if (patterns.length !== rows.length) return false
  const { expected, choices } = pairRows(patterns, rows, clock, true)
  for (const choice of choices) conditions.choices.push(choice)
  return expected.length === 0
}

/**
 * Pairs as many rows as possible, without regard to IDs. Returns the indexes of the others, and the conditions on the IDs.
 * @param needsAll whether to give up at the first pattern that cannot be paired
 */
export function pairRows(
  patterns: readonly ValuePattern[],
  rows: readonly Json[],
  clock: RunClock,
  needsAll = false,
): { readonly expected: number[]; readonly actual: number[]; readonly choices: MatchConditions['choices'] } {
  const unpaired = new Set(patterns.keys())
  const literals = new Map<string, number[]>()
  for (const [i, { exact }] of patterns.entries()) if (exact !== undefined) getOrMake(literals, exact, () => []).push(i)
  const rest = rows.flatMap((row, index) => {
    const literal = literals.size === 0 ? undefined : literals.get(toCanonicalText(row))?.pop()
    return literal !== undefined && unpaired.delete(literal) ? [] : [{ row, index }]
  })
  const open = [...unpaired].filter((i) => patterns[i]?.exact === undefined)
  const findBucket = indexRows(rest.map(({ row }) => row))
  const buckets = open.map((i) => findBucket(patterns[i] as ValuePattern))
  // These maps and the elements of `rest` are fresh identities, since one pattern meets several collections if it is part of a row.
  const attempts = open.map(() => new Map<number, MatchConditions | null>())
  const tryPair = (left: number, right: number): MatchConditions | null =>
    getOrMake(attempts[left] as Map<number, MatchConditions | null>, right, () => {
      const actual = rest[right] as (typeof rest)[number]
      const conditions: MatchConditions = { pairs: [[attempts[left], actual, actual]], choices: [] }
      return patterns[open[left] as number]?.match(actual.row, clock, conditions) ? conditions : null
    })
  const owners = findMaximumMatching(buckets, (left, right) => tryPair(left, right) !== null, needsAll)
  let hasIds = false
  for (const [right, left] of owners) {
    unpaired.delete(open[left] as number)
    const { pairs, choices } = tryPair(left, right) as MatchConditions
    hasIds ||= pairs.length > 1 || choices.length > 0
  }
  const listAlternatives = (bucket: Bucket, left: number): MatchConditions['choices'][number] => ({
    length: bucket.rows.length,
    *[Symbol.iterator]() {
      for (const right of bucket) {
        const conditions = tryPair(left, right)
        if (conditions !== null) yield conditions
      }
    },
  })
  return {
    expected: [...unpaired],
    actual: rest.flatMap(({ index }, right) => (owners.has(right) ? [] : [index])),
    choices: hasIds ? buckets.map(listAlternatives) : [],
  }
}

/** Returns a function that finds the bucket of a pattern. The rows are grouped once for each layout of literal parts. */
function indexRows(rows: readonly Json[]): (pattern: ValuePattern) => Bucket {
  const indexes = new Map<string, Map<string, Bucket>>()
  const groupRows = (paths: Skeleton['paths']): Map<string, Bucket> => {
    const buckets = new Map<string, Bucket>()
    for (const [i, row] of rows.entries()) {
      const texts = paths.map((path) => toCanonicalText(path.reduce<Json>((value, name) => Object(value)[name] ?? null, row)))
      getOrMake(buckets, texts.join(), () => new Bucket()).rows.push(i)
    }
    return buckets
  }
  return (pattern) => {
    const { paths, layout, text } = getOrMake(skeletons, pattern, () => createSkeleton(pattern))
    return getOrMake(indexes, layout, () => groupRows(paths)).get(text) ?? new Bucket()
  }
}

function createSkeleton(pattern: ValuePattern): Skeleton {
  const listLiterals = ({ exact, parts = [] }: ValuePattern, path: readonly string[]): { path: readonly string[]; exact: string }[] =>
    exact === undefined ? parts.flatMap(([name, part]) => listLiterals(part, [...path, name])) : [{ path, exact }]
  const literals = listLiterals(pattern, [])
  const paths = literals.map(({ path }) => path)
  return { paths, layout: JSON.stringify(paths), text: literals.map(({ exact }) => exact).join() }
}

/** Lists the names of an object's members, without the old version of an updated row. */
export function listMembers(value: Readonly<Record<string, Json>>): string[] {
  return Object.keys(value).filter((name) => name !== beforeKey)
}

/** Returns a text that does not depend on the order of members or of unordered rows. */
export function toCanonicalText(value: Json): string {
  if (Array.isArray(value)) return `[${value.map(toCanonicalText)}]`
  if (!isJsonObject(value)) return JSON.stringify(value)
  const rows = elementsOf(value)
  if (rows !== undefined) return `${unorderedKey}[${rows.map(toCanonicalText).sort()}]`
  // This runs for every row of every schedule, so it delimits a key by its length instead of quoting it.
  let text = '{'
  for (const key of listMembers(value).sort()) text += `${key.length}:${key}${toCanonicalText(value[key] as Json)},`
  return `${text}}`
}
