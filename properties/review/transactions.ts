/** The review of the verdicts on a history of transactions. */
import { type Caveats, describeOpenGaps } from '../../core/caveats.ts'
import { HistoryError } from '../../core/history-error.ts'
import { joinWithAnd } from '../../core/text/quantities.ts'
import { showValue } from '../../core/value.ts'
import { collectLevelEvidence } from '../isolation/evidence/level-evidence.ts'
import type { InferOptions } from '../isolation/inference/inference.ts'
import { extremeLevels, implies, isolationLevels } from '../isolation/lattice.ts'
import type { IsolationLevel } from '../isolation/level.ts'
import type { IsolationResult, LevelResult } from '../isolation/result.ts'
import { type TransactionTable, unknownOutcome, writeStep } from '../isolation/table/transaction-table.ts'
import { reviewAnswers } from './calls.ts'
import { applyRules, type Review, type ReviewRule, type Revision } from './rule.ts'
import { reviewTransactionActivity } from './transaction-activity.ts'

type VersionOrder = Pick<InferOptions, 'versions'>

/** The input of the rules for a history of transactions. */
export interface TransactionContext {
  /** The transactions as they were recorded. */
  readonly table: TransactionTable
  readonly options: VersionOrder & { readonly levels?: readonly IsolationLevel[] }
  /** A step that read a row which no transaction wrote, if the check has assumed that such rows predate the history. */
  readonly existingRowRead?: number | undefined
  /** Whether the writes may be ordered otherwise than the user expects, so that a pass should say if it depends on that. */
  readonly describesReordering?: boolean
  /** Whether `options.versions` is the default for the history of a recorder. */
  readonly isOrderAssumed?: boolean
  /** Checks the history at other levels, or with another order of writes. It is absent if there is no time for that. */
  readonly recheck?: (levels: readonly IsolationLevel[], order: VersionOrder) => IsolationResult
}

const rules: readonly ReviewRule<IsolationResult, TransactionContext>[] = [
  requireTimes,
  reviewExistingRows,
  (result, { table }) => (isViolated(result) ? undefined : reviewTransactionActivity(table)),
  (result, { table: { count, recorded = count, status } }) => {
    const answered = status.subarray(0, recorded).filter((one) => one !== unknownOutcome).length
    return isViolated(result) ? undefined : { standalone: reviewAnswers(recorded, answered) }
  },
  (result, context) => {
    const scope = describeReordering(result, context)
    return scope === undefined ? undefined : { untested: [scope] }
  },
  explainAssumedOrder,
  explainDefaultLevel,
]

export function reviewTransactions(first: IsolationResult, context: TransactionContext): Review<IsolationResult> {
  return applyRules(rules, first, context)
}

/** Withdraws the passes of a result if a gap is open. */
export function applyIsolationGaps(result: IsolationResult, caveats: Caveats): IsolationResult {
  const reason = describeOpenGaps(caveats)
  return reason === null ? result : withdrawPasses(result, reason, () => true)
}

function withdrawPasses(result: IsolationResult, reason: string, applies: (level: IsolationLevel) => boolean): IsolationResult {
  const levels = result.levels.map(
    (one): LevelResult =>
      one.verdict === 'holds' && applies(one.level) ? { ...one, verdict: 'unknown', because: { kind: 'inapplicable', reason } } : one,
  )
  return { ...result, levels, ...extremeLevels(levels) }
}

function isViolated({ levels }: IsolationResult): boolean {
  return levels.every(({ verdict }) => verdict === 'violated')
}

/** @throws HistoryError `option` if a level holds, but the order of writes that the user has stated could not be applied */
function requireTimes({ strongest }: IsolationResult, { table, options }: TransactionContext): undefined {
  if (options.versions === 'real-time' && !table.hasTimes && strongest.length > 0)
    throw new HistoryError('option', '--versions real-time (versions): the history has no times; remove the option, or use sequential')
}

/** Withdraws the passes that depend on the assumption that rows predate the history. */
function reviewExistingRows(result: IsolationResult, { table, existingRowRead: read }: TransactionContext): Revision<IsolationResult> {
  if (read === undefined) return undefined
  const key = showValue(table.keys[table.key[read] as number], 40)
  const value = showValue(table.versions.value(table.version[read] as number), 40)
  const reason =
    `the level holds if rows existed before the history began, such as key ${key} with ${value}; ` +
    "if so, record their writes, or add --never-written ignored (neverWritten: 'ignored')"
  return { result: withdrawPasses(result, reason, (level) => implies(level, 'read-committed')) }
}

function explainAssumedOrder({ weakest }: IsolationResult, { isOrderAssumed, recheck }: TransactionContext): Revision {
  if (!isOrderAssumed || weakest.length === 0) return undefined
  const dependsOnOrder = recheck?.(weakest, {}).levels.some(({ verdict }) => verdict !== 'violated')
  if (dependsOnOrder === false) return undefined
  const problem = `The violation ${dependsOnOrder ? 'depends' : 'may depend'} on ordering the writes of each key by the recorder's clock.`
  return { warnings: [`${problem} If the store may order a later write first, add --versions any (versions: 'any').`] }
}

function explainDefaultLevel({ weakest }: IsolationResult, { options, recheck }: TransactionContext): Revision {
  if (options.levels !== undefined || weakest.length === 0) return undefined
  const strongest = recheck?.(isolationLevels, options.versions === undefined ? {} : { versions: options.versions }).strongest
  if (strongest?.length === 0) return undefined
  // Several levels can be the strongest, and databases usually promise one of these.
  const usual = (['serializable', 'snapshot-isolation'] as const).flatMap((named) => strongest?.find((one) => implies(one, named)) ?? [])
  const suggested = usual[0] ?? strongest?.[0]
  const advice =
    strongest === undefined
      ? 'If the database promises less, choose a weaker one; --level all lists those that hold'
      : `The strongest that ${strongest.length === 1 ? 'holds is' : 'hold are'} ${joinWithAnd(strongest)}. If the database promises no more, ` +
        `add --level ${suggested} (levels: ['${suggested}'])`
  return { warnings: [`${weakest[0]} is the default level. ${advice}.`] }
}

/** Returns the scope of levels that hold only if writes, or the transactions of a client, are reordered, as their definitions allow. */
function describeReordering(
  result: IsolationResult,
  { table, options, describesReordering, recheck }: TransactionContext,
): string | undefined {
  if (!describesReordering || recheck === undefined) return undefined
  const findAnomaly = (levels: readonly IsolationLevel[], stricter: VersionOrder): string | undefined => {
    const other = recheck(levels, stricter)
    const violated = other.levels.find(({ level }) => level === other.weakest[0])
    if (violated === undefined) return undefined
    const { because, level } = violated
    return `${level} is violated${because.kind === 'anomaly' ? ` by ${collectLevelEvidence(violated, other)?.explanation.title}` : ''}`
  }
  const holding = result.levels.flatMap(({ level, verdict }) => (verdict === 'holds' ? [level] : []))
  const canOrderWrites = options.versions === undefined && table.hasTimes && table.kind.includes(writeStep)
  const versions = canOrderWrites ? 'real-time' : options.versions
  const realTime: VersionOrder = versions === undefined ? {} : { versions }
  const option = "--versions real-time (versions: 'real-time')"
  // Strict serializability implies every reading below.
  if (holding.length === 0 || holding.includes('strict-serializable')) return undefined

  const reordered = canOrderWrites ? findAnomaly(holding, realTime) : undefined
  if (reordered !== undefined)
    return `The order of writes in real time: a write may precede one that had already been committed or read. With ${option}, ${reordered}.`

  const session = 'strong-session-serializable'
  if (!holding.includes('serializable') || result.levels.some(({ level }) => level === session)) return undefined
  const stale = findAnomaly([session], realTime)
  if (stale === undefined) return undefined
  const problem = 'The order of the transactions of one client, which may miss its own committed writes'
  return `${problem}: ${stale}. To check that, use --level ${session}${canOrderWrites ? ` with ${option}` : ''}.`
}
