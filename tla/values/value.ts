/** TLA+ values. They are interned (hash-consed), so equality is `===` regardless of size. */
import { getOrMake } from '../../core/get-or-make.ts'
import { poll, throwIfHalted } from '../../core/halt.ts'
import { ValueHashIndex } from './hash-index.ts'

/** An evaluation error without a source location. The compiled expression that catches it adds one. */
export class TlaEvaluationError extends Error {}
/** An `Assert` failed. */
export class TlaAssertError extends TlaEvaluationError {}
/** A variable was read before it was assigned. */
export class UnassignedVariableError extends TlaEvaluationError {}

/** A TLC model value, such as `r1` in a configuration. It equals only itself. */
export class ModelValue {
  readonly name: string
  readonly id: number
  readonly depth: number = 0
  constructor(name: string, id: number) {
    this.name = name
    this.id = id
  }
}

/** An enumerated set. Its elements are sorted and distinct. */
export class ListedSet {
  readonly elements: readonly TlaValue[]
  readonly id: number
  /** The number of levels of sets and functions in this value, including its own. */
  readonly depth: number
  text: string | null = null
  /** Whether `storedText` has registered this value. */
  isStored = false
  /** The index of each element, or the number of scans so far. Sets are never freed, so only those in heavy use get a map. */
  #indexes: ReadonlyMap<TlaValue, number> | number = 0
  constructor(elements: readonly TlaValue[], id: number) {
    this.elements = elements
    this.id = id
    this.depth = measureDepth(elements, 1)
  }
  has(value: TlaValue): boolean {
    return this.indexOf(value) >= 0
  }
  /** Returns the index of an element, or -1. */
  indexOf(value: TlaValue): number {
    const { elements } = this
    if (elements.length <= scannedSizeMax) return elements.indexOf(value)
    if (typeof this.#indexes === 'number') {
      if (this.#indexes++ < scansMax) return elements.indexOf(value)
      this.#indexes = new Map(elements.map((element, i) => [element, i]))
    }
    return this.#indexes.get(value) ?? -1
  }
}

/** The size up to which a set is always searched linearly, which is then about as fast as a hash lookup. */
const scannedSizeMax = 24
/** The number of linear searches after which a set gets a hash index. Building the index costs about as much as they do. */
const scansMax = 200

/** A function. Sequences and tuples have the domain 1..n, and records have a domain of strings. */
export class FunctionValue {
  readonly domain: ListedSet
  /** The values, in domain order. */
  readonly values: readonly TlaValue[]
  readonly isSequence: boolean
  readonly id: number
  /** The number of levels of sets and functions in this value, including its own. */
  readonly depth: number
  text: string | null = null
  /** Whether `storedText` has registered this value. */
  isStored = false
  constructor(domain: ListedSet, values: readonly TlaValue[], isSequence: boolean, id: number) {
    this.domain = domain
    this.values = values
    this.isSequence = isSequence
    this.id = id
    this.depth = measureDepth(values, domain.depth)
  }
  /** Returns the index of an argument in the domain, or -1. */
  indexOf(argument: TlaValue): number {
    if (this.isSequence) return typeof argument === 'number' && argument >= 1 && argument <= this.values.length ? argument - 1 : -1
    return this.domain.indexOf(argument)
  }
}

/** The most levels of sets and functions in a value. Comparing, formatting and storing a value all recurse into it. */
export const valueDepthMax = 500

/**
 * Returns the depth of a set or function with the given members, which is at least `least`.
 * @throws TlaEvaluationError if it exceeds `valueDepthMax`
 */
function measureDepth(members: readonly TlaValue[], least: number): number {
  let depth = least
  for (let i = 0; i < members.length; i++) {
    const member = members[i] as TlaValue
    if (typeof member === 'object' && member.depth >= depth) depth = member.depth + 1
  }
  if (depth <= valueDepthMax) return depth
  throw new TlaEvaluationError(`this value is nested more than ${valueDepthMax} levels deep; check that no step keeps wrapping a variable`)
}

/** How a lazy set is built from its parts, which lets subset tests and type checks avoid enumerating it. */
export type SetStructure =
  /** A range of integers, whose bounds are inclusive and may be infinite. */
  | { readonly kind: 'integers'; readonly from: number; readonly to: number }
  | { readonly kind: 'strings' }
  | { readonly kind: 'subsets' | 'sequences' | 'filter'; readonly base: Operand }
  | { readonly kind: 'functions'; readonly from: Operand; readonly to: Operand }
  /** A set of records or a Cartesian product, with one set for each element of the domain. */
  | { readonly kind: 'records'; readonly domain: ListedSet; readonly sets: readonly Operand[] }
  | { readonly kind: 'union' | 'intersection'; readonly sets: readonly Operand[] }
  | { readonly kind: 'difference'; readonly base: Operand; readonly removed: Operand }
  /** A set such as `{Nat, Int}`, some of whose elements are lazy. They need not be distinct. */
  | { readonly kind: 'members'; readonly members: readonly Operand[] }
  | { readonly kind: 'opaque' }

/** A set such as `SUBSET S` or `Nat` that tests membership by rule and is enumerated only on demand. */
export class LazySet {
  /** Enumerates the elements. Null if the set is treated as infinite. */
  readonly list: (() => readonly TlaValue[]) | null
  /**
   * Computes the size from the sizes of the parts. For a union, intersection, difference, filter or set of members, the result is only an
   * upper bound.
   */
  readonly count: (sizeOf: (part: Operand) => number) => number
  readonly structure: SetStructure
  readonly #about: string | (() => string)
  readonly #test: (value: TlaValue) => boolean
  #tests = 0
  /** A direct-mapped cache of the ids of composite elements. A type invariant tests mostly the same components in every state. */
  #accepted: Int32Array | null = null
  #listed: ListedSet | null = null
  constructor(
    about: string | (() => string),
    has: (value: TlaValue) => boolean,
    list: LazySet['list'],
    count: LazySet['count'],
    structure: SetStructure = { kind: 'opaque' },
  ) {
    this.#about = about
    this.#test = has
    this.list = list
    this.count = count
    this.structure = structure
  }
  has(value: TlaValue): boolean {
    if (typeof value !== 'object') return this.#test(value)
    if (this.#accepted === null) {
      if (++this.#tests < uncachedTestsMax) return this.#test(value)
      this.#accepted = new Int32Array(acceptedCacheSize).fill(-1)
    }
    const at = value.id & (acceptedCacheSize - 1)
    if (this.#accepted[at] === value.id) return true
    if (!this.#test(value)) return false
    this.#accepted[at] = value.id
    return true
  }
  /** The set in TLA+ syntax, for messages. */
  get about(): string {
    return typeof this.#about === 'string' ? this.#about : this.#about()
  }
  get listed(): ListedSet {
    if (this.#listed !== null) return this.#listed
    if (this.list === null) throw new TlaEvaluationError(`${this.about} is infinite and cannot be enumerated`)
    // If the count is only an upper bound, the parts enforce the limit when they are enumerated.
    const count = this.isCountExact ? this.count(sizeOf) : 0
    if (count > listedMax) throw new TlaEvaluationError(`${this.about} has ${count} elements; at most ${listedMax} can be enumerated`)
    this.#listed = setOf(this.list())
    return this.#listed
  }
  get isListed(): boolean {
    return this.#listed !== null
  }
  get isCountExact(): boolean {
    return !inexactKinds.has(this.structure.kind)
  }
}

const listedMax = 10_000_000
const inexactKinds: ReadonlySet<SetStructure['kind']> = new Set(['union', 'intersection', 'difference', 'filter', 'members'])
/** The number of membership tests after which a lazy set gets a cache. Most lazy sets are temporary, and never need one. */
const uncachedTestsMax = 256
/** The number of entries in a lazy set's cache of accepted elements. It must be a power of two. */
const acceptedCacheSize = 2048

/** Returns an upper bound on the size of a set without enumerating it. The result may be infinite. */
export function maxSizeOf(set: Operand): number {
  if (!(set instanceof LazySet)) return listedSizeOf(set)
  return set.isListed ? set.listed.elements.length : set.count(maxSizeOf)
}

/** Like `maxSizeOf`, but enumerates filters, differences and intersections if possible, since they can be far smaller than their bound. */
export function sizeOf(set: Operand): number {
  if (!(set instanceof LazySet)) return listedSizeOf(set)
  if (Number.isNaN(maxSizeOf(set))) return Number.POSITIVE_INFINITY
  if (set.isCountExact || set.structure.kind === 'union') return set.count(sizeOf)
  try {
    return set.listed.elements.length
  } catch {
    throwIfHalted()
    // The error is reported if the specification needs the elements.
    return Number.POSITIVE_INFINITY
  }
}

function listedSizeOf(set: Operand): number {
  if (set instanceof ListedSet) return set.elements.length
  throw new TlaEvaluationError(`expected a set, found ${textOf(set)}`)
}

/** A function such as `[n \in Nat |-> 2 * n]` or `[ids |-> Nat]`, whose values are computed when it is applied. */
export class LazyFunction {
  readonly domain: Operand
  /** Returns the value for an argument, which must be in the domain. */
  readonly at: (argument: TlaValue) => Operand
  #listed: FunctionValue | null = null
  constructor(domain: Operand, at: LazyFunction['at']) {
    this.domain = domain
    this.at = at
  }
  get listed(): FunctionValue {
    if (this.#listed !== null) return this.#listed
    const domain = materialize(this.domain) as ListedSet
    this.#listed = functionOn(
      domain,
      domain.elements.map((argument) => materialize(this.at(argument))),
    )
    return this.#listed
  }
}

export type TlaValue = number | string | boolean | ModelValue | ListedSet | FunctionValue
/** The result of an expression: an interned value, or a lazy one. Only interned values are stored in states. */
export type Operand = TlaValue | LazySet | LazyFunction

export function isLazy(value: Operand): value is LazySet | LazyFunction {
  return typeof value === 'object' && (value instanceof LazySet || value instanceof LazyFunction)
}

/** Enumerates a lazy set or function. Other values are returned as they are. */
export function materialize(value: Operand): TlaValue {
  return isLazy(value) ? value.listed : value
}

const strings = new Map<string, number>()
type Composite = ListedSet | FunctionValue
const composites = new ValueHashIndex<Composite>()
const domains: ListedSet[] = []
const modelValues = new Map<string, ModelValue>()
let nextId = 0

/** Lets the garbage collector free the sets and functions that nothing references. The others keep their identity. */
export function weakenValues(): void {
  composites.weaken()
}

export function modelValue(name: string): ModelValue {
  const existing = modelValues.get(name)
  if (existing !== undefined) return existing
  const made = new ModelValue(name, nextId++)
  modelValues.set(name, made)
  return made
}

export function setOf(elements: readonly TlaValue[]): ListedSet {
  // The input is often sorted already.
  let count = 1
  while (count < elements.length && compareAndPoll(elements[count - 1] as TlaValue, elements[count] as TlaValue) < 0) count++
  if (count >= elements.length) return setInOrder(elements)
  if (elements.length > insertionSortMax) return setInOrder([...new Set(elements)].sort(compareAndPoll))
  const sorted = elements.slice(0, count)
  for (; count < elements.length; count++) {
    const element = elements[count] as TlaValue
    if (sorted.includes(element)) continue
    const at = findInsertionIndex(sorted, element, 0)
    for (let i = sorted.length; i > at; i--) sorted[i] = sorted[i - 1] as TlaValue
    sorted[at] = element
  }
  return setInOrder(sorted)
}

/** The longest list that is sorted by insertion, which is faster than `Array.prototype.sort` up to this length. */
const insertionSortMax = 32

/** Returns the index of the first element at or after `from` that is not less than `value`. */
export function findInsertionIndex(sorted: readonly TlaValue[], value: TlaValue, from: number): number {
  let low = from
  for (let high = sorted.length; low < high; ) {
    const middle = (low + high) >> 1
    if (compare(sorted[middle] as TlaValue, value) < 0) low = middle + 1
    else high = middle
  }
  return low
}

function compareAndPoll(a: TlaValue, b: TlaValue): number {
  poll()
  return compare(a, b)
}

/** Interns a set whose elements are already sorted and distinct. */
export function setInOrder(elements: readonly TlaValue[]): ListedSet {
  const hash = hashOf(elements, 1)
  for (let existing = composites.first(hash); existing !== null; existing = composites.next(hash))
    if (existing instanceof ListedSet && areSame(existing.elements, elements)) return existing
  // Copying drops the spare capacity of an array that was grown.
  return composites.add(hash, new ListedSet(elements.slice(), nextId++))
}

export function sequence(values: readonly TlaValue[]): FunctionValue {
  return functionWith(oneTo(values.length), values, true)
}

/**
 * Returns the TLA+ function with the given domain and values.
 * @param values in the order of the domain
 */
export function functionOn(domain: ListedSet, values: readonly TlaValue[]): FunctionValue {
  const { elements } = domain
  return functionWith(domain, values, elements.length === 0 || (elements[0] === 1 && domain === oneTo(elements.length)))
}

/** Returns `f` with another value at an index of its domain. */
export function replaceValue(f: FunctionValue, index: number, value: TlaValue): FunctionValue {
  if (f.values[index] === value) return f
  const values = f.values.slice()
  values[index] = value
  return functionWith(f.domain, values, f.isSequence)
}

function functionWith(domain: ListedSet, values: readonly TlaValue[], isSequence: boolean): FunctionValue {
  const hash = hashOf(values, domain.id + 2)
  for (let existing = composites.first(hash); existing !== null; existing = composites.next(hash))
    if (existing instanceof FunctionValue && existing.domain === domain && areSame(existing.values, values)) return existing
  return composites.add(hash, new FunctionValue(domain, values.slice(), isSequence, nextId++))
}

/** Returns the set 1..count. */
export function oneTo(count: number): ListedSet {
  domains[count] ??= setInOrder(Array.from({ length: count }, (_, i) => i + 1))
  return domains[count]
}

export function areSame(a: readonly Operand[], b: readonly Operand[]): boolean {
  if (a.length !== b.length) return false
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false
  return true
}

export function hashOf(values: readonly TlaValue[], start: number): number {
  poll(1 + (values.length >> 3))
  let hash = start
  for (let i = 0; i < values.length; i++) {
    hash = Math.imul(hash ^ numberOf(values[i] as TlaValue), 0x9e3779b1)
    hash ^= hash >>> 15
  }
  return hash
}

/** Returns a value's contribution to a hash. Collisions are possible. */
function numberOf(value: TlaValue): number {
  if (typeof value === 'number') return value
  if (typeof value === 'object') return ~value.id
  return typeof value === 'string' ? idOfString(value) + 0x1000_0000 : value ? 0x2000_0001 : 0x2000_0000
}

export function functionOf(entries: readonly (readonly [argument: TlaValue, value: TlaValue])[]): FunctionValue {
  const sorted = [...entries].sort(([a], [b]) => compare(a, b)).filter(([argument], i, all) => i === 0 || argument !== all[i - 1]?.[0])
  return functionOn(
    setInOrder(sorted.map(([argument]) => argument)),
    sorted.map(([, value]) => value),
  )
}

export function indexInDomain(domain: ListedSet, argument: TlaValue): number {
  return domain.indexOf(argument)
}

const literals = new Map<string, string>()

/** Returns an equal string that V8 has internalized, as it does for property names, so that `===` compares addresses and not characters. */
export function internString(text: string): string {
  return getOrMake(literals, text, () => Object.keys({ [text]: true })[0] as string)
}

function idOfString(text: string): number {
  let id = strings.get(text)
  if (id === undefined) {
    id = strings.size
    strings.set(text, id)
  }
  return id
}

function rank(value: TlaValue): number {
  if (typeof value === 'boolean') return 0
  if (typeof value === 'number') return 1
  if (typeof value === 'string') return 2
  return value instanceof ModelValue ? 3 : value instanceof ListedSet ? 4 : 5
}

/**
 * Compares two values in a total order that is independent of creation order, so that CHOOSE is deterministic across runs.
 *
 * @param areParts allows values of different kinds, as components of composites such as `[type |-> "put", arg |-> 5]` and `[type |-> "get",
 * arg |-> "key"]`
 */
export function compare(a: TlaValue, b: TlaValue, areParts = false): number {
  if (a === b) return 0
  if (typeof a === 'number' && typeof b === 'number') return a - b
  if (typeof a === 'string' && typeof b === 'string') return a < b ? -1 : 1
  if (a instanceof FunctionValue && b instanceof FunctionValue)
    return a.domain === b.domain ? compareLists(a.values, b.values) : compareLists(a.domain.elements, b.domain.elements)
  if (a instanceof ModelValue && b instanceof ModelValue) return a.name < b.name ? -1 : 1
  if (a instanceof ListedSet && b instanceof ListedSet) return compareLists(a.elements, b.elements)
  if (typeof a === 'boolean' && typeof b === 'boolean') return a ? 1 : -1
  // Only a model value may be compared with a value of another kind.
  if (!areParts && !(a instanceof ModelValue || b instanceof ModelValue))
    throw new TlaEvaluationError(`${textOf(a)} and ${textOf(b)} have different types and cannot be compared`)
  return rank(a) - rank(b)
}

function compareLists(a: readonly TlaValue[], b: readonly TlaValue[]): number {
  if (a.length !== b.length) return a.length - b.length
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return compare(a[i] as TlaValue, b[i] as TlaValue, true)
  return 0
}

/** Formats a value in TLA+ syntax. */
export function textOf(value: Operand): string {
  if (typeof value === 'string') return JSON.stringify(value)
  if (typeof value === 'boolean') return value ? 'TRUE' : 'FALSE'
  if (typeof value === 'number') return String(value)
  if (value instanceof ModelValue) return value.name
  if (value instanceof LazySet) return value.about
  if (value instanceof LazyFunction) return `[x \\in ${textOf(value.domain)} |-> ...]`
  value.text ??= writeValue(value, textOf, ({ elements }) => elements)
  return value.text
}

/**
 * Formats a set or function.
 *
 * @param format formats a component
 * @param arrange returns the elements of a set or domain in the order in which they are written
 */
export function writeValue(value: Composite, format: (part: TlaValue) => string, arrange: (set: ListedSet) => readonly TlaValue[]): string {
  if (value instanceof ListedSet) return `{${arrange(value).map(format).join(', ')}}`
  if (value.isSequence) return `<<${value.values.map(format).join(', ')}>>`
  const entries = arrange(value.domain).map((argument) => [argument, format(value.values[value.indexOf(argument)] as TlaValue)] as const)
  if (entries.every(([argument]) => typeof argument === 'string' && /^[A-Za-z_]\w*$/.test(argument)))
    return `[${entries.map(([argument, text]) => `${argument as string} |-> ${text}`).join(', ')}]`
  return `(${entries.map(([argument, text]) => `${format(argument)} :> ${text}`).join(' @@ ')})`
}
