/** Determines what a statement does with the clock, by itself and through the functions, views, triggers and defaults that it uses. */

import { getOrMake } from '../../../core/get-or-make.ts'
import { type ClockColumn, type ClockRead, classifyRead, listClockReads, listNames, readTarget } from './clock-reads.ts'
import type { ColumnDefaults } from './clock-shift.ts'
import { type ClockDialect, SqlText } from './sql-text.ts'

/** The parts of a table or view that can read the clock. */
export interface ClockTable {
  readonly schema: string
  readonly name: string
  /** The SQL that runs whenever the relation is used, and the SQL that runs when it is written. */
  readonly readCode: string
  readonly writeCode: string
  readonly columns: ColumnDefaults
}

/** Finds the objects with a lowercase name, in all schemas. */
export interface ClockSchema {
  findTables(name: string): readonly ClockTable[]
  listFunctionSources(name: string): readonly string[]
}

export interface ClockUses {
  readonly text: SqlText
  /** Whether anything reads the clock, and whether anything compares with it. */
  reads: boolean
  compares: boolean
  /** The names in the conditions that compare with a movable reading. */
  readonly comparedNames: string[]
  /** Something that compares with a reading which gets no lead, as a noun phrase. */
  obstacle: string | undefined
  /** Whether the code returns a reading that gets no lead. */
  returnsReading: boolean
  /** The columns that store a reading which gets no lead. */
  readonly stamped: ClockColumn[]
  /** The columns whose defaults read the clock, in the tables to which the text adds rows. */
  readonly defaulted: ClockColumn[]
}

export class ClockAnalysis {
  readonly #dialect: ClockDialect
  readonly #schema: ClockSchema | undefined
  readonly #known: Map<string, ClockUses> = new Map()

  constructor(dialect: ClockDialect, schema: ClockSchema | undefined) {
    this.#dialect = dialect
    this.#schema = schema
  }

  /** @param fixedBy the noun phrase for the text, if an adapter cannot rewrite it */
  inspect(sql: string, fixedBy?: string): ClockUses {
    const key = `${fixedBy}\0${sql}`
    const known = this.#known.get(key)
    if (known !== undefined) return known
    const text = new SqlText(sql, this.#dialect)
    const uses: ClockUses = {
      text,
      reads: false,
      compares: false,
      comparedNames: [],
      obstacle: undefined,
      returnsReading: false,
      stamped: [],
      defaulted: [],
    }
    // Recursive code finds this entry.
    this.#known.set(key, uses)
    const isClockFunction = (name: string): boolean => this.#inspectFunctions(name).some(({ returnsReading }) => returnsReading)
    for (const read of listClockReads(text, this.#dialect, isClockFunction)) {
      const isDefinition =
        /^(create|alter|comment)$/.test(text.at(text.findStatement(read.first))) && !/^(view|trigger)s? /.test(fixedBy ?? '')
      if (isDefinition) continue
      // The clock of a MySQL session also applies to stored code.
      const owner = (this.#dialect === 'mysql' ? undefined : fixedBy) ?? (text.at(0) === 'prepare' ? 'PREPARE' : undefined)
      this.#addRead(uses, read, owner ?? (read.isMovable ? undefined : text.sql.slice(text.starts[read.first], text.ends[read.last])))
    }
    this.#addCode(uses, fixedBy)
    return uses
  }

  /** Returns the columns of a table whose defaults read the clock. */
  listDefaulted({ name: table, columns }: ClockTable): ClockColumn[] {
    return columns.flatMap(({ name: column, expression }) =>
      expression !== null && this.inspect(`select ${expression}`).reads ? { table, column } : [],
    )
  }

  /** Returns the columns of a table that the database fills from its clock. */
  listStamped(table: ClockTable): ClockColumn[] {
    return [...this.listDefaulted(table), ...this.#inspectTriggers(table).stamped]
  }

  #addRead(
    uses: ClockUses,
    read: Pick<ClockRead, 'first' | 'last' | 'name'>,
    fixedBy: string | undefined,
    variables = new Set<string>(),
  ): void {
    const use = classifyRead(uses.text, read)
    uses.reads = true
    uses.compares ||= use.kind === 'compared'
    if (use.kind === 'compared' && fixedBy === undefined) uses.comparedNames.push(...use.names)
    if (fixedBy === undefined) return
    if (use.kind === 'compared') uses.obstacle ??= fixedBy
    else if (use.kind === 'stored') uses.stamped.push(use)
    else if (use.kind === 'returned') uses.returnsReading = true
    else if (!variables.has(use.variable)) {
      variables.add(use.variable)
      for (let i = read.last + 1; i < uses.text.tokens.length; i++)
        if (uses.text.nameAt(i) === use.variable) this.#addRead(uses, { first: i, last: i, name: '' }, fixedBy, variables)
    }
  }

  /** Adds the uses of the code that a text runs. */
  #addCode(uses: ClockUses, fixedBy: string | undefined): void {
    const { text } = uses
    const add = (code: ClockUses, table?: string): void => {
      uses.reads ||= code.reads
      uses.compares ||= code.compares
      uses.obstacle ??= code.obstacle
      for (const one of [...code.stamped, ...code.defaulted]) uses.stamped.push({ table: one.table ?? table, column: one.column })
    }
    const findTables = (name: string): readonly ClockTable[] => this.#schema?.findTables(name.toLowerCase()) ?? []
    for (const table of [...new Set(listNames(text))].flatMap(findTables)) add(this.inspect(table.readCode, `view or policy ${table.name}`))
    // Sequelize's `findOrCreate` defines, calls and drops a function in one request.
    const block = text.at(0) === 'do' ? 'a DO block' : text.tokens.includes('pg_temp') ? 'a temporary function' : undefined
    const runsLiterals = block !== undefined || (fixedBy !== undefined && text.tokens.includes('execute'))
    const reset = text.tokens.flatMap((token, i) => (token === 'default' && text.at(i - 1) === '=' ? text.nameAt(i - 2) : []))
    for (const [i, token] of text.tokens.entries()) {
      if (text.at(i + 1) === '(') for (const code of this.#inspectFunctions(text.nameAt(i))) add(code)
      if (token === 'moddatetime') uses.stamped.push({ table: undefined, column: text.nameAt(i + 2) })
      const literal = runsLiterals ? /^(?:e?'(.*)'|(\$\w*\$)(.*)\2)$/is.exec(token) : null
      if (literal !== null) add(this.inspect(literal[3] ?? literal[1]?.replaceAll("''", "'") ?? '', fixedBy ?? block))
      if (!/^(insert|replace|update|delete|merge|copy)$/.test(token) || /^(for|key|do)$/.test(text.at(i - 1))) continue
      for (const table of findTables(readTarget(text, i).table)) {
        add(this.#inspectTriggers(table), table.name)
        const defaulted = token === 'delete' ? [] : this.listDefaulted(table)
        if (token !== 'update') uses.defaulted.push(...defaulted)
        uses.stamped.push(...defaulted.filter(({ column = '' }) => reset.includes(column)))
      }
    }
    uses.reads ||= uses.defaulted.length + uses.stamped.length > 0
  }

  #inspectTriggers({ name, writeCode }: ClockTable): ClockUses {
    return this.inspect(writeCode, `triggers or checks of table ${name}`)
  }

  #inspectFunctions(name: string): ClockUses[] {
    return (this.#schema?.listFunctionSources(name.toLowerCase()) ?? []).map((source) => this.inspect(source, `function ${name}`))
  }
}

const analyses = new WeakMap<ClockSchema, ClockAnalysis>()

export function findClockAnalysis(dialect: ClockDialect, schema: ClockSchema | undefined): ClockAnalysis {
  return schema === undefined ? new ClockAnalysis(dialect, schema) : getOrMake(analyses, schema, () => new ClockAnalysis(dialect, schema))
}
