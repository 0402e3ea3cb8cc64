/** The built-in operators of TLA+, its standard modules and common community modules. */
import {
  combinations,
  common,
  elementsOf,
  equal,
  exact,
  functionIn,
  integer,
  interval,
  isFinite,
  isIn,
  isInfinite,
  isTrue,
  joinedSequences,
  listed,
  merged,
  nonEmpty,
  permutations,
  sequenceIn,
  sequencesOver,
  subSequence,
  subsets,
  sumOf,
  united,
  without,
} from '../values/operators.ts'
import {
  AssertProblem,
  FunctionValue,
  functionOf,
  functionOn,
  LazySet,
  type ListedSet,
  type Operand,
  sequence,
  setOf,
  TlaProblem,
  type TlaValue,
  textOf,
} from '../values/value.ts'
import { community, sorted } from './community.ts'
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

const divided = (a: Operand, b: Operand): number => {
  if (integer(b) === 0) throw new TlaProblem(`${textOf(a)} is divided by 0`)
  return Math.floor(integer(a) / integer(b))
}
const bagged = (entries: readonly (readonly [TlaValue, number])[]): TlaValue => functionOf(entries.filter(([, count]) => count > 0))
const copies = (bag: Operand, element: TlaValue): number => {
  const place = functionIn(bag).placeOf(element)
  return place < 0 ? 0 : integer(functionIn(bag).values[place] as TlaValue)
}
const inEither = (a: Operand, b: Operand): readonly TlaValue[] => (united(functionIn(a).domain, functionIn(b).domain) as ListedSet).elements
const added = (a: Operand, b: Operand): TlaValue =>
  bagged(inEither(a, b).map((element) => [element, exact(copies(a, element) + copies(b, element))]))
const changedBy = (bag: Operand, element: Operand, more: number): TlaValue => added(bag, functionOf([[listed(element), more]]))
const within = (a: Operand, b: Operand): boolean => elementsOf(a).every((element) => isIn(element, b))

export function unionOf(sets: readonly Operand[]): Operand {
  return sets.some(isInfinite) ? sets.reduce(united) : setOf([...new Set(sets)].flatMap(elementsOf))
}

const operators: Readonly<Record<string, (...args: never[]) => Operand>> = {
  '=': equal,
  '/=': (a: Operand, b: Operand) => !equal(a, b),
  '\\in': isIn,
  '\\notin': (a: Operand, b: Operand) => !isIn(a, b),
  '\\subseteq': within,
  '\\cup': united,
  '\\cap': common,
  '\\': without,
  SUBSET: (set: Operand) => subsets(set),
  UNION: (sets: Operand) => unionOf(elementsOf(sets)),
  DOMAIN: (f: Operand) => functionIn(f).domain,
  '+': (a: Operand, b: Operand) => exact(integer(a) + integer(b)),
  '-': (a: Operand, b: Operand) => exact(integer(a) - integer(b)),
  '-.': (a: Operand) => -integer(a),
  '*': (a: Operand, b: Operand) => exact(integer(a) * integer(b)),
  '^': (a: Operand, b: Operand) => {
    if (a === 0 && b === 0) throw new TlaProblem('0^0 is not defined')
    return exact(integer(a) ** integer(b))
  },
  '\\div': divided,
  '%': (a: Operand, b: Operand) => {
    if (integer(b) < 0) throw new TlaProblem(`${textOf(a)} % ${textOf(b)}: the second number is negative`)
    return integer(a) - integer(b) * divided(a, b)
  },
  '<': (a: Operand, b: Operand) => integer(a) < integer(b),
  '>': (a: Operand, b: Operand) => integer(a) > integer(b),
  '<=': (a: Operand, b: Operand) => integer(a) <= integer(b),
  '>=': (a: Operand, b: Operand) => integer(a) >= integer(b),
  '..': (a: Operand, b: Operand) => interval(integer(a), integer(b)),
  '\\o': joinedSequences,
  ':>': (a: Operand, b: Operand) => functionOf([[listed(a), listed(b)]]),
  '@@': merged,
  // Sequences
  Seq: sequencesOver,
  Len: (s: Operand) => (typeof s === 'string' ? s.length : sequenceIn(s).length),
  Append: (s: Operand, value: Operand) => sequence([...sequenceIn(s), listed(value)]),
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
    throw new AssertProblem(`Assert failed: ${textOf(message)}`)
  },
  ToString: (value: Operand) => textOf(value),
  Permutations: (set: Operand) => setOf(permutations(elementsOf(set)).map((values) => functionOn(listed(set) as ListedSet, values))),
  TLCEval: (value: Operand) => listed(value),
  // Bags
  IsABag: (bag: Operand) => bag instanceof FunctionValue && bag.values.every((count) => typeof count === 'number' && count > 0),
  BagToSet: (bag: Operand) => functionIn(bag).domain,
  SetToBag: (set: Operand) => functionOf(elementsOf(set).map((element) => [element, 1])),
  BagIn: (element: Operand, bag: Operand) => copies(bag, listed(element)) > 0,
  CopiesIn: (element: Operand, bag: Operand) => copies(bag, listed(element)),
  BagCardinality: (bag: Operand) => sumOf(functionIn(bag).values),
  '(+)': added,
  BagUnion: (bags: Operand) => elementsOf(bags).reduce(added, sequence([])),
  SubBag: (bag: Operand) => {
    const { domain, values } = functionIn(bag)
    const counts = combinations(values.map((count) => Array.from({ length: integer(count) + 1 }, (_, i) => i)))
    return setOf(counts.map((some) => bagged(domain.elements.map((element, i) => [element, some[i] as number]))))
  },
  '(-)': (a: Operand, b: Operand) => bagged(inEither(a, b).map((element) => [element, copies(a, element) - copies(b, element)])),
  '\\sqsubseteq': (a: Operand, b: Operand) => inEither(a, b).every((element) => copies(a, element) <= copies(b, element)),
  // BagsExt
  BagAdd: (bag: Operand, element: Operand) => changedBy(bag, element, 1),
  BagRemove: (bag: Operand, element: Operand) => changedBy(bag, element, -1),
  BagRemoveAll: (bag: Operand, element: Operand) => changedBy(bag, element, -copies(bag, listed(element))),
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

const higher: Readonly<Record<string, Native>> = {
  BagOfAll: plain(
    (map: Callable, bag: Operand) =>
      functionIn(bag).domain.elements.reduce<TlaValue>(
        (all, element) => added(all, functionOf([[listed(map(element)), copies(bag, element)]])),
        sequence([]),
      ),
    [1, 0],
  ),
  SelectSeq: plain((s: Operand, test: Callable) => sequence(sequenceIn(s).filter((value) => isTrue(test(value)))), [0, 1]),
  SortSeq: plain((s: Operand, before: Callable) => sorted(sequenceIn(s), before), [0, 2]),
}

/** A placeholder for `A \cdot B`, which the action compiler recognizes. Evaluating it directly is an error. */
export const composition: Native = plain((_a: Operand, _b: Operand): Operand => {
  throw new TlaProblem('\\cdot joins actions, and cannot be primed or be an argument; write the step that both make together')
})

type Refused = Readonly<Record<string, readonly [arity: number, advice: string]>>

/** Creates stubs that throw a "not supported" error when evaluated. */
export function refusing(operators: Refused): Readonly<Record<string, Native>> {
  return Object.fromEntries(
    Object.entries(operators).map(([name, [arity, advice]]) => {
      const run = (): Operand => {
        throw new TlaProblem(`${name} is not supported; ${advice}`)
      }
      return [name, plain(run, new Array<number>(arity).fill(0))]
    }),
  )
}

/** Unsupported operators that depend on the search, on files or on randomness. */
const elsewhere: Refused = {
  TLCSet: [2, 'keep the value in a variable'],
  Trace: [0, '--out saves the trace of a violation'],
  JsonSerialize: [2, '--out saves the trace of a violation as JSON'],
  ndJsonSerialize: [2, '--out saves the trace of a violation as JSON'],
  JsonDeserialize: [1, 'write the value into the module'],
  ndJsonDeserialize: [1, 'write the value into the module'],
  ToJson: [1, '--out saves the trace of a violation as JSON'],
  IOSerialize: [3, '--out saves the trace of a violation'],
  IODeserialize: [2, 'write the value into the module'],
  IOExec: [1, 'write the value into the module'],
  IOExecTemplate: [2, 'write the value into the module'],
  RandomElement: [1, 'use \\E, by which every element is tried'],
}

/** The supported TLCGet keys. This one reports that action composition is available. */
const settings: ReadonlyMap<Operand, Operand> = new Map([['-Dtlc2.tool.impl.Tool.cdot', 'true']])

const others: Readonly<Record<string, Native>> = {
  ...refusing(elsewhere),
  TLCGet: plain((key: Operand) => {
    const known = settings.get(key)
    if (known !== undefined) return known
    throw new TlaProblem(`TLCGet(${textOf(key)}) is not supported: states do not know of the search; --max-depth bounds it`)
  }),
  IOEnv: plain(() => functionOf(Object.entries(process.env).map(([name, value]) => [name, value ?? '']))),
  atoi: plain((text: Operand) => {
    if (typeof text === 'string' && /^-?\d+$/.test(text)) return exact(Number(text))
    throw new TlaProblem(`${textOf(text)} is not a whole number`)
  }),
}

export const standard: ReadonlyMap<string, Binding> = new Map<string, Binding>([
  ...Object.entries(operators).map(([name, run]) => [name, plain(run)] as const),
  ...Object.entries(logical).map(([name, run]) => [name, { ...plain(run), takesTests: true }] as const),
  ...Object.entries(higher),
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
