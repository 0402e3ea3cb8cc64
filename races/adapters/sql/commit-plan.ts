/** Decides how to let other steps run between a request's statements and their commit, where a real server lets them run too. */
import type { SqlAccess } from './catalog.ts'
import type { SqlClient } from './database.ts'
import type { ParsedSql, SqlDialectName } from './statement.ts'

/**
 * The way in which a request is sent, which depends on when it commits.
 * - `send`: the request is atomic, or commits nothing.
 * - `wrap`: it commits as a whole, so an explicit transaction around it makes no visible difference.
 * - `split`: it ends with its only `COMMIT`, which can be sent separately.
 * - `hidden`: it commits within itself, where no step can go; see hidden-windows.ts.
 */
export type CommitPlan = 'send' | 'wrap' | 'split' | 'hidden'

const finalCommit = /;\s*(commit|end)(\s+(work|transaction))?[\s;]*$/i
/**
 * Matches the tokens of the statements that PostgreSQL may refuse within a transaction. `ALTER TYPE … ADD VALUE` is one of them before
 * version 12.
 */
const nonTransactional =
  /\bconcurrently\b|(^|; )((create|alter|drop) (database|tablespace|system|subscription)|alter type [^;]* add value)\b/

export function planCommit(dialect: SqlDialectName, client: SqlClient, sql: ParsedSql, access: SqlAccess): CommitPlan {
  const { verbs } = sql
  const isInTransaction = client.isInTransaction() || !client.isAutocommit()
  if (!isCompound(sql)) return access.isCheckThenWrite && !isInTransaction && (!sql.isOpaque || verbs[0] === 'execute') ? 'wrap' : 'send'
  const isWork = (verb: string): boolean =>
    (verb === 'do' && dialect === 'postgres') || /^(call|select|insert|update|delete|replace|merge|with|execute)$/.test(verb)
  const work = verbs.filter(isWork)
  if (work.length === 0 || (work.length === 1 && !access.isCheckThenWrite)) return 'send'
  const beginsFirst = verbs.slice(0, verbs.findIndex(isWork)).some((verb) => /^(begin|start)$/.test(verb))
  const ends = verbs.filter((verb) => /^(commit|end|rollback|abort)$/.test(verb))
  if (isInTransaction || beginsFirst) {
    // PostgreSQL refuses such a procedure here.
    if (dialect === 'mysql' && access.endsTransaction) return 'hidden'
    if (!ends.some((verb) => /^(commit|end)$/.test(verb)) && !(ends.length > 0 && isWork(verbs.at(-1) ?? ''))) return 'send'
    return ends.length === 1 && ends[0] === verbs.at(-1) ? 'split' : 'hidden'
  }
  // MySQL commits each statement of a procedure or a batch, and PostgreSQL all of them together.
  const isOneTransaction =
    dialect === 'postgres' && !access.endsTransaction && ends.length === 0 && !verbs.some((verb) => /^(begin|start)$/.test(verb))
  return isOneTransaction && (sql.changesRows || access.runsCode) ? 'wrap' : 'hidden'
}

/**
 * Returns the plan for the schema changes of a request whose other statements need none. PostgreSQL looks a name up in its catalog before
 * it inserts it, so even two statements with `IF NOT EXISTS` can collide. MySQL locks the name, and commits at once.
 */
export function planSchemaCommit(dialect: SqlDialectName, client: SqlClient, { changesSchema, verbs, tokens }: ParsedSql): CommitPlan {
  if (dialect !== 'postgres' || !changesSchema || nonTransactional.test(tokens.join(' '))) return 'send'
  const controls = verbs.filter((verb) => /^(begin|start|commit|end|rollback|abort)$/.test(verb))
  const begins = /^(begin|start)$/.test(verbs[0] ?? '')
  if (!begins && !client.isInTransaction()) return controls.length === 0 ? 'wrap' : 'send'
  return controls.length === Number(begins) + 1 && /^(commit|end)$/.test(verbs.at(-1) ?? '') ? 'split' : 'send'
}

/** Whether a request has several statements, or calls a procedure. */
export function isCompound({ verbs }: ParsedSql): boolean {
  return verbs.length > 1 || /^(call|do)$/.test(verbs[0] ?? '')
}

/** Returns a text without its final `COMMIT`, or `undefined` if it has none in a plain form. */
export function removeCommit(text: string): string | undefined {
  return finalCommit.test(text) ? text.replace(finalCommit, '') : undefined
}
