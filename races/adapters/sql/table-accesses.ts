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
  /**
   * Numbers the transactions as MySQL runs them, where a statement commits unless the code has begun a transaction. It is `undefined` if
   * a loop can repeat the access in several.
   */
  transaction: number | undefined
  /** Whether the access takes a lock that others can take at the same time. */
  readonly isShared: boolean
  readonly isDeletion: boolean
  /** The tables whose foreign keys refer to this one. */
  readonly children: readonly string[]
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
  listChildren(name: string): readonly string[]
}

/** Bounds the expansion of functions that call each other many times. */
const maxExpansions = 1000

/**
 * Lists the tables that a statement accesses, directly or through the definitions that it uses.
 * @param text returns the statement with its parameters filled in
 */
export function listTableAccesses(sql: ParsedSql, text: () => string, definitions: Definitions): TableAccess[] {
  const { dialect, findRelations, findFunctions, listChildren } = definitions
  const accesses: TableAccess[] = []
  const open = new Set<Definition>()
  let [statements, branches, expansions] = [0, 0, 0]
  const path: string[] = []
  /** The number of the first statement of the transaction that the code has begun. */
  let begun: number | undefined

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
    const [depth, first] = [path.length, accesses.length]
    let start = 0
    for (const [i, token] of [...tokens, ';'].entries()) {
      // `THEN` and `ELSE` can also be parts of an expression.
      const isBranch = (token === 'then' || token === 'else') && !/^(select|insert|update|delete|with)$/.test(tokens[start] ?? '')
      if (token !== ';' && token !== 'begin' && token !== 'loop' && !isBranch) continue
      if (i > start) visit(tokens.slice(start, i), isList)
      const head = tokens.slice(start, start + 2).join(' ')
      if (head === 'start transaction' || (token === 'begin' && /^(;|work)$/.test(tokens[i + 1] ?? ''))) begun = statements++
      // A rollback in a branch usually leaves the code, so the statements after it are those of the other case.
      if (tokens[start] === 'commit' || (tokens[start] === 'rollback' && path.length === depth && tokens[start + 1] !== 'to'))
        begun = undefined
      if (/^(end (while|loop)$|until )/.test(head))
        for (const access of accesses.slice(first)) if (access.transaction !== begun) access.transaction = undefined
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
      // MySQL can write several tables in one statement, and lets it omit `INTO` and `FROM`.
      else if (
        dialect === 'mysql' &&
        /^(update|delete|insert|replace)\b(?!.* (set|where|select|values?)\b)/.test(words.slice(0, i).join(' '))
      )
        add(word, 'update')
      else if (/(\b(from|join|using|table|lock)|,)$/.test(before)) add(word, isLocking ? 'lock' : 'read')
    }
    const isDynamic = open.size > 0 && words.includes('execute')
    if (isDynamic && own.length === 0 && !words.includes('insert')) add(anyTable, 'read')
    const statement = [...open].some(({ isStable }) => isStable) ? statements : statements++
    // A statement reads from a snapshot that it takes before it writes.
    for (const access of own.toSorted((a, b) => Number(b.kind === 'read') - Number(a.kind === 'read')))
      accesses.push({
        ...access,
        statement,
        branch: path.join(''),
        transaction: begun ?? statement,
        isShared: access.kind === 'lock' && words.includes('share'),
        isDeletion: access.kind === 'update' && words.some((word) => /^(delete|replace|truncate)$/.test(word)),
        children: listChildren(access.table),
      })
  }

  // The body of `DO` is a literal.
  if (sql.verbs.includes('do') && dialect === 'postgres') expand({ source: text().replace(/\$\w*\$/g, ' ') })
  else visitAll(sql.tokens, false)
  return accesses
}
