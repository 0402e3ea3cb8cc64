/** The review of the verdicts on a history of transactions. */
import { showValue } from '../../core/value.ts'
import { collectLevelEvidence } from '../isolation/evidence/level-evidence.ts'
import type { InferOptions } from '../isolation/inference/inference.ts'
import { extremeLevels, implies } from '../isolation/lattice.ts'
import type { IsolationLevel } from '../isolation/level.ts'
import type { IsolationResult, LevelResult } from '../isolation/result.ts'
import { type TransactionTable, writeStep } from '../isolation/table/transaction-table.ts'
import { applyRules, type Review, type ReviewRule, type Revision, warn } from './rule.ts'
import { reviewTransactionActivity } from './transaction-activity.ts'

type VersionOrder = Pick<InferOptions, 'versions'>

/** The input of the rules for a history of transactions. */
export interface TransactionContext {
  /** The transactions as they were recorded. */
  readonly table: TransactionTable
  readonly options: VersionOrder
  /** A step that read a row which no transaction wrote, if the check has assumed that such rows predate the history. */
  readonly existingRowRead?: number | undefined
  /** Checks the history under a stricter reading. It is absent if the caller asks only about the stated levels, or has no time left. */
  readonly recheck?: (levels: readonly IsolationLevel[], stricter: VersionOrder) => IsolationResult
}

const rules: readonly ReviewRule<IsolationResult, TransactionContext>[] = [
  reviewExistingRows,
  ({ levels }, { table }) => (levels.every(({ verdict }) => verdict === 'violated') ? undefined : reviewTransactionActivity(table)),
  (result, context) => warn('reordering', describeReordering(result, context)),
]

export function reviewTransactions(first: IsolationResult, context: TransactionContext): Review<IsolationResult> {
  return applyRules(rules, first, context)
}

/** Withdraws the passes that depend on the assumption that rows predate the history. */
function reviewExistingRows(result: IsolationResult, { table, existingRowRead: read }: TransactionContext): Revision<IsolationResult> {
  if (read === undefined) return undefined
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
  return { result: { ...result, levels, ...extremeLevels(levels) } }
}

/** Returns the warning about levels that hold only if writes, or the transactions of a client, are reordered. */
function describeReordering(result: IsolationResult, { table, options, recheck }: TransactionContext): string | undefined {
  if (options.versions === 'real-time' && !table.hasTimes) return 'The history has no times, so real time orders none of its transactions.'
  if (recheck === undefined) return undefined
  const findAnomaly = (levels: readonly IsolationLevel[], stricter: VersionOrder): string | undefined => {
    const other = recheck(levels, stricter)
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
  if (holding.length === 0 || holding.includes('strict-serializable')) return undefined

  const reordered = canOrderWrites ? findAnomaly(holding, realTime) : undefined
  if (reordered !== undefined)
    return `The pass depends on ordering a write before one that had already been committed or read. With ${option}, ${reordered}.`

  const session = 'strong-session-serializable'
  if (!holding.includes('serializable') || result.levels.some(({ level }) => level === session)) return undefined
  const stale = findAnomaly([session], realTime)
  if (stale === undefined) return undefined
  const problem = 'The pass depends on reordering the transactions of one client, which may then miss its own committed writes'
  return `${problem}: ${stale}. To check that, use --level ${session}${canOrderWrites ? ` with ${option}` : ''}.`
}
