/** Reads from the bytecode of a statement what SQLite's API does not reveal. See https://sqlite.org/opcode.html. */
import { lockLevels } from './database-file.ts'
import type { Database } from './native.ts'

export interface StatementFacts {
  /** The lock that the statement takes on the main database. */
  readonly lockLevel: number
  /** Maps each function that the schema calls with the current time or time zone to the place of that call, such as `an index`. */
  readonly impureCalls: ReadonlyMap<string, string>
}

/** The places in which a function must be deterministic, by operand P5 of `PureFunc`. Any other value means an index. */
const places: Readonly<Record<number, string>> = { 4: 'a CHECK constraint', 8: 'a generated column' }

export function isImpureArgument(value: unknown): boolean {
  return /^(now|localtime|utc)$/i.test(String(value))
}

export function inspectStatement(database: Database, sql: string): StatementFacts {
  const impureCalls = new Map<string, string>()
  if (/^(select|explain)\b/i.test(sql))
    return { lockLevel: /^select\b.*\bfrom\b/is.test(sql) ? lockLevels.read : lockLevels.none, impureCalls }
  // Each trigger is a program with its own addresses and registers.
  let program = 0
  const instructions = database
    .prepare(`explain ${sql}`)
    .all()
    .map((row) => {
      const [address, opcode, p1, p2, , p4, p5] = Object.values(row)
      if (Number(address) === 0) program++
      return { program, opcode, p1: Number(p1), p2: Number(p2), p4: String(p4), p5: Number(p5) }
    })
  const literals = instructions.filter(({ opcode, p4 }) => opcode === 'String8' && isImpureArgument(p4))
  for (const call of instructions.filter(({ opcode }) => opcode === 'PureFunc')) {
    // P2 is the register of the first argument, or 0 if there is none. P1 has a bit for each constant argument.
    const positions = literals.filter((literal) => literal.program === call.program).map(({ p2 }) => p2 - call.p2)
    if (call.p2 === 0 || positions.some((position) => position >= 0 && position < 32 && (call.p1 >> position) & 1))
      impureCalls.set(call.p4.replace(/\(.*/, ''), places[call.p5] ?? 'an index')
  }
  const lock = instructions.find(({ opcode, p1 }) => opcode === 'Vacuum' || (opcode === 'Transaction' && p1 === 0))
  if (lock === undefined) return { lockLevel: lockLevels.none, impureCalls }
  return { lockLevel: lock.opcode === 'Vacuum' ? lockLevels.write : lockLevels.read + lock.p2, impureCalls }
}
