/** Derives from a database's schema which tables a statement can read and change. */
import { getOrMake } from '../../../core/get-or-make.ts'
import type { ParsedSql } from './statement.ts'

/** A table or a view. */
export interface SqlRelation {
  readonly schema: string
  readonly name: string
  /** Whether it has rows of its own. A partition's rows count as its parent's. */
  readonly isStored: boolean
  /** Whether even reading it can access other relations, as with a view or a row security policy. */
  readonly isIndirect: boolean
  /** Whether changing it runs user-defined code. */
  readonly hasTriggers: boolean
  /** The names of the tables to which its foreign keys refer. */
  readonly parents: readonly string[]
  /** The subset of `parents` whose changes cascade to this table. */
  readonly cascadingParents: readonly string[]
  /** The columns that are unique by themselves. */
  readonly keys: readonly string[]
  /** The server's names for the generators of its IDs, if they have room for 10 digits. */
  readonly generators: readonly string[]
}

export interface SqlAccess {
  /** The lowercase names of the tables that the statement can read or lock, or `null` for any. Schemas are ignored, which only widens it. */
  readonly names: readonly string[] | null
  /** The tables whose IDs the statement can see. */
  readonly used: readonly SqlRelation[]
  readonly changed: readonly SqlRelation[]
  /** Whether it is a single write that decides by rows which it may not lock, so that it can race with another while both execute. */
  readonly isCheckThenWrite: boolean
}

export class SqlCatalog {
  readonly relations: readonly SqlRelation[]
  readonly #byName: Map<string, SqlRelation[]> = new Map()
  readonly #functions: ReadonlySet<string>

  /** @param functions the names of the user-defined functions that can access tables */
  constructor(relations: readonly SqlRelation[], functions: readonly string[]) {
    this.relations = relations
    this.#functions = new Set(functions.map((name) => name.toLowerCase()))
    for (const relation of relations) getOrMake(this.#byName, relation.name.toLowerCase(), () => []).push(relation)
  }

  /**
   * Any word that names a table counts as an access to it.
   * @param searchPath the lowercase schemas in which the connection finds unqualified names
   */
  analyze(sql: ParsedSql, searchPath: ReadonlySet<string>): SqlAccess {
    const { tokens, verbs, changesRows, locksRows } = sql
    const words = new Set(tokens)
    const isVisible = ({ schema }: SqlRelation): boolean => searchPath.has(schema.toLowerCase()) || words.has(schema.toLowerCase())
    const find = (name: string): SqlRelation[] => {
      const all = this.#byName.get(name.toLowerCase()) ?? []
      return all.some(isVisible) ? all.filter(isVisible) : all
    }
    const mentioned = [...words].flatMap(find)
    const named = mentioned.some(isVisible) ? mentioned.filter(isVisible) : mentioned
    const findParents = (table: SqlRelation): SqlRelation[] => table.parents.flatMap(find)
    const findChildren = (table: SqlRelation, by: 'parents' | 'cascadingParents'): SqlRelation[] =>
      this.relations.filter((other) => other[by].includes(table.name) && find(table.name).includes(table))

    const onlyInserts = verbs.every((verb) => verb === 'insert') && !words.has('update') && !words.has('delete')
    const written = !changesRows ? [] : onlyInserts ? named : closeOver(named, (table) => findChildren(table, 'cascadingParents'))
    const runsCode =
      sql.isOpaque ||
      tokens.some((token, i) => tokens[i + 1] === '(' && this.#functions.has(token)) ||
      written.some((table) => table.hasTriggers || table.isIndirect)
    const changed = (runsCode ? [...new Set([...written, ...this.relations.filter(isVisible)])] : written).filter((one) => one.isStored)

    const reached = locksRows ? closeOver(mentioned, (table) => [...findParents(table), ...findChildren(table, 'parents')]) : mentioned
    // A temporary table, for example, is not in the catalog.
    const isUnknown = mentioned.length === 0 && (locksRows || words.has('from'))
    const isUnbounded = runsCode || sql.usesServerState || isUnknown || reached.some((table) => table.isIndirect)
    const isSingleWrite = (changesRows || runsCode) && verbs.length === 1 && !sql.isOpaque
    return {
      names: isUnbounded ? null : [...new Set(reached.map(({ name }) => name.toLowerCase()))],
      used: closeOver([...named, ...changed], findParents),
      changed,
      isCheckThenWrite: isSingleWrite && (runsCode || !readsOnlyOwnRows(sql, named)),
    }
  }
}

/** Whether a write inserts given values, or changes one row that it finds by a unique key. The server makes both atomic. */
function readsOnlyOwnRows({ tokens, verbs: [verb] }: ParsedSql, tables: readonly SqlRelation[]): boolean {
  if (tokens.includes('select') || verb === 'with' || verb === 'merge') return false
  if (verb === 'insert' || verb === 'replace') return true
  const where = tokens.indexOf('where')
  const [table, ...others] = tables
  if (where < 0 || table === undefined || others.length > 0 || tokens.some((token) => /^(or|join|using)$/.test(token))) return false
  if (verb === 'update' && tokens.includes('from')) return false
  if (tokens.some((token, i) => token === 'not' && tokens.slice(i + 1, i + 3).some((next) => next === '(' || next === '='))) return false
  const isKey = (token: string): boolean => table.keys.some((key) => key.toLowerCase() === token)
  return tokens.some((token, i) => i > where && isKey(token) && tokens[i + 1] === '=' && tokens[i + 2] === '?')
}

function closeOver<T>(start: readonly T[], next: (item: T) => readonly T[]): T[] {
  const found = new Set(start)
  for (const item of found) for (const other of next(item)) found.add(other)
  return [...found]
}
