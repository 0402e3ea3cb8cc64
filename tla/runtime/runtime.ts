/** The state behind TLC's impure operators: registers, the position of the search, and printed output. */

import { levelSlot, seedSlot } from '../../checker/internal.ts'
import type { Diagnostics } from '../diagnostics.ts'
import type { TlaMachine } from '../semantics/machine.ts'
import type { Mode } from '../semantics/scope.ts'
import { type Cells, StoredState } from '../semantics/store.ts'
import { placeText } from '../syntax/tokens.ts'
import type { SourcePlace } from '../syntax/tree.ts'
import { type Operand, TlaEvaluationError, type TlaValue } from '../values/value.ts'

/**
 * How a specification must be evaluated. The engine caches and repeats evaluations, which is correct only for pure formulas.
 *
 * - `cached`: the behaviour and properties are pure, so only the engine searches.
 * - `observed`: registers or counters watch the search, but do not steer it. The engine skips the writes, and a `SequentialSearch` performs them
 *   afterwards.
 * - `sequential`: they depend on registers or on the search. Only a `SequentialSearch` evaluates them, and the engine reads its graph.
 * - `simulated`: they draw random values or read the level, in a random walk. The state holds the walk's level and seed, which makes both
 *   pure functions of the state.
 */
export type EvaluationMode = 'cached' | 'observed' | 'sequential' | 'simulated'

/** A state, with the path by which the search reached it. */
export interface SearchPosition {
  readonly cells: Cells
  /** The number of states on the path, which is 1 for an initial state. */
  readonly level: number
  readonly parent: SearchPosition | null
}

/** The fields of `TLCGet("stats")`. */
export interface TlcStatistics {
  readonly distinct: number
  readonly generated: number
  readonly initial: number
  readonly queue: number
  readonly diameter: number
  /** The elapsed time, in seconds. */
  readonly duration: number
}

/** What TLCSet and TLCCache have stored. */
export class Registers {
  readonly values: Map<number | string, TlaValue>
  /** The values of TLCCache, by the location of the call and its key. */
  readonly cached: Map<string, Operand>
  /** Whether the specification has asked to stop the search with `TLCSet("exit", TRUE)`. */
  isExiting: boolean

  constructor(original?: Registers) {
    this.values = new Map(original?.values)
    this.cached = new Map(original?.cached)
    this.isExiting = original?.isExiting ?? false
  }
}

/** What impure operators see during an evaluation. Those that need an absent field throw. */
export interface RuntimeContext {
  readonly registers?: Registers
  /** The current position in the search. It is absent in ASSUME, Init and POSTCONDITION. */
  readonly position?: SearchPosition
  readonly statistics?: () => Partial<TlcStatistics>
  readonly counterexample?: () => TlaValue
}

interface RuntimeHost {
  readonly checksDeadlock: boolean
  /** The locations of the random operators that resample in each evaluation of a walk. */
  readonly drawPlaces: ReadonlySet<string>
  /** Evaluates a definition of the root module in the current state. */
  readonly evaluate: (name: string, mode: Mode) => Operand
  readonly diagnostics: Diagnostics
  /** Formats a value with its elements in TLC's order. */
  readonly textOf: (value: Operand) => string
  /** Returns a state as a record of its variables. */
  readonly recordOf: (cells: Cells) => TlaValue
}

/** One evaluation of a subaction or a predicate in a state of a random walk. */
interface WalkEvaluation {
  readonly cells: Cells
  /** Distinguishes the subactions, so that their draws are independent. */
  readonly name: string
  draws: number
  /** The amount to add to the walk's level: 1 while a predicate is evaluated on the next state, and otherwise 0. */
  levelsAhead: number
}

const runtimes = new WeakMap<object, TlcRuntime>()

/** The number of printed lines that are remembered to suppress repetitions. */
const printedMax = 100_000

export class TlcRuntime {
  readonly mode: EvaluationMode
  /** The registers as ASSUME and Init leave them. Each search works on a copy. */
  readonly initialRegisters: Registers = new Registers()
  /** The context that impure operators see. It is `null` while the engine evaluates, which it may do any number of times. */
  context: RuntimeContext | null = { registers: this.initialRegisters }
  /** Returns the context that a sequential search recorded for a state, or `null` if there is none. */
  recall: (cells: Cells) => RuntimeContext | null = () => null
  /** Whether `TLCGet("config")` has told the specification that the search is breadth-first. */
  assumesBfs = false
  /**
   * A local that impure code claims to read. It precedes all other locals, so the compiler never folds or caches such code, or any code
   * around it.
   */
  readonly slot: number
  readonly host: RuntimeHost
  readonly #machine: TlaMachine
  readonly #printed = new Set<string>()
  #walk: WalkEvaluation | null = null

  /** Attaches a runtime to a machine. This must happen before anything is compiled for that machine. */
  constructor(machine: TlaMachine, mode: EvaluationMode, host: RuntimeHost) {
    this.#machine = machine
    this.mode = mode
    this.host = host
    machine.hasSideEffects = mode !== 'cached'
    this.slot = machine.newSlot()
    runtimes.set(machine, this)
  }

  static of(machine: object): TlcRuntime {
    return runtimes.get(machine) as TlcRuntime
  }

  within<T>(context: RuntimeContext, evaluate: () => T): T {
    const outer = this.context
    this.context = context
    try {
      return evaluate()
    } finally {
      this.context = outer
    }
  }

  /**
   * Resets the per-evaluation state, and must be called at the start of each evaluation. `cells` is `null` if it is not about a state of
   * the search.
   */
  begin(cells: Cells | null, name = ''): void {
    if (this.mode === 'simulated') this.#walk = cells && { cells, name, draws: 0, levelsAhead: 0 }
  }

  /** Evaluates a state predicate about the successor that is being generated. */
  inNextLevel(test: () => boolean): boolean {
    const walk = this.#walk
    if (walk === null) return test()
    walk.levelsAhead++
    const holds = test()
    walk.levelsAhead--
    return holds
  }

  /** Returns a text that identifies the next draw of the current walk, or `null` if this call must give its fixed sample. */
  nextDraw(place: SourcePlace): string | null {
    const walk = this.#walk
    if (walk === null || !this.host.drawPlaces.has(placeText(place))) return null
    // The location is left out, so that a trace still replays after the specification has been reformatted.
    return [walk.cells[seedSlot], walk.cells[levelSlot], walk.name, walk.draws++].join(' ')
  }

  /** Returns the level of the current state, or `null` if there is no current state. */
  level(operator: string): number | null {
    if (this.context === null && this.#walk !== null) return (this.#walk.cells[levelSlot] as number) + this.#walk.levelsAhead
    return this.current(operator).position?.level ?? null
  }

  /** Returns the context of the current evaluation. For a liveness check, that is the one recorded for the current state. */
  current(operator: string): RuntimeContext {
    if (this.context !== null) return this.context
    const machine = this.#machine
    const { store, next, after } = machine
    const locals = [...machine.locals]
    const context = store instanceof StoredState && store.cells !== null ? this.recall(store.cells) : null
    // `recall` may advance the search, which uses the same machine.
    Object.assign(machine, { store, next, after })
    Object.assign(machine.locals, locals)
    if (context === null) throw unavailableError(operator)
    return context
  }

  /** Writes a line to standard error. Where the engine repeats evaluations, repeated lines would mean nothing, so they are dropped. */
  print(line: string): void {
    if (this.context === null || (this.mode === 'observed' && this.context.position !== undefined)) {
      if (this.mode === 'sequential' || this.#printed.has(line)) return
      if (this.#printed.size >= printedMax) this.#printed.clear()
      this.#printed.add(line)
    }
    process.stderr.write(`${line}\n`)
  }
}

export function unavailableError(operator: string): TlaEvaluationError {
  return new TlaEvaluationError(`${operator} has no value here; use it in an action, an invariant, a constraint or a POSTCONDITION`)
}
