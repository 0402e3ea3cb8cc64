/** Converts the results and stored data of a run to a form in which runs can be compared, although their IDs and timestamps differ. */
import { sortBy } from '../../core/collections.ts'
import { thrownText } from '../../core/errors.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import type { Json } from '../../core/json.ts'
import { expiredValue } from '../adapters/adapter.ts'
import type { RaceExecution } from '../executor.ts'

/** By the name of a call or of a piece of stored data, its value. */
export type RaceOutcome = Readonly<Record<string, Json>>

/** The wrapper of an unordered collection in an outcome. */
const unordered = '<unordered>'
/** Shorter values are not taken for generated IDs or tokens. */
const minGeneratedLength = 7

/** Returns the outcome of a run as JSON, with IDs and times as they were. Unless `hasValues` is set, it contains only errors. */
export function captureOutcome({ run, state }: RaceExecution, hasValues: boolean): RaceOutcome {
  const results = run.calls.map(({ name, outcome }) => [
    name,
    outcome?.isError ? `throws ${thrownText(outcome.value)}` : hasValues && outcome?.value,
  ])
  const replacer = (_: string, value: unknown): unknown => {
    if (value instanceof Error) return `error: ${value.message}`
    if (value instanceof Map || value instanceof Set) return { [unordered]: [...value] }
    return typeof value === 'bigint' ? String(value) : (value ?? null)
  }
  return JSON.parse(JSON.stringify({ ...Object.fromEntries(results), ...state }, replacer))
}

export class OutcomeNormalizer {
  /** The paths of the fields that hold generated values. */
  readonly generated: Set<string> = new Set()

  /**
   * Compares two runs of the same serial order. A field that differs is generated, if its values are long enough to be IDs or tokens.
   * @throws Error if another field differs
   */
  learn(first: RaceOutcome, second: RaceOutcome): void {
    const [some, others] = [first, second].map((outcome) => listLeaves(outcome, '')) as [Leaf[], Leaf[]]
    for (const path of new Set([...some, ...others].map((leaf) => leaf.path))) {
      const [a, b] = [some, others].map((leaves) => leaves.flatMap((leaf) => (leaf.path === path ? [leaf.text] : [])).sort()) as [
        string[],
        string[],
      ]
      if (String(a) === String(b)) continue
      if (a.length !== b.length || a.some((text) => text.length < minGeneratedLength && !b.includes(text)))
        throw new Error(
          `checkRaces: two runs of one serial order differ in ${path} (${a.join(', ') || 'nothing'}, then ${b.join(', ') || 'nothing'}); make setup reset all state, or give check or observe`,
        )
      this.generated.add(path)
    }
  }

  /** Numbers generated values by first appearance, which preserves references between them, masks times, and sorts unordered rows. */
  normalize(outcome: RaceOutcome): RaceOutcome {
    const numbers = new Map<string, string>()
    const visit = (value: Json, path: string, rename: (id: string) => string): Json => {
      if (Array.isArray(value)) return value.map((element) => visit(element, path, rename))
      if (typeof value !== 'object' || value === null)
        return isTime(value) ? '<time>' : value !== null && this.generated.has(path) ? rename(String(value)) : value
      const rows = (value as RaceOutcome)[unordered] as Json[] | undefined
      if (rows !== undefined)
        return visit(
          sortBy(rows, (row) => JSON.stringify(visit(row, path, (id) => numbers.get(id) ?? '?'))),
          path,
          rename,
        )
      const entries = path === '' ? Object.entries(value) : sortBy(Object.entries(value), ([key]) => key)
      return Object.fromEntries(entries.map(([key, member]) => [key, visit(member, joinPath(path, key), rename)]))
    }
    return visit(outcome, '', (id) => getOrMake(numbers, id, () => `#${numbers.size + 1}`)) as RaceOutcome
  }
}

/** Returns the names under which two normalized outcomes differ. */
export function listDifferences(a: RaceOutcome, b: RaceOutcome): string[] {
  return [...new Set([...Object.keys(a), ...Object.keys(b)])].filter(
    (name) => a[name] !== expiredValue && b[name] !== expiredValue && JSON.stringify(a[name]) !== JSON.stringify(b[name]),
  )
}

interface Leaf {
  readonly path: string
  readonly text: string
}

function listLeaves(value: Json, path: string): Leaf[] {
  if (Array.isArray(value)) return value.flatMap((element) => listLeaves(element, path))
  if (typeof value !== 'object' || value === null) return isTime(value) ? [] : [{ path, text: String(value) }]
  return Object.entries(value).flatMap(([key, member]) => listLeaves(member, key === unordered ? path : joinPath(path, key)))
}

function joinPath(path: string, key: string): string {
  return path === '' ? key : `${path}.${key}`
}

function isTime(value: Json): boolean {
  return typeof value === 'string' && /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d/.test(value)
}
