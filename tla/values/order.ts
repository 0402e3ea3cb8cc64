/**
 * The order in which CHOOSE and operators such as `SetToSeq` see the elements of a set. It belongs to one specification, whereas the
 * storage order of `value.ts` is shared by the process and appears in traces and checkpoints.
 */
import { asFunction, elementsOf, generateSubsets, isInfinite, isSmall, listIfSmall } from './operators.ts'
import {
  compare,
  FunctionValue,
  LazyFunction,
  LazySet,
  ListedSet,
  ModelValue,
  type Operand,
  setOf,
  type TlaValue,
  textOf,
  writeValue,
} from './value.ts'

export class ValueOrder {
  /** The storage order, in which strings and model values are alphabetical. Traces that record no order were made with it. */
  static readonly alphabetical: ValueOrder = new ValueOrder(null)

  readonly #listNames: (() => Iterable<string>) | null
  #ranks: ReadonlyMap<string, number> | null = null
  readonly #sorted = new WeakMap<readonly TlaValue[], readonly TlaValue[]>()

  /**
   * @param listNames returns the texts of strings and model values in ascending order; only the first occurrence of a text counts. It is
   * called at most once, on first use.
   */
  constructor(listNames: (() => Iterable<string>) | null) {
    this.#listNames = listNames
  }

  elementsOf(set: Operand): readonly TlaValue[] {
    return set instanceof ListedSet ? this.#sortElements(set) : this.sort(elementsOf(set))
  }

  /** Like `elementsOf`, but generates the elements of a large `SUBSET S` one at a time, since CHOOSE often needs only the first few. */
  iterate(set: Operand): Iterable<TlaValue> {
    const isLarge = set instanceof LazySet && !isSmall(set)
    return isLarge && set.structure.kind === 'subsets' ? generateSets(this.elementsOf(set.structure.base)) : this.elementsOf(set)
  }

  /** Returns a function's arguments and values, sorted by argument. */
  entriesOf(operand: Operand): readonly (readonly [argument: TlaValue, value: TlaValue])[] {
    const f = asFunction(operand)
    return this.sort(f.domain.elements).map((argument) => [argument, f.values[f.indexOf(argument)] as TlaValue])
  }

  /** Sorts values. The result is cached by the identity of the array, which must therefore not change afterwards. */
  sort(values: readonly TlaValue[]): readonly TlaValue[] {
    if (values.length < 2) return values
    let sorted = this.#sorted.get(values)
    if (sorted === undefined) {
      const isSorted = values.every((value, i) => i === 0 || this.compare(values[i - 1] as TlaValue, value) <= 0)
      sorted = isSorted ? values : values.toSorted((a, b) => this.compare(a, b))
      this.#sorted.set(values, sorted)
    }
    return sorted
  }

  /**
   * Compares two values in a total order. As in TLC, model values come first, and sets and functions are ordered by size, then domain, then
   * values.
   */
  compare(a: TlaValue, b: TlaValue): number {
    if (a === b) return 0
    if (this.#listNames === null) return compare(a, b, true)
    if (typeof a === 'string' && typeof b === 'string') return this.#compareNames(a, b)
    if (a instanceof ModelValue) return b instanceof ModelValue ? this.#compareNames(a.name, b.name) : -1
    if (b instanceof ModelValue) return 1
    if (a instanceof ListedSet && b instanceof ListedSet) return this.#compareSets(a, b)
    if (!(a instanceof FunctionValue && b instanceof FunctionValue)) return compare(a, b, true)
    if (a.domain !== b.domain) return this.#compareSets(a.domain, b.domain)
    for (const argument of this.#sortElements(a.domain)) {
      const at = a.indexOf(argument)
      if (a.values[at] !== b.values[at]) return this.compare(a.values[at] as TlaValue, b.values[at] as TlaValue)
    }
    return 0
  }

  /** Formats a value in TLA+ syntax, with elements and fields in this order. */
  textOf(operand: Operand): string {
    const listed = operand instanceof LazyFunction && !isInfinite(operand.domain) ? operand.listed : operand
    if (this.#listNames === null) return textOf(listed)
    const value = listed instanceof LazySet && listed.structure.kind === 'integers' ? listed : listIfSmall(listed)
    if (!(value instanceof ListedSet || value instanceof FunctionValue)) return textOf(value)
    return writeValue(
      value,
      (part) => this.textOf(part),
      (set) => this.#sortElements(set),
    )
  }

  /** Returns the elements of a set in this order. Numbers need no sorting, which keeps large sets of sets of numbers out of the cache. */
  #sortElements({ elements }: ListedSet): readonly TlaValue[] {
    return typeof elements[0] === 'number' && typeof elements.at(-1) === 'number' ? elements : this.sort(elements)
  }

  #compareSets(a: ListedSet, b: ListedSet): number {
    if (a.elements.length !== b.elements.length) return a.elements.length - b.elements.length
    const [left, right] = [this.#sortElements(a), this.#sortElements(b)]
    const at = left.findIndex((element, i) => element !== right[i])
    return this.compare(left[at] as TlaValue, right[at] as TlaValue)
  }

  /**
   * Compares two names by their first appearance in the specification. TLC ranks a string that is built at run time by when it is first
   * built, which depends on the search. Here such strings come last, shorter ones first, which agrees with TLC for `"n" \o ToString(i)`
   * with ascending i.
   */
  #compareNames(a: string, b: string): number {
    this.#ranks ??= new Map([...new Set(this.#listNames?.())].map((name, rank) => [name, rank]))
    const last = this.#ranks.size
    return (this.#ranks.get(a) ?? last) - (this.#ranks.get(b) ?? last) || a.length - b.length || (a < b ? -1 : 1)
  }
}

function* generateSets(elements: readonly TlaValue[]): Iterable<TlaValue> {
  for (const subset of generateSubsets(elements)) yield setOf(subset)
}
