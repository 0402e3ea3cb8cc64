/** Determines what a statement does with the clock, by itself and through the functions, views, triggers and defaults that it uses. */

import { getOrMake } from '../../../core/get-or-make.ts'
import { type ClockColumn, type ClockRead, classifyRead, listClockReads, postgresClockTypes, readTarget, timeWord } from './clock-reads.ts'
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
  /** Whether the database has the functions of `installVirtualClock`. */
  readonly hasVirtualClock?: boolean
  findTables(name: string): readonly ClockTable[]
  listFunctionSources(name: string): readonly string[]
}

export interface ClockUses {
  readonly text: SqlText
  /** Whether anything reads the clock, and whether anything compares with it. */
  reads: boolean
  compares: boolean
  /** Something that compares with a reading which gets no lead, as a noun phrase. */
  obstacle: string | undefined
  /** Whether the code returns a reading that gets no lead. */
  returnsReading: boolean
  /** Whether the code stores such a reading. */
  storesReading: boolean
  /** The columns whose defaults read the clock, in the tables to which the text adds rows. */
  readonly defaulted: ClockColumn[]
}

export class ClockAnalysis {
  readonly #dialect: ClockDialect
  readonly #schema: ClockSchema | undefined
  readonly #known: Map<string, ClockUses> = new Map()
  readonly #areFunctionsVirtual: boolean

  /** @param areFunctionsVirtual whether the clock's functions have a lead in stored code too. Keywords and strings never have. */
  constructor(dialect: ClockDialect, schema: ClockSchema | undefined, areFunctionsVirtual = false) {
    this.#areFunctionsVirtual = areFunctionsVirtual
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
      obstacle: undefined,
      returnsReading: false,
      storesReading: false,
      defaulted: [],
    }
    // Recursive code finds this entry.
    this.#known.set(key, uses)
    const isClockFunction = (name: string): boolean => this.#inspectFunctions(name).some(({ returnsReading }) => returnsReading)
    for (const read of listClockReads(text, this.#dialect, isClockFunction)) {
      const isDefinition =
        /^(create|alter|comment)$/.test(text.at(text.findStatement(read.first))) && !/^(view|trigger)s? /.test(fixedBy ?? '')
      const isVirtual =
        this.#areFunctionsVirtual && !(read.name in postgresClockTypes || timeWord.test(read.name) || isClockFunction(read.name))
      if (isDefinition || (isVirtual && (fixedBy !== undefined || !read.isMovable))) continue
      // The clock of a MySQL session also applies to stored code.
      const owner = (this.#dialect === 'mysql' ? undefined : fixedBy) ?? (text.at(0) === 'prepare' ? 'PREPARE' : undefined)
      this.#addRead(uses, read, owner ?? (read.isMovable ? undefined : text.sql.slice(text.starts[read.first], text.ends[read.last])))
    }
    this.#addCode(uses, fixedBy)
    return uses
  }

  /** Returns the columns of a table whose defaults read the clock. */
  #listDefaulted({ name: table, columns }: ClockTable): ClockColumn[] {
    return columns.flatMap(({ name: column, expression }) =>
      expression !== null && this.inspect(`select ${expression}`, 'a default').reads ? { table, column } : [],
    )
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
    if (fixedBy === undefined) return
    if (use.kind === 'compared') uses.obstacle ??= fixedBy
    uses.storesReading ||= use.kind === 'stored'
    uses.returnsReading ||= use.kind === 'returned'
    if (use.kind === 'assigned' && !variables.has(use.variable)) {
      variables.add(use.variable)
      for (let i = read.last + 1; i < uses.text.tokens.length; i++)
        if (uses.text.nameAt(i) === use.variable) this.#addRead(uses, { first: i, last: i, name: '' }, fixedBy, variables)
    }
  }

  /** Adds the uses of the code that a text runs. */
  #addCode(uses: ClockUses, fixedBy: string | undefined): void {
    const { text } = uses
    const add = (code: ClockUses): void => {
      uses.reads ||= code.reads
      uses.compares ||= code.compares
      uses.obstacle ??= code.obstacle
      uses.storesReading ||= code.storesReading || code.defaulted.length > 0
    }
    const findTables = (name: string): readonly ClockTable[] => this.#schema?.findTables(name.toLowerCase()) ?? []
    const names = new Set(text.tokens.map((_, i) => text.nameAt(i)))
    for (const table of [...names].flatMap(findTables)) add(this.inspect(table.readCode, `view or policy ${table.name}`))
    // Sequelize's `findOrCreate` defines, calls and drops a function in one request.
    const block = text.at(0) === 'do' ? 'a DO block' : text.tokens.includes('pg_temp') ? 'a temporary function' : undefined
    const runsLiterals = block !== undefined || (fixedBy !== undefined && text.tokens.includes('execute'))
    const reset = text.tokens.flatMap((token, i) => (token === 'default' && text.at(i - 1) === '=' ? text.nameAt(i - 2) : []))
    for (const [i, token] of text.tokens.entries()) {
      if (text.at(i + 1) === '(') for (const code of this.#inspectFunctions(text.nameAt(i))) add(code)
      uses.storesReading ||= token === 'moddatetime'
      const literal = runsLiterals ? /^(?:e?'(.*)'|(\$\w*\$)(.*)\2)$/is.exec(token) : null
      if (literal !== null) add(this.inspect(literal[3] ?? literal[1]?.replaceAll("''", "'") ?? '', fixedBy ?? block))
      if (!/^(insert|replace|update|delete|merge|copy)$/.test(token) || /^(for|key|do)$/.test(text.at(i - 1))) continue
      for (const table of findTables(readTarget(text, i).table)) {
        add(this.inspect(table.writeCode, `triggers or checks of table ${table.name}`))
        const defaulted = token === 'delete' ? [] : this.#listDefaulted(table)
        if (token !== 'update') uses.defaulted.push(...defaulted)
        uses.storesReading ||= defaulted.some(({ column }) => reset.includes(column))
      }
    }
    uses.reads ||= uses.defaulted.length > 0 || uses.storesReading
  }

  #inspectFunctions(name: string): ClockUses[] {
    return (this.#schema?.listFunctionSources(name.toLowerCase()) ?? []).map((source) => this.inspect(source, `function ${name}`))
  }
}

const analyses = { real: new WeakMap<ClockSchema, ClockAnalysis>(), virtual: new WeakMap<ClockSchema, ClockAnalysis>() }

/** @param getsLead whether the statements are sent with a lead, which a virtual clock in the database then passes on to stored code */
export function findClockAnalysis(dialect: ClockDialect, schema: ClockSchema | undefined, getsLead = false): ClockAnalysis {
  if (schema === undefined) return new ClockAnalysis(dialect, schema)
  const isVirtual = getsLead && schema.hasVirtualClock === true
  return getOrMake(analyses[isVirtual ? 'virtual' : 'real'], schema, () => new ClockAnalysis(dialect, schema, isVirtual))
}
