/** Reads and rewrites the SQL that nodes send, so that the server's real clock has no effect and nothing outside the scratch database changes. */

/** The settings whose time the relay measures itself. The server gets them under other names, where they do nothing. */
export const timeoutNames = [
  'statement_timeout',
  'lock_timeout',
  'transaction_timeout',
  'idle_in_transaction_session_timeout',
  'idle_session_timeout',
] as const
export type TimeoutName = (typeof timeoutNames)[number]

/** The keywords that read the clock. Each has a function of the same name in the scratch database; see virtual-catalog.ts. */
export const clockKeywords = ['current_timestamp', 'localtimestamp', 'current_time', 'localtime', 'current_date'] as const

/** The text of one Query or Parse message. It may hold several statements. */
export interface Statement {
  readonly sql: string
  /** The text that the server gets. */
  readonly rewritten: string
  /** The command that would reach beyond the scratch database, if there is one. */
  readonly forbidden: string | undefined
  /** Whether it is only `BEGIN`, `COMMIT` or `ROLLBACK`. */
  readonly isControl: boolean
  /** Whether it is only `COMMIT` or `ROLLBACK`, without a savepoint or a chain, so that the session is idle afterwards. */
  readonly isEnd: boolean
  /** Whether it may open a transaction or a copy, so that the session need not be idle afterwards. */
  readonly mayOpen: boolean
  /** Whether it can run inside a savepoint of the relay's. */
  readonly fitsSavepoint: boolean
  /** Whether it goes on after a `COMMIT`, so that a failure need not undo all of it. */
  readonly commitsEarly: boolean
  /** Whether it does the same inside a transaction as outside one. */
  readonly fitsTransaction: boolean
  /** Whether it is more than a query without locks and without functions of the user's. */
  readonly mayWrite: boolean
  /** If it is one whole transaction, `rewritten` without the final `COMMIT`. */
  readonly uncommitted: string | undefined
  /** The setting that its last command resets, in lower case, or `all`. */
  readonly resets: string | undefined
  readonly mentionsTimeout: boolean
  /** Whether it may take or release an advisory lock of the session, which no rollback reverts. */
  readonly mentionsAdvisoryLock: boolean
  readonly mentionsTermination: boolean
  readonly mentionsListen: boolean
}

/** Matches a comment, a string or a quoted name. Dollar quotes count as code, since they mostly hold the bodies of functions. */
const opaque = String.raw`--.*|/\*[^]*?\*/|(?<!\w)e'(?:[^'\\]|\\[^]|'')*'|'[^']*'|"[^"]*"`
const opaqueParts = new RegExp(opaque, 'gi')
/** Matches where a statement can begin, also inside a block. */
const start = String.raw`(?<=^|;|\$\w*\$|\b(?:begin|then|else|loop)\b|\*/|--.*\n)\s*`
const names = timeoutNames.join('|')
/** The values of the strings that the server would take from its real clock. */
const timeWords: Readonly<Record<string, string>> = {
  now: 'now()',
  today: '"current_date"()',
  tomorrow: '("current_date"() + 1)',
  yesterday: '("current_date"() - 1)',
}
const clockReads = new RegExp(
  String.raw`'(now|today|tomorrow|yesterday)'(?=\s*::\s*(?:time(?:stamp)?(?:tz)?|date)\b)|${opaque}|(?<![\w.$]|\bas\s+)(${clockKeywords.join('|')})(?![\w$])(\s*\()?`,
  'gi',
)
const timeoutWrites = new RegExp(String.raw`(${start}(?:set(?:\s+(?:local|session))?|reset)\s+|\bset_config\s*\(\s*')(${names})\b`, 'gi')
/** A `GRANT` or `REVOKE` without `ON` changes the members of a role. */
const forbiddenCommands =
  /(?:^|;|\$\w*\$|\b(?:begin|then|else|loop))\s*((?:grant|revoke)(?=\s(?:(?!\b(?:on|end)\b)[^;])*\b(?:to|from|on\s+(?:database|tablespace|parameter))\b)|comment\s+on\s+(?:database|tablespace|role)|(?:create|alter|drop)\s+(?:role|user(?!\s+mapping)|group|tablespace|system|subscription)|(?:alter|drop)\s+database|prepare\s+transaction|reassign\s+owned|drop\s+owned)\b/i
/** Matches the first string of an `EXECUTE` in a block, and captures its text. */
const dynamicStatements = /\bexecute\s+(?:format\s*\(\s*)?'([\w\s]*)[^']*'/gi
const timeoutValues = new RegExp(
  String.raw`\bset\s+(?:(local)\s+|session\s+)?(${names})\s*(?:=|to)\s*['"]?([\w. ]*)|\bset_config\s*\(\s*'(${names})'\s*,\s*['"]?([\w. ]*)[^,]*,\s*['"]?(\w+)|\b(?:reset|discard)\s+(all|${names})\b`,
  'gi',
)
const transactionalVerbs = /^(select|with|insert|update|delete|merge|create|alter|drop)$/
/** Matches the opening parentheses that call no function of the user's. */
const commonParentheses =
  /(?:[^\w\s]|\b(?:and|or|not|in|any|as|on|from|join|where|select|exists|over|filter|count|min|max|sum|coalesce|now|cast|extract))\s*\(/gi
const unitsMs: Readonly<Record<string, number>> = { us: 0.001, s: 1000, min: 60_000, h: 3_600_000, d: 86_400_000 }

/** Workers repeat a few statements. The limit is for those that write their values into the text. */
const cache = new Map<string, Statement>()
const maxCached = 10_000

export function analyzeStatement(sql: string): Statement {
  const known = cache.get(sql)
  if (known !== undefined) return known
  if (cache.size === maxCached) cache.clear()
  const code = sql.replace(opaqueParts, ' ')
  // Every name of a database leads to the scratch database, so the one that a client creates on its first start exists already.
  const createsDatabase = /^\s*create\s+database\b[^;]*;?\s*$/i.test(code)
  const renamed = /_timeout/i.test(sql) ? sql.replace(timeoutWrites, '$1counterpoint.$2') : sql
  const rewritten = createsDatabase ? 'do $$ begin end $$' : replaceClockKeywords(renamed)
  const verbs = code
    .replace(/(\$\w*\$).*?\1/gs, '')
    .split(';')
    .flatMap((part) => /\w+/.exec(part)?.[0].toLowerCase() ?? [])
  const withNames = sql.replace(opaqueParts, (part) => (part.startsWith('"') ? 'name' : ' '))
  const head = /^(.*);\s*(?:commit|end)[\s;]*$/is.exec(rewritten)?.[1]
  const isTransaction = verbs[0] === 'begin' && !verbs.slice(1, -1).some((verb) => /^(commit|end|rollback|abort|copy)$/.test(verb))
  const statement = {
    sql,
    rewritten,
    forbidden: forbiddenCommands
      .exec(sql.replace(dynamicStatements, ';$1;').replace(opaqueParts, ' '))?.[1]
      ?.toUpperCase()
      .replace(/\s+/g, ' '),
    isControl: /^\s*(begin|commit|rollback)\b[^;]*;?\s*$/i.test(code),
    isEnd: /^\s*(commit|rollback)[\s;]*$/i.test(code),
    mayOpen: /\b(begin|start|copy)\b/i.test(code),
    fitsSavepoint: !/(^|;)\s*(savepoint|release|rollback|abort|commit|end|set|copy)\b/i.test(code),
    commitsEarly: /;\s*(commit|end)\s*;\s*\S/i.test(code),
    fitsTransaction: verbs.every((verb) => transactionalVerbs.test(verb)) && !/\b(concurrently|database)\b/i.test(code),
    mayWrite: /\b(insert|update|delete|merge|create|alter|drop|share)\b|[\w\s]\(/i.test(withNames.replace(commonParentheses, '')),
    uncommitted: isTransaction ? head : undefined,
    resets: /(?:^|;)\s*(?:reset|discard)\s+([\w.]+)[\s;]*$/i.exec(code)?.[1]?.toLowerCase(),
    mentionsTimeout: /_timeout|(reset|discard)\s+all/i.test(sql),
    mentionsAdvisoryLock: /advisory_(un)?lock/i.test(code),
    mentionsTermination: /pg_terminate_backend/i.test(code),
    mentionsListen: /\blisten\b/i.test(sql),
  }
  cache.set(sql, statement)
  return statement
}

/** Replaces keywords such as `CURRENT_TIMESTAMP` with calls. Unlike a function, a keyword cannot be redefined. */
export function replaceClockKeywords(sql: string): string {
  return sql.replace(clockReads, (text, literal?: string, keyword?: string, parenthesis?: string) => {
    if (literal !== undefined) return timeWords[literal.toLowerCase()] as string
    return keyword === undefined ? text : `"${keyword.toLowerCase()}"${parenthesis ?? '()'}`
  })
}

/** Returns whether a query calls a function or uses a keyword that reads the clock. */
export function readsClock(sql: string): boolean {
  return /\b(now|age|\w+_timestamp)\s*\(/i.test(sql) || replaceClockKeywords(sql) !== sql
}

export function quoteLiteral(text: string): string {
  return `E'${text.replace(/['\\]/g, '$&$&')}'`
}

/** The timeouts of one session, in milliseconds. 0 stands for none. */
export class SessionTimeouts {
  readonly #initial: Map<string, number> = new Map()
  readonly #session: Map<string, number> = new Map()
  readonly #local: Map<string, number> = new Map()

  get(name: TimeoutName): number {
    return this.#local.get(name) ?? this.#session.get(name) ?? this.#initial.get(name) ?? 0
  }

  /** Takes a setting of the login, and returns whether it is a timeout. */
  setInitial(name: string, value: string): boolean {
    const isTimeout = timeoutNames.includes(name as TimeoutName)
    if (isTimeout) this.#initial.set(name, parseDuration(value))
    return isTimeout
  }

  /** Applies the settings in some SQL, whose parameters have been filled in. */
  apply(sql: string): void {
    for (const [, local, setName, setValue, configName, configValue, isLocal = '', reset] of sql.matchAll(timeoutValues)) {
      const name = (setName ?? configName ?? reset ?? '').toLowerCase()
      const value = setValue ?? configValue ?? 'default'
      const ms = /^default/i.test(value) ? undefined : parseDuration(value)
      for (const one of name === 'all' ? timeoutNames : [name]) {
        this.#local.delete(one)
        ;(local !== undefined || /^t/i.test(isLocal) ? this.#local : this.#session).set(one, ms ?? this.#initial.get(one) ?? 0)
      }
    }
  }

  endTransaction(): void {
    this.#local.clear()
  }
}

function parseDuration(text: string): number {
  const [, amount = '0', unit = ''] = /([\d.]+)\s*([a-z]*)/.exec(text) ?? []
  return Number(amount) * (unitsMs[unit] ?? 1)
}
