/**
 * Checks histories with ambiguous reads: reads of a value that a register held several times, such as a balance or null, and rows that a scan
 * omitted. A level holds if it holds for some assignment of versions to them, and is violated if it is violated for every assignment.
 *
 * The search starts from the most likely assignment. It reduces each violation to the few reads that cause it, and moves to an assignment
 * that avoids all such conflicts. Most conflicts are local, so it looks for them in short windows before it checks the whole history.
 */
import { type Budget, withinLimits } from '../../core/budget.ts'
import { shrink } from '../../core/shrink.ts'
import { ReadCandidates } from './ambiguous-reads/candidates.ts'
import { NogoodSolver, type ReadAssignment } from './ambiguous-reads/nogoods.ts'
import { findExcessOverwrites } from './ambiguous-reads/overwrites.ts'
import { subTable } from './ambiguous-reads/sub-table.ts'
import { collectLevelEvidence } from './evidence/level-evidence.ts'
import { extremeLevels, implies, isolationLevels, levelNamed, meaningOf } from './lattice.ts'
import type { IsolationLevel } from './level.ts'
import type { IsolationResult, LevelResult } from './result.ts'
import { readStep, type TransactionTable, unknownVersion } from './table/transaction-table.ts'

/** How much a check must find out: only the verdicts, also the reason for each violation, or everything that the user asked for. */
export type IsolationDetail = 'verdict' | 'reason' | 'report'

/** Checks a table in which every read has a fixed version. */
type CheckTable = (table: TransactionTable, levels: readonly IsolationLevel[], detail: IsolationDetail) => IsolationResult

/** The number of transactions in a window. Consecutive windows overlap by half. */
const windowLength = 128

/** The amounts by which `guideByTime` lets reads be stale, in events. It tries each in turn. */
const stalenessBounds = [8, 64, 512]
/** The most windows that may violate one of the `stalenessBounds`. A few are tolerated, because they may hold real anomalies. */
const failedWindowsMax = 4
/** The most conflicts after which `guideByTime` gives up on a window. A refutation could need one for every deletion of a key. */
const guideConflictsMax = 24
/** The most conflicts after which `tryRefute` gives up. */
const refuteConflictsMax = 64
/** The fraction of the remaining time that `guideByTime` may use. */
const guideShare = 0.5
/** The fraction of the remaining time that the search for one level may use. */
const levelShare = 0.5
const lastLevelShare = 0.9

/**
 * Checks the levels under the most likely assignment first, and searches other assignments only for levels that it violates.
 * @param reads the steps of the ambiguous reads
 */
export function checkAmbiguousReads(
  table: TransactionTable,
  reads: Int32Array,
  levels: readonly IsolationLevel[],
  check: CheckTable,
  budget: Budget,
): IsolationResult {
  const candidates = new ReadCandidates(table, reads)
  let best: ReadAssignment = new Map(Array.from(reads, (read) => [read, candidates.likeliest(read)]))
  let result = check(withAssignment(table, reads, best), levels, 'report')
  const found = new Map(result.levels.map((one) => [one.level, one]))
  const violated = (): IsolationLevel[] => isolationLevels.filter((level) => found.get(level)?.verdict === 'violated')
  if (violated().length === 0 && result.anomalies.length === 0 && table.scans === undefined) return result
  const certain = check(withAssignment(table, reads, new Map()), violated(), 'verdict')
  const open = violated().filter((level) => levelIn(certain, level).verdict !== 'violated')
  /** The reads on which the violations depend. */
  const support = new Set<number>()
  const lostUpdate = findExcessOverwrites(table)
  // Go from strongest to weakest, since an assignment that satisfies a level also satisfies those that it implies.
  for (const level of open.toReversed()) {
    if (found.get(level)?.verdict !== 'violated') continue
    if (lostUpdate !== undefined && implies(level, 'parallel-snapshot-isolation')) {
      for (const read of lostUpdate) support.add(read)
      continue
    }
    // Leave time for the other levels, and for the proofs.
    const share = budget.part(level === open[0] ? lastLevelShare : levelShare)
    const local =
      table.scans &&
      withinLimits(() => new AssignmentSearch(table, reads, level, new NogoodSolver(candidates, best), check, share).tryRefute())
    if (local !== undefined && 'value' in local && local.value !== null) {
      for (const read of local.value.support) support.add(read)
      continue
    }
    const solver = new NogoodSolver(candidates, guideByTime(table, reads, level, candidates, best, check, share.part(guideShare)))
    const end = withinLimits(() => new AssignmentSearch(table, reads, level, solver, check, share).run())
    if ('limit' in end) {
      const remedy =
        table.hasTimes && certain.facts.assumption === undefined ? "; --versions real-time (versions: 'real-time') narrows it" : ''
      const reached = `the search for the versions seen by ${reads.length} reads of ${table.scans === undefined ? 'repeated values' : 'absent rows'} did not finish${remedy}`
      found.set(level, { ...levelIn(certain, level), verdict: 'unknown', because: { kind: 'limit', limit: end.limit, reached } })
    } else if ('support' in end.value) for (const read of end.value.support) support.add(read)
    else {
      found.set(level, end.value)
      if (end.value.verdict !== 'holds') continue
      best = solver.assignment
      result = check(withAssignment(table, reads, best), violated(), 'report')
      for (const one of result.levels) if (one.verdict === 'holds') found.set(one.level, one)
    }
  }
  // A weak level tolerates wrong guesses, and their anomalies must not be reported.
  if (violated().length > 0 || result.anomalies.length > 0 || table.scans !== undefined) {
    // Prove all violations from the same facts. Other ambiguous reads are left out, since a wrong guess would add a spurious conflict.
    const needed = new Map([...best].filter(([read]) => support.has(read)))
    result = check(withAssignment(table, reads, needed), violated(), 'report')
    // The evidence must still show the value that each read returned.
    for (const { version } of [result.table, result.facts.table])
      for (const read of table.ambiguousReads?.keys() ?? []) version[read] = best.get(read) as number
    for (const one of result.levels) if (one.verdict !== 'holds') found.set(one.level, one)
  }
  const all = levels.map((level) => found.get(level) as LevelResult)
  return { ...result, levels: all, ...extremeLevels(all) }
}

/**
 * Improves an assignment by removing its conflicts with the level's real-time variant, allowing reads to be slightly stale. Without real
 * time, a wrong version often causes a conflict only far away, and the search would try many. The result is only a starting point.
 */
function guideByTime(
  table: TransactionTable,
  reads: Int32Array,
  level: IsolationLevel,
  candidates: ReadCandidates,
  start: ReadAssignment,
  check: CheckTable,
  budget: Budget,
): ReadAssignment {
  const { base, order } = meaningOf(level)
  const timed = levelNamed(base, 'real-time')
  if (!table.hasTimes || order === 'real-time' || timed === null) return start
  for (const staleness of stalenessBounds) {
    const relaxed = { ...table, began: table.began.map((at) => Math.max(0, at - staleness)) }
    let solver = new NogoodSolver(candidates, start)
    let failed = 0
    const end = withinLimits(() => {
      for (const window of windowsOf(table)) {
        if (new AssignmentSearch(relaxed, reads, timed, solver, check, budget).tryWindow(window)) continue
        if (++failed > failedWindowsMax) return
        // Forget the conflicts, which may exclude every assignment.
        solver = new NogoodSolver(candidates, solver.assignment)
      }
    })
    if ('limit' in end || failed <= failedWindowsMax) return solver.assignment
  }
  return start
}

/** Yields the transactions of each window. A history that fits into one has none. */
function* windowsOf({ count }: TransactionTable): Generator<readonly number[]> {
  for (let from = 0; count > windowLength && from < count - windowLength / 2; from += windowLength / 2)
    yield Array.from({ length: Math.min(windowLength, count - from) }, (_, i) => from + i)
}

/** A proof that no assignment satisfies a level: every assignment to the reads in `support` has a conflict. */
interface AssignmentsRefuted {
  readonly support: ReadonlySet<number>
}

/** Searches for an assignment that satisfies one level. */
class AssignmentSearch {
  readonly #table: TransactionTable
  readonly #reads: Int32Array
  readonly #level: IsolationLevel
  readonly #solver: NogoodSolver
  readonly #check: CheckTable
  readonly #budget: Budget

  constructor(table: TransactionTable, reads: Int32Array, level: IsolationLevel, solver: NogoodSolver, check: CheckTable, budget: Budget) {
    this.#table = table
    this.#reads = reads
    this.#level = level
    this.#solver = solver
    this.#check = check
    this.#budget = budget
  }

  /**
   * Returns a refutation, or the first result for the whole history that is not a violation.
   * @throws LimitReached
   */
  run(): LevelResult | AssignmentsRefuted {
    const first = levelIn(this.#verify(null, this.#solver.assignment, 'verdict'), this.#level)
    if (first.verdict !== 'violated') return first
    for (const window of windowsOf(this.#table)) {
      const end = this.#removeConflicts(() => this.#withWriters(window))
      if ('support' in end) return end
    }
    return this.#removeConflicts(() => null)
  }

  /**
   * Looks for a refutation among the first conflicts of the windows. Phantoms tend to be frequent and local, and `guideByTime` is slowest on
   * histories that have many.
   */
  tryRefute(): AssignmentsRefuted | null {
    let conflicts = 0
    for (const window of windowsOf(this.#table)) {
      let end = this.#removeConflict(this.#withWriters(window))
      while (end === null && ++conflicts < refuteConflictsMax) end = this.#removeConflict(this.#withWriters(window))
      if (end === null || 'support' in end) return end
    }
    return null
  }

  /** Makes a few changes so that a window satisfies the level. If they do not suffice, restores the window's reads and returns false. */
  tryWindow(window: readonly number[]): boolean {
    const { assignment } = this.#solver
    const reads = this.#readsOf(this.#withWriters(window)).filter((read) => assignment.has(read))
    const before = reads.map((read) => [read, assignment.get(read) as number] as const)
    for (let conflicts = 0; conflicts < guideConflictsMax; conflicts++) {
      const end = this.#removeConflict(this.#withWriters(window))
      if (end === null) continue
      if ('support' in end) break
      return true
    }
    for (const [read, version] of before) assignment.set(read, version)
    return false
  }

  /**
   * Changes the assignment repeatedly, until the check has a result or all assignments are refuted.
   * @param scope returns the transactions to check under the current assignment, or null for the whole table
   */
  #removeConflicts(scope: () => readonly number[] | null): LevelResult | AssignmentsRefuted {
    for (;;) {
      const end = this.#removeConflict(scope())
      if (end !== null) return end
    }
  }

  /** Checks some transactions, or all if `members` is null. Returns null if it found a conflict and changed the assignment to avoid it. */
  #removeConflict(members: readonly number[] | null): LevelResult | AssignmentsRefuted | null {
    const checked = this.#verify(members, this.#solver.assignment, 'reason')
    const result = levelIn(checked, this.#level)
    if (result.verdict !== 'violated') return result
    const labels = collectLevelEvidence(result, checked)?.labels
    const suspects = (members ?? [...this.#table.status.keys()]).filter((_, i) => labels?.has(i) === true)
    const support = this.#solver.exclude(this.#findConflict(this.#withWriters(suspects), members), () => this.#budget.requireTime())
    return support && { support }
  }

  /** Returns a minimal set of ambiguous reads whose current versions violate the level, among the suspects' reads if those suffice. */
  #findConflict(suspects: readonly number[], members: readonly number[] | null): readonly number[] {
    const { assignment } = this.#solver
    const isViolated = (scope: readonly number[] | null, reads: readonly number[]): boolean => {
      const part = new Map(reads.map((read) => [read, assignment.get(read) as number]))
      return levelIn(this.#verify(scope, part, 'verdict'), this.#level).verdict === 'violated'
    }
    const ambiguousIn = (scope: readonly number[] | null): number[] =>
      scope === null ? [...this.#reads] : this.#readsOf(scope).filter((read) => assignment.has(read))
    const scope = isViolated(suspects, ambiguousIn(suspects)) ? suspects : members
    return shrink(
      ambiguousIn(scope),
      (reads) => isViolated(scope, reads),
      () => true,
    ).kept
  }

  /** Checks some transactions, or all if `members` is null. Ambiguous reads outside the assignment are unknown. */
  #verify(members: readonly number[] | null, assignment: ReadAssignment, detail: IsolationDetail): IsolationResult {
    this.#budget.requireTime()
    const table = this.#table
    const versionOf = (read: number): number =>
      this.#solver.assignment.has(read) ? (assignment.get(read) ?? unknownVersion) : (table.version[read] as number)
    const part = members === null ? withAssignment(table, this.#reads, assignment) : subTable(table, members, versionOf)
    return this.#check(part, [this.#level], detail)
  }

  /** Returns the transactions and the writers of what they read, in ascending order. */
  #withWriters(transactions: readonly number[]): number[] {
    const { version, versions } = this.#table
    const seen = this.#readsOf(transactions).map((read) => this.#solver.assignment.get(read) ?? (version[read] as number))
    const writers = seen.map((one) => versions.transaction[one] ?? -1).filter((writer) => writer !== -1)
    return [...new Set([...transactions, ...writers])].sort((a, b) => a - b)
  }

  #readsOf(transactions: readonly number[]): number[] {
    const { stepsFrom, kind } = this.#table
    const reads: number[] = []
    for (const t of transactions)
      for (let step = stepsFrom[t] as number; step < (stepsFrom[t + 1] as number); step++) if (kind[step] === readStep) reads.push(step)
    return reads
  }
}

/** Returns the table with the assigned versions. The other ambiguous reads become unknown. */
function withAssignment(table: TransactionTable, reads: Int32Array, assignment: ReadAssignment): TransactionTable {
  const version = table.version.slice()
  for (const read of reads) version[read] = assignment.get(read) ?? unknownVersion
  return { ...table, version }
}

function levelIn({ levels }: IsolationResult, level: IsolationLevel): LevelResult {
  return levels.find((one) => one.level === level) as LevelResult
}
