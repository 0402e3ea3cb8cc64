/**
 * The contents and locks of one database file in one run. The contents are in memdb, SQLite's in-memory file system.
 *
 * memdb has no write-ahead log, and blocks all readers during a write transaction. Connections therefore bypass its locks, and this module
 * applies those of a real file. A writer keeps its changes in its page cache until it commits, so others read only committed data. All
 * connections belong to one thread, so waiting could never free a lock, and a conflict fails at once.
 */
import { randomUUID } from 'node:crypto'
import { runAsNode } from '../sandbox/context.ts'
import { createSqliteError, type Database, readValue, type Sqlite } from './native.ts'

export const lockLevels = { none: 0, read: 1, write: 2, exclusive: 3 } as const

export interface LockHolder {
  /** Loads the whole database into the holder's page cache, which then serves as its snapshot. */
  cacheAllPages(): void
}

interface Lock {
  level: number
  /** The `data_version` of the holder's snapshot, if it has needed one. */
  version?: unknown
}

export class DatabaseFile {
  /** The names of memdb are shared by all threads of the process. */
  readonly uri: string = `file:/${runAsNode(undefined, randomUUID)}?vfs=memdb&nolock=1`
  journalMode = 'delete'
  /** memdb discards a file with its last connection, so this one stays open until the run ends. */
  readonly #keeper: Database
  readonly #locks: Map<LockHolder, Lock> = new Map()

  constructor(NativeDatabase: Sqlite['DatabaseSync']) {
    this.#keeper = new NativeDatabase(this.uri)
  }

  levelOf(holder: LockHolder): number {
    return this.#locks.get(holder)?.level ?? lockLevels.none
  }

  /** Raises a holder's lock to at least `level`, or throws SQLite's error. */
  lock(holder: LockHolder, level: number): void {
    const lock = this.#locks.get(holder) ?? { level: lockLevels.none }
    const wanted = this.journalMode === 'wal' ? Math.min(level, lockLevels.write) : level
    if (wanted <= lock.level) return
    // The levels are numbered so that two locks conflict if their sum exceeds the highest.
    for (const [other, held] of this.#locks)
      if (other !== holder && held.level + wanted > lockLevels.exclusive) throw createSqliteError('busy')
    if (lock.version !== undefined && lock.version !== this.readVersion()) throw createSqliteError('staleSnapshot')
    this.#locks.set(holder, { level: wanted })
  }

  /** Lowers a holder's lock to at most `level`. */
  unlock(holder: LockHolder, level: number): void {
    if (level === lockLevels.none) this.#locks.delete(holder)
    else if (this.levelOf(holder) > level) this.#locks.set(holder, { level })
  }

  /** In WAL mode, gives each reader a snapshot. Otherwise a reader makes the commit fail, and the writer then keeps new readers out. */
  prepareCommit(writer: LockHolder): void {
    for (const [reader, lock] of this.#locks) {
      if (reader === writer || lock.version !== undefined) continue
      if (this.journalMode !== 'wal') {
        this.#locks.set(writer, { level: lockLevels.exclusive })
        throw createSqliteError('busy')
      }
      reader.cacheAllPages()
      lock.version = this.readVersion()
    }
  }

  discard(): void {
    this.#keeper.close()
  }

  /** Returns a value that changes whenever a commit has changed the contents. */
  readVersion(): unknown {
    return readValue(this.#keeper.prepare('pragma data_version'))
  }
}
