/**
 * Lists the accesses to tables of a statement and of the code that it runs, by their words. The branches of a function count as if they
 * ran in turn, and a trigger as if it ran before its statement.
 */
import { type ParsedSql, type SqlDialectName, tokenizeSql } from './statement.ts'

export interface TableAccess {
  /** The lowercase name without a schema, or `advisoryLock` or `anyTable`. */
  readonly table: string
  /** The kind of access. `read` takes no lock, `lock` changes nothing, and `update` includes deletions. */
  readonly kind: 'read' | 'lock' | 'update' | 'insert'
  /** Numbers the statements, in order. Those of a stable function count as part of its caller. */
  readonly statement: number
  /** The path of the enclosing conditional branches, of which those of outer statements are prefixes. */
  readonly branch: string
}

/** The placeholder table name under which all advisory locks are recorded. */
const advisoryLock = '<advisory lock>'
/** The placeholder table name for dynamic SQL that names no table, and so may access any. */
export const anyTable = '<any>'

interface Definition {
  readonly source: string | null
  readonly isStable?: boolean
}

/** Finds objects by their lowercase names. */
interface Definitions {
  readonly dialect: SqlDialectName
  findRelations(name: string): readonly (Definition & { readonly isStored: boolean; readonly isMaterialized?: boolean })[]
  findFunctions(name: string): readonly Definition[]
}

/** Bounds the expansion of functions that call each other many times. */
const maxExpansions = 1000

/**
 * Lists the tables that a statement accesses, directly or through the definitions that it uses.
 * @param text returns the statement with its parameters filled in
 */
export function listTableAccesses(sql: ParsedSql, text: () => string, definitions: Definitions): TableAccess[] {
  const { dialect, findRelations, findFunctions } = definitions
  const accesses: TableAccess[] = []
  const open = new Set<Definition>()
  let [statements, branches, expansions] = [0, 0, 0]
  const path: string[] = []

  /**
   * Adds the accesses in the source of a definition, such as a view or a function.
   * @param isList whether the source only lists names, as that of a relation does in PostgreSQL
   */
  function expand(definition: Definition, isList = false): void {
    if (open.has(definition) || expansions++ > maxExpansions) return
    const source = definition.source ?? ''
    // Dynamic SQL is in literals.
    const code = /\bexecute\b/i.test(source) ? source.replace(/'|\$\w*\$/g, ' ') : source
    open.add(definition)
    visitAll(tokenizeSql(code.toLowerCase(), dialect), isList)
    open.delete(definition)
  }

  function visitAll(tokens: readonly string[], isList: boolean): void {
    const depth = path.length
    let start = 0
    for (const [i, token] of [...tokens, ';'].entries()) {
      // `THEN` and `ELSE` can also be parts of an expression.
      const isBranch = (token === 'then' || token === 'else') && !/^(select|insert|update|delete|with)$/.test(tokens[start] ?? '')
      if (token !== ';' && token !== 'begin' && token !== 'loop' && !isBranch) continue
      if (i > start) visit(tokens.slice(start, i), isList)
      const head = tokens.slice(start, start + 2).join(' ')
      const leavesBranch = isBranch ? token === 'else' || !/^(if|case|exception) /.test(head) : /^end (if|case)$/.test(head)
      if (leavesBranch && path.length > depth) path.pop()
      if (isBranch) path.push(`${branches++}/`)
      start = i + 1
    }
    path.length = depth
  }

  function visit(tokens: readonly string[], isList: boolean): void {
    const words = tokens.filter((token, i) => token !== '.' && tokens[i + 1] !== '.' && token !== 'only')
    const isLocking = words[0] === 'lock' || / for (no key |key )?(update|share)\b|\bshare mode\b/.test(words.join(' '))
    const own: Pick<TableAccess, 'table' | 'kind'>[] = []
    const add = (table: string, kind: TableAccess['kind']): void => {
      if (own.some((other) => other.table === table && other.kind === kind)) return
      own.push({ table, kind })
      for (const relation of findRelations(table)) {
        if (relation.isStored && (kind === 'update' || kind === 'insert')) expand(relation, dialect === 'postgres')
        if (relation.isStored || relation.isMaterialized) continue
        for (const name of tokenizeSql(relation.source?.toLowerCase() ?? '', dialect)) if (findRelations(name).length > 0) add(name, kind)
      }
    }
    for (const [i, word] of words.entries()) {
      if (isList || words[i + 1] === '(' || words[i - 1] === 'call') for (const code of findFunctions(word)) expand(code)
      if (/^(pg_(try_)?advisory_(xact_)?lock|get_lock)$/.test(word)) add(advisoryLock, 'lock')
      if (isList || findRelations(word).length === 0) continue
      const before = words.slice(Math.max(0, i - 2), i).join(' ')
      if (/\b(insert|replace|ignore|merge) into$/.test(before)) {
        add(word, 'insert')
        if (words.includes('update') || !words.includes('insert')) add(word, 'update')
      } else if (/\b(update|delete from|truncate( table)?)$/.test(before)) add(word, 'update')
      else if (/(\b(from|join|using|table|lock)|,)$/.test(before)) add(word, isLocking ? 'lock' : 'read')
    }
    const isDynamic = open.size > 0 && words.includes('execute')
    if (isDynamic && own.length === 0 && !words.includes('insert')) add(anyTable, 'read')
    const statement = [...open].some(({ isStable }) => isStable) ? statements : statements++
    // A statement reads from a snapshot that it takes before it writes.
    for (const access of own.toSorted((a, b) => Number(b.kind === 'read') - Number(a.kind === 'read')))
      accesses.push({ ...access, statement, branch: path.join('') })
  }

  // The body of `DO` is a literal.
  if (sql.verbs.includes('do') && dialect === 'postgres') expand({ source: text().replace(/\$\w*\$/g, ' ') })
  else visitAll(sql.tokens, false)
  return accesses
}
