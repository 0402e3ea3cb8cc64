/** The operations on TLA+ values: sets, functions and sequences. */
import {
  compare,
  FunctionValue,
  functionOf,
  functionOn,
  LazySet,
  ListedSet,
  ModelValue,
  type Operand,
  sequence,
  setInOrder,
  setOf,
  TlaEvaluationError,
  type TlaValue,
  textOf,
} from './value.ts'

/** Enumerates a lazy set. Other values are returned as they are. */
export function materialize(value: Operand): TlaValue {
  return value instanceof LazySet ? value.listed : value
}

export function elementsOf(set: Operand): readonly TlaValue[] {
  if (set instanceof ListedSet) return set.elements
  if (set instanceof LazySet) return set.listed.elements
  throw new TlaEvaluationError(`expected a set, found ${textOf(set)}`)
}

export function isTrue(value: Operand): boolean {
  if (typeof value === 'boolean') return value
  throw new TlaEvaluationError(`expected TRUE or FALSE, found ${textOf(value)}`)
}

export function integer(value: Operand): number {
  if (typeof value === 'number') return value
  throw new TlaEvaluationError(`expected a number, found ${textOf(value)}`)
}

/** Returns `result`, or throws if it is not a safe integer. */
export function requireSafeInteger(result: number): number {
  if (Number.isSafeInteger(result)) return result
  throw new TlaEvaluationError(`the result, about ${result}, is not an integer between -2^53 and 2^53`)
}

export function sumOf(numbers: readonly Operand[]): number {
  return numbers.reduce<number>((sum, number) => requireSafeInteger(sum + integer(number)), 0)
}

export function asFunction(value: Operand): FunctionValue {
  if (value instanceof FunctionValue) return value
  throw new TlaEvaluationError(`expected a function, found ${textOf(value)}`)
}

export function asSequence(value: Operand): readonly TlaValue[] {
  if (value instanceof FunctionValue && value.isSequence) return value.values
  throw new TlaEvaluationError(`expected a sequence, found ${textOf(value)}`)
}

export function nonEmpty(s: Operand, what: string): readonly TlaValue[] {
  const values = asSequence(s)
  if (values.length === 0) throw new TlaEvaluationError(`${what} of the empty sequence`)
  return values
}

/** `SubSeq(s, first, last)` for a sequence or string. */
export function subSequence(s: Operand, first: number, last: number): TlaValue {
  const values = typeof s === 'string' ? s : asSequence(s)
  if (first <= last && (first < 1 || last > values.length))
    throw new TlaEvaluationError(`SubSeq(${textOf(s)}, ${first}, ${last}) is out of bounds`)
  const part = first > last ? values.slice(0, 0) : values.slice(first - 1, last)
  return typeof part === 'string' ? part : sequence(part)
}

/** `a \o b` for sequences or strings. */
export function concatSequences(a: Operand, b: Operand): TlaValue {
  return typeof a === 'string' && typeof b === 'string' ? a + b : sequence([...asSequence(a), ...asSequence(b)])
}

function kindOf(value: Operand): string {
  if (typeof value !== 'object') return typeof value
  return value instanceof ModelValue ? 'model value' : value instanceof FunctionValue ? 'function' : 'set'
}

function requireComparable(a: Operand, b: Operand): void {
  const left = kindOf(a)
  const right = kindOf(b)
  if (left !== right && left !== 'model value' && right !== 'model value')
    throw new TlaEvaluationError(`${textOf(a)} (${left}) cannot be compared with ${textOf(b)} (${right})`)
}

export function equal(a: Operand, b: Operand): boolean {
  if (a === b) return true
  if ((typeof a !== 'object' && typeof a === typeof b) || a instanceof ModelValue || b instanceof ModelValue) return false
  requireComparable(a, b)
  return (a instanceof LazySet || b instanceof LazySet) && materialize(a) === materialize(b)
}

export function isIn(value: Operand, set: Operand): boolean {
  if (set instanceof LazySet) return set.has(materialize(value))
  if (!(set instanceof ListedSet)) throw new TlaEvaluationError(`expected a set after \\in, found ${textOf(set)}`)
  const element = materialize(value)
  if (set.has(element)) return true
  const [first] = set.elements
  if (first !== undefined) requireComparable(element, first)
  return false
}

export function sizeOf(set: Operand): number {
  return set instanceof LazySet ? set.count() : elementsOf(set).length
}

/** Caches of frequently built sets, so that each is enumerated only once. */
const intervals = new Map<string, Operand>()
const subsetsOf = new WeakMap<object, LazySet>()
const functionsBetween = new WeakMap<object, WeakMap<object, LazySet>>()

export function interval(from: number, to: number): Operand {
  const key = `${from}..${to}`
  const cached = intervals.get(key)
  if (cached !== undefined) return cached
  const has = (value: TlaValue): boolean => {
    if (typeof value === 'number') return value >= from && value <= to
    requireComparable(value, from)
    return false
  }
  const size = Math.max(0, to - from + 1)
  const list = (): TlaValue[] => Array.from({ length: size }, (_, i) => from + i)
  const made = size <= 64 ? setInOrder(list()) : new LazySet(key, has, list, () => size)
  if (intervals.size < intervalsMax) intervals.set(key, made)
  return made
}
const intervalsMax = 10_000

export function combinations(lists: readonly (readonly TlaValue[])[]): TlaValue[][] {
  return lists.reduce<TlaValue[][]>((all, list) => all.flatMap((one) => list.map((value) => [...one, value])), [[]])
}

export function permutations(elements: readonly TlaValue[]): TlaValue[][] {
  if (elements.length === 0) return [[]]
  return elements.flatMap((first, i) => permutations(elements.toSpliced(i, 1)).map((rest) => [first, ...rest]))
}

export function subsets(set: Operand): LazySet {
  const cached = subsetsOf.get(set as object)
  if (cached !== undefined) return cached
  const all = (): TlaValue[] => {
    const elements = elementsOf(set)
    let some: TlaValue[][] = [[]]
    for (const element of elements) some = [...some, ...some.map((one) => [...one, element])]
    return some.map(setInOrder)
  }
  const has = (value: TlaValue): boolean => value instanceof ListedSet && value.elements.every((element) => isIn(element, set))
  const made = new LazySet(`SUBSET ${textOf(set)}`, has, isInfinite(set) ? null : all, () => 2 ** sizeOf(set))
  if (set instanceof ListedSet) subsetsOf.set(set, made)
  return made
}

export function isInfinite(set: Operand): boolean {
  return set instanceof LazySet && set.list === null
}

/** `IsFiniteSet(set)`. A set that cannot be enumerated may still be finite, such as `{} \X Nat`. */
export function isFinite(set: Operand): boolean {
  const size = sizeOf(set)
  if (Number.isNaN(size)) throw new TlaEvaluationError(`cannot determine from its definition whether ${textOf(set)} is finite`)
  return !isInfinite(set) || size < Number.POSITIVE_INFINITY
}

export function functionsFrom(from: Operand, to: Operand): LazySet {
  const cached = functionsBetween.get(from as object)?.get(to as object)
  if (cached !== undefined) return cached
  const domain = (): ListedSet => materialize(from) as ListedSet
  const all = (): TlaValue[] => combinations(domain().elements.map(() => elementsOf(to))).map((values) => functionOn(domain(), values))
  const has = (value: TlaValue): boolean =>
    value instanceof FunctionValue && value.domain === domain() && value.values.every((one) => isIn(one, to))
  const made = new LazySet(
    `[${textOf(from)} -> ${textOf(to)}]`,
    has,
    isInfinite(from) || (isInfinite(to) && sizeOf(from) > 0) ? null : all,
    () => sizeOf(to) ** sizeOf(from),
  )
  if (from instanceof ListedSet && to instanceof ListedSet) {
    const others = functionsBetween.get(from) ?? new WeakMap<object, LazySet>()
    functionsBetween.set(from, others.set(to, made))
  }
  return made
}

export function recordsOf(fields: readonly (readonly [string, Operand])[]): LazySet {
  const sorted = [...fields].sort(([a], [b]) => (a < b ? -1 : 1))
  const domain = setInOrder(sorted.map(([name]) => name))
  const has = (value: TlaValue): boolean =>
    value instanceof FunctionValue &&
    value.domain === domain &&
    value.values.every((one, i) => isIn(one, (sorted[i] as [string, Operand])[1]))
  const all = (): TlaValue[] => combinations(sorted.map(([, set]) => elementsOf(set))).map((values) => functionOn(domain, values))
  const about = `[${fields.map(([name, set]) => `${name}: ${textOf(set)}`).join(', ')}]`
  return new LazySet(about, has, fields.some(([, set]) => isInfinite(set)) ? null : all, () =>
    fields.reduce((n, [, set]) => n * sizeOf(set), 1),
  )
}

export function productOf(factors: readonly Operand[]): LazySet {
  const has = (value: TlaValue): boolean =>
    value instanceof FunctionValue &&
    value.isSequence &&
    value.values.length === factors.length &&
    value.values.every((one, i) => isIn(one, factors[i] as Operand))
  const all = (): TlaValue[] => combinations(factors.map(elementsOf)).map(sequence)
  return new LazySet(factors.map(textOf).join(' \\X '), has, factors.some(isInfinite) ? null : all, () =>
    factors.reduce<number>((n, set) => n * sizeOf(set), 1),
  )
}

export function sequencesOver(set: Operand): LazySet {
  const has = (value: TlaValue): boolean =>
    value instanceof FunctionValue && value.isSequence && value.values.every((one) => isIn(one, set))
  const isEmpty = set instanceof ListedSet && set.elements.length === 0
  return new LazySet(`Seq(${textOf(set)})`, has, isEmpty ? () => [sequence([])] : null, () =>
    sizeOf(set) === 0 ? 1 : Number.POSITIVE_INFINITY,
  )
}

/** Returns the set of sequences over `set` with at most `length` elements. */
export function boundedSequences(set: Operand, length: number): LazySet {
  const all = sequencesOver(set)
  const lengths = Array.from({ length: length + 1 }, (_, n) => n)
  return new LazySet(
    `BoundedSeq(${textOf(set)}, ${length})`,
    (value) => all.has(value) && (value as FunctionValue).values.length <= length,
    isInfinite(set) ? null : () => lengths.flatMap((n) => combinations(lengths.slice(0, n).map(() => elementsOf(set))).map(sequence)),
    () => lengths.reduce((sum, n) => sum + sizeOf(set) ** n, 0),
  )
}

export function setUnion(a: Operand, b: Operand): Operand {
  if (a instanceof ListedSet && b instanceof ListedSet) return a.elements.length < b.elements.length ? mergeSets(b, a) : mergeSets(a, b)
  if (!isInfinite(a) && !isInfinite(b) && (a instanceof ListedSet || b instanceof ListedSet))
    return setOf([...elementsOf(a), ...elementsOf(b)])
  const all = isInfinite(a) || isInfinite(b) ? null : (): TlaValue[] => [...elementsOf(a), ...elementsOf(b)]
  return new LazySet(
    `${textOf(a)} \\cup ${textOf(b)}`,
    (value) => isIn(value, a) || isIn(value, b),
    all,
    () => sizeOf(a) + sizeOf(b),
  )
}

/** Returns the union of two enumerated sets. A single new element is inserted by binary search. */
function mergeSets(large: ListedSet, small: ListedSet): ListedSet {
  const more = small.elements.filter((element) => !large.has(element))
  if (more.length === 0) return large
  const [only] = more
  if (more.length > 1 || only === undefined) return setOf([...large.elements, ...more])
  const { elements } = large
  let [from, to] = [0, elements.length]
  while (from < to) {
    const middle = (from + to) >> 1
    if (compare(elements[middle] as TlaValue, only) < 0) from = middle + 1
    else to = middle
  }
  return setInOrder(elements.toSpliced(from, 0, only))
}

export function setIntersection(a: Operand, b: Operand): Operand {
  const [some, all] = isInfinite(a) ? [b, a] : [a, b]
  return setInOrder(elementsOf(some).filter((element) => isIn(element, all)))
}

export function setDifference(a: Operand, b: Operand): Operand {
  if (isInfinite(a))
    return new LazySet(
      `${textOf(a)} \\ ${textOf(b)}`,
      (value) => isIn(value, a) && !isIn(value, b),
      null,
      () => sizeOf(a) - sizeOf(b),
    )
  return setInOrder(elementsOf(a).filter((element) => !isIn(element, b)))
}

/** `f @@ g`: the union of two functions, in which `f` takes precedence. */
export function mergeFunctions(a: Operand, b: Operand): TlaValue {
  const [f, g] = [asFunction(a), asFunction(b)]
  const entries = (h: FunctionValue): (readonly [TlaValue, TlaValue])[] =>
    h.domain.elements.map((argument, i) => [argument, h.values[i] as TlaValue])
  return functionOf([...entries(f), ...entries(g).filter(([argument]) => f.indexOf(argument) < 0)])
}

/** `[f EXCEPT ![path] = change(@)]`. A path outside the domain leaves `f` unchanged. */
export function applyExcept(value: Operand, path: readonly TlaValue[], change: (old: TlaValue) => TlaValue, from = 0): TlaValue {
  const argument = path[from]
  if (argument === undefined) return change(materialize(value))
  const f = asFunction(value)
  const index = f.indexOf(argument)
  if (index < 0) return f
  return functionOn(f.domain, f.values.with(index, applyExcept(f.values[index] as TlaValue, path, change, from + 1)))
}
