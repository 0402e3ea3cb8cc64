/** Replaces the SQL functions that read the real clock or real randomness. */
import { getOrMake } from '../../core/get-or-make.ts'
import { RandomStream } from '../../core/random-stream.ts'
import { replaceDateFunctions } from '../../runtime/sqlite-dates.ts'
import type { Incarnation } from '../engine/simulator.ts'
import { currentNode } from '../sandbox/context.ts'
import { isImpureArgument } from './bytecode.ts'
import { createSqliteError, type Database, readValue } from './native.ts'

/** SQL has random streams of its own, because replay strings depend on the draws from a node's other streams. */
const streams = new WeakMap<Incarnation, RandomStream>()
const streamKey = -30

/**
 * @param calculator a connection that still has the built-in functions
 * @param findImpureCall looks a function up in the `impureCalls` of the running statement
 */
export function replaceSqlFunctions(
  database: Pick<Database, 'function'>,
  calculator: Database,
  node: Incarnation,
  findImpureCall: (name: string) => string | undefined,
): void {
  const requirePure = (name: string, args: readonly unknown[]): void => {
    const place = findImpureCall(name)
    if (place !== undefined && args.some(isImpureArgument))
      throw createSqliteError('logic', `non-deterministic use of ${name}() in ${place}`)
  }
  const callBuiltin = (name: string, args: readonly unknown[]): unknown => {
    const statement = calculator.prepare(`select ${name}(${args.map(() => '?').join()})`)
    statement.setReadBigInts(true)
    return readValue(statement, ...args)
  }
  replaceDateFunctions(database, { readDateMs: () => node.dateMs, callBuiltin, inspectCall: requirePure })

  const drawBytes = (length: number): Buffer => {
    const caller = currentNode() ?? node
    const stream = getOrMake(streams, caller, () => new RandomStream(node.simulator.plan.seed, streamKey, caller.id, caller.restarts))
    return Buffer.from(Array.from({ length }, () => stream.below(256)))
  }
  database.function('random', {}, () => drawBytes(8).readBigInt64BE())
  database.function('randomblob', {}, (length) => drawBytes(Math.max(1, Number(length) || 1)))
}
