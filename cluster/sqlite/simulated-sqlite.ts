/**
 * Gives programs a `node:sqlite` whose databases belong to their node and run. A database is tied to an inode of the node's files, so it
 * follows renames and removals. Its pages are kept apart, in a `DatabaseFile`.
 */

import fs from 'node:fs'
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { createGap, type Gap } from '../../core/gaps.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import type { AnyFunction, Patches } from '../../runtime/patches.ts'
import type { Incarnation } from '../engine/simulator.ts'
import { formatPath } from '../files/mount.ts'
import type { SimulatedFiles } from '../files/simulated-files.ts'
import type { StoredFile } from '../files/stored-file.ts'
import { simulateMethods } from '../sandbox/context.ts'
import { simulateConstructor } from '../sandbox/node-resources.ts'
import { Connection, copyRemedy } from './connection.ts'
import { DatabaseFile, lockLevels } from './database-file.ts'
import { createSqliteError, type Database, loadSqlite, type Sqlite } from './native.ts'

/** The replacements for the methods of one connection. */
type Overrides = Partial<Record<(typeof overridden)[number], AnyFunction>>

const overridden = [
  'open',
  'close',
  Symbol.dispose,
  'exec',
  'prepare',
  'createTagStore',
  'location',
  'applyChangeset',
  'deserialize',
] as const
/** The two bytes at this offset of a database's header are 2 in WAL mode, and otherwise 1. */
const formatOffset = 18
const durabilityGap = createGap('unsynced-commits', {
  cause: 'loseUnsyncedWrites never undoes a SQLite commit, but with this PRAGMA synchronous a real power failure can.',
})

export function simulateSqlite(patches: Patches, files: SimulatedFiles, gaps: Set<Gap>): void {
  const sqlite = loadSqlite()
  if (sqlite !== undefined) new SimulatedSqlite(sqlite, files, gaps).install(patches)
}

class SimulatedSqlite {
  readonly #sqlite: Sqlite
  readonly #NativeDatabase: Sqlite['DatabaseSync']
  readonly #nativeMethods: Map<PropertyKey, AnyFunction> = new Map()
  readonly #calculator: Database
  readonly #files: SimulatedFiles
  readonly #gaps: Set<Gap>
  readonly #databases: WeakMap<StoredFile, DatabaseFile> = new WeakMap()
  readonly #overrides: WeakMap<Database, Overrides> = new WeakMap()

  constructor(sqlite: Sqlite, files: SimulatedFiles, gaps: Set<Gap>) {
    this.#sqlite = sqlite
    this.#NativeDatabase = sqlite.DatabaseSync
    this.#calculator = new sqlite.DatabaseSync(':memory:')
    this.#files = files
    this.#gaps = gaps
  }

  install(patches: Patches): void {
    const overrides = this.#overrides
    const prototype: Overrides = this.#NativeDatabase.prototype as object
    patches.onRestore(() => this.#calculator.close())
    // The prototype is patched, and not the instance, so that a subclass can still override these methods.
    for (const name of overridden) {
      const original = prototype[name]
      if (original === undefined) continue
      this.#nativeMethods.set(name, original)
      patches.replace(prototype, name, () => {
        return function dispatch(this: Database, ...args: never[]): unknown {
          return (overrides.get(this)?.[name] ?? original).apply(this, args)
        }
      })
    }
    simulateConstructor(patches, this.#sqlite, 'DatabaseSync', (node, [location, options = {}], construct) =>
      this.#connect(node, location, options as object, (uri) => construct([uri, options]) as Database),
    )
    simulateMethods(patches, this.#sqlite, { backup: (node) => this.#refuse(node, 'backup', copyRemedy) })
  }

  #connect(node: Incarnation, location: unknown, options: { readOnly?: boolean }, construct: (uri: unknown) => Database): Database {
    // Node rejects a location of any other type.
    if (typeof location !== 'string' && !ArrayBuffer.isView(location) && !Object(location).href) return construct(location)
    const { path, query } = parseLocation(ArrayBuffer.isView(location) ? Buffer.from(location as Uint8Array).toString() : String(location))
    const mode = options.readOnly ? 'ro' : (query.get('mode') ?? 'rwc')
    const isInMemory = path === '' || path === ':memory:' || query.get('mode') === 'memory'
    if (!('isTransaction' in this.#calculator))
      return isInMemory ? construct(location) : this.#refuse(node, `files on Node ${process.versions.node}`, 'use Node 22.16, 24 or later')
    const stored = isInMemory ? undefined : this.#openFile(node, path, mode)
    const file = stored && getOrMake(this.#databases, stored, () => this.#createDatabase(node, path, stored))
    const memoryUri = query.get('cache') === 'shared' ? `file:${node.id}-${encodeURIComponent(path)}?mode=memory&cache=shared` : ':memory:'
    const database = construct(file === undefined ? memoryUri : `${file.uri}&mode=${mode}`)
    const native = new Proxy(database, {
      get: (_, name) => {
        const member = this.#nativeMethods.get(name) ?? Reflect.get(database, name)
        return typeof member === 'function' ? member.bind(database) : member
      },
    })
    const refuse = (what: string, remedy: string): never => this.#refuse(node, what, remedy)
    const onCommit = (): void => {
      this.#files.mount(node).noteCommit(stored as StoredFile, path)
      if (this.#files.losesUnsyncedWrites && connection.skipsSync) this.#gaps.add(durabilityGap)
    }
    const connection = new Connection({ node, native, file, calculator: this.#calculator, onCommit, refuse })
    const close = (): void => {
      native.close()
      connection.releaseUnused()
    }
    this.#overrides.set(database, {
      open: () => {
        if (stored && this.#openFile(node, path, mode) !== stored) refuse('open() on a replaced file', 'create a new DatabaseSync')
        native.open()
        connection.configure()
        connection.releaseUnused()
      },
      close,
      [Symbol.dispose]: () => native.isOpen && close(),
      exec: connection.exec.bind(connection),
      prepare: connection.prepare.bind(connection),
      createTagStore: (capacity = 1000) => createTagStore(database, connection, capacity),
      applyChangeset: (...args: unknown[]) =>
        connection.execute('apply a changeset', lockLevels.write, () => native.applyChangeset(...args)),
      ...(file && {
        location: (schema = 'main') => (schema === 'main' ? resolve(path) : null),
        deserialize: () => refuse('deserialize on a file', 'call it on a connection to ":memory:"'),
      }),
    })
    return database
  }

  #openFile(node: Incarnation, path: string, mode: string): StoredFile {
    if (node === node.simulator.observer && this.#files.findWriter(node.simulator, resolve(path)) !== undefined) {
      const remedy = 'export its connection, or a function that queries it, from the program'
      this.#files.refuse(node, `opened the database ${formatPath(resolve(path))}, but each node has its own files; ${remedy}`)
    }
    const stored = this.#files.mount(node).openDatabase(path, mode === 'rwc')
    if (stored === undefined || !node.isAlive) throw createSqliteError('cannotOpen')
    return stored
  }

  #createDatabase(node: Incarnation, path: string, stored: StoredFile): DatabaseFile {
    const name = formatPath(resolve(path))
    const file = new DatabaseFile(this.#NativeDatabase)
    node.simulator.observer.onStop(() => file.discard())
    const bytes = Buffer.from(fs.readFileSync(path))
    if (bytes.length > 0) {
      if (fs.statSync(`${path}-wal`, { throwIfNoEntry: false })?.size)
        this.#refuse(
          node,
          `existing log ${name}-wal`,
          'run PRAGMA wal_checkpoint(TRUNCATE) on that database, or use another path in this test',
        )
      this.#importContents(node, stored, bytes, file)
    }
    stored.refuseAccess = () =>
      this.#files.refuse(node, `accessed the bytes of the SQLite database ${name}, which are not simulated; ${copyRemedy}`)
    return file
  }

  /** Copies an existing database. SQLite neither locks an immutable file nor creates others beside it. */
  #importContents(node: Incarnation, { real, edits }: StoredFile, bytes: Buffer, file: DatabaseFile): void {
    const isReal = real !== undefined && edits.length === 0
    const source = new this.#NativeDatabase(isReal ? `${pathToFileURL(real.path)}?immutable=1&mode=ro` : ':memory:')
    try {
      if (bytes[formatOffset] === 2) {
        file.journalMode = 'wal'
        bytes.fill(1, formatOffset, formatOffset + 2)
      }
      if (!isReal) {
        if (source.deserialize === undefined) this.#refuse(node, 'copied files on this version of Node', 'use Node 24.16 or later')
        source.deserialize(bytes)
      }
      source.exec(`vacuum into '${file.uri}'`)
    } finally {
      source.close()
    }
  }

  #refuse(node: Incarnation, what: string, remedy: string): never {
    return this.#files.refuse(node, `used SQLite's ${what}, which Counterpoint does not simulate; ${remedy}`)
  }
}

/** Splits a path or a `file:` URI, whose path may be relative. */
function parseLocation(location: string): { path: string; query: URLSearchParams } {
  const [, path, query] = /^file:(?:\/\/[^/]*(?:\/(?=\w:))?)?([^?#]*)(\?[^#]*)?/.exec(location) ?? []
  return { path: path === undefined ? location : decodeURIComponent(path), query: new URLSearchParams(query) }
}

/** Returns a tag store without a cache. Node's own would run its statements without `prepare`. */
function createTagStore(db: Database, connection: Connection, capacity: number): object {
  const tags = (['run', 'get', 'all', 'iterate'] as const).map((name) => [
    name,
    (parts: readonly string[], ...values: unknown[]) => connection.prepare(parts.join('?'))[name](...values),
  ])
  return { ...Object.fromEntries(tags), db, capacity, size: 0, clear: () => {} }
}
