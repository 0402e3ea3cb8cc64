/** What expressions read while they run: locals, the state, and what is known of the next one. */
import { isIn } from '../values/operators.ts'
import { FunctionValue, type ListedSet, NoValueYet, type Operand, setOf, TlaProblem, type TlaValue, textOf } from '../values/value.ts'
import { type Changes, partAt, type VariablePart, withChanges } from './parts.ts'
import type { Callable, Mode } from './scope.ts'

/** The variables of a state. */
export interface VariableStore {
  whole(variable: number): TlaValue
  /** What a function has at an argument, and that function at the next one; each may be kept by itself. */
  at(variable: number, path: readonly TlaValue[]): TlaValue
  /** The value of a part, or `null` where a function around it is kept whole in this state. */
  part(part: VariablePart): TlaValue | null
  /** How a variable is kept; `null` where that does not matter. */
  partsOf(variable: number): VariablePart | null
  /** Of a set that can be asked for an element without being read as a whole, whether it has it; else `null`. */
  has(variable: number, element: TlaValue): boolean | null
  /** Of a set that is kept element by element, what it has besides the elements that it was expected to have; else `null`. */
  others(variable: number): readonly TlaValue[] | null
}

/** A set that is a variable, with some of the elements that it is expected to have. */
export interface Candidates {
  readonly variable: number
  readonly elements: readonly TlaValue[]
  /** Whether an element that was not expected counts, too. */
  readonly accepts: (value: TlaValue) => boolean
}

/** A function that differs from that of the state in a few parts. */
export interface Patch {
  readonly changes: Changes
}

/** A set that differs from that of the state in a few elements. */
export interface SetPatch {
  readonly added: readonly TlaValue[]
  readonly removed: readonly TlaValue[]
}

/** Sets that can have more elements are kept as a whole. */
export const knownMax = 1024

export const same = 'same as before'
type Next = { readonly value: TlaValue } | Patch | SetPatch | typeof same

/** A state by the values of its variables. */
export function stateOf(values: readonly TlaValue[]): VariableStore {
  return {
    whole: (variable) => values[variable] as TlaValue,
    at: (variable, path) => path.reduce(applied, values[variable] as TlaValue),
    part: () => null,
    partsOf: () => null,
    has: () => null,
    others: () => null,
  }
}

export class TlaMachine {
  readonly names: string[] = []
  /** What the variables of instances are now, which are numbered behind the others. */
  readonly mapped: (() => TlaValue)[] = []
  readonly locals: (Operand | Callable | undefined)[] = []
  slots = 0
  /** Of variables that hold sets, what their elements are among as far as is known. */
  readonly ranges: Map<number, Operand> = new Map()
  /** Counts the states that were looked at, so that what depends on the state alone can be evaluated once in each. */
  turn = 0
  #store: VariableStore | null = null
  /** The next state, where it is known as a whole. */
  after: VariableStore | null = null
  next: (Next | undefined)[] = []
  /** The variables whose next values were looked at, while somebody wants to know. */
  #consulted: Set<number> | null = null

  get store(): VariableStore | null {
    return this.#store
  }

  set store(store: VariableStore | null) {
    this.#store = store
    this.turn++
  }

  newSlot(): number {
    this.locals.push(undefined)
    return this.slots++
  }

  /** Runs something in the state that `next` leads to, where the values of some locals are others, and then goes back. */
  inNext(run: () => boolean, ofState: readonly number[]): boolean {
    const { store, next, after } = this
    const values = this.names.map((_, variable) => this.nextOf(variable))
    const known = ofState.map((slot) => this.locals[slot])
    for (const slot of ofState) this.locals[slot] = undefined
    this.store = stateOf(values)
    this.next = this.names.map(() => undefined)
    this.after = null
    try {
      return run()
    } finally {
      this.store = store
      this.next = next
      this.after = after
      for (const [i, slot] of ofState.entries()) this.locals[slot] = known[i]
    }
  }

  now(variable: number): TlaValue {
    if (variable >= this.names.length) return (this.mapped[variable - this.names.length] as () => TlaValue)()
    if (this.store === null) throw new TlaProblem(`${this.names[variable]} is read where there is no state`)
    return this.store.whole(variable)
  }

  nowAt(variable: number, path: readonly TlaValue[]): TlaValue {
    if (this.store === null) throw new TlaProblem(`${this.names[variable]} is read where there is no state`)
    return this.store.at(variable, path)
  }

  /** The candidates, which are still to be asked for, and whatever else the set has; `null` where it has to be read as a whole. */
  asked({ variable, elements, accepts }: Candidates, mode: Mode): readonly TlaValue[] | null {
    const others = (mode === 'now' ? this.store : this.after)?.others(variable) ?? null
    return others === null || others.length === 0 ? others && elements : setOf([...elements, ...others.filter(accepts)]).elements
  }

  /** What a set has besides the elements that it is expected to have. */
  others({ variable, accepts }: Candidates): TlaValue {
    const known = this.ranges.get(variable) as Operand
    const others = this.store?.others(variable) ?? (this.now(variable) as ListedSet).elements.filter((element) => !isIn(element, known))
    return setOf(others.filter(accepts))
  }

  changeOf(variable: number): Next | undefined {
    this.#consulted?.add(variable)
    return this.next[variable]
  }

  /** Evaluates something of the next state once, for as long as the variables that it reads keep the next values that they were given. */
  whileUnchanged(run: () => Operand): () => Operand {
    let known: { readonly turn: number; readonly changes: readonly [number, Next | undefined][]; readonly value: Operand } | null = null
    return () => {
      if (this.after !== null) return run()
      if (known?.turn === this.turn && known.changes.every(([variable, change]) => this.changeOf(variable) === change)) return known.value
      const [outer, consulted] = [this.#consulted, new Set<number>()]
      this.#consulted = consulted
      try {
        known = { value: run(), turn: this.turn, changes: [...consulted].map((variable) => [variable, this.next[variable]]) }
        return known.value
      } finally {
        this.#consulted = outer
        for (const variable of consulted) outer?.add(variable)
      }
    }
  }

  #tooEarly(name: string): string {
    if (this.store === null) return `${name} is read before it has a value; give it one further up`
    return this.next.length === 0
      ? `${name}' stands in a formula about one state; remove the prime, or write [][...]_vars as a PROPERTY`
      : `${name}' is read before it has a value`
  }

  nextOf(variable: number): TlaValue {
    if (this.after !== null) return this.after.whole(variable)
    const next = this.changeOf(variable)
    if (next === undefined) throw new NoValueYet(this.#tooEarly(this.names[variable] as string))
    if (next === same) return this.now(variable)
    if ('value' in next) return next.value
    if ('added' in next) {
      const kept = (this.now(variable) as ListedSet).elements.filter((element) => !next.removed.includes(element))
      return setOf([...kept, ...next.added])
    }
    return withChanges(this.now(variable), next.changes)
  }

  nextAt(variable: number, path: readonly TlaValue[]): TlaValue {
    if (this.after !== null) return this.after.at(variable, path)
    const next = this.changeOf(variable)
    if (next === same) return this.nowAt(variable, path)
    if (next === undefined || !('changes' in next)) return path.reduce(applied, this.nextOf(variable))
    for (const [{ path: changed }, value] of next.changes) {
      if (!changed.every((argument, i) => i >= path.length || argument === path[i])) continue
      return changed.length > path.length ? path.reduce(applied, this.nextOf(variable)) : path.slice(changed.length).reduce(applied, value)
    }
    // Outside of the domain, the error has to show the function as it will be.
    return partAt(this.store?.partsOf(variable) as VariablePart, path) === null
      ? path.reduce(applied, this.nextOf(variable))
      : this.nowAt(variable, path)
  }
}

/** Whether a variable, now or next, is a set with this element. */
export function holds(machine: TlaMachine, variable: number, element: TlaValue, mode: Mode): boolean {
  const { store, after } = machine
  if (variable >= machine.names.length) return isIn(element, mode === 'now' ? machine.now(variable) : machine.nextOf(variable))
  const change = mode === 'now' || after !== null ? same : machine.changeOf(variable)
  if (typeof change === 'object' && 'added' in change) {
    if (change.added.includes(element)) return true
    if (change.removed.includes(element)) return false
  } else if (change !== same) return isIn(element, machine.nextOf(variable))
  const at = mode === 'next' && after !== null ? after : store
  return at?.has(variable, element) ?? isIn(element, mode === 'now' ? machine.now(variable) : machine.nextOf(variable))
}

export function applied(value: TlaValue, argument: TlaValue): TlaValue {
  if (!(value instanceof FunctionValue)) throw new TlaProblem(`${textOf(value)} is applied to ${textOf(argument)}, but is no function`)
  const place = value.placeOf(argument)
  if (place >= 0) return value.values[place] as TlaValue
  throw new TlaProblem(`${textOf(value)} is applied to ${textOf(argument)}, which is outside its domain`)
}
