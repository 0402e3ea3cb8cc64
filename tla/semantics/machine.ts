/** The run-time environment of compiled expressions: locals, the current state and the partly assigned next state. */
import { isIn } from '../values/operators.ts'
import {
  FunctionValue,
  isLazy,
  type ListedSet,
  type Operand,
  setOf,
  TlaEvaluationError,
  type TlaValue,
  textOf,
  UnassignedVariableError,
} from '../values/value.ts'
import { type Changes, partAt, type VariablePart, withChanges } from './parts.ts'
import type { Callable, Mode } from './scope.ts'
import type { TieDetector } from './ties.ts'
import type { ValueRules } from './value-rules.ts'

/** Read access to the variables of a state. The fine-grained methods keep read sets small. */
export interface VariableStore {
  whole(variable: number): TlaValue
  /** Returns `x[a][b]...` for a path of arguments, reading as few slots as possible. */
  at(variable: number, path: readonly TlaValue[]): TlaValue
  /** Returns the value of a part, or null if an enclosing function is stored whole in this state. */
  part(part: VariablePart): TlaValue | null
  /** Returns a variable's slot layout, or null if the store has none. */
  partsOf(variable: number): VariablePart | null
  /** Tests membership in a set variable without reading all of it. Returns null if it is not stored per element. */
  has(variable: number, element: TlaValue): boolean | null
  /** Returns the elements of a set variable that are outside its expected range, or null if it is not stored per element. */
  others(variable: number): readonly TlaValue[] | null
}

/** The elements of a set variable's expected range that a quantifier must consider. */
export interface Candidates {
  readonly variable: number
  readonly elements: readonly TlaValue[]
  /** Filters the elements outside the expected range. */
  readonly accepts: (value: TlaValue) => boolean
}

/** A next value, expressed as changes to parts of the current function. */
export interface Patch {
  readonly changes: Changes
}

/** A next value, expressed as changes to the current set. */
export interface SetPatch {
  readonly added: readonly TlaValue[]
  readonly removed: readonly TlaValue[]
}

/** The most possible elements for which a set variable is stored element by element. With more, it is stored whole. */
export const maxRangeSize = 1024

export const unchangedMarker = 'same as before'
type Next = { readonly value: TlaValue } | Patch | SetPatch | typeof unchangedMarker

/** Creates a store for the state whose variables have the given values. */
export function storeFromValues(values: readonly TlaValue[]): VariableStore {
  return {
    whole: (variable) => values[variable] as TlaValue,
    at: (variable, path) => applyPath(values[variable] as TlaValue, path),
    part: () => null,
    partsOf: () => null,
    has: () => null,
    others: () => null,
  }
}

export class TlaMachine {
  readonly rules: ValueRules
  readonly names: string[] = []
  /** The current values of substituted instance variables. Their indices follow those of `names`. */
  readonly mapped: (() => TlaValue)[] = []
  readonly locals: (Operand | Callable | undefined)[] = []
  slots = 0
  /** Whether the next function constructor to run must return a lazy function. That constructor clears the flag. */
  defersFunction = false
  /** True if evaluation may have side effects, so that the compiler must not duplicate a conjunct. */
  hasSideEffects = false
  /** The expected range of elements of each set variable, if known. */
  readonly ranges: Map<number, Operand> = new Map()
  /** A counter that increases whenever the current state changes, to invalidate per-state caches. */
  stateEpoch = 0
  /** Detects a CHOOSE that breaks a tie between symmetric values. It is null unless the configuration has a SYMMETRY. */
  ties: TieDetector | null = null
  #store: VariableStore | null = null
  /** The complete next state when a given step is being checked, or null while successors are being generated. */
  after: VariableStore | null = null
  next: (Next | undefined)[] = []
  /** Records the primed variables read during a `whileUnchanged` evaluation. */
  #consulted: Set<number> | null = null

  constructor(rules: ValueRules) {
    this.rules = rules
  }

  get store(): VariableStore | null {
    return this.#store
  }

  /** Selects the store from which the current state is read. Setting the current store again preserves the per-state caches. */
  set store(store: VariableStore | null) {
    if (store !== this.#store || store === null) this.stateEpoch++
    this.#store = store
  }

  newSlot(): number {
    this.locals.push(undefined)
    return this.slots++
  }

  /**
   * Calls `run` with the next state as the current state, then restores the machine. `ofState` lists the slots that cache state-dependent
   * values.
   */
  inNext(run: () => boolean, ofState: readonly number[]): boolean {
    const { store, next, after } = this
    const values = this.names.map((_, variable) => this.nextOf(variable))
    const savedLocals = ofState.map((slot) => this.locals[slot])
    for (const slot of ofState) this.locals[slot] = undefined
    this.store = storeFromValues(values)
    this.next = this.names.map(() => undefined)
    this.after = null
    try {
      return run()
    } finally {
      this.store = store
      this.next = next
      this.after = after
      for (const [i, slot] of ofState.entries()) this.locals[slot] = savedLocals[i]
    }
  }

  now(variable: number): TlaValue {
    if (variable >= this.names.length) return (this.mapped[variable - this.names.length] as () => TlaValue)()
    if (this.store === null)
      throw new TlaEvaluationError(`variable ${this.names[variable]} is read in a stateless context, such as an ASSUME`)
    return this.store.whole(variable)
  }

  nowAt(variable: number, path: readonly TlaValue[]): TlaValue {
    if (this.store === null)
      throw new TlaEvaluationError(`variable ${this.names[variable]} is read in a stateless context, such as an ASSUME`)
    return this.store.at(variable, path)
  }

  /**
   * Returns the candidates plus the accepted unexpected elements of the set. The caller must still test each for membership. Returns null
   * if the set must be read whole.
   */
  candidateElements({ variable, elements, accepts }: Candidates, mode: Mode): readonly TlaValue[] | null {
    const others = (mode === 'now' ? this.store : this.after)?.others(variable) ?? null
    return others === null || others.length === 0 ? others && elements : setOf([...elements, ...others.filter(accepts)]).elements
  }

  /** Returns the accepted elements of a set variable that are outside its expected range. */
  others(candidates: Candidates): ListedSet {
    const others = this.store?.others(candidates.variable) ?? null
    return others === null
      ? this.othersIn(this.now(candidates.variable) as ListedSet, candidates)
      : setOf(others.filter(candidates.accepts))
  }

  /** Like `others`, for a given value of the variable. */
  othersIn({ elements }: ListedSet, { variable, accepts }: Candidates): ListedSet {
    const range = this.ranges.get(variable) as Operand
    return setOf(elements.filter((element) => !isIn(element, range) && accepts(element)))
  }

  changeOf(variable: number): Next | undefined {
    this.#consulted?.add(variable)
    return this.next[variable]
  }

  /** Caches a primed expression until the state, or the assignment of a primed variable that it read, changes. */
  whileUnchanged(run: () => Operand): () => Operand {
    let cached: { readonly stateEpoch: number; readonly changes: readonly [number, Next | undefined][]; readonly value: Operand } | null =
      null
    return () => {
      if (this.after !== null) return run()
      if (cached?.stateEpoch === this.stateEpoch && cached.changes.every(([variable, change]) => this.changeOf(variable) === change))
        return cached.value
      const [outer, consulted] = [this.#consulted, new Set<number>()]
      this.#consulted = consulted
      try {
        const value = run()
        // A lazy value may read primed variables later, so its dependencies are unknown.
        if (isLazy(value)) return value
        cached = { value, stateEpoch: this.stateEpoch, changes: [...consulted].map((variable) => [variable, this.next[variable]]) }
        return cached.value
      } finally {
        this.#consulted = outer
        for (const variable of consulted) outer?.add(variable)
      }
    }
  }

  #unassignedMessage(name: string): string {
    if (this.store === null) return `${name} is read before it has a value; assign it in an earlier conjunct`
    return this.next.length === 0
      ? `${name}' appears in a state predicate; remove the prime, or write [][...]_vars as a PROPERTY`
      : `${name}' is read before it has a value`
  }

  nextOf(variable: number): TlaValue {
    if (this.after !== null) return this.after.whole(variable)
    const next = this.changeOf(variable)
    if (next === undefined) throw new UnassignedVariableError(this.#unassignedMessage(this.names[variable] as string))
    if (next === unchangedMarker) return this.now(variable)
    if ('value' in next) return next.value
    if ('added' in next) {
      const remaining = (this.now(variable) as ListedSet).elements.filter((element) => !next.removed.includes(element))
      return setOf([...remaining, ...next.added])
    }
    return withChanges(this.now(variable), next.changes)
  }

  nextAt(variable: number, path: readonly TlaValue[]): TlaValue {
    if (this.after !== null) return this.after.at(variable, path)
    const next = this.changeOf(variable)
    if (next === unchangedMarker) return this.nowAt(variable, path)
    if (next === undefined || !('changes' in next)) return applyPath(this.nextOf(variable), path)
    for (const { part, value } of next.changes) {
      const changed = part.path
      if (!changed.every((argument, i) => i >= path.length || argument === path[i])) continue
      return changed.length > path.length ? applyPath(this.nextOf(variable), path) : applyPath(value, path, changed.length)
    }
    // If the path leaves the domain, build the next value, so that the error message shows it.
    return partAt(this.store?.partsOf(variable) as VariablePart, path) === null
      ? applyPath(this.nextOf(variable), path)
      : this.nowAt(variable, path)
  }
}

/** Tests whether a set variable, or its primed form, contains an element. */
export function setContains(machine: TlaMachine, variable: number, element: TlaValue, mode: Mode): boolean {
  const { store, after } = machine
  if (variable >= machine.names.length) return isIn(element, mode === 'now' ? machine.now(variable) : machine.nextOf(variable))
  const change = mode === 'now' || after !== null ? unchangedMarker : machine.changeOf(variable)
  if (typeof change === 'object' && 'added' in change) {
    if (change.added.includes(element)) return true
    if (change.removed.includes(element)) return false
  } else if (change !== unchangedMarker) return isIn(element, machine.nextOf(variable))
  const at = mode === 'next' && after !== null ? after : store
  return at?.has(variable, element) ?? isIn(element, mode === 'now' ? machine.now(variable) : machine.nextOf(variable))
}

/** Applies a function to the arguments of a path, from the one at index `from`. */
function applyPath(f: TlaValue, path: readonly TlaValue[], from = 0): TlaValue {
  let value = f
  for (let i = from; i < path.length; i++) value = applyFunction(value, path[i] as TlaValue)
  return value
}

export function applyFunction(value: Operand, argument: TlaValue): TlaValue {
  if (!(value instanceof FunctionValue))
    throw new TlaEvaluationError(`${textOf(value)} is applied to ${textOf(argument)}, but only a function can be applied`)
  const index = value.indexOf(argument)
  if (index >= 0) return value.values[index] as TlaValue
  throw new TlaEvaluationError(`${textOf(value)} is applied to ${textOf(argument)}, which is outside its domain`)
}
