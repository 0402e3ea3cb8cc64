/** Replaces the SQL functions that read the real clock or real randomness. */
import { getOrMake } from '../../core/get-or-make.ts'
import { RandomStream } from '../../core/random-stream.ts'
import type { Incarnation } from '../engine/simulator.ts'
import { currentNode } from '../sandbox/context.ts'
import { isImpureArgument } from './bytecode.ts'
import { createSqliteError, type Database, readValue } from './native.ts'

/** The position of the time value among the arguments of each date function. */
const timePositions = { date: 0, time: 0, datetime: 0, julianday: 0, unixepoch: 0, strftime: 1 } as const
const keywordFunctions = { current_date: 'date', current_time: 'time', current_timestamp: 'datetime' } as const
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
  const resolveNow = (value: unknown): unknown => (/^now$/i.test(String(value)) ? new Date(node.dateMs).toISOString() : value)
  const callBuiltin = (name: string, args: unknown[]): unknown => {
    const statement = calculator.prepare(`select ${name}(${args.map(() => '?').join()})`)
    statement.setReadBigInts(true)
    return readValue(statement, ...args)
  }
  // Indexes and generated columns accept only deterministic functions. SQLite still calls them in each execution of a statement.
  const options = { varargs: true, deterministic: true, useBigIntArguments: true }
  for (const [name, position] of Object.entries(timePositions))
    database.function(name, options, (...args) => {
      if (args.length === position || /^subsec(ond)?$/i.test(String(args[position]))) args.splice(position, 0, 'now')
      requirePure(name, args)
      return callBuiltin(name, args.with(position, resolveNow(args[position])))
    })
  database.function('timediff', options, (...args) => {
    requirePure('timediff', args)
    return callBuiltin('timediff', args.map(resolveNow))
  })
  for (const [keyword, name] of Object.entries(keywordFunctions))
    database.function(keyword, {}, () => callBuiltin(name, [resolveNow('now')]))

  const drawBytes = (length: number): Buffer => {
    const caller = currentNode() ?? node
    const stream = getOrMake(streams, caller, () => new RandomStream(node.simulator.plan.seed, streamKey, caller.id, caller.restarts))
    return Buffer.from(Array.from({ length }, () => stream.below(256)))
  }
  database.function('random', {}, () => drawBytes(8).readBigInt64BE())
  database.function('randomblob', {}, (length) => drawBytes(Math.max(1, Number(length) || 1)))
}
