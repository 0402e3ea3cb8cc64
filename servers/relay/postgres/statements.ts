/** Reads the SQL that nodes send. It finds only what the grammar shows; the server is asked about the effects. */
import { rewriteCode, rewriteSql, statementStart, timeoutNames } from './rewrite.ts'

/** The text of one Query or Parse message. It may hold several statements. */
export interface Statement {
  readonly sql: string
  /** The text that the server gets. */
  readonly rewritten: string
  /** The command that would reach beyond the scratch database, if there is one. */
  readonly forbidden: string | undefined
  /** Whether it is one statement without parameters, which the extended protocol can send too. */
  readonly isSingle: boolean
  /** Whether it is one statement that returns rows, and is no utility command. */
  readonly isQuery: boolean
  /** Whether it is only `BEGIN`, `COMMIT` or `ROLLBACK`. */
  readonly isControl: boolean
  /** Whether it is only `COMMIT` or `ROLLBACK`, without a savepoint or a chain, so that the session is idle afterwards. */
  readonly isEnd: boolean
  /** Whether it begins or ends a transaction, a savepoint or a copy. Stored code can do none of that for its session. */
  readonly changesState: boolean
  /** Whether it can run inside a savepoint of the relay's. */
  readonly fitsSavepoint: boolean
  /** If it is one whole transaction, `rewritten` without the final `COMMIT`. */
  readonly uncommitted: string | undefined
  /** The setting that its last command resets, in lower case. It is `all` for `RESET ALL`, and `session` for `DISCARD ALL`. */
  readonly resets: string | undefined
  /** The first value that it gives each timeout, if further statements follow. */
  readonly timeouts: ReadonlyMap<string, string>
  readonly mentionsTimeout: boolean
  /** Whether it holds code that may later set a timeout for other statements. */
  readonly storesTimeout: boolean
  /** Whether it names something that needs the list of sessions; see virtual-sessions.ts. */
  readonly mentionsSessions: boolean
  /** Whether it may take or release an advisory lock of the session, which no rollback reverts. */
  readonly mentionsAdvisoryLock: boolean
  readonly mentionsListen: boolean
  /** Whether it names something that shows a position in the log; see replication-catalog.ts. */
  readonly mentionsPositions: boolean
  readonly mentionsUnlogged: boolean
  /** The first word of the last level of isolation that it gives its transaction, in lower case. */
  readonly isolation: string | undefined
  /** Whether it has a command that fixes the snapshot of a transaction. */
  readonly takesSnapshot: boolean
  /** Whether it may create or remove a cursor, a prepared statement or an advisory lock. */
  readonly holdsResource: boolean
  /** Whether it ends a transaction. It is `early` if it goes on in another. */
  readonly ends: 'early' | 'last' | undefined
}

/** A `GRANT` or `REVOKE` without `ON` changes the members of a role. */
const forbiddenCommands = new RegExp(
  String.raw`${statementStart}((?:grant|revoke)(?=\s(?:(?!\b(?:on|end)\b)[^;])*\b(?:to|from|on\s+(?:database|tablespace|parameter))\b)|comment\s+on\s+(?:database|tablespace|role)|(?:create|alter|drop)\s+(?:role|user(?!\s+mapping)|group|tablespace|system|subscription)|(?:alter|drop)\s+database|prepare\s+transaction|reassign\s+owned|drop\s+owned)\b`,
  'i',
)
const timeoutValues = new RegExp(
  String.raw`\bset(?:\s+(?:local\s+|session\s+)?|_config\s*\(\s*')(${timeoutNames.join('|')})(?:\s*=|\s+to|'\s*,)\s*['"]?(\d[\w. ]*)`,
  'gi',
)
const stateVerbs = /^(?:begin|start|commit|end|rollback|abort|savepoint|release|copy)$/
const snapshotlessVerbs = /^(?:begin|start|commit|end|rollback|abort|savepoint|release|set|reset|show|lock|discard)$/
const isolationLevels =
  /(?:^|;)\s*(?:begin|start|set\s+(?:local\s+)?transaction)[^;]*?isolation(?:\s+level|\s*=|\s+to)\s*'?(read|repeatable|serializable)/gi
const transactionEnd =
  /(?:^|;)\s*(?:commit|end|abort|rollback)(?:\s+(?:work|transaction))?\s*(?:(and\s+chain)|(?:and\s+no\s+chain\s*)?(?:$|;[\s;]*(\S)?))/i

/** Workers repeat a few statements. The limit is for those that write their values into the text. */
const cache = new Map<string, Statement>()
const maxCached = 10_000

export function analyzeStatement(sql: string): Statement {
  const known = cache.get(sql)
  if (known !== undefined) return known
  if (cache.size === maxCached) cache.clear()
  /** The masked code of each nested string, and then that of the request itself. */
  const pieces: string[] = []
  rewriteCode(sql, (piece) => {
    pieces.push(piece.replace(/\0c\d+\0/g, ' '))
    return ''
  })
  const code = pieces.at(-1) as string
  const verbs = code.split(';').flatMap((part) => /[a-z]+/i.exec(part)?.[0].toLowerCase() ?? [])
  // Each name of a database exists as soon as a node uses it.
  const rewritten = /^\s*create\s+database\b[^;]*;?\s*$/i.test(code) ? 'do $$ begin end $$' : rewriteSql(sql)
  const isTransaction = /^(?:begin|start)$/.test(verbs[0] ?? '') && !verbs.slice(1, -1).some((verb) => stateVerbs.test(verb))
  const [, reset, defaulted, discard] =
    /(?:^|;)\s*(?:reset\s+([\w.\s]*\w)|set\s+([\w.\s]*?\w)(?:\s*=|\s+to)?\s*\bdefault|(discard\s+all))[\s;]*$/i.exec(code) ?? []
  const end = transactionEnd.exec(code)
  const statement: Statement = {
    sql,
    rewritten,
    forbidden: pieces.flatMap((piece) => forbiddenCommands.exec(piece)?.[1]?.toUpperCase().replace(/\s+/g, ' ') ?? [])[0],
    isSingle: verbs.length === 1 && !/\$\d/.test(code),
    isQuery: /^(?:select|with|table|values)$/.test(verbs.join()),
    isControl: /^\s*(begin|commit|rollback)\b[^;]*;?\s*$/i.test(code),
    isEnd: /^\s*(commit|rollback)[\s;]*$/i.test(code),
    changesState: verbs.some((verb) => stateVerbs.test(verb)),
    fitsSavepoint: !verbs.some((verb) => verb === 'set' || stateVerbs.test(verb)),
    uncommitted: isTransaction ? /^(.*);\s*(?:commit|end)[\s;]*$/is.exec(rewritten)?.[1] : undefined,
    resets: discard === undefined ? (reset ?? defaulted)?.toLowerCase().replace(/\s+/g, '_') : 'session',
    timeouts: new Map(
      (verbs.length > 1 ? [...sql.matchAll(timeoutValues)].reverse() : []).map(([, name = '', value = '']) => [name.toLowerCase(), value]),
    ),
    mentionsTimeout: /_timeout|(reset|discard)\s+all/i.test(sql),
    storesTimeout: pieces.length > 1 && /(?<!lock)_timeout/i.test(sql),
    mentionsSessions: /pg_(stat_activity|locks|blocking_pids|terminate_backend|cancel_backend)/i.test(sql),
    mentionsAdvisoryLock: /advisory_(un)?lock/i.test(sql),
    mentionsListen: /\blisten\b/i.test(sql),
    mentionsPositions: /pg_(current_wal|last_wal|last_xact|stat_replication)/i.test(sql),
    mentionsUnlogged: /\bunlogged\b/i.test(sql),
    isolation: [...sql.replace(/--.*|\/\*.*?\*\//g, ' ').matchAll(isolationLevels)].at(-1)?.[1]?.toLowerCase(),
    takesSnapshot: verbs.some((verb) => !snapshotlessVerbs.test(verb)),
    holdsResource: /advisory_/i.test(sql) || verbs.some((verb) => /^(?:declare|fetch|prepare|deallocate)$/.test(verb)),
    ends: end === null ? undefined : (end[1] ?? end[2]) === undefined ? 'last' : 'early',
  }
  cache.set(sql, statement)
  return statement
}

/** Returns the value of a timeout in milliseconds, or `undefined` if the text is none. */
export function parseDuration(text: string): number | undefined {
  const unitsMs: Readonly<Record<string, number>> = { us: 0.001, ms: 1, s: 1000, min: 60_000, h: 3_600_000, d: 86_400_000 }
  const [, amount, unit = 'ms'] = /^\s*([\d.]+)\s*(us|ms|s|min|h|d)?\s*$/.exec(text) ?? []
  return amount === undefined ? undefined : Number(amount) * (unitsMs[unit] as number)
}
