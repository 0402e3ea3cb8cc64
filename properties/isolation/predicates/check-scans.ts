/**
 * Checks histories with scans. Each omitted row becomes a read (omissions.ts), after which the checkers for item reads apply. Two levels
 * need more care, because Adya defines them by the kinds of dependency in a cycle:
 *
 * - Repeatable read ignores the anti-dependencies of omissions, but not their read dependencies. It is violated if it is violated without
 *   the omissions, or if read committed is. It holds if it holds with those omissions that have a read dependency. Otherwise it is unknown.
 * - Update serializable lets each read-only transaction see its own serial order, in which an omission may have seen a different version.
 *   A single choice of versions is therefore sufficient, but necessary only if there is at most one read-only transaction.
 */
import { type Budget, withinLimits } from '../../../core/budget.ts'
import { collectLevelEvidence } from '../evidence/level-evidence.ts'
import type { InferOptions } from '../inference/inference.ts'
import { extremeLevels, impliesWithScans, levelNamed, meaningOf } from '../lattice.ts'
import type { IsolationLevel } from '../level.ts'
import type { IsolationResult, LevelResult } from '../result.ts'
import { aborted, type TransactionTable, unknownVersion, writeStep } from '../table/transaction-table.ts'
import { type ExpandedScans, expandScans } from './omissions.ts'

/**
 * Checks a table whose omissions are reads.
 * @param isReported whether the anomalies of the result are shown to the user
 */
type CheckLevels = (table: TransactionTable, levels: readonly IsolationLevel[], isReported: boolean) => IsolationResult

interface ScanCheckOptions extends Pick<InferOptions, 'neverWritten'> {
  readonly levels: readonly IsolationLevel[]
  /** Whether to find the anomalies that no requested level forbids. */
  readonly anomalies: boolean
}

export function checkScans(
  table: TransactionTable,
  { levels, anomalies, neverWritten }: ScanCheckOptions,
  check: CheckLevels,
  budget: Budget,
): IsolationResult {
  const end = withinLimits(() => expandScans(table, neverWritten === 'ignored', budget))
  if ('limit' in end) {
    const because = { kind: 'limit', limit: end.limit, reached: 'the rows that the scans omitted were not all listed' } as const
    const unknown = levels.map((level): LevelResult => ({ level, verdict: 'unknown', algorithm: 'none', seconds: 0, because }))
    return { ...check(table, [], false), levels: unknown, anomaliesLimit: end.limit }
  }
  const expanded = end.value
  const lenient = levels.filter(allowsPhantoms)
  const strict = levels.filter((level) => !allowsPhantoms(level))
  const items = lenient.length === 0 ? null : check(withoutOmissions(expanded.table, expanded.unprotected), lenient, false)
  const found = items?.levels.map((one) => confirmRepeatableRead({ ...one, facts: items.facts }, expanded, check)) ?? []
  const result = items !== null && strict.length === 0 && !anomalies ? items : check(expanded.table, strict, true)
  if (result !== items) found.push(...result.levels.map((one) => confirmUpdateSerializable(one, result, expanded.table, check)))
  const all = levels.map((level) => {
    const result = found.find((one) => one.level === level) as LevelResult
    if (result.verdict !== 'unknown') return result
    const by = found.find(({ level: other, verdict }) =>
      verdict === 'holds' ? impliesWithScans(other, level) : verdict === 'violated' && impliesWithScans(level, other),
    )
    return by === undefined ? result : { ...by, level, seconds: 0, because: { kind: 'implied', by: by.level } as const }
  })
  return { ...result, operations: table.kind.length, levels: all, ...extremeLevels(all, impliesWithScans) }
}

function allowsPhantoms(level: IsolationLevel): boolean {
  return ['repeatable-read', 'item-cut-isolation'].includes(meaningOf(level).base)
}

/**
 * Rechecks a pass at repeatable read that ignored the unprotected omissions (rows that a scan did not return, and that its transaction had
 * not read or written), this time with those that have a read dependency. The verdict may become a violation, or undecided.
 */
function confirmRepeatableRead(result: LevelResult, { table, unprotected, dependent }: ExpandedScans, check: CheckLevels): LevelResult {
  const { level, verdict } = result
  const { base, order } = meaningOf(level)
  if (verdict !== 'holds' || base !== 'repeatable-read' || dependent.size === 0) return result
  const independent = unprotected.filter((step) => !dependent.has(step))
  const stricter = check(withoutOmissions(table, independent), [level], false).levels[0] as LevelResult
  if (stricter.verdict !== 'violated') return stricter
  const weaker = check(table, [levelNamed('read-committed', order) as IsolationLevel], false)
  const committed = weaker.levels[0] as LevelResult
  if (committed.verdict === 'violated') return { ...committed, level, facts: weaker.facts }
  return undecided(result, 'repeatable read cannot be decided, because it depends on when initial rows stopped matching a scan')
}

/** Returns the table with unknown results for some omissions, which removes their dependencies. */
function withoutOmissions(table: TransactionTable, steps: readonly number[]): TransactionTable {
  const version = table.version.slice()
  const ambiguousOmissions = new Map(table.ambiguousOmissions)
  for (const step of steps) {
    version[step] = unknownVersion
    ambiguousOmissions.delete(step)
  }
  return { ...table, version, ambiguousOmissions }
}

/** Keeps a violation of update serializability only if it remains with the one read-only transaction that its proof names first. */
function confirmUpdateSerializable(
  result: LevelResult,
  checked: IsolationResult,
  table: TransactionTable,
  check: CheckLevels,
): LevelResult {
  const { level, verdict } = result
  if (verdict !== 'violated' || meaningOf(level).base !== 'update-serializable' || table.ambiguousOmissions?.size === 0) return result
  const isReadOnly = (t: number): boolean => !table.kind.subarray(table.stepsFrom[t], table.stepsFrom[t + 1]).includes(writeStep)
  const reader = collectLevelEvidence(result, checked)?.labels.transactions.find(isReadOnly)
  const status = table.status.map((one, t) => (t !== reader && isReadOnly(t) ? aborted : one))
  if (status.every((one, t) => one === table.status[t])) return result
  const alone = check({ ...table, status }, [level], false).levels[0] as LevelResult
  if (alone.verdict === 'violated') return result
  if (alone.verdict === 'unknown') return alone
  return undecided(result, 'update serializability cannot be decided, because read-only transactions disagree on what a scan saw')
}

function undecided(result: LevelResult, reason: string): LevelResult {
  return { ...result, verdict: 'unknown', because: { kind: 'inapplicable', reason } }
}
