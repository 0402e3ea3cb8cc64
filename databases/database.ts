/** The interface between the workloads and a server. */
import type { IsolationLevel } from '../properties/index.ts'
import type { OperationResult } from '../servers/operation-result.ts'
import type { SqlTables } from '../servers/sql/scratch-schema.ts'

export interface DatabaseConnection {
  /** Runs a statement. It never rejects, and returns an error as a result instead. */
  run(statement: string): Promise<OperationResult>
  close(): Promise<void>
}

/** Statements on keys from `createKeys`. Each key has a register and a list. */
export interface DatabaseStatements {
  begin(level: string): string
  end(action: 'commit' | 'rollback', level: string): string
  append(key: string, element: number): string
  /** Reads the lists atomically. Each is a text in which every element follows a comma. The keys must be sorted. */
  readLists(keys: readonly string[]): string
  write(key: string, value: number): string
  read(key: string): string
}

/** Returns a statement that appends an element to a key's list, and inserts the row if it is missing. */
export type UpsertStatement = (key: string, element: number) => string

/** A scratch area on a server. */
export interface ScratchDatabase {
  /** The product and version. */
  readonly name: string
  readonly warnings: readonly string[]
  readonly statements: DatabaseStatements
  /** The tables of a SQL database, and its isolation levels with the guarantees that its manual gives them. Absent for other databases. */
  readonly sql?: {
    readonly tables: SqlTables
    readonly upsert: UpsertStatement
    readonly promises: Readonly<Record<string, IsolationLevel>>
  }
  /** Returns sorted keys that were never used before. */
  createKeys(count: number): Promise<string[]>
  connect(): Promise<DatabaseConnection>
  connectReplica?: (() => Promise<DatabaseConnection>) | undefined
  /** Kills the server and starts it again. Only a private server has this. */
  crash?: (() => Promise<void>) | undefined
}

export interface DatabaseSetup {
  /** The URL of the server to test, or `undefined` to start a private one. */
  readonly url: string | undefined
  readonly replica: string | undefined
  /** A unique name for the objects that the check creates. */
  readonly name: string
  /** Registers work for the end of the check, which runs in reverse order, and also if opening fails. */
  readonly defer: (cleanUp: () => Promise<void>) => void
}

/** Returns a function that creates new key names, whose numeric and alphabetical orders agree. */
export function createKeyNamer(prefix = ''): (count: number) => string[] {
  let next = 0
  return (count) => Array.from({ length: count }, () => `${prefix}k${String(next++).padStart(6, '0')}`)
}
