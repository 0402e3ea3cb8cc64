/**
 * Rewrites a statement of PostgreSQL or SQLite so that it reads the clock plus a lead. Types and column names stay as they are. Only queries
 * and writes are rewritten, so no lead ends up in a schema.
 */

import {
  type ClockColumn,
  type ClockRead,
  findClause,
  itemEnd,
  listClockReads,
  listEnd,
  postgresClockTypes,
  readTarget,
} from './clock-reads.ts'
import { type ClockDialect, SqlText } from './sql-text.ts'

/** The columns of a table in order, each with the expression of its default if that may read the clock. */
export type ColumnDefaults = readonly { readonly name: string; readonly expression: string | null; readonly isWritable: boolean }[]

export interface ShiftContext {
  readonly dialect: ClockDialect
  /** The lead of the present. */
  readonly leadMs: number
  /** The lead at the start of the transaction, which PostgreSQL's `now()` returns. */
  readonly transactionLeadMs: number
  /** Whether it is unknown if the functions of PostgreSQL add the lead themselves, as they do after `installVirtualClock`. */
  readonly isClockUnknown?: boolean
  /** Returns the columns of a table, or `undefined` if it is not certain which table the name denotes. */
  readonly findDefaults: (schema: string | undefined, table: string) => ColumnDefaults | undefined
}

export interface ShiftedSql {
  readonly sql: string
  /** The columns whose defaults the statement now spells out, or sets itself. */
  readonly covered: readonly ClockColumn[]
}

/** Replaces the text from `start` up to `end`. */
type Edit = readonly [start: number, end: number, text: string]

const setOperator = /^(union|intersect|except)$/
const typeName = String.raw`\w+( \( \d+ \))?( with(out)? time zone)?`
/** Matches the tokens of the expressions whose column PostgreSQL names after the reading `@`. */
const namedAfterRead = new RegExp(String.raw`^(cast \( |\( |case .* else )*@( \)| end| as ${typeName} \)| : : ${typeName})*$`)

export function shiftSql(text: SqlText, context: ShiftContext): ShiftedSql {
  const edits = listClockReads(text, context.dialect).flatMap((read) =>
    read.isMovable && isExecuted(text, read.first) ? shiftRead(text, read, context) : [],
  )
  const covered: ClockColumn[] = []
  for (const [i, token] of text.tokens.entries())
    if (/^(insert|replace)$/.test(token) && /^(into|or)$/.test(text.at(i + 1)) && isExecuted(text, i))
      edits.push(...spellDefaults(text, i, context, covered))
  let [sql, offset] = ['', 0]
  // Several readings in one column have the same alias.
  for (const [start, end, replacement] of new Map(edits.toSorted((a, b) => a[0] - b[0]).map((edit) => [String(edit), edit])).values()) {
    sql += text.sql.slice(offset, start) + replacement
    offset = end
  }
  return { sql: sql + text.sql.slice(offset), covered }
}

/** Returns whether a token belongs to a query or a write that runs now, as opposed to a definition. */
function isExecuted(text: SqlText, i: number): boolean {
  const statement = text.findStatement(i)
  // The body of a trigger, a rule or a function in standard SQL has semicolons.
  const followsBody =
    statement > 0 && /\bcreate (\S+ ){0,2}(trigger|rule|function|procedure) /.test(text.tokens.slice(0, statement).join(' '))
  return !followsBody && /^(select|insert|replace|update|delete|merge|with|values|call|execute|declare|\()$/.test(text.at(statement))
}

function shiftRead(text: SqlText, read: ClockRead, context: ShiftContext): Edit[] {
  return context.dialect === 'sqlite' ? shiftSqliteRead(text, read, context.leadMs) : shiftPostgresRead(text, read, context)
}

function shiftPostgresRead(text: SqlText, { first, last, name }: ClockRead, context: ShiftContext): Edit[] {
  const { leadMs, transactionLeadMs, isClockUnknown } = context
  // The keyword always has the real time.
  const correction = isClockUnknown ? ' + (current_timestamp - pg_catalog.now())' : ''
  const isPresent = /^(statement|clock)_/.test(name)
  const [start, end] = [text.starts[first] as number, text.ends[last] as number]
  const precision = Object.hasOwn(postgresClockTypes, name) ? text.sql.slice(text.ends[first], end) : ''
  const sum = `pg_catalog.${isPresent ? name : 'now'}()${correction} + interval '${(isPresent ? leadMs : transactionLeadMs) / 1000} seconds'`
  const edit: Edit = [start, end, `cast(${sum} as ${postgresClockTypes[name] ?? 'timestamptz'}${precision})`]
  const clause = findClause(text, first)
  const item = /^(select|returning)$/.test(text.at(clause)) ? findItem(text, clause, first) : undefined
  if (item === undefined) return [edit]
  const shape = [...text.tokens.slice(item.first, first), '@', ...text.tokens.slice(last + 1, item.last + 1)].join(' ')
  return namedAfterRead.test(shape) ? [edit, insertAfter(text, item.last, ` as "${name}"`)] : [edit]
}

/** Returns the item around a token in the list that `SELECT` or `RETURNING` begins, or `undefined` if the token follows that list. */
function findItem(text: SqlText, keyword: number, token: number): Pick<ClockRead, 'first' | 'last'> | undefined {
  const listStart = keyword + (/^(distinct|all)$/.test(text.at(keyword + 1)) ? 2 : 1)
  const first = text.listItems(listStart, token).at(-1) as number
  return text.find(listStart, listEnd) > token ? { first, last: text.find(first, itemEnd) - 1 } : undefined
}

function shiftSqliteRead(text: SqlText, { first, last, name }: ClockRead, leadMs: number): Edit[] {
  const modifier = `'${leadMs / 1000} seconds'`
  const edits: Edit[] = []
  if (first === last) {
    const call = `${name === 'current_timestamp' ? 'datetime' : name.slice('current_'.length)}('now', ${modifier})`
    edits.push([text.starts[first] as number, text.ends[first] as number, call])
  } else {
    const time = last === first + 2 ? undefined : text.listItems(first + 2, last)[name === 'strftime' ? 1 : 0]
    if (time === undefined) edits.push(insertBefore(text, last, `${name === 'strftime' ? ', ' : ''}'now', ${modifier}`))
    else edits.push(insertAfter(text, time, `, ${modifier}`))
  }
  // SQLite names a column without an alias after the text of its expression.
  for (let level = text.parents[first] as number, i = first - 1; i >= 0; i--) {
    if (i === level) level = text.parents[i] as number
    const item = text.parents[i] === level && /^(select|returning)$/.test(text.at(i)) ? findItem(text, i, first) : undefined
    if (item === undefined) continue
    const { first: start, last: end } = item
    const isWord = (token: string): boolean => /^["'\p{L}_]/u.test(token)
    const endsWithOperand =
      /^([^\p{L}\w"')?]|and|or|is|not|like|glob|in|collate|escape)$/u.test(text.at(end - 1)) ||
      /^(end|isnull|notnull|null)$/.test(text.at(end))
    const hasAlias = end > start && isWord(text.at(end)) && !endsWithOperand
    if (!hasAlias) edits.push(insertAfter(text, end, ` as ${quoteName(text.sql.slice(text.starts[start], text.ends[end]))}`))
  }
  return edits
}

/** Makes an `INSERT` give the defaults that read the clock as values, which have the lead. It adds their columns to `covered`. */
function spellDefaults(text: SqlText, verb: number, context: ShiftContext, covered: ClockColumn[]): Edit[] {
  const { schema, table, columns: listed, next } = readTarget(text, verb)
  const columns = context.findDefaults(schema, table) ?? []
  const values = new Map<string, string>()
  const fold = (name: string): string => (context.dialect === 'sqlite' ? name.toLowerCase() : name)
  for (const { name, expression, isWritable } of columns) {
    if (expression === null || !isWritable) continue
    const [prefix, suffix] = ['values (', ')']
    const { sql } = shiftSql(new SqlText(prefix + expression + suffix, context.dialect), context)
    if (sql !== prefix + expression + suffix) values.set(fold(name), sql.slice(prefix.length, -suffix.length))
  }
  if (values.size === 0) return []

  let source = listed === undefined ? next : text.skip(next)
  if (text.at(source) === 'overriding') source += 3
  const edits: Edit[] = []
  const rowsEnd = text.find(source + 1, /^(on|returning|union|order)$/)
  const rows = text.at(source) === 'values' && text.at(rowsEnd) !== 'union' ? text.listItems(source + 1, rowsEnd) : []
  const width = rows[0] === undefined ? 0 : text.listItems(rows[0] + 1, text.skip(rows[0]) - 1).length
  const given = (listed ?? columns.slice(0, width).map(({ name }) => name)).map(fold)
  const missing = [...values.keys()].filter((name) => !given.includes(name))
  const [names, expressions] = [missing.map(quoteName).join(', '), missing.map((name) => values.get(name)).join(', ')]
  if (text.at(source) === 'default') {
    edits.push([text.starts[source] as number, text.ends[source + 1] as number, `(${names}) values (${expressions})`])
  } else if (rows.length > 0) {
    for (const row of rows) {
      for (const [i, item] of text.listItems(row + 1, text.skip(row) - 1).entries()) {
        const value = text.at(item) === 'default' ? values.get(given[i] ?? '') : undefined
        if (value !== undefined) edits.push([text.starts[item] as number, text.ends[item] as number, value])
      }
      if (missing.length > 0) edits.push(insertBefore(text, text.skip(row) - 1, `, ${expressions}`))
    }
  } else {
    // A value that differs in each row would change which rows are equal.
    const mayDeduplicate = /\b(distinct|intersect|except|union(?! all))\b/.test(text.tokens.join(' '))
    if (mayDeduplicate && /clock_timestamp|random|nextval/i.test(expressions)) return []
    if (listed === undefined || setOperator.test(text.at(text.skip(source)))) return []
    for (let select = text.at(source) === 'with' ? text.find(source, /^select$/) : source + (text.at(source) === '(' ? 1 : 0); ; ) {
      if (text.at(select) !== 'select') return []
      const listStart = text.at(select + 2) === 'on' ? text.skip(select + 3) : select + 1
      if (missing.length > 0) edits.push(insertAfter(text, text.find(listStart, listEnd) - 1, `, ${expressions}`))
      const operator = text.find(select, setOperator)
      if (!setOperator.test(text.at(operator))) break
      select = operator + (text.at(operator + 1) === 'all' ? 2 : 1)
    }
  }
  if (missing.length > 0 && text.at(source) !== 'default')
    edits.push(
      listed === undefined
        ? insertBefore(text, next, `(${given.map(quoteName).join(', ')}, ${names}) `)
        : insertBefore(text, text.skip(next) - 1, `, ${names}`),
    )
  for (const column of values.keys()) covered.push({ table, column })
  return edits
}

function insertBefore({ starts }: SqlText, token: number, text: string): Edit {
  return [starts[token] as number, starts[token] as number, text]
}

function insertAfter({ ends }: SqlText, token: number, text: string): Edit {
  return [ends[token] as number, ends[token] as number, text]
}

function quoteName(name: string): string {
  return `"${name.replaceAll('"', '""')}"`
}
