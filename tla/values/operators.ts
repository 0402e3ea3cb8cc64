/**
 * The operations on TLA+ values: sets, functions and sequences.
 *
 * An operation on small operands returns an interned value. If an operand is large or infinite, the result is lazy too.
 */
import { poll } from '../../core/halt.ts'
import { memoizePairs } from './caches.ts'
import {
  FunctionValue,
  findInsertionIndex,
  functionOf,
  functionOn,
  indexInDomain,
  isLazy,
  LazyFunction,
  LazySet,
  ListedSet,
  ModelValue,
  materialize,
  maxSizeOf,
  type Operand,
  oneTo,
  replaceValue,
  type SetStructure,
  sequence,
  setInOrder,
  setOf,
  TlaEvaluationError,
  type TlaValue,
  textOf,
} from './value.ts'

export { materialize, sizeOf } from './value.ts'

/** The size up to which operations enumerate a lazy set, because interned results are faster to compare and to cache. */
const smallMax = 4096

/** Returns true if a value is interned, or is a lazy set that is cheap to enumerate. */
export function isSmall(value: Operand): boolean {
  if (!isLazy(value)) return true
  if (value instanceof LazyFunction || value.list === null) return false
  // A small filter or set of members is lazy only because it is expensive or impossible to enumerate.
  return (value.isListed || (value.structure.kind !== 'filter' && value.structure.kind !== 'members')) && maxSizeOf(value) <= smallMax
}

export function listIfSmall(value: Operand): Operand {
  return isLazy(value) && isSmall(value) ? value.listed : value
}

/** Like `elementsOf`, but leaves lazy elements as they are, as in `{Nat, Int}`. */
export function membersOf(set: Operand): readonly Operand[] {
  return set instanceof LazySet && set.structure.kind === 'members' ? set.structure.members : elementsOf(set)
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
  if (value instanceof LazyFunction) return value.listed
  throw new TlaEvaluationError(`expected a function, found ${textOf(value)}`)
}

export function asSequence(value: Operand): readonly TlaValue[] {
  if (value instanceof FunctionValue && value.isSequence) return value.values
  if (value instanceof LazyFunction) return asSequence(value.listed)
  throw new TlaEvaluationError(`expected a sequence, found ${textOf(value)}`)
}

export function nonEmpty(s: Operand, what: string): readonly TlaValue[] {
  const values = asSequence(s)
  if (values.length === 0) throw new TlaEvaluationError(`${what} of the empty sequence`)
  return values
}

/** Evaluates `SubSeq(s, first, last)` for a sequence or string. */
export function subSequence(s: Operand, first: number, last: number): TlaValue {
  const values = typeof s === 'string' ? s : asSequence(s)
  if (first <= last && (first < 1 || last > values.length))
    throw new TlaEvaluationError(`SubSeq(${textOf(s)}, ${first}, ${last}) is out of bounds`)
  const part = first > last ? values.slice(0, 0) : values.slice(first - 1, last)
  return typeof part === 'string' ? part : sequence(part)
}

/** Evaluates the concatenation `a \o b` of sequences or strings. */
export function concatSequences(a: Operand, b: Operand): TlaValue {
  return typeof a === 'string' && typeof b === 'string' ? a + b : sequence(asSequence(a).concat(asSequence(b)))
}

export function domainOf(f: Operand): Operand {
  return f instanceof LazyFunction ? f.domain : asFunction(f).domain
}

/** Applies a lazy function. */
export function applyLazily(f: LazyFunction, argument: TlaValue): Operand {
  if (isIn(argument, f.domain)) return f.at(argument)
  throw new TlaEvaluationError(`${textOf(f)} is applied to ${textOf(argument)}, which is outside its domain`)
}

export function areInterned(values: readonly Operand[]): values is readonly TlaValue[] {
  for (let i = 0; i < values.length; i++) if (isLazy(values[i] as Operand)) return false
  return true
}

/** Builds a record, tuple or function from values in domain order, without enumerating large ones. */
export function functionOfOperands(domain: ListedSet, values: readonly Operand[]): Operand {
  if (areInterned(values)) return functionOn(domain, values)
  if (values.every(isSmall)) return functionOn(domain, values.map(materialize))
  return new LazyFunction(domain, (argument) => values[indexInDomain(domain, argument)] as Operand)
}

/** Builds a set without enumerating large elements. */
export function setOfOperands(members: readonly Operand[]): Operand {
  if (areInterned(members)) return setOf(members)
  if (members.every(isSmall)) return setOf(members.map(materialize))
  return new LazySet(
    () => `{${members.map(textOf).join(', ')}}`,
    (value) => members.some((member) => equal(value, member)),
    () => members.map(materialize),
    () => members.length,
    { kind: 'members', members },
  )
}

function kindOf(value: Operand): string {
  if (typeof value !== 'object') return typeof value
  return value instanceof ModelValue ? 'model value' : value instanceof FunctionValue || value instanceof LazyFunction ? 'function' : 'set'
}

/** Throws unless the values are of the same kind or one is a model value. It does not look at their components. */
export function requireComparable(a: Operand, b: Operand): void {
  if (areInternedAndComparable(a, b)) return
  const left = kindOf(a)
  const right = kindOf(b)
  if (left !== right) throw new TlaEvaluationError(`${textOf(a)} (${left}) cannot be compared with ${textOf(b)} (${right})`)
}

/** Returns true if `===` decides equality: either value is a model value, or both are interned and of the same kind. */
function areInternedAndComparable(a: Operand, b: Operand): boolean {
  if (typeof a === 'string') return typeof b === 'string' || b instanceof ModelValue
  if (typeof a === 'number') return typeof b === 'number' || b instanceof ModelValue
  if (typeof a === 'boolean') return typeof b === 'boolean' || b instanceof ModelValue
  if (a instanceof ModelValue || b instanceof ModelValue) return true
  return a instanceof FunctionValue ? b instanceof FunctionValue : a instanceof ListedSet && b instanceof ListedSet
}

export function equal(a: Operand, b: Operand): boolean {
  if (a === b) return true
  if (areInternedAndComparable(a, b)) return false
  requireComparable(a, b)
  return equalLazily(a, b)
}

export function notEqual(a: Operand, b: Operand): boolean {
  return !equal(a, b)
}

/** Compares two sets or two functions, at least one of which is lazy. */
function equalLazily(a: Operand, b: Operand): boolean {
  if (isSmall(a) && isSmall(b)) return materialize(a) === materialize(b)
  if (kindOf(a) === 'function') {
    const [domain, other] = [domainOf(a), domainOf(b)]
    return equalComponents(domain, other) && elementsOf(domain).every((at) => equalComponents(valueAt(a, at), valueAt(b, at)))
  }
  const [left, right] = [knownSizeOf(a), knownSizeOf(b)]
  if (left !== null && right !== null && left !== right) return false
  const [small, large] = maxSizeOf(a) <= maxSizeOf(b) ? [a, b] : [b, a]
  return isSubset(small, large) && isSubset(large, small)
}

/** Like `equal`, but values of different kinds are unequal, as they are inside interned values. */
function equalComponents(a: Operand, b: Operand): boolean {
  return kindOf(a) === kindOf(b) && equal(a, b)
}

function valueAt(f: Operand, argument: TlaValue): Operand {
  if (f instanceof LazyFunction) return f.at(argument)
  return asFunction(f).values[asFunction(f).indexOf(argument)] as TlaValue
}

export function isIn(value: Operand, set: Operand): boolean {
  poll()
  if (set instanceof ListedSet) {
    if (isLazy(value)) return isSmall(value) ? isIn(value.listed, set) : set.elements.some((element) => equal(value, element))
    if (set.has(value)) return true
    if (set.elements.length > 0) requireComparable(value, set.elements[0] as TlaValue)
    return false
  }
  if (set instanceof LazySet) return isLazy(value) ? hasLazyElement(set, value) : set.has(value)
  throw new TlaEvaluationError(`expected a set after \\in, found ${textOf(set)}`)
}

function areAllIn(values: readonly Operand[], set: Operand): boolean {
  for (let i = 0; i < values.length; i++) if (!isIn(values[i] as Operand, set)) return false
  return true
}

export function isNotIn(value: Operand, set: Operand): boolean {
  return !isIn(value, set)
}

function hasLazyElement(set: LazySet, value: LazySet | LazyFunction): boolean {
  const { structure } = set
  const isFunction = value instanceof LazyFunction
  const allValues = (test: (part: Operand, index: number) => boolean): boolean =>
    elementsOf(domainOf(value)).every((argument, i) => test(valueAt(value, argument), i))
  switch (structure.kind) {
    case 'subsets':
      return !isFunction && isSubset(value, structure.base)
    case 'functions':
      return isFunction && equal(value.domain, structure.from) && allValues((part) => isIn(part, structure.to))
    case 'records':
      return isFunction && equal(value.domain, structure.domain) && allValues((part, i) => isIn(part, structure.sets[i] as Operand))
    case 'sequences':
      return isFunction && !isInfinite(value.domain) && isOneToN(value.domain) && allValues((part) => isIn(part, structure.base))
    case 'union':
      return structure.sets.some((part) => isIn(value, part))
    case 'intersection':
      return structure.sets.every((part) => isIn(value, part))
    case 'difference':
      return isIn(value, structure.base) && !isIn(value, structure.removed)
    case 'members':
      return structure.members.some((member) => equal(value, member))
    default:
      return set.has(value.listed)
  }
}

function isOneToN(set: Operand): boolean {
  return elementsOf(set).every((element, i) => element === i + 1)
}

export function isSubset(a: Operand, b: Operand): boolean {
  if (a instanceof ListedSet && b instanceof ListedSet) return isListedSubset(a, b)
  return (a instanceof LazySet ? decideSubset(a, b) : null) ?? areAllIn(membersOf(a), b)
}

const isListedSubset = memoizePairs((a: ListedSet, b: ListedSet): boolean => areAllIn(a.elements, b))

/** Decides `a \subseteq b` from the structure of the sets. Returns null if that takes enumerating `a`. */
function decideSubset(a: LazySet, b: Operand): boolean | null {
  if (a === b) return true
  if (isSmall(a)) return null
  const inner = a.structure
  const outer: SetStructure = b instanceof LazySet ? b.structure : { kind: 'opaque' }
  if (inner.kind === 'union') return inner.sets.every((part) => isSubset(part, b))
  if (outer.kind === 'intersection') return outer.sets.every((part) => isSubset(a, part))
  if (inner.kind === 'integers' && outer.kind === 'integers') return outer.from <= inner.from && inner.to <= outer.to
  if (inner.kind === 'subsets' && outer.kind === 'subsets') return isSubset(inner.base, outer.base)
  if (inner.kind === 'sequences' && outer.kind === 'sequences') return isSubset(inner.base, outer.base)
  const size = knownSizeOf(a)
  if (size === 0) return true
  // The next two rules hold only if `a` is known not to be empty.
  if (size !== null && inner.kind === 'functions' && outer.kind === 'functions')
    return equal(inner.from, outer.from) && isSubset(inner.to, outer.to)
  if (size !== null && inner.kind === 'records' && outer.kind === 'records')
    return inner.domain === outer.domain && inner.sets.every((part, i) => isSubset(part, outer.sets[i] as Operand))
  if (size !== null && size > (knownSizeOf(b) ?? size)) return false
  if (outer.kind === 'union' && outer.sets.some((part) => decideSubset(a, part))) return true
  const supersets = inner.kind === 'filter' || inner.kind === 'difference' ? [inner.base] : inner.kind === 'intersection' ? inner.sets : []
  return supersets.some((superset) => superset instanceof LazySet && decideSubset(superset, b)) ? true : null
}

/** Returns the exact size of a set, which may be infinite, or null if it is not known without enumeration. */
function knownSizeOf(set: Operand): number | null {
  if (!(set instanceof LazySet)) return maxSizeOf(set)
  let isKnown = set.isCountExact
  const size = set.count((part) => {
    const known = knownSizeOf(part)
    isKnown &&= known !== null
    return known ?? 0
  })
  return isKnown && !Number.isNaN(size) ? size : null
}

/** Evaluates `Cardinality(set)`. */
export function cardinalityOf(set: Operand): number {
  return set instanceof LazySet && set.isCountExact && set.list !== null
    ? requireSafeInteger(set.count(cardinalityOf))
    : elementsOf(set).length
}

export function infiniteSet(name: string, has: LazySet['has'], structure?: SetStructure): LazySet {
  return new LazySet(name, has, null, () => Number.POSITIVE_INFINITY, structure)
}

export function integersFrom(name: string, from: number): LazySet {
  return infiniteSet(name, (value) => typeof value === 'number' && value >= from, { kind: 'integers', from, to: Number.POSITIVE_INFINITY })
}

export const naturalSet: LazySet = integersFrom('Nat', 0)
export const integerSet: LazySet = integersFrom('Int', Number.NEGATIVE_INFINITY)
export const stringSet: LazySet = infiniteSet('STRING', (value) => typeof value === 'string', { kind: 'strings' })

/** Caches of frequently built sets, so that each is enumerated only once. */
const intervals = new Map<number | string, Operand>()
const subsetsOf = new WeakMap<object, LazySet>()
const functionsBetween = new WeakMap<object, WeakMap<object, LazySet>>()

export function interval(from: number, to: number): Operand {
  if (from === 1 && to <= listedIntervalMax) return oneTo(Math.max(0, to))
  const key = Math.abs(from) < 2 ** 14 && Math.abs(to) < 2 ** 14 ? from * 2 ** 15 + to : `${from}..${to}`
  return intervals.get(key) ?? createInterval(from, to, key)
}

function createInterval(from: number, to: number, key: number | string): Operand {
  const has = (value: TlaValue): boolean => {
    if (typeof value === 'number') return value >= from && value <= to
    requireComparable(value, from)
    return false
  }
  const size = Math.max(0, to - from + 1)
  const list = (): TlaValue[] => Array.from({ length: size }, (_, i) => from + i)
  const made =
    size <= listedIntervalMax ? setInOrder(list()) : new LazySet(`${from}..${to}`, has, list, () => size, { kind: 'integers', from, to })
  if (intervals.size < intervalsMax) intervals.set(key, made)
  return made
}
const intervalsMax = 10_000
const listedIntervalMax = 64

export function combinations(lists: readonly (readonly TlaValue[])[]): TlaValue[][] {
  const all: TlaValue[][] = []
  const current: TlaValue[] = []
  const extend = (at: number): void => {
    poll()
    if (at === lists.length) all.push(current.slice())
    else
      for (const value of lists[at] as readonly TlaValue[]) {
        current[at] = value
        extend(at + 1)
      }
  }
  extend(0)
  return all
}

export function permutations(elements: readonly TlaValue[]): TlaValue[][] {
  poll()
  if (elements.length === 0) return [[]]
  return elements.flatMap((first, i) => permutations(elements.toSpliced(i, 1)).map((rest) => [first, ...rest]))
}

/** Generates the subsets of a sorted list in ascending order: by size, then lexicographically. */
export function* generateSubsets(elements: readonly TlaValue[]): Iterable<TlaValue[]> {
  for (let size = 0; size <= elements.length; size++) {
    const indexes = Array.from({ length: size }, (_, i) => i)
    for (;;) {
      yield indexes.map((index) => elements[index] as TlaValue)
      let moved = size - 1
      while (moved >= 0 && indexes[moved] === elements.length - size + moved) moved--
      if (moved < 0) break
      for (let i = moved, index = indexes[moved] as number; i < size; i++) indexes[i] = ++index
    }
  }
}

export function subsets(set: Operand): LazySet {
  const cached = subsetsOf.get(set as object)
  if (cached !== undefined) return cached
  const made = new LazySet(
    () => `SUBSET ${textOf(set)}`,
    (value) => value instanceof ListedSet && areAllIn(value.elements, set),
    isInfinite(set) ? null : () => Array.from(generateSubsets(elementsOf(set)), setInOrder),
    (sizeOf) => 2 ** sizeOf(set),
    { kind: 'subsets', base: set },
  )
  if (set instanceof ListedSet) subsetsOf.set(set, made)
  return made
}

export function isInfinite(set: Operand): boolean {
  return set instanceof LazySet && set.list === null
}

/** Evaluates `IsFiniteSet(set)`. */
export function isFinite(set: Operand): boolean {
  if (!(set instanceof LazySet) || set.list !== null) return maxSizeOf(set) >= 0
  const { structure } = set
  if (structure.kind === 'union') return structure.sets.every(isFinite)
  if (structure.kind === 'difference' && !isInfinite(structure.removed)) return isFinite(structure.base)
  if (!set.isCountExact || Number.isNaN(maxSizeOf(set)))
    throw new TlaEvaluationError(`cannot determine from its definition whether ${textOf(set)} is finite`)
  // Capping the sizes of the parts keeps a large finite size from overflowing to infinity.
  return set.count((part) => (isFinite(part) ? Math.min(2, cardinalityOf(part)) : Number.POSITIVE_INFINITY)) < Number.POSITIVE_INFINITY
}

export function functionsFrom(from: Operand, to: Operand): LazySet {
  const cached = functionsBetween.get(from as object)?.get(to as object)
  if (cached !== undefined) return cached
  const domain = (): ListedSet => materialize(from) as ListedSet
  const all = (): TlaValue[] => combinations(domain().elements.map(() => elementsOf(to))).map((values) => functionOn(domain(), values))
  const has = (value: TlaValue): boolean => value instanceof FunctionValue && equal(value.domain, from) && areAllIn(value.values, to)
  const made = new LazySet(
    () => `[${textOf(from)} -> ${textOf(to)}]`,
    has,
    isInfinite(from) || (isInfinite(to) && maxSizeOf(from) > 0) ? null : all,
    (sizeOf) => countFunctions(sizeOf(from), sizeOf(to)),
    { kind: 'functions', from, to },
  )
  if (from instanceof ListedSet && to instanceof ListedSet) {
    const others = functionsBetween.get(from) ?? new WeakMap<object, LazySet>()
    functionsBetween.set(from, others.set(to, made))
  }
  return made
}

/** Returns the number of functions between two sets. A range of size 1 is special, because `1 ** Infinity` is NaN in JavaScript. */
function countFunctions(domainSize: number, rangeSize: number): number {
  return rangeSize === 1 ? 1 : rangeSize ** domainSize
}

export function recordsOf(fields: readonly (readonly [string, Operand])[]): LazySet {
  const sorted = [...fields].sort(([a], [b]) => (a < b ? -1 : 1))
  return functionsInto(
    () => `[${fields.map(([name, set]) => `${name}: ${textOf(set)}`).join(', ')}]`,
    setInOrder(sorted.map(([name]) => name)),
    sorted.map(([, set]) => set),
  )
}

export function productOf(factors: readonly Operand[]): LazySet {
  return functionsInto(() => factors.map(textOf).join(' \\X '), oneTo(factors.length), factors)
}

/** Returns the set of functions that map each element of `domain` into the set with the same index. */
function functionsInto(about: () => string, domain: ListedSet, sets: readonly Operand[]): LazySet {
  const isEmpty = sets.some((set) => set instanceof ListedSet && set.elements.length === 0)
  const all = (): TlaValue[] => (isEmpty ? [] : combinations(sets.map(elementsOf)).map((values) => functionOn(domain, values)))
  return new LazySet(
    about,
    (value) => value instanceof FunctionValue && value.domain === domain && value.values.every((one, i) => isIn(one, sets[i] as Operand)),
    !isEmpty && sets.some(isInfinite) ? null : all,
    (sizeOf) => sets.map((set) => sizeOf(set)).reduce((product, size) => (product === 0 || size === 0 ? 0 : product * size), 1),
    { kind: 'records', domain, sets },
  )
}

export function sequencesOver(set: Operand): LazySet {
  const has = (value: TlaValue): boolean => value instanceof FunctionValue && value.isSequence && areAllIn(value.values, set)
  const isEmpty = set instanceof ListedSet && set.elements.length === 0
  return new LazySet(
    () => `Seq(${textOf(set)})`,
    has,
    isEmpty ? () => [sequence([])] : null,
    (sizeOf) => (sizeOf(set) === 0 ? 1 : Number.POSITIVE_INFINITY),
    { kind: 'sequences', base: set },
  )
}

/** Returns the set of sequences over `set` with at most `length` elements. */
export function boundedSequences(set: Operand, length: number): LazySet {
  const all = sequencesOver(set)
  const lengths = Array.from({ length: length + 1 }, (_, n) => n)
  return new LazySet(
    () => `BoundedSeq(${textOf(set)}, ${length})`,
    (value) => all.has(value) && (value as FunctionValue).values.length <= length,
    isInfinite(set) ? null : () => lengths.flatMap((n) => combinations(lengths.slice(0, n).map(() => elementsOf(set))).map(sequence)),
    (sizeOf) => lengths.reduce((sum, n) => sum + sizeOf(set) ** n, 0),
  )
}

export function setUnion(a: Operand, b: Operand): Operand {
  if (a instanceof ListedSet && b instanceof ListedSet) return a.elements.length < b.elements.length ? mergeSets(b, a) : mergeSets(a, b)
  return a instanceof LazySet && b instanceof LazySet ? lazyUnion([a, b]) : unionOf([a, b])
}

/** Evaluates `UNION sets`. */
export function unionOfMembers(sets: Operand): Operand {
  return unionOf(membersOf(sets))
}

export function unionOf(sets: readonly Operand[]): Operand {
  const distinct = [...new Set(sets)]
  if (!distinct.every(isSmall)) return lazyUnion(distinct)
  const elements: TlaValue[] = []
  for (const set of distinct) for (const element of elementsOf(set)) elements.push(element)
  try {
    return setOf(elements)
  } catch (error) {
    // As in TLC, `SUBSET S \cup {"none"}` supports membership tests, although its elements cannot be sorted.
    if (error instanceof TlaEvaluationError && distinct.some(isLazy)) return lazyUnion(distinct)
    throw error
  }
}

function lazyUnion(sets: readonly Operand[]): LazySet {
  // A miss in one part is not an error, since another part may hold values of that kind.
  const tests = sets.map((set) => (set instanceof LazySet || set instanceof ListedSet ? set : setInOrder(elementsOf(set))))
  return new LazySet(
    () => sets.map(textOf).join(' \\cup '),
    (value) => tests.some((set) => set.has(value)),
    sets.some(isInfinite) ? null : () => sets.flatMap(elementsOf),
    (sizeOf) => sets.reduce<number>((sum, set) => sum + sizeOf(set), 0),
    { kind: 'union', sets },
  )
}

/** Returns the union of two enumerated sets. New elements are placed by binary search, since comparing composite values is slow. */
const mergeSets = memoizePairs((large: ListedSet, small: ListedSet): ListedSet => {
  const { elements } = large
  const merged: TlaValue[] = []
  let copied = 0
  for (const element of small.elements) {
    if (large.has(element)) continue
    for (const at = findInsertionIndex(elements, element, copied); copied < at; copied++) merged.push(elements[copied] as TlaValue)
    merged.push(element)
  }
  if (merged.length === 0) return large
  for (; copied < elements.length; copied++) merged.push(elements[copied] as TlaValue)
  return setInOrder(merged)
})

const intersectListed = memoizePairs((a: ListedSet, b: ListedSet): ListedSet => setInOrder(a.elements.filter((one) => isIn(one, b))))
const subtractListed = memoizePairs((a: ListedSet, b: ListedSet): ListedSet => setInOrder(a.elements.filter((one) => !isIn(one, b))))

export function setIntersection(a: Operand, b: Operand): Operand {
  if (a instanceof ListedSet && b instanceof ListedSet) return intersectListed(a, b)
  const [some, all] = isSmall(a) || (!isSmall(b) && maxSizeOf(a) <= maxSizeOf(b)) ? [a, b] : [b, a]
  const list = (): TlaValue[] => elementsOf(some).filter((element) => isIn(element, all))
  if (isSmall(some)) return setInOrder(list())
  return new LazySet(
    () => `${textOf(a)} \\cap ${textOf(b)}`,
    (value) => isIn(value, a) && isIn(value, b),
    isInfinite(some) ? null : list,
    (sizeOf) => sizeOf(some),
    { kind: 'intersection', sets: [a, b] },
  )
}

export function setDifference(a: Operand, b: Operand): Operand {
  if (a instanceof ListedSet && b instanceof ListedSet) return subtractListed(a, b)
  const list = (): TlaValue[] => elementsOf(a).filter((element) => !isIn(element, b))
  if (isSmall(a)) return setInOrder(list())
  return new LazySet(
    () => `${textOf(a)} \\ ${textOf(b)}`,
    (value) => isIn(value, a) && !isIn(value, b),
    isInfinite(a) ? null : list,
    (sizeOf) => sizeOf(a),
    { kind: 'difference', base: a, removed: b },
  )
}

/** Returns `{x \in base : accepts(x)}` as a lazy set. */
export function filterLazily(base: Operand, name: string, accepts: (element: Operand) => boolean): Operand {
  if (base instanceof LazySet && base.structure.kind === 'members') return setOfOperands(base.structure.members.filter(accepts))
  const made: LazySet = new LazySet(
    () => `{${name} \\in ${textOf(base)} : ...}`,
    (value) => (made.isListed ? made.listed.has(value) : isIn(value, base) && accepts(value)),
    isInfinite(base) ? null : () => elementsOf(base).filter(accepts),
    (sizeOf) => sizeOf(base),
    { kind: 'filter', base },
  )
  return made
}

/** Returns a random element of a non-empty set, with equal probabilities. `below(n)` must return a random integer in 0..n-1. */
export function drawElement(set: Operand, below: (limit: number) => number): TlaValue {
  const structure = set instanceof LazySet && set.list !== null ? set.structure : null
  const draw = (part: Operand): TlaValue => drawElement(part, below)
  switch (structure?.kind) {
    case 'integers':
      return structure.from + below(structure.to - structure.from + 1)
    case 'subsets':
      return setInOrder(elementsOf(structure.base).filter(() => below(2) === 1))
    case 'functions':
      return functionOf(elementsOf(structure.from).map((argument) => [argument, draw(structure.to)]))
    case 'records':
      return functionOn(structure.domain, structure.sets.map(draw))
    default:
      return elementsOf(set)[below(elementsOf(set).length)] as TlaValue
  }
}

/** Evaluates `a @@ b`: the union of two functions, in which `a` takes precedence. */
export function mergeFunctions(a: Operand, b: Operand): TlaValue {
  return mergeListedFunctions(asFunction(a), asFunction(b))
}

const mergeListedFunctions = memoizePairs((f: FunctionValue, g: FunctionValue): FunctionValue => {
  const domain = setUnion(f.domain, g.domain) as ListedSet
  if (domain === f.domain) return f
  const values: TlaValue[] = []
  let [inF, inG] = [0, 0]
  for (const argument of domain.elements) {
    const isInF = f.domain.elements[inF] === argument
    values.push((isInF ? f.values[inF++] : g.values[inG]) as TlaValue)
    if (g.domain.elements[inG] === argument) inG++
  }
  return functionOn(domain, values)
})

/**
 * Evaluates `[f EXCEPT ![path] = change(@)]`. A path outside the domain leaves `f` unchanged.
 *
 * @param onMissing is called if an argument is outside its function's domain
 */
export function applyExcept(
  f: Operand,
  path: readonly TlaValue[],
  change: (old: Operand) => Operand,
  onMissing?: (argument: TlaValue, domain: Operand) => void,
  from = 0,
): Operand {
  if (from >= path.length) return change(f)
  const argument = path[from] as TlaValue
  if (f instanceof LazyFunction) {
    if (isIn(argument, f.domain)) return overrideLazily(f, argument, applyExcept(f.at(argument), path, change, onMissing, from + 1))
  } else {
    const listed = asFunction(f)
    const index = listed.indexOf(argument)
    if (index >= 0) {
      const value = applyExcept(listed.values[index] as TlaValue, path, change, onMissing, from + 1)
      if (!isLazy(value)) return replaceValue(listed, index, value)
      return functionOfOperands(listed.domain, (listed.values as readonly Operand[]).with(index, value))
    }
  }
  onMissing?.(argument, domainOf(f))
  return f
}

function overrideLazily(f: LazyFunction, argument: TlaValue, value: Operand): LazyFunction {
  return new LazyFunction(f.domain, (other) => (other === argument ? value : f.at(other)))
}
