/** The stored form of a trace: an initial state and a sequence of action calls. Replaying it rebuilds every state. */
import type { Json } from '../../core/json.ts'
import type { ConstantValue } from './constants.ts'
import type { LivenessKind } from './properties.ts'

/** How a check explores: exhaustively (`bfs`, `dfs`) or by walks. See `CheckOptions.strategy`. */
export type Strategy = 'bfs' | 'dfs' | 'random' | 'pct' | 'simulate' | 'swarm'
/** How a property was defined: the name of its operator, or `deadlock` for the property that `done` adds. */
export type PropertyKind = 'always' | 'sometimes' | 'step' | 'deadlock' | LivenessKind
/** The kind of property that a trace violates or witnesses, or `path` if it only shows that the steps are possible. */
export type TraceKind = PropertyKind | 'path'

/** Whether a strategy takes seeded random walks. The others are exhaustive. */
export function isWalkStrategy(strategy: Strategy): boolean {
  return strategy !== 'bfs' && strategy !== 'dfs'
}

/** Whether a strategy stores the states that it visits. The others count every visit, and evaluate only some of the guards. */
export function storesStates(strategy: Strategy): boolean {
  return strategy !== 'simulate' && strategy !== 'swarm'
}

/** One step of a trace. Given the state before it, the action and its arguments determine the state after it. */
export interface TraceStep {
  readonly action: string
  /** The `each` argument and the `over` argument, if the action has them, followed by the choices of its effect. */
  readonly args: readonly Json[]
  /** The acting process, or `null` for the environment. */
  readonly process: number | null
}

/** An execution of a model, as JSON data: an initial state and the steps from it. `replay` recomputes the later states. */
export interface Trace {
  /** The format version. From version 2, a document may include the data needed to draw it without the model. */
  readonly schema: 1 | 2
  readonly model: string
  readonly constants: Readonly<Record<string, ConstantValue>>
  readonly bugs: readonly string[]
  /** The order in which the CHOOSE of a TLA+ specification tried values. If absent, the order was alphabetical. */
  readonly valueOrder?: 'tlc'
  /** The strategy that found the trace, or `by-hand` if a user chose the steps. */
  readonly strategy: Strategy | 'by-hand'
  readonly seed: number | null
  /**
   * The property that the trace violates or, for `sometimes`, witnesses: in its last state, by its last step, or as a lasso. Empty for a
   * `path`.
   */
  readonly property: string
  readonly kind: TraceKind
  /** A sentence that describes the violation, or the purpose of a `path`. */
  readonly message: string
  /** The initial state, by slot name. */
  readonly initial: Readonly<Record<string, Json>>
  readonly steps: readonly TraceStep[]
  /**
   * The number of steps before a lasso's loop. The state after that many steps equals the last state, and the steps between them repeat
   * forever. Equals `steps.length` if the execution stops. Present for liveness properties, and for a `path` that ends in a loop.
   */
  readonly loop?: number
  /** Whether the check applied the model's fairness assumptions. The field is absent if it did. */
  readonly fairness?: false
  /** Whether the check applied the model's `boundary`. The field is absent if it did. */
  readonly boundary?: false
  /** Marks a trace of kind `path` in whose last state or step a model function threw. */
  readonly endsInError?: true
  /**
   * The action call that threw in the last state, with the arguments known by then. It occurs only with `endsInError`, and is not among
   * `steps`.
   */
  readonly failedStep?: TraceStep
}
