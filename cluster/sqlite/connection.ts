/**
 * A program's connection to SQLite. Each statement that writes to a file or commits is an effect, so a crash can precede it. The crash
 * closes the connection, which rolls back its transaction, and makes the remaining statements of the interrupted handler throw.
 */
import { clip } from '../../core/text/characters.ts'
import type { Incarnation } from '../engine/simulator.ts'
import { observeStore } from '../property-probe.ts'
import { releaseWithNode } from '../sandbox/node-resources.ts'
import { inspectStatement, type StatementFacts } from './bytecode.ts'
import { type DatabaseFile, type LockHolder, lockLevels } from './database-file.ts'
import { createSqliteError, type Database, type Row, readValue, type Statement } from './native.ts'
import { replaceSqlFunctions } from './sql-functions.ts'

export interface ConnectionSettings {
  readonly node: Incarnation
  /** The real connection, with the methods that it had before the check. */
  readonly native: Database
  readonly calculator: Database
  /** The file, or `undefined` for an in-memory database. */
  readonly file: DatabaseFile | undefined
  readonly onCommit: () => void
  readonly refuse: (what: string, remedy: string) => never
}

/** Matches the white space, comments and empty statements before a statement. */
const leadingTrivia = /^(?:[\s;]|--.*|\/\*[\s\S]*?(?:\*\/|$))*/
const journalPragma = /^pragma\s+(?:main\.)?journal_mode\b(?:\s*[=(]\s*['"]?(\w+))?/i
const journalModes = ['delete', 'truncate', 'persist', 'memory', 'wal', 'off']
/** These settings keep uncommitted pages private, temporary data in memory, and the replaced functions usable in a schema. */
const requiredPragmas = 'pragma cache_spill = off; pragma locking_mode = normal; pragma temp_store = memory; pragma trusted_schema = on'
const maxLoggedColumns = 120
export const copyRemedy = 'turn off backups in this test, or copy the rows through a second connection'

export class Connection implements LockHolder {
  readonly #settings: ConnectionSettings
  readonly #native: Database
  /** The statements with an unfinished iterator, which holds a read lock. */
  readonly #iterating: Set<Statement> = new Set()
  /** The name of the savepoint that began the transaction, if one did. Its release is a commit. */
  #outerSavepoint: string | undefined
  /** The number of running statements. A node can crash inside a user-defined function, when closing the connection is unsafe. */
  #depth = 0
  /** Whether a statement of the open transaction has written. */
  #hasWritten = false
  /** The impure calls of the statement that began last. */
  #impureCalls: StatementFacts['impureCalls'] | undefined

  constructor(settings: ConnectionSettings) {
    const { node, native, file } = settings
    this.#settings = settings
    this.#native = native
    if (native.isOpen) this.configure()
    releaseWithNode(node, () => {
      if ((file?.levelOf(this) ?? 0) >= lockLevels.write) node.simulator.log?.addOutput('disk', 'SQLite rolls back the open transaction')
      this.releaseUnused()
    })
  }

  /** Sets up a connection that has just been opened. */
  configure(): void {
    this.#native.exec(requiredPragmas)
    const { calculator, node, file } = this.#settings
    replaceSqlFunctions(this.#native, calculator, node, (name) => this.#impureCalls?.get(name))
    if (file !== undefined)
      this.#native.function('counterpoint_journal_mode', {}, (mode) => this.#changeJournalMode(file, String(mode).toLowerCase()))
  }

  /** Closes the connection if its node has stopped, and releases the locks that it no longer needs. */
  releaseUnused(): void {
    if (this.#depth > 0) return
    if (!this.#settings.node.isAlive && this.#native.isOpen) this.#native.close()
    if (!this.#native.isOpen) this.#iterating.clear()
    else if (this.#native.isTransaction) return
    this.#settings.file?.unlock(this, this.#iterating.size > 0 ? lockLevels.read : lockLevels.none)
  }

  cacheAllPages(): void {
    this.#native.exec('pragma cache_size = 1000000; pragma quick_check')
  }

  exec(script: string): void {
    for (let rest = skipTrivia(script); rest !== ''; ) {
      // SQLite compiles only the first statement, which shows where the next one begins.
      const { sourceSQL } = this.#native.prepare(rest)
      const statement = this.prepare(sourceSQL)
      statement.setReadBigInts(true)
      statement.all()
      rest = skipTrivia(rest.slice(sourceSQL.length))
    }
  }

  prepare(source: string, ...options: unknown[]): Statement {
    const { file, refuse } = this.#settings
    const journalMatch = journalPragma.exec(skipTrivia(source))
    if (file !== undefined && journalMatch !== null)
      return this.#native.prepare(`select counterpoint_journal_mode('${journalMatch[1] ?? ''}') as journal_mode`, ...options)
    const statement = this.#native.prepare(source, ...options)
    if (skipTrivia(source) === '') return statement
    const sql = skipTrivia(statement.sourceSQL)
    const { run, get, all, iterate } = statement
    const { lockLevel, impureCalls } = inspectStatement(this.#native, sql)
    const level = file === undefined ? lockLevels.none : lockLevel
    const execute = <T>(method: (...parameters: unknown[]) => T, parameters: unknown[]): T => {
      if (/^attach\b(?!\s+(database\s+)?'(:memory:)?'\s+as\b)/i.test(sql)) refuse('ATTACH', 'open that file with a second connection')
      if (/^vacuum\b.*\binto\b/is.test(sql)) refuse('VACUUM INTO', copyRemedy)
      this.#iterating.delete(statement)
      this.#impureCalls = impureCalls
      return this.execute(sql, level, () => method.apply(statement, parameters), statement)
    }
    const startIterator = (...parameters: unknown[]): IterableIterator<Row> => {
      const rows = iterate.apply(statement, parameters)
      return level === lockLevels.none ? rows : this.#holdReadLock(statement, rows)
    }
    return Object.assign(statement, {
      run: (...parameters: unknown[]) => execute(run, parameters),
      get: (...parameters: unknown[]) => execute(get, parameters),
      all: (...parameters: unknown[]) => execute(all, parameters),
      // SQLite also makes all the changes of a statement before it returns the first row.
      iterate: (...parameters: unknown[]) =>
        level > lockLevels.read ? execute(all, parameters).values() : execute(startIterator, parameters),
    })
  }

  /** Calls `body`, which runs one statement, with a lock of the given level. */
  execute<T>(sql: string, level: number, body: () => T, statement?: Statement): T {
    const { node, file, onCommit } = this.#settings
    const [verb, ...words] = sql.toLowerCase().match(/\w+/g) ?? []
    const { isTransaction } = this.#native
    if (!isTransaction) this.#outerSavepoint = verb === 'savepoint' ? words.at(-1) : undefined
    const isWriting = (file?.levelOf(this) ?? 0) >= lockLevels.write
    const writes = level >= lockLevels.write
    const endsTransaction = verb === 'commit' || verb === 'end' || (verb === 'release' && words.at(-1) === this.#outerSavepoint)
    const commits = isTransaction ? endsTransaction && isWriting : writes && verb !== 'begin'
    const isOfNodeFile = file !== undefined && node !== node.simulator.observer
    if (isOfNodeFile && (writes || commits)) node.beginEffect()
    if (!node.isAlive) throw new Error('database is not open')
    const isLogged = isOfNodeFile && node.simulator.log !== null && (writes || /^(begin|commit|end|rollback|savepoint|release)/i.test(sql))
    observeStore(file ?? this, () => file?.readVersion() ?? readValue(this.#native.prepare('select total_changes()')))
    this.#depth++
    try {
      file?.lock(this, isWriting ? lockLevels.write : level)
      if (commits) file?.prepareCommit(this)
      const result = body()
      this.#hasWritten = isTransaction && (this.#hasWritten || writes)
      if (verb === 'pragma') this.#native.exec(requiredPragmas)
      if (commits && isOfNodeFile) onCommit()
      if (isLogged) node.simulator.log?.addOutput('disk', formatSql(statement?.expandedSQL ?? sql))
      return result
    } catch (error) {
      if (isLogged) node.simulator.log?.addOutput('disk', `${formatSql(sql)} fails: ${Object(error).message}`)
      throw error
    } finally {
      this.#depth--
      this.releaseUnused()
    }
  }

  /** Whether a real power failure could undo a commit of this connection. */
  get skipsSync(): boolean {
    const [normal, full] = [1, 2]
    return Number(readValue(this.#native.prepare('pragma synchronous'))) < (this.#settings.file?.journalMode === 'wal' ? full : normal)
  }

  *#holdReadLock(statement: Statement, rows: IterableIterator<Row>): Generator<Row> {
    this.#settings.file?.lock(this, lockLevels.read)
    this.#iterating.add(statement)
    try {
      yield* rows
    } finally {
      this.#iterating.delete(statement)
      this.releaseUnused()
    }
  }

  /** Executes `PRAGMA journal_mode`, and returns the resulting mode. SQLite ignores an unknown mode, and a change after a write. */
  #changeJournalMode(file: DatabaseFile, mode: string): string {
    const { isTransaction } = this.#native
    if (!journalModes.includes(mode) || (isTransaction && this.#hasWritten)) return file.journalMode
    if ((mode === 'wal') !== (file.journalMode === 'wal') && (isTransaction || this.#iterating.size > 0))
      throw createSqliteError('logic', `cannot change ${mode === 'wal' ? 'into' : 'out of'} wal mode from within a transaction`)
    file.journalMode = mode
    return mode
  }
}

function skipTrivia(sql: string): string {
  return sql.replace(leadingTrivia, '')
}

function formatSql(sql: string): string {
  return clip(
    skipTrivia(sql)
      .replace(/\s+/g, ' ')
      .replace(/[ ;]+$/, ''),
    maxLoggedColumns,
  )
}
