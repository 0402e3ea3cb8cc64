/**
 * Keeps nodes from changing real files through the native addons of common databases, which bypass `node:fs`. Node announces an addon's work
 * only if it is asynchronous, and too late to prevent it, so each addon is guarded by name. It is recognized by its exports, which are the
 * same under every bundler and test runner.
 */

import { existsSync } from 'node:fs'
import { UserError } from '../../core/errors.ts'
import { visitAddons } from '../../runtime/addons.ts'
import { findPackageName } from '../../runtime/caller-files.ts'
import type { AnyFunction, Patches } from '../../runtime/patches.ts'
import type { Incarnation } from '../engine/simulator.ts'
import { findChange, findFile, isInMemory, type QueryRow } from '../sqlite/sql-changes.ts'
import { getEnteredNode, runAsNode } from './context.ts'

type Addon = Record<string, AnyFunction>

/** A function that throws, and gets a noun phrase for a database. */
type Refuse = (node: Incarnation, database: string) => never

/** A connection of better-sqlite3, either the native one or its wrapper. */
interface Connection {
  prepare(sql: string, owner: object, isPragma: boolean, isExplain: boolean): { get(): unknown }
}

/** The SQL and the connection of each statement that libsql has prepared during a check. It does not reveal those of any other. */
const libsqlStatements = new WeakMap<object, { readonly sql: unknown; readonly query: QueryRow }>()
/** The refusal of the latest check. A package that is loaded during one check may keep the guarded functions for later ones. */
let refuse: Refuse

export function guardRealAddons(patches: Patches, onChange: Refuse): void {
  refuse = onChange
  visitAddons(patches, (addon) => {
    if ('StatementIterator' in addon) guardBetterSqlite(patches, addon)
    else if ('databaseExecSync' in addon) guardLibsql(patches, addon)
    else if ('OPEN_READWRITE' in addon && 'Statement' in addon) guardSqlite3(patches, addon)
    else if ('db_open' in addon && 'batch_do' in addon) guardLevel(patches, addon)
  })
}

/** Matches the packages of the databases whose calls cannot be intercepted. One of the groups has the name that users know. */
const unguardedPackages = /^(?:@(lmdb|duckdb|lancedb)\/.*|@harperfast\/(rocksdb-js).*|(lmdb|node-lmdb|duckdb|kuzu|realm))$/

/** Returns whether users know such a database by this name. */
export function isUnguardedDatabase(name: string): boolean {
  return [name, `@${name}/`, `@harperfast/${name}`].some((spelling) => findDatabaseName(spelling) === name)
}

function findDatabaseName(packageName: string): string | undefined {
  return unguardedPackages.exec(packageName)?.slice(1).join('')
}

/**
 * Refuses a process in which such a database is loaded, now or later. lmdb, for example, has methods that cannot be replaced.
 * @param accept the packages through which the user lets nodes change files
 */
export function refuseUnguardedAddons(patches: Patches, accept: readonly string[]): void {
  visitAddons(patches, (_, file) => {
    const name = findDatabaseName(findPackageName(file) ?? '')
    if (name === undefined || accept.includes(name)) return
    throw new UserError(
      'impure',
      `checkCluster: ${name} is loaded, and nothing can stop a node from changing real files through it; give the nodes a store in ` +
        `memory and do not import it, or add accept: ['${name}'] if they use it only in a temporary folder`,
    )
  })
}

/** Refuses a node's call of these functions or constructors if `describe` returns a noun phrase for a database that it would change. */
function guard<Self>(
  patches: Patches,
  owner: object | undefined,
  names: string,
  describe: (self: Self, args: unknown[]) => string | undefined,
): void {
  const check = (self: unknown, args: unknown[]): void => {
    const node = getEnteredNode()
    const change = node && runAsNode(undefined, () => describe(self as Self, args))
    if (node !== undefined && change !== undefined) refuse(node, change)
  }
  const traps: ProxyHandler<AnyFunction> = {
    apply: (original, self, args) => {
      check(self, args)
      return Reflect.apply(original, self, args)
    },
    construct: (original, args, newTarget) => {
      check(undefined, args)
      return Reflect.construct(original, args, newTarget)
    },
  }
  for (const name of names.split(' '))
    if (owner !== undefined && name in owner) patches.replace(owner as Addon, name, (original) => new Proxy(original, traps))
}

function guardBetterSqlite(patches: Patches, addon: Addon): void {
  const queryOn = (connection: Connection) => (sql: string) => connection.prepare(sql, connection, false, false).get()
  guard(patches, addon.Statement?.prototype, 'run get all iterate', ({ source, database }: { source: string; database: Connection }) =>
    findChange(source, queryOn(database)),
  )
  guard(patches, addon.Database?.prototype, 'exec', (connection: Connection, [sql]) => findChange(sql, queryOn(connection)))
  guard(patches, addon.Database?.prototype, 'backup', () => 'the SQLite database of a backup')
  guard(patches, addon, 'Database', (_, [location, , , isReadOnly]) =>
    isReadOnly || isInMemory(String(location)) ? undefined : `the SQLite database ${location}, which it opened without readonly`,
  )
}

/**
 * libsql saves the addon's functions as it loads, but invokes most of them through their method `call`, with a handle as the first argument.
 * The functions that open a database are the exception, so their guards work only if it is loaded during a check.
 */
function guardLibsql(patches: Patches, addon: Addon): void {
  const invoke = (name: string, handle: unknown, argument: unknown): unknown =>
    Reflect.apply(addon[name] as AnyFunction, handle, [argument])
  const queryOn = (database: unknown) => (sql: string) => invoke('statementGet', invoke('databasePrepareSync', database, sql), [])
  patches.replace(addon.databasePrepareSync as { call: AnyFunction }, 'call', () => (database: unknown, sql: unknown) => {
    const statement = invoke('databasePrepareSync', database, sql) as object
    libsqlStatements.set(statement, { sql, query: queryOn(database) })
    return statement
  })
  for (const name of ['statementRun', 'statementGet', 'statementRowsSync', 'statementRowsAsync'])
    guard(patches, addon[name], 'call', (_, [handle]) => {
      const statement = libsqlStatements.get(handle as object)
      return statement === undefined ? findFile(undefined) : findChange(statement.sql, statement.query)
    })
  for (const name of ['databaseExecSync', 'databaseExecAsync'])
    guard(patches, addon[name], 'call', (_, [database, sql]) => findChange(sql, queryOn(database)))
  for (const name of ['databaseSyncSync', 'databaseSyncAsync', 'databaseSyncUntilSync', 'databaseSyncUntilAsync'])
    guard(patches, addon[name], 'call', () => 'the SQLite database of a replica')
  // libsql has no option to open a file read-only, and opening one that exists does not change it.
  guard(patches, addon, 'databaseOpen databaseOpenWithSync', (_, [location]) => {
    const path = String(location).replace(/^file:(\/\/)?|\?.*/g, '')
    return isInMemory(String(location)) || existsSync(path) ? undefined : `the SQLite database ${path}`
  })
}

/** Every call of sqlite3 is asynchronous, and would end the check anyway. */
function guardSqlite3(patches: Patches, addon: Addon): void {
  const describe = (): string => 'a database of sqlite3'
  guard(patches, addon.Statement?.prototype, 'run get all each', describe)
  guard(patches, addon.Database?.prototype, 'exec backup', describe)
  guard(patches, addon, 'Database', describe)
}

/** These functions of classic-level and leveldown are asynchronous too. LevelDB changes its files even as it opens them. */
function guardLevel(patches: Patches, addon: Addon): void {
  const names = 'db_open db_put db_del db_clear db_compact_range batch_do batch_write destroy_db repair_db'
  guard(patches, addon, names, () => 'a LevelDB database')
}
