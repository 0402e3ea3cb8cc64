/**
 * Checks a transactional history against isolation levels.
 *
 * Inference runs first. A level that forbids an anomaly already found is violated, with that anomaly as the reason. The remaining levels
 * are decided by saturation (weak-levels/) or by a search for a version order (order-search/). Each verdict is propagated through the
 * lattice of levels, so implied verdicts are not computed again.
 */

import { Budget, withinLimits } from '../../core/budget.ts'
import { acceptGaps, type MergedCaveats } from '../../core/caveats.ts'
import { type AcceptOptions, acceptRule } from '../../core/check-options.ts'
import { clock } from '../../core/clock.ts'
import { sortBy } from '../../core/collections.ts'
import { HistoryError } from '../../core/history-error.ts'
import { badHistoryOption, type LimitOptions, limitOptionRules, resolveLimits, withTimeLeft } from '../../core/history-options.ts'
import { suggest } from '../../core/names.ts'
import { type OptionRules, validateOptions } from '../../core/options.ts'
import { getRecording, getSource } from '../recording.ts'
import { limitRecheck } from '../review/recheck.ts'
import { listCaveats, type Review } from '../review/rule.ts'
import { applyIsolationGaps, reviewTransactions, type TransactionContext } from '../review/transactions.ts'
import type { Anomaly, AnomalyName } from './anomaly.ts'
import { checkAmbiguousReads, type IsolationDetail } from './check-ambiguous-reads.ts'
import { findCycleAnomalies } from './cycles/cycle-anomalies.ts'
import type { Facts } from './facts.ts'
import { forbids } from './forbids.ts'
import { emptyInference, infer } from './inference/infer.ts'
import type { InferOptions } from './inference/inference.ts'
import { extremeLevels, implies, isolationLevels, meaningOf, strongest } from './lattice.ts'
import type { IsolationLevel, LevelBase, LevelMeaning } from './level.ts'
import { decideStrong, type StrongBase } from './order-search/strong-levels.ts'
import { checkScans } from './predicates/check-scans.ts'
import { refineCycleNames } from './predicates/phantom-cycles.ts'
import type { IsolationResult, LevelReason, LevelResult } from './result.ts'
import { findExistingRow, withEarlierVersions, withExistingRows } from './table/existing-rows.ts'
import { aborted, committed, type TransactionTable, writeStep } from './table/transaction-table.ts'
import { vacuityReason } from './vacuity.ts'
import { decideWeak, type WeakBase, weakBases } from './weak-levels/weak-levels.ts'

/** The options of `verifyIsolation`: the levels to check, how to infer dependencies, and the limits. */
export interface IsolationOptions extends Omit<InferOptions, 'fracturedReads' | 'versions'>, LimitOptions, AcceptOptions {
  /** The levels to check, which share the time and memory limits. Defaults to `strict-serializable`, or without times to `serializable`. */
  readonly levels?: readonly IsolationLevel[]
  /**
   * Whether to look for all anomalies, including those that no requested level forbids. Defaults to true if several levels are requested.
   */
  readonly anomalies?: boolean
  /** Called periodically with a progress message, such as `serializable: 2 of 12 levels are checked`. */
  readonly onStage?: (stage: string) => void
  /**
   * What to assume about the order of each register's writes. Lists are unaffected. The default is `real-time` for the history of a
   * `transactionRecorder` and its saved files, and otherwise `any`.
   * - `any`: nothing.
   * - `real-time`: a write is older than another if it was committed, or read, before the other began. Reads may be stale.
   * - `sequential`, `linearizable`: each register on its own has that level, like Elle's `sequential-keys?` and `linearizable-keys?`.
   *
   * Without times, `real-time` and `linearizable` order only the versions that one transaction accesses.
   */
  readonly versions?: NonNullable<InferOptions['versions']> | 'any'
}

/** The options after `resolveVersions`. */
export type DecisionOptions = Omit<IsolationOptions, 'versions'> & Pick<InferOptions, 'versions'>

export const isolationOptionNames: OptionRules<IsolationOptions> = {
  levels: true,
  ...limitOptionRules,
  anomalies: true,
  onStage: true,
  accept: acceptRule,
  neverWritten: ['violation', 'ignored'],
  versions: ['any', 'sequential', 'real-time', 'linearizable'],
}

/**
 * Checks a table of transactions against isolation levels, and reports its anomalies. A level is `unknown` if a limit is reached, the
 * history has nothing to check, or a gap is open, as when no read or no write was committed.
 *
 * @throws HistoryError `option` for an unknown level
 * @example
 * const table = tableOf(transactionsOf(events))
 * const { levels } = verifyIsolation(table, { levels: ['snapshot-isolation', 'serializable'] })
 * for (const { level, verdict } of levels) console.log(level, verdict)
 */
export function verifyIsolation(table: TransactionTable, options: IsolationOptions = {}): IsolationResult & MergedCaveats {
  validateOptions('verifyIsolation', options, isolationOptionNames, badHistoryOption)
  const events = getSource(table) ?? []
  const review = reviewIsolation(table, options, getRecording(events) !== undefined)
  const caveats = acceptGaps(listCaveats(review, events), options.accept, review.result.weakest.length === 0)
  return Object.assign(applyIsolationGaps(review.result, caveats), caveats)
}

/** Like `verifyIsolation`, but leaves the gaps to the caller. */
export function reviewIsolation(table: TransactionTable, given: IsolationOptions, hasOneClock = false): Review<IsolationResult> {
  const { options, isOrderAssumed } = resolveVersions(table, given, hasOneClock)
  const first = decideIsolation(table, options)
  return reviewTransactions(first, { table, options, isOrderAssumed, ...prepareRecheck(table, options, first) })
}

/**
 * Applies the default of `versions`.
 * @param hasOneClock whether recorders have timed all transactions with one clock
 */
export function resolveVersions(
  table: TransactionTable,
  { versions: stated, ...others }: IsolationOptions,
  hasOneClock: boolean,
): { readonly options: DecisionOptions; readonly isOrderAssumed: boolean } {
  const isOrderAssumed = stated === undefined && hasOneClock && table.hasTimes && table.kind.includes(writeStep)
  const versions = isOrderAssumed ? 'real-time' : stated === 'any' ? undefined : stated
  return { options: { ...others, ...(versions && { versions }) }, isOrderAssumed }
}

/** Returns the means for the review of `first` to check the table again, if there is time for that. */
export function prepareRecheck(
  table: TransactionTable,
  options: DecisionOptions,
  first: IsolationResult,
): Pick<TransactionContext, 'recheck'> {
  const { versions: _, ...others } = options
  const limited = limitRecheck(others, first.seconds)
  return limited === null ? {} : { recheck: (levels, order) => decideIsolation(table, { ...limited, ...order, levels, anomalies: false }) }
}

/** Returns the formal verdicts, before their review. */
export function decideIsolation(table: TransactionTable, options: DecisionOptions): IsolationResult {
  validateOptions('verifyIsolation', options, isolationOptionNames, badHistoryOption)
  const started = clock.now()
  const { levels = [table.hasTimes ? 'strict-serializable' : 'serializable'] } = options
  const other = levels.find((level) => !isolationLevels.includes(level))
  if (other !== undefined) throw new HistoryError('option', `unknown isolation level "${other}"${suggest(other, isolationLevels)}`)
  const anomalies = options.anomalies ?? levels.length > 1
  const whole = options.neverWritten === 'ignored' ? completePartialHistory(table, options) : table
  if (whole.scans === undefined) return checkLevels(whole, { ...options, levels, anomalies })
  const check = (expanded: TransactionTable, requested: readonly IsolationLevel[], isReported: boolean): IsolationResult =>
    checkLevels(expanded, {
      ...withTimeLeft(options, (clock.now() - started) / 1000),
      levels: requested,
      anomalies: anomalies && isReported,
    })
  const result = checkScans(whole, { ...options, levels, anomalies }, check, new Budget(resolveLimits(options)))
  return { ...result, seconds: (clock.now() - started) / 1000 }
}

/**
 * Adds the versions that existed before a partial history. In real time, a row that predates the history is older than every write.
 * Formally, its write may have happened at any time.
 */
function completePartialHistory(table: TransactionTable, { versions }: InferOptions): TransactionTable {
  return versions === 'real-time' && findExistingRow(table) !== undefined ? withExistingRows(table) : withEarlierVersions(table)
}

type ResolvedOptions = DecisionOptions & Required<Pick<DecisionOptions, 'levels' | 'anomalies'>>

/**
 * The time limit if the user sets none. The search over ambiguous reads can take exponential time, which would hang a test that has set
 * no limit.
 */
const defaultSearchSeconds = 60

/** Checks a table in which every observation is a read, though some reads may be ambiguous. */
function checkLevels(table: TransactionTable, options: ResolvedOptions): IsolationResult {
  const started = clock.now()
  const { levels, anomalies } = options
  const ambiguous = Int32Array.from([...(table.ambiguousReads?.keys() ?? []), ...(table.ambiguousOmissions?.keys() ?? [])]).sort()
  if (ambiguous.length === 0) return checkResolvedTable(table, options)
  const check = (reading: TransactionTable, requested: readonly IsolationLevel[], detail: IsolationDetail): IsolationResult => {
    const remaining = withTimeLeft(options, (clock.now() - started) / 1000)
    const overrides = { levels: requested, anomalies: anomalies && detail === 'report' }
    return checkResolvedTable(reading, { ...remaining, ...overrides }, detail !== 'verdict')
  }
  const result = checkAmbiguousReads(
    table,
    ambiguous,
    levels,
    check,
    new Budget({ seconds: defaultSearchSeconds, ...resolveLimits(options) }),
  )
  return { ...result, seconds: (clock.now() - started) / 1000 }
}

/** Checks a table under one fixed write-read relation, ignoring the ambiguity of its reads. */
function checkResolvedTable(table: TransactionTable, options: ResolvedOptions, explains = true): IsolationResult {
  const started = clock.now()
  const { levels, anomalies: findsAll } = options
  const checker = new IsolationChecker(table, { ...options, fracturedReads: findsAll }, explains)
  if (findsAll) checker.findCycles()
  checker.decideAll(levels)
  const results = levels.map((level) => checker.resultOf(level))
  return {
    transactions: countByStatus(table),
    operations: table.stepsFrom[table.recorded ?? table.count] as number,
    levels: results,
    ...extremeLevels(results),
    anomalies: checker.anomalies,
    counts: checker.counts,
    anomaliesLimit: checker.anomaliesLimit,
    seconds: (clock.now() - started) / 1000,
    table,
    facts: checker.facts,
  }
}

/** The fraction of the remaining time that one search may use if other levels are still undecided. */
const searchShare = 0.5

/** Returns whether an anomaly is a named pattern. Those names are more familiar than cycle classes, so they win ties. */
const isPattern = (name: AnomalyName): boolean => /^(fractured-read|long-fork|write-skew)/.test(name)

/** Runs inference on one table and records a verdict for each level, within a shared budget. */
class IsolationChecker {
  readonly facts: Facts
  readonly counts: ReadonlyMap<AnomalyName, number>
  anomalies: readonly Anomaly[]
  anomaliesLimit: 'time' | 'memory' | null = null
  readonly #budget: Budget
  readonly #results = new Map<IsolationLevel, LevelResult>()
  /** The limit that stopped inference, if any. */
  readonly #inferenceLimit: 'time' | 'memory' | null
  /** The reason why the history has nothing to check, or null. */
  readonly #vacuityReason: string | null
  /** Whether to find the reason for a violation, which can take longer than the verdict. */
  readonly #explains: boolean
  #stage = 'dependency inference'
  #searchedCycles = false
  #writes: Uint8Array | null = null

  constructor(table: TransactionTable, options: DecisionOptions & InferOptions, explains: boolean) {
    const { onStage } = options
    this.#explains = explains
    this.#vacuityReason = vacuityReason(table, options)
    this.#budget = new Budget(resolveLimits(options), onStage && (() => onStage(this.#stage)))
    const inferred = withinLimits(() => infer(table, options, this.#budget))
    this.#inferenceLimit = 'limit' in inferred ? inferred.limit : null
    this.anomaliesLimit = this.#inferenceLimit
    const { facts, anomalies, counts } = 'limit' in inferred ? emptyInference(table) : inferred.value
    this.facts = facts
    this.anomalies = anomalies
    this.counts = counts
  }

  resultOf(level: IsolationLevel): LevelResult {
    return this.#results.get(level) as LevelResult
  }

  /**
   * Decides all levels. The strongest go first, because if they hold, so do the rest. The rest go weakest first, because a violation
   * implies that every stronger level is violated.
   */
  decideAll(levels: readonly IsolationLevel[]): void {
    const ordered = isolationLevels.filter((level) => levels.includes(level))
    for (const level of ordered) if (this.#isInapplicable(level)) this.#record(level, 0, 'inapplicable', 'none', this.#inapplicable(level))
    for (const level of [...strongest(ordered.filter((one) => !this.#results.has(one))), ...ordered]) {
      if (this.#results.has(level)) continue
      this.#stage = `${level}: ${this.#results.size} of ${ordered.length} levels checked`
      this.#decide(level, ordered)
    }
  }

  findCycles(): void {
    if (this.#searchedCycles || this.#inferenceLimit !== null) return
    this.#searchedCycles = true
    this.#stage = 'search for dependency cycles'
    const order = this.facts.table.hasTimes ? 'real-time' : 'session'
    const found = withinLimits(() => findCycleAnomalies(this.facts, { order, budget: this.#budget }))
    this.anomaliesLimit = 'limit' in found ? found.limit : this.#budget.exhausted()
    if ('value' in found) this.anomalies = [...this.anomalies, ...refineCycleNames(found.value, this.facts.table)]
  }

  #decide(level: IsolationLevel, requested: readonly IsolationLevel[]): void {
    const started = clock.now()
    const meaning = meaningOf(level)
    const named = this.#anomalyAgainst(meaning)
    if (named) this.#record(level, started, 'violated', 'anomalies', { kind: 'anomaly', anomaly: named })
    else if (this.#inferenceLimit !== null) this.#recordLimit(level, started, this.#inferenceLimit, 'dependency inference did not finish')
    else if (this.#vacuityReason !== null)
      this.#record(level, started, 'unknown', 'none', { kind: 'inapplicable', reason: this.#vacuityReason })
    else {
      const isWeak = (weakBases as readonly LevelBase[]).includes(meaning.base)
      const end = withinLimits(() => {
        if (isWeak) this.#decideWeak(level, meaning as LevelMeaning & { base: WeakBase }, started)
        else this.#decideStrong(level, meaning as LevelMeaning & { base: StrongBase }, started, requested)
      })
      if ('limit' in end) this.#recordLimit(level, started, end.limit, `${isWeak ? 'saturation' : 'the search'} did not finish`)
    }
    const { verdict, algorithm } = this.resultOf(level)
    if (verdict !== 'holds' && verdict !== 'violated') return
    for (const other of requested)
      if (!this.#results.has(other) && (verdict === 'holds' ? implies(level, other) : implies(other, level)))
        this.#results.set(other, { level: other, verdict, algorithm, seconds: 0, because: { kind: 'implied', by: level } })
  }

  #decideWeak(level: IsolationLevel, { base, order }: LevelMeaning & { base: WeakBase }, started: number): void {
    const decision = decideWeak(this.facts, base, order, this.#budget)
    if (decision.holds) this.#record(level, started, 'holds', 'saturation', { kind: 'decided' })
    else
      this.#record(
        level,
        started,
        'violated',
        'saturation',
        this.#anomalyOrProof(level, () => ({ kind: 'weak', decision })),
      )
  }

  #decideStrong(
    level: IsolationLevel,
    { base, order }: LevelMeaning & { base: StrongBase },
    started: number,
    requested: readonly IsolationLevel[],
  ): void {
    // Reserve time for the remaining levels, which may be easy to decide.
    const isLast = requested.every((other) => other === level || this.#results.has(other))
    const budget = isLast ? this.#budget : this.#budget.part(searchShare)
    const end = decideStrong(this.facts, base, order, budget)
    const { verdict, algorithm } = end
    if (verdict === 'holds') this.#record(level, started, verdict, algorithm, { kind: 'decided' })
    else if (verdict === 'unknown') this.#recordLimit(level, started, end.limit, end.reached, algorithm)
    else {
      const because = this.#anomalyOrProof(level, () => ({ kind: 'strong', decision: end.evidence() }))
      this.#record(level, started, verdict, algorithm, because)
    }
  }

  /**
   * Returns a named anomaly that the level forbids, if there is one. Calls `prove` only otherwise, since proofs are slower and less
   * familiar.
   */
  #anomalyOrProof(level: IsolationLevel, prove: () => LevelReason): LevelReason {
    if (!this.#explains) return { kind: 'decided' }
    this.findCycles()
    const anomaly = this.#anomalyAgainst(meaningOf(level))
    return anomaly ? { kind: 'anomaly', anomaly } : prove()
  }

  #recordLimit(level: IsolationLevel, started: number, limit: 'time' | 'memory', reached: string, algorithm = 'none'): void {
    this.#record(level, started, 'unknown', algorithm, { kind: 'limit', limit, reached })
  }

  /** Returns the simplest anomaly that the level forbids: the one with the fewest transactions, preferring named patterns. */
  #anomalyAgainst(meaning: LevelMeaning): Anomaly | undefined {
    const against = this.anomalies.filter((anomaly) => forbids(meaning, anomaly, (transaction) => this.#isReadOnly(transaction)))
    return sortBy(against, ({ transactions, name }) => 2 * transactions.length + (isPattern(name) ? 0 : 1))[0]
  }

  #isReadOnly(transaction: number): boolean {
    if (this.#writes === null) {
      this.#writes = new Uint8Array(this.facts.table.count)
      for (const writer of this.facts.writer) this.#writes[writer] = 1
    }
    return this.#writes[transaction] === 0
  }

  #isInapplicable(level: IsolationLevel): boolean {
    return meaningOf(level).order === 'real-time' && !this.facts.table.hasTimes
  }

  #inapplicable(level: IsolationLevel): LevelReason {
    return { kind: 'inapplicable', reason: `${level} needs the start and end times of transactions, which the history lacks` }
  }

  #record(level: IsolationLevel, started: number, verdict: LevelResult['verdict'], algorithm: string, because: LevelReason): void {
    const seconds = started === 0 ? 0 : (clock.now() - started) / 1000
    this.#results.set(level, { level, verdict, algorithm, seconds, because })
  }
}

function countByStatus({ status, recorded }: TransactionTable): IsolationResult['transactions'] {
  const found = { committed: 0, aborted: 0, unknown: 0 }
  for (const one of status.subarray(0, recorded)) {
    if (one === committed) found.committed++
    else if (one === aborted) found.aborted++
    else found.unknown++
  }
  return found
}
