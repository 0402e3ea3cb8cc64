/**
 * Links the row IDs that SQLite has chosen to their rows, where they occur outside of keys and declared foreign keys.
 *
 * These IDs cannot be skipped as those of a sequence are, so no run tells an ID of 1 from a count. A field is taken to hold the IDs of a
 * table if it is named like an ID, and holds a new one in every serial run. That may be wrong, so an outcome has two ways to match: either
 * every such ID keeps its *rank* among the new IDs of its table, or every one refers to the same row as in the serial run.
 */
import { getOrMake } from '../../core/get-or-make.ts'
import type { Json } from '../../core/json.ts'
import type { MatchConditions } from './matching.ts'
import type { NewRow, RaceOutcome, RunClock } from './outcome.ts'
import type { ValuePattern } from './row-pairing.ts'
import { isIdField } from './text-pattern.ts'

/** The values at one path of the outcomes. */
interface IdPlace {
  readonly part: 'results' | 'state'
  readonly path: string
  readonly field: string
  readonly read: (outcome: RaceOutcome) => readonly Json[]
}

/** A table whose IDs a place holds. */
interface TableLink {
  readonly table: string
  /** Whether an ID may follow its row to another rank. One with the same rank in every order may belong to a fixture in another table. */
  readonly followsRow: boolean
}

/** Matches the other fields that can hold an ID. A result without members has the empty name. */
const otherIdField = /^$|rowid|location|url|href/i
/** Matches the last number of a text. */
const lastNumber = /\d+(?=\D*$)/

/** Caches the results of `findLinks`, by the number of serial runs and the form of the value. */
const knownLinks = new WeakMap<IdPlace, Map<string, TableLink[]>>()

/**
 * Returns the pattern of a value, whose last number may be a row ID.
 * @param plain the pattern of the value if it holds no row ID
 * @param serialRuns the runs of all serial orders, to which the caller may add
 */
export function compileRowId(
  value: Json,
  ownClock: RunClock,
  place: IdPlace,
  plain: ValuePattern,
  serialRuns: readonly RaceOutcome[],
): ValuePattern {
  if (!ownClock.newRows?.size || !(isIdField(place.field) || otherIdField.test(place.field))) return plain
  const tables = [...ownClock.newRows.keys()].filter(
    // The rows of a table have no order, so only the name of a column shows what it refers to.
    (table) => findRow(value, table, ownClock) !== undefined && (place.part === 'results' || isNamedAfter(place, table)),
  )
  if (tables.length === 0) return plain
  const form = formOf(value)
  const known = getOrMake(knownLinks, place, () => new Map())
  const choose = (way: 'rank' | 'row'): MatchConditions['pairs'][number] => [compileRowId, way, compileRowId, place.path]
  return {
    match: (other, clock, conditions) => {
      const links = getOrMake(known, String([serialRuns.length, form, tables]), () => findLinks(place, form, tables, serialRuns))
      if (links.length === 0 || clock.newRows === undefined || formOf(other) !== form) return plain.match(other, clock, conditions)
      const alternatives = links.flatMap(({ table, followsRow }) => {
        const [{ rank, token }, actual] = [findRow(value, table, ownClock) as NewRow, findRow(other, table, clock)]
        const ways: MatchConditions['pairs'][] = actual?.rank === rank || other === value ? [followsRow ? [choose('rank')] : []] : []
        if (followsRow && actual !== undefined) ways.push([choose('row'), [token, actual.token, token, place.path]])
        return ways.map((pairs) => ({ pairs, choices: [] }))
      })
      conditions.choices.push(alternatives)
      return alternatives.length > 0
    },
  }
}

/** Selects the tables whose new IDs are in all values of one form at a place. */
function findLinks(place: IdPlace, form: string, tables: readonly string[], serialRuns: readonly RaceOutcome[]): TableLink[] {
  return tables.flatMap((table) => {
    const ranks = serialRuns
      .map((run) => place.read(run).flatMap((value) => (formOf(value) === form ? [findRow(value, table, run.clock)?.rank] : [])))
      .filter(({ length }) => length > 0)
    const followsRow = isNamedAfter(place, table) || new Set(ranks.map((list) => String(list.sort()))).size > 1
    // A random text that happens to end in an ID has its form in only one run.
    return ranks.length < 2 || ranks.flat().includes(undefined) ? [] : { table, followsRow }
  })
}

function findRow(value: Json, table: string, { newRows }: RunClock): NewRow | undefined {
  return newRows?.get(table)?.get(lastNumber.exec(String(value))?.[0] ?? '')
}

/** Returns the JSON of a value without its last number. */
function formOf(value: Json): string {
  return JSON.stringify(value).replace(lastNumber, '*')
}

/** Returns whether a field is named after a table, as `orderItemId` is after `order_items`. */
function isNamedAfter({ field }: IdPlace, table: string): boolean {
  const toStem = (name: string): string => name.toLowerCase().replace(/(ie|[esy])*_?ids?$|_/g, '')
  return toStem(field) === toStem(`${table}_id`)
}
