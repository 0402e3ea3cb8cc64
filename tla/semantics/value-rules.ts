/** The parts of evaluation that differ between specifications: the order of values, strict type checks and run-time warnings. */
import type { SourcePlace } from '../syntax/tree.ts'
import {
  equal,
  isIn,
  isNotIn,
  isSubset,
  membersOf,
  notEqual,
  setDifference,
  setIntersection,
  setUnion,
  unionOfMembers,
} from '../values/operators.ts'
import type { ValueOrder } from '../values/order.ts'
import { requireInt32, TypeChecks } from '../values/type-checks.ts'
import { ListedSet, type Operand } from '../values/value.ts'
import type { OrderDependentNative } from './order-dependent.ts'
import type { Native } from './scope.ts'

type Relation = (a: Operand, b: Operand) => boolean

export class ValueRules {
  readonly order: ValueOrder
  /** The type checks of strict mode, or null if that mode is off. */
  readonly checks: TypeChecks | null
  readonly warn: (place: SourcePlace, message: string) => void
  readonly equal: Relation = equal
  readonly isIn: Relation = isIn
  /** The strict version of each built-in operator that has one. */
  readonly #strict = new Map<Native['run'], (a: Operand, b: Operand) => Operand>()

  constructor(order: ValueOrder, isStrict: boolean, warn: ValueRules['warn']) {
    this.order = order
    this.warn = warn
    const checks = isStrict ? new TypeChecks(order) : null
    this.checks = checks
    if (checks === null) return
    this.equal = (a, b) => {
      checks.checkEquality(a, b)
      return equal(a, b)
    }
    this.isIn = (value, set) => checks.isIn(value, set)
    this.#strict
      .set(equal, this.equal)
      .set(notEqual, (a, b) => !this.equal(a, b))
      .set(isIn, this.isIn)
      .set(isNotIn, (value, set) => !this.isIn(value, set))
      .set(isSubset, (a, b) => {
        checks.checkSubset(a, b)
        return isSubset(a, b)
      })
      .set(unionOfMembers, (sets) => {
        checks.checkUnion(membersOf(sets))
        return unionOfMembers(sets)
      })
      .set(setDifference, (a, b) => {
        checks.checkFiltering(a, b)
        return setDifference(a, b)
      })
      .set(setIntersection, (a, b) => {
        if (b instanceof ListedSet && !(a instanceof ListedSet)) checks.checkFiltering(b, a)
        else checks.checkFiltering(a, b)
        return setIntersection(a, b)
      })
      .set(setUnion, (a, b) => {
        const union = setUnion(a, b)
        if (a instanceof ListedSet && b instanceof ListedSet) checks.checkElements(union)
        return union
      })
  }

  /** Returns the implementation of a built-in operator under these rules. */
  implementationOf(native: Native | OrderDependentNative): Native['run'] {
    const run = 'withOrder' in native ? native.withOrder(this.order) : native.run
    if (this.checks === null || native.takesTests) return run
    return this.#strict.get(run) ?? ((...args) => requireInt32(run(...args)))
  }

  /** Wraps code that builds a set, so that strict mode rejects incomparable elements. */
  withElementCheck(build: () => Operand): () => Operand {
    const { checks } = this
    if (checks === null) return build
    return () => {
      const set = build()
      checks.checkElements(set)
      return set
    }
  }
}
