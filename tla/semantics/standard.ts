/** The built-in operators of TLA+, its standard modules and common community modules. */
import {
  asFunction,
  asSequence,
  combinations,
  concatSequences,
  elementsOf,
  equal,
  integer,
  interval,
  isFinite,
  isIn,
  isInfinite,
  isTrue,
  materialize,
  mergeFunctions,
  nonEmpty,
  permutations,
  requireSafeInteger,
  sequencesOver,
  setDifference,
  setIntersection,
  setUnion,
  subSequence,
  subsets,
  sumOf,
} from '../values/operators.ts'
import {
  FunctionValue,
  functionOf,
  functionOn,
  LazySet,
  type ListedSet,
  type Operand,
  sequence,
  setOf,
  TlaAssertError,
  TlaEvaluationError,
  type TlaValue,
  textOf,
} from '../values/value.ts'
import { community, sortSequence } from './community.ts'
import { type Binding, type Callable, type Native, plain } from './scope.ts'

/** Modules whose operators are built in. */
export const builtIn: ReadonlySet<string> = new Set([
  'Naturals',
  'Integers',
  'Reals',
  'Sequences',
  'FiniteSets',
  'Bags',
  'TLC',
  'TLCExt',
  'TLAPS',
  'Toolbox',
  'Functions',
  'SequencesExt',
  'FiniteSetsExt',
  'Folds',
  'BagsExt',
  'Relation',
  'IOUtils',
  'Json',
])

const infinite = (about: string, has: (value: TlaValue) => boolean): Binding => ({
  kind: 'value',
  value: new LazySet(about, has, null, () => Number.POSITIVE_INFINITY),
})

const floorDivide = (a: Operand, b: Operand): number => {
  if (integer(b) === 0) throw new TlaEvaluationError(`${textOf(a)} is divided by 0`)
  return Math.floor(integer(a) / integer(b))
}
const bagOf = (entries: readonly (readonly [TlaValue, number])[]): TlaValue => functionOf(entries.filter(([, count]) => count > 0))
const copies = (bag: Operand, element: TlaValue): number => {
  const index = asFunction(bag).indexOf(element)
  return index < 0 ? 0 : integer(asFunction(bag).values[index] as TlaValue)
}
const inEither = (a: Operand, b: Operand): readonly TlaValue[] =>
  (setUnion(asFunction(a).domain, asFunction(b).domain) as ListedSet).elements
const addBags = (a: Operand, b: Operand): TlaValue =>
  bagOf(inEither(a, b).map((element) => [element, requireSafeInteger(copies(a, element) + copies(b, element))]))
const changedBy = (bag: Operand, element: Operand, more: number): TlaValue => addBags(bag, functionOf([[materialize(element), more]]))
const isSubset = (a: Operand, b: Operand): boolean => elementsOf(a).every((element) => isIn(element, b))

export function unionOf(sets: readonly Operand[]): Operand {
  return sets.some(isInfinite) ? sets.reduce(setUnion) : setOf([...new Set(sets)].flatMap(elementsOf))
}

const operators: Readonly<Record<string, (...args: never[]) => Operand>> = {
  '=': equal,
  '/=': (a: Operand, b: Operand) => !equal(a, b),
  '\\in': isIn,
  '\\notin': (a: Operand, b: Operand) => !isIn(a, b),
  '\\subseteq': isSubset,
  '\\cup': setUnion,
  '\\cap': setIntersection,
  '\\': setDifference,
  SUBSET: (set: Operand) => subsets(set),
  UNION: (sets: Operand) => unionOf(elementsOf(sets)),
  DOMAIN: (f: Operand) => asFunction(f).domain,
  '+': (a: Operand, b: Operand) => requireSafeInteger(integer(a) + integer(b)),
  '-': (a: Operand, b: Operand) => requireSafeInteger(integer(a) - integer(b)),
  '-.': (a: Operand) => -integer(a),
  '*': (a: Operand, b: Operand) => requireSafeInteger(integer(a) * integer(b)),
  '^': (a: Operand, b: Operand) => {
    if (a === 0 && b === 0) throw new TlaEvaluationError('0^0 is not defined')
    return requireSafeInteger(integer(a) ** integer(b))
  },
  '\\div': floorDivide,
  '%': (a: Operand, b: Operand) => {
    if (integer(b) < 0) throw new TlaEvaluationError(`${textOf(a)} % ${textOf(b)}: the divisor is negative`)
    return integer(a) - integer(b) * floorDivide(a, b)
  },
  '<': (a: Operand, b: Operand) => integer(a) < integer(b),
  '>': (a: Operand, b: Operand) => integer(a) > integer(b),
  '<=': (a: Operand, b: Operand) => integer(a) <= integer(b),
  '>=': (a: Operand, b: Operand) => integer(a) >= integer(b),
  '..': (a: Operand, b: Operand) => interval(integer(a), integer(b)),
  '\\o': concatSequences,
  ':>': (a: Operand, b: Operand) => functionOf([[materialize(a), materialize(b)]]),
  '@@': mergeFunctions,
  // Sequences
  Seq: sequencesOver,
  Len: (s: Operand) => (typeof s === 'string' ? s.length : asSequence(s).length),
  Append: (s: Operand, value: Operand) => sequence([...asSequence(s), materialize(value)]),
  Head: (s: Operand) => nonEmpty(s, 'Head')[0] as TlaValue,
  Tail: (s: Operand) => (typeof s === 'string' && s !== '' ? s.slice(1) : sequence(nonEmpty(s, 'Tail').slice(1))),
  SubSeq: (s: Operand, first: Operand, last: Operand) => subSequence(s, integer(first), integer(last)),
  // FiniteSets
  Cardinality: (set: Operand) => elementsOf(set).length,
  IsFiniteSet: isFinite,
  // TLC
  Print: (_: Operand, value: Operand) => value,
  PrintT: (_: Operand) => true,
  Assert: (test: Operand, message: Operand) => {
    if (isTrue(test)) return true
    throw new TlaAssertError(`Assert failed: ${textOf(message)}`)
  },
  ToString: (value: Operand) => textOf(value),
  Permutations: (set: Operand) => setOf(permutations(elementsOf(set)).map((values) => functionOn(materialize(set) as ListedSet, values))),
  TLCEval: (value: Operand) => materialize(value),
  // Bags
  IsABag: (bag: Operand) => bag instanceof FunctionValue && bag.values.every((count) => typeof count === 'number' && count > 0),
  BagToSet: (bag: Operand) => asFunction(bag).domain,
  SetToBag: (set: Operand) => functionOf(elementsOf(set).map((element) => [element, 1])),
  BagIn: (element: Operand, bag: Operand) => copies(bag, materialize(element)) > 0,
  CopiesIn: (element: Operand, bag: Operand) => copies(bag, materialize(element)),
  BagCardinality: (bag: Operand) => sumOf(asFunction(bag).values),
  '(+)': addBags,
  BagUnion: (bags: Operand) => elementsOf(bags).reduce(addBags, sequence([])),
  SubBag: (bag: Operand) => {
    const { domain, values } = asFunction(bag)
    const counts = combinations(values.map((count) => Array.from({ length: integer(count) + 1 }, (_, i) => i)))
    return setOf(counts.map((some) => bagOf(domain.elements.map((element, i) => [element, some[i] as number]))))
  },
  '(-)': (a: Operand, b: Operand) => bagOf(inEither(a, b).map((element) => [element, copies(a, element) - copies(b, element)])),
  '\\sqsubseteq': (a: Operand, b: Operand) => inEither(a, b).every((element) => copies(a, element) <= copies(b, element)),
  // BagsExt
  BagAdd: (bag: Operand, element: Operand) => changedBy(bag, element, 1),
  BagRemove: (bag: Operand, element: Operand) => changedBy(bag, element, -1),
  BagRemoveAll: (bag: Operand, element: Operand) => changedBy(bag, element, -copies(bag, materialize(element))),
}

type Test = () => boolean

/** Boolean operators take thunks, so that they can short-circuit. */
const logical: Readonly<Record<string, (...tests: never[]) => boolean>> = {
  '~': (a: Test) => !a(),
  '=>': (a: Test, b: Test) => !a() || b(),
  '<=>': (a: Test, b: Test) => a() === b(),
  // Used only when passed as operator arguments. Otherwise these have their own expression kinds.
  '/\\': (a: Test, b: Test) => a() && b(),
  '\\/': (a: Test, b: Test) => a() || b(),
}

const higherOrder: Readonly<Record<string, Native>> = {
  BagOfAll: plain(
    (map: Callable, bag: Operand) =>
      asFunction(bag).domain.elements.reduce<TlaValue>(
        (all, element) => addBags(all, functionOf([[materialize(map(element)), copies(bag, element)]])),
        sequence([]),
      ),
    [1, 0],
  ),
  SelectSeq: plain((s: Operand, test: Callable) => sequence(asSequence(s).filter((value) => isTrue(test(value)))), [0, 1]),
  SortSeq: plain((s: Operand, before: Callable) => sortSequence(asSequence(s), before), [0, 2]),
}

/** A placeholder for `A \cdot B`, which the action compiler recognizes. Evaluating it directly is an error. */
export const composition: Native = plain((_a: Operand, _b: Operand): Operand => {
  throw new TlaEvaluationError(
    '\\cdot composes actions, and cannot be primed or passed as an argument; write the combined step as one action',
  )
})

type UnsupportedOperators = Readonly<Record<string, readonly [arity: number, advice: string]>>

/** Creates stubs that throw a "not supported" error when evaluated. */
export function createStubs(operators: UnsupportedOperators): Readonly<Record<string, Native>> {
  return Object.fromEntries(
    Object.entries(operators).map(([name, [arity, advice]]) => {
      const run = (): Operand => {
        throw new TlaEvaluationError(`${name} is not supported; ${advice}`)
      }
      return [name, plain(run, new Array<number>(arity).fill(0))]
    }),
  )
}

/** Unsupported operators that depend on the search, on files or on randomness. */
const unsupported: UnsupportedOperators = {
  TLCSet: [2, 'store the value in a variable'],
  Trace: [0, 'use --out to save a counterexample'],
  JsonSerialize: [2, 'use --out to save a counterexample as JSON'],
  ndJsonSerialize: [2, 'use --out to save a counterexample as JSON'],
  JsonDeserialize: [1, 'define the value in the module'],
  ndJsonDeserialize: [1, 'define the value in the module'],
  ToJson: [1, 'use --out to save a counterexample as JSON'],
  IOSerialize: [3, 'use --out to save a counterexample'],
  IODeserialize: [2, 'define the value in the module'],
  IOExec: [1, 'define the value in the module'],
  IOExecTemplate: [2, 'define the value in the module'],
  RandomElement: [1, 'use \\E, which explores every element'],
}

/** The supported TLCGet keys. This one reports that action composition is available. */
const settings: ReadonlyMap<Operand, Operand> = new Map([['-Dtlc2.tool.impl.Tool.cdot', 'true']])

const others: Readonly<Record<string, Native>> = {
  ...createStubs(unsupported),
  TLCGet: plain((key: Operand) => {
    const setting = settings.get(key)
    if (setting !== undefined) return setting
    throw new TlaEvaluationError(
      `TLCGet(${textOf(key)}) is not supported: a specification cannot read the progress of the search; use --max-depth to bound it`,
    )
  }),
  IOEnv: plain(() => functionOf(Object.entries(process.env).map(([name, value]) => [name, value ?? '']))),
  atoi: plain((text: Operand) => {
    if (typeof text === 'string' && /^-?\d+$/.test(text)) return requireSafeInteger(Number(text))
    throw new TlaEvaluationError(`${textOf(text)} is not an integer`)
  }),
}

export const standard: ReadonlyMap<string, Binding> = new Map<string, Binding>([
  ...Object.entries(operators).map(([name, run]) => [name, plain(run)] as const),
  ...Object.entries(logical).map(([name, run]) => [name, { ...plain(run), takesTests: true }] as const),
  ...Object.entries(higherOrder),
  ...Object.entries(community),
  ...Object.entries(others),
  ['BOOLEAN', { kind: 'value', value: setOf([false, true]) }],
  ['STRING', infinite('STRING', (value) => typeof value === 'string')],
  ['Nat', infinite('Nat', (value) => typeof value === 'number' && value >= 0)],
  ['Int', infinite('Int', (value) => typeof value === 'number')],
  ['Real', infinite('Real', (value) => typeof value === 'number')],
  ['\\cdot', composition],
  ['EmptyBag', { kind: 'value', value: sequence([]) }],
])
