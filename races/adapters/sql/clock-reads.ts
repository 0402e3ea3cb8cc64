/** Finds the places where SQL reads the clock, and tells from the words around each what becomes of the reading. */
import type { ClockDialect, SqlText } from './sql-text.ts'

/** An expression that reads the clock. */
export interface ClockRead {
  /** Its first and last token. */
  readonly first: number
  readonly last: number
  /** The function or keyword. */
  readonly name: string
  /** Whether an adapter can add a lead to it. */
  readonly isMovable: boolean
}

export const postgresClockTypes: Readonly<Record<string, string>> = {
  current_timestamp: 'timestamptz',
  localtimestamp: 'timestamp',
  current_time: 'timetz',
  localtime: 'time',
  current_date: 'date',
}

/** Matches the strings that PostgreSQL takes from its real clock if their type is a time. */
export const timeWord: RegExp = /'(now|today|tomorrow|yesterday)(\(\))?'/i

/** Returns whether such a string may be a time, because it is cast to one, compared by order, or is a `'now'` that is stored. */
function isTimeWord(text: SqlText, i: number): boolean {
  if (text.at(i + 1) === ':') return /^: : (text : : )?(time(stamp)?(tz)?|date)\b/.test(text.tokens.slice(i + 1, i + 7).join(' '))
  if (/(\b(time\w*|date|zone|between)|(?<![-<>#=@])[<>]=?)\s*$/i.test(text.sql.slice(text.starts[i - 3], text.starts[i]))) return true
  return /^'now/i.test(text.at(i)) && classifyRead(text, { first: i, name: '' }).kind === 'stored'
}

const findRead: Readonly<Record<ClockDialect, (text: SqlText, i: number) => ClockRead | undefined>> = {
  postgres(text, i) {
    const [name, before] = [text.nameAt(i), text.at(i - 1)]
    const read = { first: i, last: text.at(i + 1) === '(' ? text.skip(i + 1) - 1 : i, name, isMovable: true }
    if (Object.hasOwn(postgresClockTypes, text.at(i))) return before === '.' || before === 'as' ? undefined : read
    if (timeWord.exec(name)?.[0] === name) return isTimeWord(text, i) ? { ...read, last: i, isMovable: false } : undefined
    if (read.last === i || (before === '.' && text.nameAt(i - 2) !== 'pg_catalog')) return undefined
    if (/^(now|(transaction|statement|clock)_timestamp)$/.test(name) && read.last === i + 2)
      return { ...read, first: before === '.' ? i - 2 : i }
    const readsItself = name === 'timeofday' || (name === 'age' && text.listItems(i + 2, read.last).length === 1)
    return readsItself ? { ...read, isMovable: false } : undefined
  },
  mysql(text, i) {
    const name = text.at(i)
    const isCall =
      text.at(i + 1) === '(' && (/^(now|sysdate|cur(date|time))$/.test(name) || (name === 'unix_timestamp' && text.at(i + 2) === ')'))
    if (text.at(i - 1) === '.' || !(isCall || /^((current|utc)_(timestamp|date|time)|localtime(stamp)?)$/.test(name))) return undefined
    return { first: i, last: text.at(i + 1) === '(' ? text.skip(i + 1) - 1 : i, name, isMovable: name !== 'sysdate' }
  },
  sqlite(text, i) {
    const name = text.at(i)
    if (/^current_(timestamp|date|time)$/.test(name))
      return /^(\.|as)$/.test(text.at(i - 1)) ? undefined : { first: i, last: i, name, isMovable: true }
    if (text.at(i + 1) !== '(' || !/^(date|time|datetime|julianday|unixepoch|strftime|timediff)$/.test(name)) return undefined
    const last = text.skip(i + 1) - 1
    const items = last === i + 2 ? [] : text.listItems(i + 2, last)
    const isNow = (item: number | undefined): boolean => item === undefined || /^['"](now|subsec(ond)?)'?$/i.test(text.at(item))
    const readsClock = name === 'timediff' ? items.some(isNow) : isNow(items[name === 'strftime' ? 1 : 0])
    return readsClock ? { first: i, last, name, isMovable: name !== 'timediff' } : undefined
  },
}

/** @param isClockFunction tells the user's functions that return a reading of the real clock */
export function listClockReads(text: SqlText, dialect: ClockDialect, isClockFunction?: (name: string) => boolean): ClockRead[] {
  return text.tokens.flatMap((_, i) => {
    const read = findRead[dialect](text, i)
    const name = text.nameAt(i)
    if (read !== undefined || text.at(i + 1) !== '(' || !isClockFunction?.(name)) return read ?? []
    return { first: i, last: text.skip(i + 1) - 1, name, isMovable: false }
  })
}

/** A column whose default reads the clock. */
export interface ClockColumn {
  readonly table: string
  readonly column: string
}

/** What becomes of a reading. One that cannot be followed, such as that of a subquery, counts as compared. */
export type ClockUse = { readonly kind: 'compared' | 'stored' | 'returned' } | { readonly kind: 'assigned'; readonly variable: string }

const conditionStart = /^(where|on|having|when|if|elsif|elseif|while|check|using|by|and|or)$/
const clauseStart = /^(set|values|select|returning|return|;|begin|declare|then|else|loop)$/
/** Match the tokens that end a `SELECT` or `RETURNING` list, and one of its items. */
export const listEnd: RegExp = /^(from|into|where|group|having|window|order|limit|offset|fetch|for|union|intersect|except|on|returning)$/
export const itemEnd: RegExp = new RegExp(`^,$|${listEnd.source}`)

export function classifyRead(text: SqlText, { first, name }: Pick<ClockRead, 'first' | 'name'>): ClockUse {
  const clause = findClause(text, first)
  const keyword = text.at(clause)
  if (conditionStart.test(keyword)) return { kind: 'compared' }
  const listStart = keyword === 'values' ? findAncestor(text, first, clause) + 1 : clause + 1
  const items = /^(set|values|select|returning)$/.test(keyword) ? text.listItems(listStart, first) : [listStart]
  const start = items.at(-1) as number
  const end = text.find(start, itemEnd)
  const isComparison = (token: string, i: number): boolean =>
    /^(<|between|overlaps)$/.test(token) || (token === '>' && !/[-=#>]/.test(text.sql[(text.starts[start + i] as number) - 1] ?? ''))
  // The conditions of a `CASE` do not concern its results.
  const appliesToRead = (i: number): boolean => text.at(text.parents[i] as number) !== 'case' && findAncestor(text, first, i) >= 0
  const tokens = text.tokens.slice(start, end).map((token, i) => (appliesToRead(start + i) ? token : ''))
  // An age is computed in order to be compared, if only by the application.
  const isAge =
    /^(age|timediff)$/.test(name) ||
    (/^(select|returning|return)$/.test(keyword) &&
      tokens.some((token, i) => token === '-' && !/^(interval|[\d'])/.test(tokens[i + 1] ?? '')))
  if (isAge || tokens.some(isComparison)) return { kind: 'compared' }

  const statement = text.findStatement(first)
  const verb = text.tokens.findLastIndex(
    (token, i) => i >= statement && i < clause && /^(insert|update)$/.test(token) && text.at(i - 1) !== 'do',
  )
  const isNested = (text.parents[clause] ?? -1) !== (verb < 0 ? -1 : text.parents[verb])
  if (isNested || (/^(select|set)$/.test(keyword) && text.find(clause + 1, /^from$/) < first)) return { kind: 'compared' }
  if (keyword === 'set' || (verb >= 0 && keyword !== 'returning')) return { kind: 'stored' }
  const into = keyword === 'select' ? text.find(clause + 1, /^into$/) : -1
  const isAssignment = /^(|;|begin|declare|then|else|loop)$/.test(keyword)
  const assigned = isAssignment
    ? start
    : text.at(into) === 'into'
      ? text.listItems(into + 1, text.find(into + 1, /^from$/))[items.length - 1]
      : undefined
  if (assigned === undefined) return { kind: 'returned' }
  if (text.at(assigned) === 'new') return { kind: 'stored' }
  return { kind: 'assigned', variable: text.nameAt(assigned) }
}

/** The table that an `INSERT` or `UPDATE` names. */
export interface WriteTarget {
  readonly schema: string | undefined
  readonly table: string
  /** The columns that an `INSERT` lists. */
  readonly columns: readonly string[] | undefined
  /** The token after the name and its alias, which opens the list of columns if there is one. */
  readonly next: number
}

export function readTarget(text: SqlText, verb: number): WriteTarget {
  let at = verb + (text.at(verb + 1) === 'or' ? 3 : 1)
  while (/^(into|from|only|ignore)$/.test(text.at(at))) at++
  const schema = text.at(at + 1) === '.' ? text.nameAt(at) : undefined
  if (schema !== undefined) at += 2
  const next = at + (text.at(at + 1) === 'as' ? 3 : 1)
  const hasColumns = text.at(next) === '(' && !/^(select|with|values|\()$/.test(text.at(next + 1))
  const columns = hasColumns ? text.listItems(next + 1, text.skip(next) - 1).map((item) => text.nameAt(item)) : undefined
  return { schema, table: text.nameAt(at), columns, next }
}

/** Returns the keyword that begins the innermost clause or condition around a token, or -1. */
export function findClause(text: SqlText, from: number): number {
  let level = text.parents[from] as number
  for (let i = from - 1; i >= 0; i--) {
    if (i === level) level = text.parents[i] as number
    if (text.parents[i] !== level) continue
    // The result of a `CASE` is used as the whole expression is.
    if (text.at(level) === 'case' && /^(then|else)$/.test(text.at(i))) i = level + 1
    else if (text.matches(i, conditionStart) || text.matches(i, clauseStart)) return i
  }
  return -1
}

/** Returns the token at the level of `sibling` that is or encloses a token. */
function findAncestor(text: SqlText, from: number, sibling: number): number {
  let i = from
  while (i >= 0 && text.parents[i] !== text.parents[sibling]) i = text.parents[i] as number
  return i
}
