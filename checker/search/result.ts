/** What a check is asked and what it answers. */
import type { ConstantValue } from '../language/constants.ts'
import type { PropertyKind, Strategy, Trace } from '../language/trace.ts'

export type Verdict = 'holds' | 'violated' | 'inconclusive'
export type Limit = 'states' | 'depth' | 'time' | 'memory' | 'walks' | 'interrupted'

export interface Progress {
  readonly distinct: number
  readonly generated: number
  /** Known states that have not been expanded yet; for walks, how many are still to come. */
  readonly frontier: number
  readonly depth: number
  readonly seconds: number
  /** How many of the states an earlier process had found; 0 if left out. */
  readonly earlier?: number
  /** Resident memory of the process. */
  readonly memoryBytes: number
  /** How many states there will be, at most ten times apart; `null` where the search cannot tell. Breadth-first search only. */
  readonly expected?: { readonly least: number; readonly most: number } | null
  /** Slots whose values still grow, which may never end. Breadth-first search only. */
  readonly growing?: readonly string[]
}

export interface PropertyResult {
  readonly kind: PropertyKind
  readonly sentence: string
  readonly verdict: Verdict
  /** The level (initial states are level 1) of the violation, or of the witness of a `sometimes`. */
  readonly depth: number | null
  /** What is wrong, why it is `inconclusive`, or what a liveness property that holds leaves aside. */
  readonly message: string | null
  /** The part that failed, of a property made of named parts. */
  readonly part: string | null
  /** The first counterexample, a lasso for a liveness property, or the witness of a `sometimes`. */
  readonly trace: Trace | null
}

export interface Violation {
  readonly property: string
  readonly depth: number
  readonly message: string
  readonly part: string | null
  readonly trace: Trace
}

/** A probability that the runs so far were bound to find a bug of the given depth, were there one. */
export interface Guarantee {
  readonly bugDepth: number
  readonly probabilityPerRun: number
  readonly probability: number
  /** How the bound was computed, with its numbers. */
  readonly explanation: string
}

export interface CheckResult {
  readonly model: string
  readonly constants: Readonly<Record<string, ConstantValue>>
  readonly bugs: readonly string[]
  /** Whether the fairness that actions declare counted. */
  readonly fairness: boolean
  readonly strategy: Strategy
  readonly seed: number | null
  /** The `sometimes` property that alone was looked for; `null`: all that is in `properties` was checked. */
  readonly witness: string | null
  readonly verdict: Verdict
  /** The limit that ended the check, if one did. */
  readonly limit: Limit | null
  /** Structurally different states reached, initial ones included. */
  readonly distinct: number
  /** Where one state stood for all that are alike by symmetry: how many were explored, which is `distinct`, and for how many they stood. */
  readonly symmetry: { readonly orbits: number; readonly states: number } | null
  /** Why all states were explored although the model asks for one of each orbit; `null` where it does not, or got it. */
  readonly unreduced: string | null
  /** What tells the states apart that count, where others count as one of them and were not explored; `null` where all count. */
  readonly alikeBy: string | null
  /** Initial states plus one per successor produced, repetitions and self-loops included. */
  readonly generated: number
  /** Levels of a breadth-first search, initial states being level 1; for the others, states on the longest path. */
  readonly depth: number
  /** New states per level; breadth-first search only. */
  readonly levels: readonly number[]
  /** States without any successor. */
  readonly terminal: number
  /** Successors that the boundary cut off. */
  readonly outside: number
  readonly walks: number | null
  /** How many threads explored: only large searches, and only breadth-first ones without symmetry, have use for more than one. */
  readonly workers: number
  readonly seconds: number
  readonly statesPerSecond: number
  /** Tables, indexes and parent pointers, as allocated. */
  readonly bytesPerState: number
  readonly stateBytes: number
  /** Memo tables, as allocated. */
  readonly memoBytes: number
  /** The graph on which liveness properties were decided, as allocated. */
  readonly graphBytes: number
  /** How many times a function of the model ran. */
  readonly modelRuns: number
  /** Transitions taken per action, and states in which it was enabled. */
  readonly actions: Readonly<Record<string, { readonly taken: number; readonly enabled: number }>>
  readonly properties: Readonly<Record<string, PropertyResult>>
  /** Actions that were taken, and never changed the state. */
  readonly ineffective: readonly string[]
  /** Properties of the kind `leadsTo` that say nothing, since no state satisfies their first condition. */
  readonly unasked: readonly string[]
  /** Fields that functions of the model asked for, that nothing has, and that are spelt nearly like one that exists; each in words. */
  readonly misspelt: readonly string[]
  /** Where a limit ended an exhaustive search: slots whose values were still growing, which a `boundary` could end. */
  readonly growing: readonly string[]
  /** Properties of the model that were not asked for. */
  readonly unchecked: readonly string[]
  /** Why nothing could be decided, where that is neither a limit nor told of a property. */
  readonly reason: string | null
  readonly violations: readonly Violation[]
  /** Distinct values per slot or family of slots: what makes the space large. */
  readonly slots: Readonly<Record<string, number>>
  readonly guarantee: Guarantee | null
  /** Complete sentences about anything that may make the verdict mean less than it seems, such as an option that had no effect. */
  readonly warnings: readonly string[]
}

/** How many states a check has seen, those included for which others stood. */
export function statesSeen({ distinct, symmetry }: CheckResult): number {
  return symmetry?.states ?? distinct
}

/** To be said behind the states of a result: what told them apart, where others counted as one of them. */
export function toldApart({ alikeBy }: CheckResult): string {
  return alikeBy === null ? '' : ` that ${alikeBy} tells apart`
}

/** What a check has to show: its counterexamples, or the witness that it was for. */
export function foundBy({ violations, witness, properties }: CheckResult): readonly Violation[] {
  if (witness === null) return violations
  const trace = properties[witness]?.trace ?? null
  return trace === null ? [] : [{ property: witness, depth: trace.steps.length + 1, message: trace.message, part: null, trace }]
}
