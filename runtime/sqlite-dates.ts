/** Gives a SQLite connection a virtual clock, by overriding its date functions. That also reaches triggers, views, defaults and prepared statements. */

/** The part of a connection of node:sqlite or better-sqlite3 that defines functions. */
export interface FunctionOwner {
  function(name: string, options: object, body: (...args: unknown[]) => unknown): unknown
}

export interface DateSource {
  readDateMs(): number
  /** Calls the built-in function of that name on another connection. Integers are passed and returned as `bigint`. */
  callBuiltin(name: string, args: readonly unknown[]): unknown
  /** Receives each call that has a time value, and may throw to refuse it. */
  inspectCall?(name: string, args: readonly unknown[]): void
}

/** The position of the time value among the arguments of each date function. */
const timePositions = { date: 0, time: 0, datetime: 0, julianday: 0, unixepoch: 0, strftime: 1 } as const
const keywordFunctions = { current_date: 'date', current_time: 'time', current_timestamp: 'datetime' } as const

export const dateFunctionNames: readonly string[] = [...Object.keys(timePositions), ...Object.keys(keywordFunctions), 'timediff']

export function replaceDateFunctions(database: FunctionOwner, { readDateMs, callBuiltin, inspectCall }: DateSource): void {
  const resolveNow = (value: unknown): unknown => (/^now$/i.test(String(value)) ? new Date(readDateMs()).toISOString() : value)
  // Indexes and generated columns accept only deterministic functions. SQLite still calls them in each execution of a statement.
  const options = { varargs: true, deterministic: true, useBigIntArguments: true, safeIntegers: true }
  for (const [name, position] of Object.entries(timePositions))
    database.function(name, options, (...args) => {
      if (args.length === position || /^subsec(ond)?$/i.test(String(args[position]))) args.splice(position, 0, 'now')
      inspectCall?.(name, args)
      return callBuiltin(name, args.with(position, resolveNow(args[position])))
    })
  database.function('timediff', options, (...args) => {
    inspectCall?.('timediff', args)
    return callBuiltin('timediff', args.map(resolveNow))
  })
  for (const [keyword, name] of Object.entries(keywordFunctions))
    database.function(keyword, {}, () => callBuiltin(name, [resolveNow('now')]))
}
