/** Loads `node:sqlite`, and declares the parts of it that the simulator uses. The types of Node 20 lack the module. */
import { Patches } from '../../runtime/patches.ts'
import { realProcess } from '../sandbox/process.ts'

export type Row = Record<string, unknown>

export interface Statement {
  readonly sourceSQL: string
  readonly expandedSQL: string
  run(...parameters: unknown[]): unknown
  get(...parameters: unknown[]): Row | undefined
  all(...parameters: unknown[]): Row[]
  iterate(...parameters: unknown[]): IterableIterator<Row>
  setReadBigInts(isEnabled: boolean): void
}

export interface Database {
  readonly isOpen: boolean
  readonly isTransaction: boolean
  open(): void
  close(): void
  exec(sql: string): void
  prepare(sql: string, ...options: unknown[]): Statement
  function(name: string, options: object, body: (...args: unknown[]) => unknown): void
  applyChangeset(...args: unknown[]): boolean
  deserialize?(bytes: Uint8Array): void
}

export interface Sqlite {
  DatabaseSync: { new (location: string, options?: object): Database; readonly prototype: Database }
  StatementSync: { readonly prototype: Statement }
}

/** Returns `node:sqlite`, if Node has it, without the warning that it is experimental. */
export function loadSqlite(): Sqlite | undefined {
  const patches = new Patches()
  patches.replace(realProcess, 'emitWarning', () => () => {})
  try {
    return realProcess.getBuiltinModule('node:sqlite') as Sqlite | undefined
  } finally {
    patches.restore()
  }
}

/** Returns the first column of a query's first row, whether rows are objects or arrays. */
export function readValue(statement: Statement, ...parameters: unknown[]): unknown {
  return Object.values(statement.get(...parameters) ?? {})[0]
}

const failures = {
  logic: { errcode: 1, errstr: 'SQL logic error' },
  busy: { errcode: 5, errstr: 'database is locked' },
  staleSnapshot: { errcode: 517, errstr: 'database is locked' },
  cannotOpen: { errcode: 14, errstr: 'unable to open database file' },
} as const

export function createSqliteError(kind: keyof typeof failures, message: string = failures[kind].errstr): Error {
  return Object.assign(new Error(message), { code: 'ERR_SQLITE_ERROR', ...failures[kind] })
}
