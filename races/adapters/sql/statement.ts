/** Classifies SQL text by its words, without a parser. Where words can mislead, the result errs towards more effects. */

export type SqlDialectName = 'postgres' | 'mysql'

export interface ParsedSql {
  /** Lowercase words, identifiers without their quotes, and punctuation. Every literal and parameter is `?`. */
  readonly tokens: readonly string[]
  /** The first word of each statement in the text. */
  readonly verbs: readonly string[]
  readonly changesRows: boolean
  /** Whether it changes rows or locks them. */
  readonly locksRows: boolean
  /** Whether its verb can hide any access, as `CALL` does. */
  readonly isOpaque: boolean
  /** Whether it uses state of the server other than tables, such as an advisory lock or a sequence. */
  readonly usesServerState: boolean
  /** Whether it can take a lock that outlasts the transaction. */
  readonly takesSessionLock: boolean
  readonly changesSchema: boolean
  /** Whether it can change the settings or the transaction status of its connection. */
  readonly changesSession: boolean
  /** Whether it only sets or reads settings, as libraries do on a new connection. */
  readonly isSessionOnly: boolean
}

/** The groups are: a comment, a literal or parameter, and a quoted identifier. MySQL executes comments that start with `!`. */
const tokenPatterns: Readonly<Record<SqlDialectName, RegExp>> = {
  postgres:
    /(--.*|\/\*[\s\S]*?\*\/)|(e'(?:[^'\\]|\\[\s\S]|'')*'|'(?:[^']|'')*'|\$(?<tag>[a-z_]\w*|)\$[\s\S]*?\$\k<tag>\$|\$?\d+\b)|"(?<name>(?:[^"]|"")*)"|[\p{L}\w$]+|\S/gu,
  mysql:
    /(--\s.*|#.*|\/\*(?!m?!)[\s\S]*?\*\/)|('(?:[^'\\]|\\[\s\S]|'')*'|\d+\b)|(?<quote>["`])(?<name>(?:\\"|(?!\k<quote>)[\s\S])*)\k<quote>|[\p{L}\w$]+|\S/gu,
}

const dataVerb = /^(select|insert|update|delete|replace|merge|with|values|table)$/
const sessionVerb = /^(begin|start|commit|end|rollback|abort|savepoint|release|set|reset|use|discard)$/
/** Verbs that change no rows, but affect or observe other connections. */
const serverVerb = /^(lock|unlock|listen|unlisten|notify|show|discard)$/
const serverWord = /^(pg_\w+|nextval|setval|get_lock|release_(all_)?locks?|is_(free|used)_lock|information_schema|global)$/

export function parseSql(sql: string, dialect: SqlDialectName): ParsedSql {
  const tokens = [...sql.toLowerCase().matchAll(tokenPatterns[dialect])].flatMap((match) =>
    match[1] !== undefined ? [] : match[2] !== undefined ? '?' : (match.groups?.name?.replaceAll('""', '"') ?? match[0]),
  )
  const words = tokens.filter((token) => token !== '(')
  const verbs = words.filter((word, i) => word !== ';' && (i === 0 || words[i - 1] === ';'))
  const has = (pattern: RegExp): boolean => tokens.some((token) => pattern.test(token))
  const hasVerb = (pattern: RegExp): boolean => verbs.some((verb) => pattern.test(verb))
  const changesRows =
    hasVerb(/^(insert|update|delete|replace|merge)$/) ||
    tokens.some((token, i) => /^(insert|update|delete|merge)$/.test(token) && !/^(for|key)$/.test(tokens[i - 1] ?? ''))
  return {
    tokens,
    verbs,
    changesRows,
    locksRows: changesRows || has(/^(update|share|into)$/),
    isOpaque: verbs.some((verb) => ![dataVerb, sessionVerb, serverVerb].some((pattern) => pattern.test(verb))),
    usesServerState: hasVerb(serverVerb) || has(serverWord),
    takesSessionLock: has(/^(pg_(try_)?advisory_lock(_shared)?|get_lock)$/) || (dialect === 'mysql' && hasVerb(/^lock$/)),
    changesSchema: hasVerb(/^(create|alter|drop|rename|do)$/),
    changesSession: hasVerb(sessionVerb) || has(/^set_config$/),
    isSessionOnly:
      (verbs.every((verb) => /^(set|show|use)$/.test(verb)) && !has(/^(\(|global)$/)) ||
      /^select (version \( \)|set_config \([ ?,]*(false )?\))( as \S+)?( ;)?$/.test(tokens.join(' ')),
  }
}
