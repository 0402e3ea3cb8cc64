/** The functions that generated code calls, besides the operators on values. Their errors are never shown, so they have no details. */
import { poll } from '../../core/halt.ts'
import { chooseFirst, isEagerDomain } from '../semantics/binders.ts'
import { applyFunction, type TlaMachine } from '../semantics/machine.ts'
import type { SourcePlace } from '../syntax/tree.ts'
import { applyLazily, elementsOf, equal, filterLazily, functionOfOperands, isSmall, listIfSmall } from '../values/operators.ts'
import {
  FunctionValue,
  isLazy,
  LazyFunction,
  LazySet,
  ListedSet,
  materialize,
  type Operand,
  TlaEvaluationError,
  type TlaValue,
} from '../values/value.ts'
import { iterations } from './memo-table.ts'

/** Leaves the current evaluation to the closure evaluator. */
export function giveUp(): never {
  throw new TlaEvaluationError('generated code cannot evaluate this')
}

/** Returns the elements for a loop, and accounts for its iterations. */
export function beginLoop(set: Operand): readonly TlaValue[] {
  const elements = set instanceof ListedSet ? set.elements : hasLazyMembers(set) ? giveUp() : elementsOf(set)
  iterations.count += elements.length
  poll(1 + elements.length)
  return elements
}

function hasLazyMembers(set: Operand): boolean {
  return set instanceof LazySet && set.structure.kind === 'members'
}

/** Returns a component for a set or function. The closure evaluator would keep one that is large lazy. */
export function toComponent(value: Operand): TlaValue {
  return !isLazy(value) ? value : isSmall(value) ? value.listed : giveUp()
}

/** Returns `{x \in set : accepts(x)}` for a set that is too large to enumerate in advance. */
export function filterLarge(set: Operand, name: string, accepts: (element: Operand) => boolean): Operand {
  return hasLazyMembers(set) ? giveUp() : filterLazily(set, name, accepts)
}

export function toDomain(set: Operand): ListedSet {
  return set instanceof ListedSet ? set : isEagerDomain(set) ? (materialize(set) as ListedSet) : giveUp()
}

export function equalsInteger(value: Operand, number: number): boolean {
  return typeof value === 'number' ? value === number : equal(value, number)
}

export function equalsString(value: Operand, text: string): boolean {
  return typeof value === 'string' ? value === text : equal(value, text)
}

/** The positions of a field in the domains in which it was last looked up. */
export class FieldSite {
  readonly argument: TlaValue
  readonly #domains: (ListedSet | null)[] = new Array<ListedSet | null>(siteSize).fill(null)
  readonly #indexes: Int32Array = new Int32Array(siteSize)

  constructor(argument: TlaValue) {
    this.argument = argument
  }

  indexIn(domain: ListedSet): number {
    const at = domain.id & (siteSize - 1)
    if (this.#domains[at] !== domain) {
      this.#domains[at] = domain
      this.#indexes[at] = domain.indexOf(this.argument)
    }
    return this.#indexes[at] as number
  }
}

/** The number of domains that a `FieldSite` caches. It must be a power of two. */
const siteSize = 32

/** Returns `f[argument]`, or `undefined` if it has no value. */
export function tryApply(f: TlaValue | undefined, argument: TlaValue | undefined): TlaValue | undefined {
  if (!(f instanceof FunctionValue) || argument === undefined) return undefined
  const index = f.indexOf(argument)
  return index < 0 ? undefined : f.values[index]
}

export function tryReadField(f: TlaValue | undefined, site: FieldSite): TlaValue | undefined {
  if (!(f instanceof FunctionValue)) return undefined
  const index = site.indexIn(f.domain)
  return index < 0 ? undefined : f.values[index]
}

export function apply(f: TlaValue, argument: TlaValue): TlaValue {
  return tryApply(f, argument) ?? giveUp()
}

export function readField(f: TlaValue, site: FieldSite): TlaValue {
  return tryReadField(f, site) ?? giveUp()
}

export function applyOperand(f: Operand, argument: TlaValue): Operand {
  return f instanceof LazyFunction ? applyLazily(f, argument) : applyFunction(f, argument)
}

/** Returns the index that an EXCEPT updates, or -1. */
export function findUpdated(f: Operand, argument: TlaValue, warn: (argument: TlaValue, domain: Operand) => void): number {
  if (!(f instanceof FunctionValue)) return giveUp()
  const index = f.indexOf(argument)
  if (index < 0) warn(argument, f.domain)
  return index
}

export function choose(machine: TlaMachine, place: SourcePlace, set: Operand, qualifies: (element: Operand) => boolean): Operand {
  if (hasLazyMembers(set)) return giveUp()
  if (set instanceof ListedSet) beginLoop(set)
  const counted = (element: Operand): boolean => {
    countCall()
    return qualifies(element)
  }
  return chooseFirst(machine, place, machine.rules.order.iterate(set), set instanceof ListedSet ? qualifies : counted) ?? giveUp()
}

/** The number of values of a defined function that are kept, which bounds the memory of one that is constant. */
const definedValuesMax = 2 ** 18

/** Returns the function `f[x \in domain] == body`, which computes each value on first use. */
export function defineFunction(domain: Operand, body: (f: LazyFunction, argument: TlaValue) => Operand): LazyFunction {
  const known = new Map<TlaValue, Operand>()
  const f: LazyFunction = new LazyFunction(domain, (argument) => {
    let value = known.get(argument)
    if (value === undefined) {
      countCall()
      value = listIfSmall(body(f, argument))
      if (known.size === definedValuesMax) known.clear()
      known.set(argument, value)
    }
    return value
  })
  return f
}

/** Returns a defined function as a whole value. */
export function listFunction(f: LazyFunction): Operand {
  if (!isEagerDomain(f.domain)) return f
  const domain = materialize(f.domain) as ListedSet
  return functionOfOperands(domain, domain.elements.map(f.at))
}

/** Returns a recursive operator, given a body that takes the operator before its arguments. */
export function defineOperator(body: (...args: readonly unknown[]) => Operand): (...args: readonly unknown[]) => TlaValue {
  const operator = (...args: readonly unknown[]): TlaValue => {
    countCall()
    return toComponent(body(operator, ...args))
  }
  return operator
}

function countCall(): void {
  iterations.count += callCost
  poll()
}

/** The cost of a call, in iterations. */
const callCost = 8
