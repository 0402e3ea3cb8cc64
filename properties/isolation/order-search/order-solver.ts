/**
 * A CDCL solver that searches for an order of runs with no forbidden cycle or walk (Marques-Silva and Sakallah, GRASP, 1999; Eén and
 * Sörensson, MiniSat, 2003). It starts with no clauses and learns them from the conflicts that `OrderTheory` reports (Bayless et al., SAT
 * modulo monotonic theories, AAAI 2015).
 *
 * Variable v is a pair of runs of one key, and literals 2v and 2v + 1 are its two orders. The theory creates variables lazily.
 *
 * Invariants:
 *
 * - The theory holds exactly the first `#asserted` literals of the trail, and their arcs leave its graph acyclic.
 * - Before each decision, the whole trail has been propagated and asserted.
 * - Every learned clause follows from theory lemmas by resolution, so a conflict at level 0 refutes the level.
 * - The result is `solved` only if every variable is assigned and the theory needs no new one. Its topological order then gives a version
 *   order that satisfies the level.
 * - Learned units are stored in `#units` and reasserted at each restart, because chronological backtracking may assign them above level 0.
 */
import type { Budget } from '../../../core/budget.ts'
import { extended } from '../../../core/growing-array.ts'
import { ActivityHeap } from './activity-heap.ts'
import { ClauseDatabase } from './clauses.ts'
import { Derivations } from './derivations.ts'
import type { OrderTheory } from './order-theory.ts'

/** The outcome of a search: satisfiable, unsatisfiable, work limit exceeded, or budget exhausted. */
export type SolverOutcome = 'solved' | 'contradiction' | 'given up' | 'time' | 'memory'

const restartUnit = 10
const initialLearnedMax = 4000
/** The most decision levels that a backjump may skip. A longer one is replaced by chronological backtracking. */
const maxBackjump = 50
const workBetweenLimitChecks = 1 << 21

export class OrderSolver {
  conflicts = 0
  decisions = 0
  readonly #theory: OrderTheory
  readonly #budget: Budget
  #variables = 0
  /** The truth value of each literal: 1 if true, -1 if false and 0 if unassigned. */
  #value = new Int8Array(0)
  #level = new Int32Array(0)
  /** The clause that implied each variable's value, or -1 if none did. */
  #reason = new Int32Array(0)
  #trail = new Int32Array(0)
  #trailLength = 0
  /** The lengths of the trail prefixes that have been unit-propagated and asserted to the theory. */
  #propagated = 0
  #asserted = 0
  /** The index in the trail at which each decision level starts. */
  readonly #decisionStarts: number[] = []
  readonly #clauses: ClauseDatabase = new ClauseDatabase()
  #learned: number[] = []
  #learnedMax = initialLearnedMax
  readonly #heap: ActivityHeap = new ActivityHeap()
  readonly #derivations: Derivations
  /** The learned unit clauses and their derivations, by variable. */
  readonly #units = new Map<number, { readonly literal: number; readonly derivation: number }>()
  #contradiction = -1
  #seen = new Uint8Array(0)
  readonly #cost = (literal: number): 0 | 1 => (this.#level[literal >> 1] === 0 ? 0 : 1)
  readonly #onUnit = (literal: number, clause: number): void => this.#enqueue(literal, clause)
  #nextLimitCheck = 0

  constructor(theory: OrderTheory, budget: Budget) {
    this.#theory = theory
    this.#budget = budget
    this.#derivations = new Derivations(budget.bytes / 4)
  }

  /**
   * Returns the theory lemmas (sets of incompatible literals) that together exclude every assignment. Returns null if there was no
   * contradiction or the derivation log overflowed.
   */
  lemmas(): number[][] | null {
    if (this.#contradiction === -1 || !this.#derivations.isComplete) return null
    return this.#derivations.lemmasOf(this.#contradiction, (variable) => this.#antecedentsOf(variable))
  }

  /**
   * Searches with Luby restarts.
   * @param workMax the work limit, measured roughly in arcs examined and checked only at restarts
   */
  solve(workMax: number = Number.POSITIVE_INFINITY): SolverOutcome {
    for (let restarts = 0; ; restarts++) {
      if (this.#work() > workMax) return 'given up'
      const end = this.#searchFor(restartUnit * luby(restarts))
      if (end !== null) return end
      this.#backtrackTo(0)
      this.#addUnits()
      if (this.#learned.length > this.#learnedMax) this.#reduceLearned()
    }
  }

  /** Searches until there is a result, or returns null after `conflictsMax` conflicts. */
  #searchFor(conflictsMax: number): SolverOutcome | null {
    for (let conflicts = 0; conflicts < conflictsMax; ) {
      if (this.#isLimitCheckDue()) {
        const limit = this.#limit()
        if (limit !== null) return limit
      }
      const conflict = this.#propagate()
      if (conflict === null) {
        if (!this.#decide()) return 'solved'
      } else if (this.#decisionStarts.length === 0) {
        this.conflicts++
        this.#contradiction = this.#derivations.addResolution([conflict.derivation, ...conflict.literals.map(asVariable)])
        return 'contradiction'
      } else {
        this.conflicts++
        const units = this.#units.size
        if (!this.#learn(conflict)) return 'contradiction'
        // A conflict that yields a new unit clause is permanent progress, so it does not count towards a restart.
        if (this.#units.size === units) conflicts++
      }
    }
    return null
  }

  #decide(): boolean {
    let variable = this.#nextVariable()
    if (variable === -1 && this.#theory.addOpenPairs()) {
      this.#addVariables(this.#theory.pairs.count)
      variable = this.#nextVariable()
    }
    if (variable === -1) return false
    this.decisions++
    this.#decisionStarts.push(this.#trailLength)
    this.#enqueue(this.#units.get(variable)?.literal ?? this.#theory.preferredLiteral(variable), -1)
    return true
  }

  #nextVariable(): number {
    let variable = this.#heap.pop()
    while (variable !== -1 && this.#value[2 * variable] !== 0) variable = this.#heap.pop()
    return variable
  }

  #addVariables(count: number): void {
    if (count > this.#level.length) {
      const capacity = Math.max(64, count, 2 * this.#level.length)
      this.#value = extended(this.#value, 2 * capacity)
      this.#level = extended(this.#level, capacity)
      this.#reason = extended(this.#reason, capacity).fill(-1, this.#reason.length)
      this.#trail = extended(this.#trail, capacity)
      this.#seen = extended(this.#seen, capacity)
      this.#heap.extendTo(capacity)
    }
    for (let variable = this.#variables; variable < count; variable++) this.#heap.add(variable)
    this.#variables = count
  }

  #isLimitCheckDue(): boolean {
    const work = this.#work()
    if (work < this.#nextLimitCheck) return false
    this.#nextLimitCheck = work + workBetweenLimitChecks
    return true
  }

  #work(): number {
    return this.#theory.graph.steps + 256 * (this.conflicts + this.decisions)
  }

  #limit(): SolverOutcome | null {
    const bytes = this.#clauses.bytes + this.#theory.graph.bytes + 64 * this.#variables
    return bytes > this.#budget.bytes / 2 ? 'memory' : this.#budget.exhausted()
  }

  #enqueue(literal: number, reason: number): void {
    const variable = literal >> 1
    this.#value[literal] = 1
    this.#value[literal ^ 1] = -1
    this.#level[variable] = this.#decisionStarts.length
    this.#reason[variable] = reason
    this.#trail[this.#trailLength++] = literal
  }

  #backtrackTo(level: number): void {
    if (this.#decisionStarts.length <= level) return
    const length = this.#decisionStarts[level] as number
    for (let i = this.#trailLength - 1; i >= length; i--) {
      const literal = this.#trail[i] as number
      this.#value[literal] = 0
      this.#value[literal ^ 1] = 0
      this.#heap.add(literal >> 1)
    }
    this.#trailLength = length
    this.#decisionStarts.length = level
    this.#propagated = Math.min(this.#propagated, length)
    this.#asserted = Math.min(this.#asserted, length)
    this.#theory.shrinkTo(this.#asserted)
  }

  #propagate(): Conflict | null {
    for (;;) {
      while (this.#propagated < this.#trailLength) {
        const falsified = (this.#trail[this.#propagated++] as number) ^ 1
        const clause = this.#clauses.propagate(falsified, this.#value, this.#onUnit)
        if (clause !== -1) return { literals: this.#clauses.literalsOf(clause), derivation: this.#clauses.derivationOf(clause) }
      }
      if (this.#asserted === this.#trailLength) return null
      const literal = this.#trail[this.#asserted] as number
      const incompatible = this.#theory.assert(literal, this.#cost)
      if (incompatible !== null) {
        const lemma = incompatible.includes(literal) ? incompatible : [...incompatible, literal]
        return { literals: lemma.map((other) => other ^ 1), derivation: this.#derivations.addLemma(lemma) }
      }
      this.#asserted++
    }
  }

  /** Learns the first-UIP clause of a conflict, backtracks and asserts it. Returns false if that refutes the level. */
  #learn({ literals, derivation }: Conflict): boolean {
    const level = this.#decisionStarts.length
    const learned = [-1]
    const antecedents = [derivation]
    const touched: number[] = []
    let open = 0
    let at = this.#trailLength
    let next: readonly number[] = literals
    for (;;) {
      for (const literal of next) {
        const variable = literal >> 1
        if (this.#seen[variable]) continue
        this.#seen[variable] = 1
        touched.push(variable)
        if (this.#level[variable] === 0) antecedents.push(asVariable(literal))
        else {
          this.#heap.bump(variable)
          if (this.#level[variable] === level) open++
          else learned.push(literal)
        }
      }
      do at--
      while (!this.#seen[(this.#trail[at] as number) >> 1] || this.#level[(this.#trail[at] as number) >> 1] !== level)
      const literal = this.#trail[at] as number
      if (--open === 0) {
        learned[0] = literal ^ 1
        break
      }
      const reason = this.#reason[literal >> 1] as number
      antecedents.push(this.#clauses.derivationOf(reason))
      next = this.#clauses.literalsOf(reason).filter((other) => other !== literal)
    }
    const minimized = learned.filter((literal, i) => i === 0 || !this.#isRedundant(literal, antecedents))
    for (const variable of touched) this.#seen[variable] = 0
    this.#heap.decayAll()
    return this.#assertLearned(minimized, this.#derivations.addResolution(antecedents))
  }

  /**
   * Returns whether the other literals of the learned clause make `literal` redundant. If so, appends the justification to `antecedents`.
   */
  #isRedundant(literal: number, antecedents: number[]): boolean {
    const reason = this.#reason[literal >> 1] as number
    if (reason === -1) return false
    const others = this.#clauses.literalsOf(reason).filter((other) => other >> 1 !== literal >> 1)
    if (!others.every((other) => this.#seen[other >> 1] || this.#level[other >> 1] === 0)) return false
    antecedents.push(this.#clauses.derivationOf(reason))
    for (const other of others) if (this.#level[other >> 1] === 0) antecedents.push(asVariable(other))
    return true
  }

  /** Stores a learned clause, backtracks and enqueues its first literal. Returns false if it contradicts an earlier unit clause. */
  #assertLearned(learned: number[], derivation: number): boolean {
    const literal = learned[0] as number
    if (learned.length === 1) {
      const existing = this.#units.get(literal >> 1)
      if (existing !== undefined && existing.literal !== literal) {
        this.#contradiction = this.#derivations.addResolution([derivation, existing.derivation])
        return false
      }
      this.#units.set(literal >> 1, { literal, derivation })
      this.#backjump(0)
      // Above level 0, conflict analysis needs a reason for the literal, so store it as an unwatched unit clause.
      if (this.#decisionStarts.length === 0) this.#addUnits()
      else this.#enqueue(literal, this.#clauses.add(learned, 1, derivation))
      return true
    }
    let latest = 1
    for (let i = 2; i < learned.length; i++) if (this.#levelOf(learned[i]) > this.#levelOf(learned[latest])) latest = i
    const second = learned[latest] as number
    learned[latest] = learned[1] as number
    learned[1] = second
    const levels = new Set(learned.map((other) => this.#levelOf(other))).size
    this.#backjump(this.#levelOf(second))
    const clause = this.#clauses.add(learned, levels, derivation)
    this.#learned.push(clause)
    this.#enqueue(literal, clause)
    return true
  }

  /**
   * Backjumps to `level`, or undoes only one level if `level` is far away. Most decisions in between are unrelated to the conflict and
   * would be repeated (Nadel and Ryvchin, Chronological backtracking, SAT 2018).
   */
  #backjump(level: number): void {
    const previous = this.#decisionStarts.length - 1
    this.#backtrackTo(previous - level > maxBackjump ? previous : level)
  }

  /** Enqueues the unassigned unit clauses. Call only at level 0. */
  #addUnits(): void {
    for (const { literal } of this.#units.values()) if (this.#value[literal] === 0) this.#enqueue(literal, -1)
  }

  #levelOf(literal: number | undefined): number {
    return this.#level[(literal as number) >> 1] as number
  }

  /**
   * Deletes the half of the learned clauses with the highest LBD, except reasons and those with an LBD of at most 2. Call only at level 0.
   */
  #reduceLearned(): void {
    const clauses = this.#clauses
    const reasons = new Set(Array.from(this.#trail.subarray(0, this.#trailLength), (literal) => this.#reason[literal >> 1] as number))
    const sorted = this.#learned.toSorted((a, b) => clauses.levelsOf(a) - clauses.levelsOf(b) || b - a)
    const retained = sorted.filter((clause, i) => i < sorted.length / 2 || clauses.levelsOf(clause) <= 2 || reasons.has(clause))
    const moved = clauses.retain(retained)
    this.#learned = [...moved.values()]
    for (let i = 0; i < this.#trailLength; i++) {
      const variable = (this.#trail[i] as number) >> 1
      this.#reason[variable] = moved.get(this.#reason[variable] as number) ?? -1
    }
    this.#learnedMax = Math.max(this.#learnedMax * 1.1, 1.5 * retained.length)
  }

  /** Returns the antecedents of a variable assigned at level 0, encoded for `Derivations`. */
  #antecedentsOf(variable: number): number[] {
    const unit = this.#units.get(variable)
    if (unit !== undefined) return [unit.derivation]
    const reason = this.#reason[variable] as number
    const others = this.#clauses.literalsOf(reason).filter((literal) => literal >> 1 !== variable)
    return [this.#clauses.derivationOf(reason), ...others.map(asVariable)]
  }
}

/** A clause whose literals are all false. */
interface Conflict {
  readonly literals: readonly number[]
  readonly derivation: number
}

function asVariable(literal: number): number {
  return -1 - (literal >> 1)
}

/** Returns term `i` of 1 1 2 1 1 2 4 ..., a restart schedule within a logarithmic factor of optimal (Luby et al., 1993). */
function luby(i: number): number {
  for (let k = 1; ; k++) {
    if (i === 2 ** k - 2) return 2 ** (k - 1)
    if (i < 2 ** k - 2) return luby(i - 2 ** (k - 1) + 1)
  }
}
