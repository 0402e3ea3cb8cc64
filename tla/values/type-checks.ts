/**
 * The run-time type errors of TLC, for strict mode. Without it, only values of different kinds are incomparable, and not values whose
 * components differ in kind. If TLC's answer depends on how it happens to represent a value, these checks accept the comparison.
 */
import { elementsOf, equal, isIn, isInfinite, isSmall, requireComparable } from './operators.ts'
import type { ValueOrder } from './order.ts'
import {
  FunctionValue,
  isLazy,
  LazySet,
  ListedSet,
  ModelValue,
  materialize,
  type Operand,
  TlaEvaluationError,
  type TlaValue,
  textOf,
} from './value.ts'

export class TypeChecks {
  readonly #order: ValueOrder
  readonly #sortable = new WeakSet<ListedSet>()

  constructor(order: ValueOrder) {
    this.#order = order
  }

  /** Throws if TLC cannot evaluate `a = b`. Like TLC, it stops at the first components that differ. */
  checkEquality(a: Operand, b: Operand): void {
    if (a === b) return
    requireComparable(a, b)
    requireSameModelType(a, b)
    requireSameModelType(b, a)
    if (isLazy(a) || isLazy(b)) {
      if (isSmall(a) && isSmall(b)) this.checkEquality(materialize(a), materialize(b))
      else if (isSmallAndInfinite(a, b) || isSmallAndInfinite(b, a))
        throw new TlaEvaluationError(`TLC cannot compare ${textOf(a)} with ${textOf(b)}, since one is infinite; check without --strict`)
    } else if (a instanceof ListedSet && b instanceof ListedSet) {
      if (a.elements.length === b.elements.length) this.#checkLists(this.#order.elementsOf(a), this.#order.elementsOf(b))
    } else if (a instanceof FunctionValue && b instanceof FunctionValue) {
      const valuesOf = (f: FunctionValue): TlaValue[] => this.#order.entriesOf(f).map(([, value]) => value)
      if (a.domain === b.domain) this.#checkLists(valuesOf(a), valuesOf(b))
      else this.checkEquality(a.domain, b.domain)
    }
  }

  #checkLists(a: readonly TlaValue[], b: readonly TlaValue[]): void {
    const at = a.findIndex((value, i) => value !== b[i])
    if (at >= 0) this.checkEquality(a[at] as TlaValue, b[at] as TlaValue)
  }

  /** Throws if TLC cannot sort a set. If any two elements are incomparable, then so are two adjacent ones. */
  checkElements(set: Operand): void {
    if (!(set instanceof ListedSet) || this.#sortable.has(set)) return
    const sorted = this.#order.elementsOf(set)
    for (let i = 1; i < sorted.length; i++) this.checkEquality(sorted[i - 1] as TlaValue, sorted[i] as TlaValue)
    this.#sortable.add(set)
  }

  /** Throws if TLC cannot sort the operand of UNION, because it lists both a finite and an infinite set. */
  checkUnion(members: readonly Operand[]): void {
    const [small, infinite] = [members.find(isSmall), members.find(isInfinite)]
    if (small !== undefined && infinite !== undefined) this.checkEquality(small, infinite)
  }

  /** Throws if TLC cannot test each element of `a` for membership in `b`, as it does for a difference or an intersection. */
  checkFiltering(a: Operand, b: Operand): void {
    if (a instanceof ListedSet || isSmallAndInfinite(a, b)) for (const element of elementsOf(a)) this.isIn(element, b)
  }

  /** Throws if TLC cannot evaluate `a \subseteq b`. */
  checkSubset(a: Operand, b: Operand): void {
    if (isSmall(a)) this.#order.elementsOf(a).every((element) => this.isIn(element, b))
  }

  /** Evaluates `value \in set`, and throws if TLC cannot. */
  isIn(value: Operand, set: Operand): boolean {
    if (isSmall(value)) {
      if (set instanceof LazySet) this.#checkLazyMembership(materialize(value), set)
      else if (set instanceof ListedSet) this.#checkSearch(materialize(value), set)
    }
    return isIn(value, set)
  }

  /** Compares a missing value with the elements that a binary search visits. */
  #checkSearch(value: TlaValue, set: ListedSet): void {
    if (set.has(value)) return
    const sorted = this.#order.elementsOf(set)
    for (let from = 0, to = sorted.length; from < to; ) {
      const middle = (from + to) >> 1
      this.checkEquality(value, sorted[middle] as TlaValue)
      if (this.#order.compare(value, sorted[middle] as TlaValue) < 0) to = middle
      else from = middle + 1
    }
  }

  #checkLazyMembership(value: TlaValue, set: LazySet): void {
    if (value instanceof ModelValue && typeOf(value) === null) return
    const { structure } = set
    const reject = (): never => {
      throw new TlaEvaluationError(`${textOf(value)} cannot be compared with the elements of ${set.about}`)
    }
    const asFunction = (): FunctionValue => (value instanceof FunctionValue ? value : reject())
    const checkValues = (rangeAt: (index: number) => Operand): boolean =>
      this.#order.entriesOf(value).every(([argument, part]) => this.isIn(part, rangeAt(asFunction().indexOf(argument))))
    switch (structure.kind) {
      case 'integers':
      case 'strings':
        if (typeof value !== (structure.kind === 'integers' ? 'number' : 'string')) reject()
        break
      case 'subsets':
        this.checkSubset(value instanceof ListedSet ? value : reject(), structure.base)
        break
      case 'sequences':
        if (!asFunction().isSequence) reject()
        checkValues(() => structure.base)
        break
      case 'functions':
        this.checkEquality(asFunction().domain, structure.from)
        if (equal(asFunction().domain, structure.from)) checkValues(() => structure.to)
        break
      case 'records': {
        const { domain } = asFunction()
        if (domain === structure.domain) checkValues((index) => structure.sets[index] as Operand)
        else if (elementsOf(domain).some((argument) => typeof argument !== typeof structure.domain.elements[0])) reject()
        break
      }
      case 'union':
        // TLC tests the enumerated operand of a union first.
        structure.sets.toSorted((a, b) => Number(isLazy(a)) - Number(isLazy(b))).some((part) => this.isIn(value, part))
        break
      case 'intersection':
        structure.sets.every((part) => this.isIn(value, part))
        break
      case 'difference':
        if (this.isIn(value, structure.base)) this.isIn(value, structure.removed)
        break
      case 'filter':
        this.isIn(value, structure.base)
        break
      default:
    }
  }
}

function isSmallAndInfinite(small: Operand, infinite: Operand): boolean {
  return (small instanceof ListedSet || small instanceof LazySet) && isSmall(small) && infinite instanceof LazySet && isInfinite(infinite)
}

/** Returns the type of a typed model value, such as `a` for `a_1`, or null for an untyped one. */
function typeOf({ name }: ModelValue): string | null {
  return name.length > 2 && name[1] === '_' ? (name[0] as string) : null
}

function requireSameModelType(a: Operand, b: Operand): void {
  const type = a instanceof ModelValue ? typeOf(a) : null
  if (type === null || (b instanceof ModelValue && (typeOf(b) ?? type) === type)) return
  throw new TlaEvaluationError(
    `${textOf(a)} is a model value of type ${type} and cannot be compared with ${textOf(b)}; to make it untyped, rename it without the prefix ${type}_`,
  )
}

/** Returns `value`, or throws if it is a number outside TLC's 32-bit range. */
export function requireInt32(value: Operand): Operand {
  if (typeof value !== 'number' || value === (value | 0)) return value
  throw new TlaEvaluationError(`${value} overflows the 32-bit integers of TLC; use smaller numbers, or check without --strict`)
}
