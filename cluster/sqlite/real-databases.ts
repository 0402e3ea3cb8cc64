/** Keeps the nodes of `start` from changing real files through `node:sqlite`, which bypasses `node:fs`. Programs have their own databases. */
import type { AnyFunction, Patches } from '../../runtime/patches.ts'
import type { Incarnation } from '../engine/simulator.ts'
import { getEnteredNode } from '../sandbox/context.ts'
import { simulateConstructor } from '../sandbox/node-resources.ts'
import { type Database, loadSqlite, type Statement } from './native.ts'
import { findChange, findFile, isInMemory, type QueryRow } from './sql-changes.ts'

/**
 * @param refuse throws, and gets a noun phrase for the database
 * @param onRead is called when a node opens a file for reading
 */
export function guardRealDatabases(patches: Patches, refuse: (node: Incarnation, database: string) => never, onRead: () => void): void {
  const sqlite = loadSqlite()
  if (sqlite === undefined) return
  const { prototype } = sqlite.DatabaseSync
  const { prepare } = prototype
  /** The connection of each statement that was prepared during the check. Node does not reveal that of any other. */
  const connections = new WeakMap<Statement, Database>()

  const queryOn = (database: Database | undefined): QueryRow | undefined => database && ((sql) => prepare.call(database, sql).get())
  const refuseIfFile = (node: Incarnation, database: Database): void => {
    const change = findFile(queryOn(database))
    if (change !== undefined) refuse(node, change)
  }
  const checkSql = (node: Incarnation, database: Database | undefined, sql: unknown): void => {
    const change = findChange(sql, queryOn(database))
    if (change !== undefined) refuse(node, change)
  }
  const guard = <Target extends object>(target: Target, name: string, check: (node: Incarnation, self: Target, first: unknown) => void) => {
    const apply = (original: AnyFunction, self: Target, args: unknown[]): unknown => {
      const node = getEnteredNode()
      if (node !== undefined && node.simulator.roles === undefined) check(node, self, args[0])
      return Reflect.apply(original, self, args)
    }
    if (name in target) patches.replace(target as Record<string, AnyFunction>, name, (original) => new Proxy(original, { apply }))
  }

  patches.replace(prototype, 'prepare', () => {
    return function recordConnection(this: Database, ...args: Parameters<Database['prepare']>): Statement {
      const statement = prepare.apply(this, args)
      connections.set(statement, this)
      return statement
    }
  })
  for (const name of ['run', 'get', 'all', 'iterate'])
    guard(sqlite.StatementSync.prototype, name, (node, statement) => {
      // A statement of `queryOn` has no connection either, but does not write.
      checkSql(node, connections.get(statement), statement.sourceSQL)
    })
  guard(prototype, 'exec', checkSql)
  for (const name of ['applyChangeset', 'createTagStore']) guard(prototype, name, refuseIfFile)
  guard(sqlite, 'backup', (node) => refuse(node, 'the SQLite database of a backup'))
  simulateConstructor(patches, sqlite, 'DatabaseSync', (node, args, construct) => {
    const location = String(args[0])
    if (node.simulator.roles !== undefined || isInMemory(location)) return construct(args)
    if (!Object(args[1]).readOnly && !/^file:.*[?&]mode=ro\b/.test(location))
      refuse(node, `the SQLite database ${location}, which it opened without readOnly`)
    onRead()
    return construct(args)
  })
}
