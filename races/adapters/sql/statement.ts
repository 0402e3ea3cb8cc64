/** Classifies SQL text by its words, without a parser. Where words can mislead, the result errs towards more effects. */

export type SqlDialectName = 'postgres' | 'mysql'

/** The name of a table as a statement spells it. */
export interface TableName {
  readonly schema: string | undefined
  readonly name: string
}

export interface ParsedSql {
  /** Lowercase words, identifiers without their quotes, and punctuation. Every literal and parameter is `?`. */
  readonly tokens: readonly string[]
  /** The same tokens in the case in which the server looks up identifiers. */
  readonly spellings: readonly string[]
  /** The first word of each statement in the text. */
  readonly verbs: readonly string[]
  readonly changesRows: boolean
  /** The first table that each `INSERT`, `UPDATE`, `DELETE`, `REPLACE` or `MERGE` names. */
  readonly targets: readonly TableName[]
  /** Whether the statement changes rows or locks them. */
  readonly locksRows: boolean
  /** Whether the statement's verb can hide any access, as `CALL` does. Views, triggers and functions do not make a statement opaque. */
  readonly isOpaque: boolean
  /** Whether the statement uses state of the server other than tables, such as an advisory lock or a sequence. */
  readonly usesServerState: boolean
  /** Whether the statement calls a built-in function that reads data which none of its words names, as `query_to_xml` does. */
  readonly readsUnnamedData: boolean
  /** Whether the statement can take a lock that outlasts the transaction. */
  readonly takesSessionLock: boolean
  /** Whether the statement only rolls back or releases a lock. */
  readonly onlyReleases: boolean
  readonly changesSchema: boolean
  /** Whether the statement can change the settings or the transaction status of its connection. */
  readonly changesSession: boolean
  /** Whether the statement can change the schemas in which its connection finds unqualified names. */
  readonly changesSearchPath: boolean
  /** Whether the statement only controls its session or transaction, or takes locks. */
  readonly isControl: boolean
  /** Whether the statement only begins a transaction or sets its mode, which takes neither a snapshot nor a lock. */
  readonly isPrelude: boolean
  /** Whether the statement only sets or reads settings, as libraries do on a new connection. */
  readonly isSessionOnly: boolean
}

/**
 * The pattern of one token in each SQL dialect. The groups are: a comment, a literal or parameter, a delimiter, and a quoted identifier.
 * MySQL executes comments that start with `!`.
 */
export const tokenPatterns: Readonly<Record<SqlDialectName, RegExp>> = {
  postgres:
    /(--.*|\/\*[\s\S]*?\*\/)|(e'(?:[^'\\]|\\[\s\S]|'')*'|'(?:[^']|'')*'|\$(?<tag>[a-z_]\w*|)\$[\s\S]*?\$\k<tag>\$|\$?\d+\b)|"(?<name>(?:[^"]|"")*)"|[\p{L}\w$]+|\S/giu,
  mysql:
    /(--\s.*|#.*|\/\*(?!m?!)[\s\S]*?\*\/)|('(?:[^'\\]|\\[\s\S]|'')*'|\d+\b)|(?<quote>["`])(?<name>(?:\\"|\k<quote>{2}|(?!\k<quote>)[\s\S])*)\k<quote>|[\p{L}\w$]+|\S/giu,
}

const dataVerb = /^(select|insert|update|delete|replace|merge|with|values|table)$/
const sessionVerb = /^(begin|start|commit|end|rollback|abort|savepoint|release|set|reset|use|discard)$/
/** Verbs that change no rows, but affect or observe other connections. */
const serverVerb = /^(lock|unlock|listen|unlisten|notify|show|discard)$/
const serverWord = /^(pg_\w+|nextval|setval|get_lock|release_(all_)?locks?|is_(free|used)_lock|information_schema|global)$/
const unnamedReader = /^((query|table|cursor|schema|database)_to_xml\w*|ts_(stat|rewrite)|lo_(get|open|export)|txid_status)$/

/** Splits SQL text into tokens, with identifiers in the case in which the server looks them up; see `ParsedSql.spellings`. */
export function tokenizeSql(sql: string, dialect: SqlDialectName): string[] {
  return [...sql.matchAll(tokenPatterns[dialect])].flatMap(([text, comment, literal, , name]) => {
    if (comment !== undefined) return []
    if (literal !== undefined) return '?'
    if (name !== undefined) return name.replaceAll(text.charAt(0).repeat(2), text.charAt(0))
    return dialect === 'postgres' ? text.replace(/[A-Z]+/g, (letters) => letters.toLowerCase()) : text
  })
}

export function parseSql(sql: string, dialect: SqlDialectName): ParsedSql {
  const spellings = tokenizeSql(sql, dialect)
  const tokens = spellings.map((token) => token.toLowerCase())
  const words = tokens.filter((token) => token !== '(')
  const verbs = words.filter((word, i) => word !== ';' && (i === 0 || words[i - 1] === ';'))
  const has = (pattern: RegExp): boolean => tokens.some((token) => pattern.test(token))
  const hasVerb = (pattern: RegExp): boolean => verbs.some((verb) => pattern.test(verb))
  const changesRows =
    hasVerb(/^(insert|update|delete|replace|merge)$/) ||
    tokens.some((token, i) => /^(insert|update|delete|merge)$/.test(token) && !/^(for|key)$/.test(tokens[i - 1] ?? ''))
  return {
    tokens,
    spellings,
    verbs,
    changesRows,
    targets: changesRows ? listTargets(tokens, spellings) : [],
    locksRows: changesRows || has(/^(update|share|into)$/),
    isOpaque: verbs.some((verb) => ![dataVerb, sessionVerb, serverVerb].some((pattern) => pattern.test(verb))),
    usesServerState: hasVerb(serverVerb) || has(serverWord),
    readsUnnamedData: dialect === 'postgres' && has(unnamedReader),
    takesSessionLock: has(/^(pg_(try_)?advisory_lock(_shared)?|get_lock)$/) || (dialect === 'mysql' && hasVerb(/^lock$/)),
    onlyReleases:
      verbs.every((verb) => /^(rollback|unlock)$/.test(verb)) ||
      (verbs.length === 1 && /^(select|do) (pg_advisory_unlock(_shared)?|release_lock)$/.test(tokens.slice(0, 2).join(' '))),
    changesSchema: hasVerb(/^(create|alter|drop|rename|do)$/),
    changesSession: hasVerb(sessionVerb) || has(/^set_config$/),
    changesSearchPath: dialect === 'mysql' ? hasVerb(/^use$/) : hasVerb(/^(set|reset|discard)$/) || has(/^set_config$/),
    isControl: verbs.every((verb) => sessionVerb.test(verb) || serverVerb.test(verb)),
    isPrelude: verbs.length === 1 && /^(begin|(start|set) transaction)\b/.test(tokens.slice(0, 2).join(' ')) && !has(/^(snapshot|atomic)$/),
    isSessionOnly:
      (verbs.every((verb) => /^(set|show|use)$/.test(verb)) && !has(/^(\(|global)$/)) ||
      /^select (version \( \)|set_config \([ ?,]*(false )?\))( as \S+)?( ;)?$/.test(tokens.join(' ')),
  }
}

function listTargets(tokens: readonly string[], spellings: readonly string[]): TableName[] {
  return tokens.flatMap((token, i) => {
    // Elsewhere, these words are functions or parts of clauses, as in `FOR UPDATE` and `ON DELETE`.
    if (!/^(insert|update|delete|replace|merge)$/.test(token) || !/^[;()]$/.test(tokens[i - 1] ?? ';')) return []
    // SQLite names its handling of conflicts first, as in `INSERT OR IGNORE`.
    let at = i + (tokens[i + 1] === 'or' ? 3 : 1)
    while (/^(into|from|only|ignore|quick|delayed|(low|high)_priority)$/.test(tokens[at] ?? '')) at++
    const [first = '', dot, second = ''] = spellings.slice(at, at + 3)
    // MySQL's `DELETE alias FROM table` names no table first.
    if (/^[(),]?$/.test(first) || (token === 'delete' && !tokens.slice(i, at).includes('from'))) return []
    return dot === '.' ? { schema: first, name: second } : { schema: undefined, name: first }
  })
}
