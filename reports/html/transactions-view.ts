/** Builds the report view for transactions at one isolation level: the forbidden cycle and a timeline. */

import { verdictText } from '../../histories/drawing/verdict-text.ts'
import {
  collectLevelEvidence,
  type IsolationEvidence,
  type IsolationResult,
  type LevelResult,
  type TransactionTable,
} from '../../properties/index.ts'
import { type EdgeKind, rt, rw, so, wr, ww } from '../../properties/isolation/edge.ts'
import { type DrawnEdge, drawnEdges } from '../../properties/isolation/evidence/draw-cycle-edges.ts'
import { anomalySummary } from '../../properties/isolation/evidence/explain-titles.ts'
import { keyText, stepText, wholeStepText } from '../../properties/isolation/evidence/explain-words.ts'
import { TransactionLabels } from '../../properties/isolation/evidence/transaction-labels.ts'
import { operationsOfTransaction } from '../../properties/isolation/table/scans.ts'
import { aborted, committed, isRecorded } from '../../properties/isolation/table/transaction-table.ts'
import type { FaultEvent } from '../../properties/recording.ts'
import type { DependencyEdge, TransactionBar, TransactionsView } from './document.ts'
import { nameEvent } from './event-text.ts'
import { drawFaults, tones } from './history-view.ts'

/** The maximum number of transactions in the view. Those nearest to the cycle are chosen. */
const transactionsMax = 2000

/** The metadata of a transaction history that its table does not hold. */
export interface TransactionContext {
  readonly actor: string
  readonly faults: readonly FaultEvent[]
  /** Returns the fields that the bars of these transactions get from their file or trace. It is called once. */
  readonly describe: (ids: ReadonlySet<number>) => ReadonlyMap<number, Partial<TransactionBar>>
}

/** Builds one view for each level. */
export function transactionsViews(
  result: IsolationResult,
  levels: readonly LevelResult[],
  context: TransactionContext,
): TransactionsView[] {
  const shown = levels.flatMap((level) => gatherProof(result, level).shown)
  const described = context.describe(new Set(shown))
  const withNames = <T extends Pick<LevelResult, 'facts'>>(owner: T): T => {
    const { table } = owner.facts ?? result.facts
    const nameEnd: TransactionTable['nameEnd'] = (id, end) =>
      nameEvent({ call: table.began[id] as number, return: table.ended[id] as number, ...described.get(id) }, end)
    return { ...owner, facts: { ...(owner.facts ?? result.facts), table: { ...table, nameEnd } } }
  }
  const named = { ...withNames(result), levels: result.levels.map(withNames) }
  return levels.map((level) => buildView(named, withNames(level), context, described))
}

interface Proof {
  readonly evidence: IsolationEvidence | null
  readonly edges: readonly DrawnEdge[]
  readonly labels: TransactionLabels
  /** The transactions of the timeline. */
  readonly shown: readonly number[]
}

function gatherProof(result: IsolationResult, level: LevelResult): Proof {
  const { table } = result.facts
  const evidence = collectLevelEvidence(level, result)
  const edges = evidence === null ? [] : drawnEdges(evidence)
  // Read the labels only now, because building the edges may label more transactions.
  const labels = evidence?.labels ?? new TransactionLabels(table)
  return { evidence, edges, labels, shown: selectTransactions(table, labels.transactions) }
}

function buildView(
  result: IsolationResult,
  level: LevelResult,
  context: TransactionContext,
  described: ReadonlyMap<number, Partial<TransactionBar>>,
): TransactionsView {
  const { table } = result.facts
  const { evidence, edges, labels, shown } = gatherProof(result, level)
  const explanation =
    evidence === null ? [] : [...evidence.explanation.because, evidence.explanation.conclusion].filter((line) => line !== '')
  const bars = barsOf(table, labels, shown, level.because.kind === 'anomaly' ? (level.because.anomaly.steps ?? []) : [])
  return {
    kind: 'transactions',
    level: level.level,
    tone: tones[level.verdict],
    verdict: verdictText(level).text,
    happened: evidence && anomalySummary(evidence.name),
    sentence: evidence === null ? sentenceOf(level) : contradictionOf(evidence),
    explanation,
    transactions: bars.map((bar) => ({ ...bar, ...described.get(bar.id) })),
    actor: context.actor,
    ...(table.hasTimes && drawFaults(context, bars)),
    edges: evidence === null ? [] : edges.map((edge) => edgeOf(evidence, edge, explanation)),
    hasTimes: table.hasTimes,
    notes: notesOf(table, shown.length, evidence, level),
  }
}

/** The most edges of a cycle that is spelled out. Longer cycles are summarized by their length. */
const maxListedCycle = 4

/** Returns the anomaly's title and the ordering constraints that contradict each other. */
function contradictionOf({ name, explanation: { title, conclusion }, labels, edges }: IsolationEvidence): string {
  const isNamed = anomalySummary(name) !== null
  const isCycle = edges.length > 1 && edges.every(({ to }, i) => to === edges[(i + 1) % edges.length]?.from)
  const orders = edges.map(({ from, to }, i) => `${labels.name(from)} ${i === 0 ? 'must come ' : ''}before ${labels.name(to)}`)
  const why = !isCycle
    ? conclusion
    : edges.length > maxListedCycle
      ? `each of ${edges.length} transactions must come before the next, and the last before the first`
      : `${orders.slice(0, -1).join(', ')}, and ${orders.at(-1)}`
  return [...(isNamed || why === '' ? [title] : []), ...(why === '' ? [] : [why])].join('. ')
}

function sentenceOf({ because }: LevelResult): string {
  switch (because.kind) {
    case 'implied':
      return `implied by ${because.by}, which holds`
    case 'limit':
      return `stopped by the ${because.limit} limit: ${because.reached}`
    case 'inapplicable':
      return because.reason
    default:
      return 'the dependencies between the transactions do not contradict each other'
  }
}

/** Returns the transactions to show, by start time. If there are too many, selects those nearest to `mentioned`. */
function selectTransactions(table: TransactionTable, mentioned: readonly number[]): number[] {
  const startOf = (transaction: number): number => (table.hasTimes ? (table.began[transaction] as number) : transaction)
  const isIncluded = (transaction: number): boolean => isRecorded(table, transaction) || mentioned.includes(transaction)
  const all = Array.from({ length: table.count }, (_, transaction) => transaction).filter(isIncluded)
  all.sort((a, b) => startOf(a) - startOf(b))
  if (all.length <= transactionsMax) return all
  const rank = new Map(all.map((transaction, i) => [transaction, i]))
  const centres = mentioned.length === 0 ? [0] : mentioned.map((transaction) => rank.get(transaction) as number)
  const away = all.map((_, i) => Math.min(...centres.map((centre) => Math.abs(centre - i))))
  const nearest = [...all.keys()].sort((a, b) => (away[a] as number) - (away[b] as number)).slice(0, transactionsMax)
  return nearest.sort((a, b) => a - b).map((i) => all[i] as number)
}

/**
 * Returns the timeline bars of the shown transactions.
 * @param wrong the steps that demonstrate the anomaly
 */
function barsOf(table: TransactionTable, labels: TransactionLabels, shown: readonly number[], wrong: readonly number[]): TransactionBar[] {
  const orders = new Map<number, number>()
  return shown.map((transaction) => {
    const session = table.session[transaction] as number
    const order = orders.get(session) ?? 0
    orders.set(session, order + 1)
    const indexes = labels.has(transaction) ? labels.steps(transaction).flatMap(({ step }, i) => (wrong.includes(step) ? [i] : [])) : []
    return { ...barOf(table, labels, transaction, order), ...(indexes.length > 0 && { wrong: indexes }) }
  })
}

/**
 * Returns the timeline bar of one transaction.
 * @param order the transaction's index within its session
 */
function barOf(table: TransactionTable, labels: TransactionLabels, transaction: number, order: number): TransactionBar {
  const session = table.session[transaction] as number
  const status = table.status[transaction]
  const [began, ended] = [table.began[transaction] as number, table.ended[transaction] as number]
  return {
    id: transaction,
    name: labels.has(transaction) ? labels.name(transaction) : null,
    process: !isRecorded(table, transaction) ? 'not recorded' : session === -1 ? '?' : String(table.sessions[session]),
    operations: labels.has(transaction) ? labels.steps(transaction).map(({ text }) => text) : firstSteps(table, transaction),
    ...((labels.has(transaction) || operationsOfTransaction(table, transaction).length > stepsMax) && {
      whole: wholeSteps(table, transaction, labels.has(transaction)),
    }),
    ...(!isRecorded(table, transaction) && { isInferred: true }),
    status: status === committed ? 'committed' : status === aborted ? 'aborted' : 'unknown',
    call: table.hasTimes ? began : 2 * order,
    return: table.hasTimes ? (ended === -1 ? null : ended) : 2 * order + 1,
  }
}

/** The maximum length of an unabbreviated key or value. */
const wholeWidth = 10_000

/** The maximum number of steps in the details of a transaction outside the proof. */
const detailedStepsMax = 50

function wholeSteps(table: TransactionTable, transaction: number, isInProof: boolean): string[] {
  if (!isInProof) return firstSteps(table, transaction, detailedStepsMax)
  return operationsOfTransaction(table, transaction).map((operation) => wholeStepText(table, operation, wholeWidth))
}

/** The maximum number of steps shown for a transaction outside the proof. */
const stepsMax = 8

function firstSteps(table: TransactionTable, transaction: number, count = stepsMax): string[] {
  const operations = operationsOfTransaction(table, transaction)
  const texts = operations.slice(0, count).map((operation) => stepText(table, operation, () => false))
  return operations.length > count ? [...texts, '…'] : texts
}

function edgeOf({ facts: { table }, labels }: IsolationEvidence, edge: DrawnEdge, explanation: readonly string[]): DependencyEdge {
  const { from, to, kind, key, text, fromStep, toStep, isProof } = edge
  const line = isProof ? explanation.findIndex((one) => one.includes(`${labels.name(from)} < ${labels.name(to)}, because ${text}`)) : -1
  const index = (transaction: number, step: number): number | null => {
    const at = step === -1 ? -1 : labels.steps(transaction).findIndex((shown) => shown.step === step)
    return at === -1 ? null : at
  }
  return {
    from,
    to,
    kind: kindNames[kind],
    key: key === -1 ? null : keyText(table, key),
    reason: text,
    isProof,
    line: line === -1 ? null : line,
    fromOperation: index(from, fromStep),
    toOperation: index(to, toStep),
  }
}

const kindNames: Readonly<Record<EdgeKind, string>> = { [ww]: 'ww', [wr]: 'wr', [rw]: 'rw', [so]: 'session', [rt]: 'real-time' }

function notesOf(table: TransactionTable, shown: number, evidence: IsolationEvidence | null, { because }: LevelResult): string[] {
  const notes: string[] = []
  if (because.kind === 'implied' && evidence !== null) notes.push(`This violates ${because.by}, and therefore every stronger level.`)
  const { recorded = table.count } = table
  if (shown < recorded)
    notes.push(
      `This page shows ${shown.toLocaleString('en')} of ${recorded.toLocaleString('en')} transactions: ${evidence === null ? 'the first ones' : 'those nearest to the transactions of the proof'}.`,
    )
  if (!table.hasTimes) notes.push('The transactions have no times: in the diagram, only the order within a lane is meaningful.')
  return notes
}
