/** Checks the history of one workload, and explains its anomalies. */
import { type MergedCaveats, mergeCaveats } from '../core/caveats.ts'
import { sortBy, uniqBy } from '../core/collections.ts'
import { createGap } from '../core/gaps.ts'
import { isList } from '../core/value.ts'
import { showConsistency } from '../histories/drawing/show-history.ts'
import type { OracleVerdict } from '../properties/decision.ts'
import type { History, IsolationEvidence, IsolationLevel, LevelName, Spec, Value } from '../properties/index.ts'
import { collectAnomalyEvidence, explanationText } from '../properties/isolation/evidence/explain.ts'
import { collectLevelEvidence } from '../properties/isolation/evidence/level-evidence.ts'
import { tableOf, transactionOf } from '../properties/isolation/table/table-builder.ts'
import { isRecorded } from '../properties/isolation/table/transaction-table.ts'
import { transactionsOf } from '../properties/isolation/table/transactions-of.ts'
import { reviewIsolation } from '../properties/isolation/verify-isolation.ts'
import { listCaveats, type Review } from '../properties/review/rule.ts'
import { isVacuousWorkload } from '../properties/review/sample.ts'
import { reviewHistory } from '../properties/verify.ts'
import type { TransactionLog } from './transaction-log.ts'

export interface DatabaseAnomaly {
  /** The name of an anomaly, such as `lost-update`, or else that of a violated level. */
  readonly name: string
  /** Whether this is the proof that the promised level is violated. */
  readonly breaksPromise: boolean
  /** The smallest proof that was found. For transactions, it ends with their statements. */
  readonly proof: string
}

export interface DatabaseWorkload {
  readonly name: string
  /** The `--model` with which `verify` reads the history. */
  readonly model: string
  readonly history: History
  /** The number of transactions that committed, or of operations. */
  readonly completed: number
  /** The number of transactions that began while another was open. Absent for workloads of single operations. */
  readonly overlapping?: number
  /** The verdict for each level, keyed by the level's name. `holds` means only that this history does not violate the level. */
  readonly verdicts: Readonly<Record<string, OracleVerdict>>
  readonly anomalies: readonly DatabaseAnomaly[]
}

/** A workload with the caveats of its verdicts. If it has a gap, none of them is `holds`. */
export interface ReviewedWorkload extends DatabaseWorkload {
  readonly caveats: MergedCaveats
}

/** The time limit for checking a history. The search for a version order can take exponential time. */
const timeMs = 30_000

export function checkTransactions(
  name: string,
  log: TransactionLog,
  levels: readonly IsolationLevel[],
  promised: IsolationLevel,
): ReviewedWorkload {
  const { history } = log
  const review = reviewIsolation(tableOf(transactionsOf(history)), { levels, anomalies: true, timeMs })
  const { result } = review
  // Cycles through session or real-time order violate only the variants of the levels.
  const named = result.anomalies.filter((anomaly) => !/-(session|realtime)$/.test(anomaly.name))
  const smallest = uniqBy(
    sortBy(named, ({ transactions }) => transactions.length),
    (anomaly) => anomaly.name,
  )
  const broken = result.levels.flatMap((one) =>
    one.level === promised && one.verdict === 'violated' ? (collectLevelEvidence(one, result) ?? []) : [],
  )
  const proofs = uniqBy(
    [...broken, ...smallest.map((anomaly) => collectAnomalyEvidence(anomaly, result.facts))],
    (evidence) => evidence.name,
  )
  const steps = history.flatMap(({ value }) => value as Value[][])
  const isListAppend = steps.some(([f]) => f === 'append')
  // Workloads on lists end with a read of all keys. The levels allow it to be stale, but it has tested nothing unless it sees a write.
  const committed = history.flatMap(({ type, value }) => (type === 'ok' ? (value as Value[][]) : []))
  const isUnseen = isListAppend && !committed.some(([f, , list]) => f === 'r' && isList(list) && list.length > 0)
  const caveats = listWorkloadCaveats(review, isUnseen)
  return {
    name,
    model: isListAppend ? 'list-append' : 'rw-register',
    history,
    caveats,
    completed: result.transactions.committed,
    overlapping: log.overlapCount,
    verdicts: Object.fromEntries(result.levels.map(({ level, verdict }) => [level, toOracleVerdict(verdict, caveats)])),
    anomalies: proofs.map((evidence) => ({
      name: evidence.name,
      breaksPromise: broken.includes(evidence),
      proof: formatProof(evidence, log),
    })),
  }
}

export function checkOperations(
  name: string,
  history: History,
  spec: Spec,
  levels: readonly LevelName[],
  promised?: LevelName,
): ReviewedWorkload {
  const reviews = levels.map((level) => reviewHistory(history, spec, { level, timeMs, reading: { nil: 'value' } }))
  const results = reviews.map(({ result }) => result)
  const caveats = mergeCaveats(reviews.map((review) => listWorkloadCaveats(review, false)))
  return {
    name,
    model: spec.name,
    history,
    caveats,
    completed: history.filter(({ type }) => type === 'ok').length,
    verdicts: Object.fromEntries(results.map(({ level, verdict }) => [level, toOracleVerdict(verdict, caveats)])),
    anomalies: results
      .filter(({ verdict }) => verdict === 'violated')
      .map((one) => ({ name: `not ${one.level}`, breaksPromise: one.level === promised, proof: showConsistency(one) })),
  }
}

/** @param isUnseen whether no read saw a write, although the workload makes sure that one can */
function listWorkloadCaveats(review: Review<unknown>, isUnseen: boolean): MergedCaveats {
  const caveats = listCaveats(review)
  // A workload without a successful read is either violated, or has a gap already.
  const isVacuous = isUnseen || (review.caveats.closed.includes('no-reads') && isVacuousWorkload(review.caveats))
  if (!isVacuous || caveats.gaps.length > 0) return caveats
  return { ...caveats, gaps: [createGap('no-updates', { cause: 'No read saw an update.' })] }
}

function toOracleVerdict(verdict: OracleVerdict | 'inapplicable', { gaps }: MergedCaveats): OracleVerdict {
  return verdict === 'inapplicable' || (verdict === 'holds' && gaps.length > 0) ? 'unknown' : verdict
}

function formatProof({ explanation, labels: cast, facts: { table } }: IsolationEvidence, log: TransactionLog): string {
  const recorded = cast.transactions.filter((number) => isRecorded(table, number))
  const labels = new Map(recorded.map((number) => [transactionOf(table, number).began ?? -1, cast.name(number)]))
  const statements = log.listStatements(labels).map((line) => `  ${line}`)
  return `${[...explanationText(explanation, 80), 'Statements, in the order of their replies', ...statements].join('\n')}\n`
}
