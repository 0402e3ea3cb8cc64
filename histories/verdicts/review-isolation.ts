/** Reviews the formal verdicts on a user's transactions: a violation may only show rows that predate the history, and a pass may hide stale reads. */
import { showValue, type Value } from '../../core/value.ts'
import type { IsolationLevel, IsolationOptions, IsolationResult, LevelResult } from '../../properties/index.ts'
import { collectLevelEvidence } from '../../properties/isolation/evidence/level-evidence.ts'
import { extremeLevels, implies } from '../../properties/isolation/lattice.ts'
import { findExistingRow, withExistingRows } from '../../properties/isolation/table/existing-rows.ts'
import { type TransactionTable, writeStep } from '../../properties/isolation/table/transaction-table.ts'
import { verifyIsolation } from '../../properties/isolation/verify-isolation.ts'
import { limitRecheck } from './ambiguities.ts'

/**
 * Like `verifyIsolation`, but a level is unknown if it is violated only because the history lacks the writes of the initial rows.
 * @param initial the initial value that the user has stated, which rules that out
 */
export function verifyWithExistingRows(table: TransactionTable, options: IsolationOptions, initial?: Value): IsolationResult {
  const read = options.neverWritten === undefined && initial === undefined ? findExistingRow(table) : undefined
  if (read === undefined) return verifyIsolation(table, options)
  const result = verifyIsolation(withExistingRows(table), { ...options, neverWritten: 'ignored' })
  const key = showValue(table.keys[table.key[read] as number], 40)
  const value = showValue(table.versions.value(table.version[read] as number), 40)
  const reason =
    `the level holds if rows existed before the history began, such as key ${key} with ${value}; ` +
    "if so, record their writes, or add --never-written ignored (neverWritten: 'ignored')"
  const levels = result.levels.map(
    (one): LevelResult =>
      one.verdict === 'holds' && implies(one.level, 'read-committed')
        ? { ...one, verdict: 'unknown', because: { kind: 'inapplicable', reason } }
        : one,
  )
  return { ...result, levels, ...extremeLevels(levels) }
}

/** Returns the warnings about isolation levels that hold only if writes, or the transactions of a client, are reordered. */
export function warnOfReordering(table: TransactionTable, options: IsolationOptions, result: IsolationResult): string[] {
  if (options.versions === 'real-time' && !table.hasTimes)
    return ['The history has no times, so real time orders none of its transactions.']
  const limited = limitRecheck(options, result.seconds)
  if (limited === null) return []
  const findAnomaly = (levels: readonly IsolationLevel[], stricter: Pick<IsolationOptions, 'versions'>): string | undefined => {
    const other = verifyIsolation(table, { ...limited, ...stricter, levels, anomalies: false })
    const violated = other.levels.find(({ level }) => level === other.weakest[0])
    if (violated === undefined) return undefined
    const { because, level } = violated
    return `${level} is violated${because.kind === 'anomaly' ? ` by ${collectLevelEvidence(violated, other)?.explanation.title}` : ''}`
  }
  const holding = result.levels.flatMap(({ level, verdict }) => (verdict === 'holds' ? [level] : []))
  const canOrderWrites = options.versions === undefined && table.hasTimes && table.kind.includes(writeStep)
  const realTime = canOrderWrites ? ({ versions: 'real-time' } as const) : {}
  const option = "--versions real-time (versions: 'real-time')"
  // Strict serializability implies every reading below.
  if (holding.length === 0 || holding.includes('strict-serializable')) return []

  const reordered = canOrderWrites ? findAnomaly(holding, realTime) : undefined
  if (reordered !== undefined)
    return [`The pass depends on ordering a write before one that had already been committed or read. With ${option}, ${reordered}.`]

  const session = 'strong-session-serializable'
  if (!holding.includes('serializable') || result.levels.some(({ level }) => level === session)) return []
  const stale = findAnomaly([session], realTime)
  if (stale === undefined) return []
  const problem = 'The pass depends on reordering the transactions of one client, which may then miss its own committed writes'
  return [`${problem}: ${stale}. To check that, use --level ${session}${canOrderWrites ? ` with ${option}` : ''}.`]
}
