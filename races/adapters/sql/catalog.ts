/** Derives from a database's schema which tables a statement can read and change. */
import { getOrMake } from '../../../core/get-or-make.ts'
import type { ParsedSql } from './statement.ts'

export interface QualifiedName {
  readonly schema: string
  readonly name: string
}

/** An ascending sequence or an auto-increment counter. A counter has the name of its table. */
export interface IdGenerator extends QualifiedName {
  /** The column that it fills. */
  readonly column: string
  /** The highest ID that both it and the column allow. */
  readonly maxId: number
}

/** A table or a view. */
export interface SqlRelation extends QualifiedName {
  /** Whether it has rows of its own. A partition's rows count as its parent's. */
  readonly isStored: boolean
  /** Whether even reading it can access other relations, as with a view or a row security policy. */
  readonly isIndirect: boolean
  /** Whether changing it runs user-defined code. */
  readonly hasTriggers: boolean
  /** The tables to which its foreign keys refer, each with whether its changes cascade to this table. */
  readonly parents: readonly (QualifiedName & { readonly cascades: boolean })[]
  /** The columns that are unique by themselves. */
  readonly keys: readonly string[]
  readonly generators: readonly IdGenerator[]
}

export interface SqlAccess {
  /** Whether it can run a function, a trigger or other code whose accesses are unknown. */
  readonly runsCode: boolean
  /** The tables whose IDs the statement can see. */
  readonly used: readonly SqlRelation[]
  readonly changed: readonly SqlRelation[]
  /** The tables to which it can add rows. */
  readonly filled: readonly SqlRelation[]
  /** Whether it is a single write that decides by rows which it may not lock, so that it can race with another while both execute. */
  readonly isCheckThenWrite: boolean
}

export class SqlCatalog {
  readonly relations: readonly SqlRelation[]
  readonly #byName: Map<string, SqlRelation[]> = new Map()
  readonly #functions: ReadonlySet<string>
  readonly #ignoresCase: boolean

  /**
   * @param functions the names of the user-defined functions that can access tables
   * @param ignoresCase whether the server ignores case in the names of schemas and tables
   */
  constructor(relations: readonly SqlRelation[], functions: readonly string[], ignoresCase = false) {
    this.#ignoresCase = ignoresCase
    this.relations = relations
    this.#functions = new Set(functions.map((name) => name.toLowerCase()))
    for (const relation of relations) getOrMake(this.#byName, relation.name.toLowerCase(), () => []).push(relation)
  }

  /**
   * Returns the lowercase names of the tables that a statement can read or lock, or `null` for any. Every word counts as all tables of
   * that name, in any schema, so use the result only to decide which statements commute.
   */
  listConflicts(sql: ParsedSql): string[] | null {
    const mentioned = [...new Set(sql.tokens)].flatMap((token) => this.#byName.get(token) ?? [])
    const findNeighbours = (table: SqlRelation): SqlRelation[] => [...this.#findParents(table), ...this.#findChildren(table, false)]
    const reached = sql.locksRows ? closeOver(mentioned, findNeighbours) : mentioned
    // A temporary table, for example, is not in the catalog.
    const isUnknown = mentioned.length === 0 && (sql.locksRows || sql.tokens.includes('from'))
    const isUnbounded =
      isUnknown || sql.usesServerState || this.#findWrites(sql, mentioned).runsCode || reached.some((table) => table.isIndirect)
    return isUnbounded ? null : [...new Set(reached.map(({ name }) => name.toLowerCase()))]
  }

  /**
   * Resolves the words of a statement as the server resolves the names of tables, and follows foreign keys from there.
   * @param searchPath the schemas in which the connection looks for unqualified names, in order
   * @param newSchemas the schemas that the text itself may put on the search path
   */
  analyze(sql: ParsedSql, searchPath: readonly string[], newSchemas: readonly string[] = []): SqlAccess {
    const { tokens, spellings, verbs, changesRows } = sql
    const named = new Set<SqlRelation>()
    const targets: SqlRelation[] = []
    // Code is assumed to stay within the search path and its own schema.
    const codeSchemas = new Set([...searchPath, ...newSchemas])
    for (const [i, name] of spellings.entries()) {
      const qualifier = spellings[i - 1] === '.' ? spellings[i - 2] : undefined
      const paths = qualifier === undefined ? [searchPath, ...newSchemas.map((schema) => [schema])] : [[qualifier]]
      const tables = paths.flatMap((path) => this.#resolve(name, path) ?? [])
      for (const table of tables) named.add(table)
      if (/^(into|insert|replace|ignore)$/.test(tokens[i - (qualifier === undefined ? 1 : 3)] ?? '')) targets.push(...tables)
      for (const table of tables.filter(hasCode)) codeSchemas.add(table.schema)
      if (qualifier !== undefined && this.#functions.has(name.toLowerCase())) codeSchemas.add(qualifier)
    }
    const { written, runsCode } = this.#findWrites(sql, [...named])
    const reachable = runsCode ? [...named, ...this.relations.filter(({ schema }) => codeSchemas.has(schema))] : []
    const changed = [...new Set([...written, ...reachable])].filter(({ isStored }) => isStored)
    const isSingleWrite = (changesRows || runsCode) && verbs.length === 1 && !sql.isOpaque
    return {
      runsCode,
      used: closeOver([...named, ...changed], (table) => this.#findParents(table)),
      changed,
      filled: runsCode ? changed : targets,
      isCheckThenWrite: isSingleWrite && (runsCode || !readsOnlyOwnRows(sql, [...named])),
    }
  }

  #resolve(name: string, path: readonly string[]): SqlRelation | undefined {
    const candidates = this.#byName.get(name.toLowerCase()) ?? []
    return path.flatMap((schema) => candidates.filter((table) => this.#isSame(table, { schema, name })))[0]
  }

  #isSame(a: QualifiedName, b: QualifiedName): boolean {
    const fold = (name: string): string => (this.#ignoresCase ? name.toLowerCase() : name)
    return fold(a.name) === fold(b.name) && fold(a.schema) === fold(b.schema)
  }

  #findParents({ parents }: SqlRelation): SqlRelation[] {
    return parents.flatMap(({ schema, name }) => this.#resolve(name, [schema]) ?? [])
  }

  #findChildren(table: SqlRelation, mustCascade: boolean): SqlRelation[] {
    return this.relations.filter(({ parents }) =>
      parents.some((parent) => (parent.cascades || !mustCascade) && this.#isSame(parent, table)),
    )
  }

  #findWrites(sql: ParsedSql, named: readonly SqlRelation[]): { readonly written: readonly SqlRelation[]; readonly runsCode: boolean } {
    const { tokens, verbs } = sql
    const onlyInserts = verbs.every((verb) => verb === 'insert') && !tokens.includes('update') && !tokens.includes('delete')
    const written = !sql.changesRows ? [] : onlyInserts ? named : closeOver(named, (table) => this.#findChildren(table, true))
    const callsFunction = tokens.some((token, i) => tokens[i + 1] === '(' && this.#functions.has(token))
    return { written, runsCode: sql.isOpaque || callsFunction || written.some(hasCode) }
  }
}

function hasCode({ hasTriggers, isIndirect }: SqlRelation): boolean {
  return hasTriggers || isIndirect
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
