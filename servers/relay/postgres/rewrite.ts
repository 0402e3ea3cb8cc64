/**
 * Rewrites the parts of SQL that the functions of virtual-catalog.ts cannot replace: the keywords that read the clock, the commands that set
 * timeouts, the handlers that catch them, and the catalog of databases, which all of those share.
 */

/** The settings whose time the relay measures itself. The server gets them under other names, where they do nothing. */
export const timeoutNames = [
  'statement_timeout',
  'lock_timeout',
  'transaction_timeout',
  'idle_in_transaction_session_timeout',
  'idle_session_timeout',
] as const
export type TimeoutName = (typeof timeoutNames)[number]

/** The keywords that read the clock. Each has a function of the same name in the scratch database. */
const clockKeywords = 'current_timestamp|localtimestamp|current_time|localtime|current_date'
/** The values of the strings that the server would take from its real clock. */
const timeWords: Readonly<Record<string, string>> = {
  now: 'now()',
  today: '"current_date"()',
  tomorrow: '("current_date"() + 1)',
  yesterday: '("current_date"() - 1)',
}
const timeWord = Object.keys(timeWords).join('|')
const timeType = String.raw`(?:time(?:stamp)?(?:tz|\s+with(?:out)?\s+time\s+zone)?|date)\b`
const clockReads = new RegExp(
  String.raw`(?:\b(${timeType})\s*)?'(${timeWord})'(?=(\s*(?:::|as\s)\s*${timeType})?)|(?<![\w.$]|\bas\s+)(${clockKeywords})(?![\w$])(\s*\()?`,
  'gi',
)

/** Matches a comment, a quoted name or a string, and captures the tag of a dollar quote. */
const opaqueParts =
  /--.*|\/\*[\s\S]*?\*\/|"[^"]*"|(?<![\w$])e'[^'\\]*(?:(?:\\[\s\S]|'')[^'\\]*)*'|'[^']*(?:''[^']*)*'|(?<![\w$])(\$(?:[a-z_]\w*)?\$)[\s\S]*?\1/gi
/** The strings that are not masked, since a rewrite depends on them. */
const keptStrings = new RegExp(`^'(?:${timeWord}|lock_timeout)'$`, 'i')
/** Matches where a statement can begin, also inside a block. A masked comment is `\0c`, its number and `\0`. */
export const statementStart: string = String.raw`(?<=^|;|\b(?:begin|then|else|loop)\b)(?:\s|\0c\d+\0)*`
const names = timeoutNames.join('|')
const timeoutWrites = new RegExp(String.raw`(${statementStart}(?:set(?:\s+(?:local|session))?|reset)\s+)(${names})\b`, 'gi')
const timeoutReads = new RegExp(String.raw`(${statementStart})show\s+(${names})\b`, 'gi')
const functionClauses = /\b(?:create|alter)\s+(?:or\s+replace\s+)?(?:function|procedure|routine)\b[^;]*/gi
const databaseListings = /(?<=\b(?:from|join)\s+)(?:pg_catalog\.)?pg_database\b/gi
const cancelHandler = 'exception when query_canceled then perform counterpoint.raise_interruption(); raise; end; '

/**
 * Applies a function to SQL whose comments, quoted names and strings are masked. It is also applied to each string that holds code: the body
 * of a function or block, and the statements that those execute.
 * @param rewrite also receives whether the code is such a string
 */
export function rewriteCode(sql: string, rewrite: (code: string, isNested: boolean) => string, isNested = false): string {
  const parts: string[] = []
  /** The current statement up to the latest part, without the parts. */
  let before = ''
  let end = 0
  const masked = sql.replace(opaqueParts, (part, tag: string | undefined, at: number) => {
    before = `${before.slice(-200)} ${sql.slice(end, at)}`
    before = before.slice(before.lastIndexOf(';') + 1)
    end = at + part.length
    if (keptStrings.test(part)) return part
    const quote = tag ?? (part.startsWith("'") ? "'" : '')
    const text = part.slice(quote.length, -quote.length)
    const isStatement = tag !== undefined || /\bexecute\b/i.test(before) || /^\s*(?:select|insert|update|delete|with)\s/i.test(text)
    const isCode = quote !== '' && (/\b(?:as|do(?:\s+language\s+\w+)?)\s*$/i.test(before.slice(-200)) || (isNested && isStatement))
    const rewriteText = (): string =>
      tag === undefined ? rewriteCode(text.replaceAll("''", "'"), rewrite, true).replaceAll("'", "''") : rewriteCode(text, rewrite, true)
    return `\0${/^[-/]/.test(part) ? 'c' : ''}${parts.push(isCode ? quote + rewriteText() + quote : part) - 1}\0`
  })
  return rewrite(masked, isNested).replace(/\0c?(\d+)\0/g, (_, index: string) => parts[Number(index)] as string)
}

/** Replaces keywords such as `CURRENT_TIMESTAMP` with calls. Unlike a function, a keyword cannot be redefined. */
export function replaceClockKeywords(sql: string): string {
  return rewriteCode(sql, replaceClockReads)
}

/** Returns the SQL that a scratch database gets. It is idempotent. */
export function rewriteSql(sql: string): string {
  return rewriteCode(sql, (code, isNested) =>
    renameTimeouts(replaceClockReads(isNested ? wrapHandlers(code) : code), isNested).replace(databaseListings, 'counterpoint.pg_database'),
  )
}

/** Returns whether a query calls a function or uses a keyword that reads the clock. */
export function readsClock(sql: string): boolean {
  return /\b(now|age|\w+_timestamp)\s*\(/i.test(sql) || replaceClockKeywords(sql) !== sql
}

export function quoteLiteral(text: string): string {
  return `E'${text.replace(/['\\]/g, '$&$&')}'`
}

function replaceClockReads(code: string): string {
  return code.replace(clockReads, (text, type?: string, word?: string, cast?: string, keyword?: string, parenthesis?: string) => {
    if (word === undefined) return `"${keyword?.toLowerCase()}"${parenthesis ?? '()'}`
    const call = timeWords[word.toLowerCase()] as string
    return type !== undefined ? `${call}::${type}` : cast === undefined ? text : call
  })
}

/**
 * Stored code can change `lock_timeout` in the midst of a request. It sets `application_name` instead, which is the only setting that
 * another session can see at once.
 */
function renameTimeouts(code: string, isNested: boolean): string {
  if (!/_timeout/i.test(code)) return code
  const rename = (name: string): string => (isNested && /^lock/i.test(name) ? 'application_name' : `counterpoint.${name}`)
  return code
    .replace(timeoutWrites, (_, command: string, name: string) => command + rename(name))
    .replace(timeoutReads, (_, start: string, name: string) => `${start}select current_setting('${name}') as ${name}`)
    .replace(functionClauses, (clauses) => clauses.replace(/(?<=\b(?:re)?set\s+)lock_timeout\b/i, 'application_name'))
    .replace(/(?<=\bset_config\s*\(\s*)'lock_timeout'/gi, (name) => (isNested ? "'application_name'" : name))
}

/**
 * The relay can end a wait only by cancelling it, which `WHEN OTHERS` does not catch. So the body of each PL/pgSQL block with handlers
 * becomes a block of its own, which raises the server's error for the timeout or deadlock instead.
 */
function wrapHandlers(code: string): string {
  if (code.includes(cancelHandler)) return code
  /** The end of each open `BEGIN` or `CASE`. */
  const open: number[] = []
  const insertions: [at: number, text: string][] = []
  for (const { 0: word, index } of code.matchAll(
    /(?<![\w.$])(?:begin|case|end(?:\s+(?:if|loop|case))?|exception(?=(?:\s|\0c\d+\0)+when))\b/gi,
  )) {
    if (/^exception/i.test(word)) insertions.push([open.at(-1) ?? 0, ' begin'], [index, cancelHandler])
    else if (!/^end/i.test(word)) open.push(index + word.length)
    else if (!/(if|loop)$/i.test(word)) open.pop()
  }
  return insertions.sort(([a], [b]) => b - a).reduce((text, [at, inserted]) => text.slice(0, at) + inserted + text.slice(at), code)
}
