/** The community modules Functions, FiniteSetsExt, Folds and SequencesExt. */
import {
  applyExcept,
  asFunction,
  asSequence,
  boundedSequences,
  combinations,
  concatSequences,
  elementsOf,
  equal,
  functionsFrom,
  integer,
  isIn,
  isTrue,
  materialize,
  nonEmpty,
  permutations,
  requireSafeInteger,
  setDifference,
  subSequence,
  subsets,
  sumOf,
} from '../values/operators.ts'
import { functionOf, type Operand, sequence, setInOrder, setOf, TlaEvaluationError, type TlaValue, textOf } from '../values/value.ts'
import { applyFunction } from './machine.ts'
import { type Callable, type Native, plain } from './scope.ts'

const restricted = (f: Operand, elements: readonly TlaValue[]): TlaValue =>
  functionOf(elements.map((x) => [x, applyFunction(asFunction(f), x)]))
const isInjective = (f: Operand): boolean => new Set(asFunction(f).values).size === asFunction(f).values.length
const isOnto = (f: Operand, set: Operand): boolean => elementsOf(set).every((element) => asFunction(f).values.includes(element))
const functionsThat = (from: Operand, to: Operand, test: (f: TlaValue) => boolean): TlaValue =>
  setInOrder(elementsOf(functionsFrom(from, to)).filter(test))
const injections = (from: Operand, to: Operand): TlaValue => functionsThat(from, to, isInjective)
const surjections = (from: Operand, to: Operand): TlaValue => functionsThat(from, to, (f) => isOnto(f, to))
const bijections = (from: Operand, to: Operand): TlaValue => functionsThat(from, to, (f) => isInjective(f) && isOnto(f, to))

/** Maps each element of `to` to its first preimage in `from`, or to the first element of `from` if it has none. */
const inverse = (f: Operand, from: Operand, to: Operand): TlaValue =>
  functionOf(
    elementsOf(to).map((value) => {
      const isReached = asFunction(f).values.includes(value)
      const found = elementsOf(from).find((x) => !isReached || applyFunction(asFunction(f), x) === value)
      if (found === undefined) throw new TlaEvaluationError('Inverse found no preimage in the given set')
      return [value, found]
    }),
  )

const foldList = (step: Callable, start: Operand, list: readonly TlaValue[]): Operand =>
  list.reduce<Operand>((sum, value) => step(value, sum), start)
const foldLeft = (step: Callable, start: Operand, list: readonly TlaValue[]): Operand =>
  list.reduce<Operand>((sum, value) => step(sum, value), start)
const foldRight = (step: Callable, list: readonly TlaValue[], start: Operand): Operand =>
  list.reduceRight<Operand>((sum, value) => step(value, sum), start)
/** Implements `SortSeq(s, before)` as an insertion sort. */
export const sortSequence = (values: readonly TlaValue[], before: Callable): TlaValue =>
  sequence(
    values.reduce<TlaValue[]>((all, value) => all.toSpliced(all.findLastIndex((other) => !isTrue(before(value, other))) + 1, 0, value), []),
  )
const indices = (s: Operand): readonly TlaValue[] => asSequence(s).map((_, i) => i + 1)

const extremum = (set: Operand, isBetter: (a: number, b: number) => boolean): TlaValue => {
  const [first, ...rest] = elementsOf(set)
  if (first === undefined) throw new TlaEvaluationError('the empty set has neither a minimum nor a maximum')
  return rest.reduce<number>((found, value) => (isBetter(integer(value), found) ? integer(value) : found), integer(first))
}
const sum = (set: Operand): number => sumOf(elementsOf(set))
const product = (set: Operand): number => elementsOf(set).reduce<number>((all, value) => requireSafeInteger(all * integer(value)), 1)

const isPrefix = (a: Operand, b: Operand): boolean =>
  asSequence(a).length <= asSequence(b).length && asSequence(a).every((value, i) => equal(value, asSequence(b)[i] as TlaValue))
const reversed = (s: Operand): TlaValue => sequence([...asSequence(s)].reverse())
const prefixes = (s: Operand): TlaValue[] => [0, ...indices(s)].map((end) => sequence(asSequence(s).slice(0, end as number)))
const longestCommonPrefix = (set: Operand): TlaValue => {
  const [first, ...others] = elementsOf(set).map(asSequence)
  if (first === undefined) throw new TlaEvaluationError('LongestCommonPrefix of the empty set')
  const end = first.findIndex((value, i) => others.some((other) => other[i] !== value))
  return sequence(end < 0 ? first : first.slice(0, end))
}
const removedAt = (s: Operand, at: number): Operand =>
  concatSequences(subSequence(s, 1, at - 1), subSequence(s, at + 1, asSequence(s).length))
const replacedAll = (s: Operand, old: Operand, by: Operand): TlaValue =>
  sequence(asSequence(s).map((value) => (equal(value, old) ? materialize(by) : value)))

const operators: Readonly<Record<string, (...args: never[]) => Operand>> = {
  // Functions
  Range: (f: Operand) => setOf(asFunction(f).values),
  Restrict: (f: Operand, set: Operand) => restricted(f, elementsOf(set)),
  IsRestriction: (narrow: Operand, wide: Operand) => {
    const shared = elementsOf(asFunction(narrow).domain)
    return (
      shared.every((x) => isIn(x, asFunction(wide).domain)) &&
      shared.every((x) => equal(applyFunction(asFunction(narrow), x), applyFunction(asFunction(wide), x)))
    )
  },
  Inverse: inverse,
  AntiFunction: (f: Operand) => inverse(f, asFunction(f).domain, setOf(asFunction(f).values)),
  IsInjective: isInjective,
  Injection: injections,
  Surjection: surjections,
  Bijection: bijections,
  ExistsInjection: (from: Operand, to: Operand) => elementsOf(from).length <= elementsOf(to).length,
  // A function into the empty set exists only if its domain is empty.
  ExistsSurjection: (from: Operand, to: Operand) =>
    elementsOf(to).length === 0 ? elementsOf(from).length === 0 : elementsOf(from).length >= elementsOf(to).length,
  ExistsBijection: (from: Operand, to: Operand) => elementsOf(from).length === elementsOf(to).length,
  SumFunction: (f: Operand) => sumOf(asFunction(f).values),
  SumFunctionOnSet: (f: Operand, set: Operand) => sumOf(elementsOf(set).map((x) => applyFunction(asFunction(f), x))),
  // FiniteSetsExt
  Max: (set: Operand) => extremum(set, (a, b) => a > b),
  Min: (set: Operand) => extremum(set, (a, b) => a < b),
  Sum: sum,
  SumSet: sum,
  Product: product,
  ProductSet: product,
  FlattenSet: (sets: Operand) => setOf(elementsOf(sets).flatMap(elementsOf)),
  kSubset: (k: Operand, set: Operand) => setOf(kCombinations(integer(k), elementsOf(set)).map(setInOrder)),
  SymDiff: (a: Operand, b: Operand) => setOf([...elementsOf(setDifference(a, b)), ...elementsOf(setDifference(b, a))]),
  Choices: (sets: Operand) => setOf(combinations(elementsOf(sets).map(elementsOf)).map(setOf)),
  // SequencesExt
  ToSet: (s: Operand) => setOf(asSequence(s)),
  SetToSeq: (set: Operand) => sequence(elementsOf(set)),
  SetToSeqs: (set: Operand) => setOf(permutations(elementsOf(set)).map(sequence)),
  SetToAllKPermutations: (set: Operand) => setOf(elementsOf(subsets(set)).flatMap((some) => permutations(elementsOf(some)).map(sequence))),
  TupleOf: (set: Operand, length: Operand) => functionsFrom(setOf(Array.from({ length: integer(length) }, (_, i) => i + 1)), set),
  SeqOf: (set: Operand, length: Operand) => boundedSequences(set, integer(length)),
  BoundedSeq: (set: Operand, length: Operand) => boundedSequences(set, integer(length)),
  Contains: (s: Operand, value: Operand) => asSequence(s).some((one) => equal(one, value)),
  Reverse: reversed,
  Remove: (s: Operand, value: Operand) => sequence(asSequence(s).filter((one) => !equal(one, value))),
  ReplaceAll: replacedAll,
  InsertAt: (s: Operand, at: Operand, value: Operand) =>
    sequence([
      ...asSequence(subSequence(s, 1, integer(at) - 1)),
      materialize(value),
      ...asSequence(subSequence(s, integer(at), asSequence(s).length)),
    ]),
  ReplaceAt: (s: Operand, at: Operand, value: Operand) => applyExcept(s, [materialize(at)], () => materialize(value)),
  RemoveAt: (s: Operand, at: Operand) => removedAt(s, integer(at)),
  RemoveFirst: (s: Operand, value: Operand) => removedAt(s, asSequence(s).findIndex((one) => equal(one, value)) + 1),
  Cons: (value: Operand, s: Operand) => sequence([materialize(value), ...asSequence(s)]),
  Snoc: (value: Operand, s: Operand) => sequence([...asSequence(s), materialize(value)]),
  Front: (s: Operand) => sequence(asSequence(s).slice(0, -1)),
  Last: (s: Operand) => nonEmpty(s, 'Last').at(-1) as TlaValue,
  IsPrefix: isPrefix,
  IsStrictPrefix: (a: Operand, b: Operand) => isPrefix(a, b) && a !== b,
  IsSuffix: (a: Operand, b: Operand) => isPrefix(reversed(a), reversed(b)),
  IsStrictSuffix: (a: Operand, b: Operand) => isPrefix(reversed(a), reversed(b)) && a !== b,
  Prefixes: (s: Operand) => setOf(prefixes(s)),
  CommonPrefixes: (set: Operand) => setOf(elementsOf(set).length === 0 ? [] : prefixes(longestCommonPrefix(set))),
  LongestCommonPrefix: longestCommonPrefix,
  Suffixes: (s: Operand) => setOf([0, ...indices(s)].map((start) => sequence(asSequence(s).slice(start as number)))),
  SubSeqs: (s: Operand) => setOf(prefixes(s).flatMap((prefix) => prefixes(reversed(prefix)).map(reversed))),
  AllSubSeqs: (s: Operand) =>
    setOf(elementsOf(subsets(setOf(indices(s)))).map((some) => sequence(elementsOf(some).map((i) => applyFunction(asFunction(s), i))))),
  FlattenSeq: (all: Operand) => {
    const [first, ...rest] = asSequence(all)
    return first === undefined ? sequence([]) : rest.reduce<Operand>(concatSequences, first)
  },
  Zip: (a: Operand, b: Operand) => {
    const [left, right] = [asSequence(a), asSequence(b)]
    return sequence(left.slice(0, right.length).map((value, i) => sequence([value, right[i] as TlaValue])))
  },
}

const higherOrderOperators: Readonly<Record<string, Native>> = {
  // Functions
  RestrictDomain: plain(
    (f: Operand, test: Callable) =>
      restricted(
        f,
        asFunction(f).domain.elements.filter((x) => isTrue(test(x))),
      ),
    [0, 1],
  ),
  RestrictValues: plain(
    (f: Operand, test: Callable) =>
      restricted(
        f,
        asFunction(f).domain.elements.filter((_, i) => isTrue(test(asFunction(f).values[i] as TlaValue))),
      ),
    [0, 1],
  ),
  Pointwise: plain(
    (f: Operand, g: Operand, join: Callable) =>
      functionOf(
        asFunction(f).domain.elements.map((x) => [x, materialize(join(applyFunction(asFunction(f), x), applyFunction(asFunction(g), x)))]),
      ),
    [0, 0, 2],
  ),
  FoldFunction: plain((step: Callable, start: Operand, f: Operand) => foldList(step, start, asFunction(f).values), [2, 0, 0]),
  FoldFunctionOnSet: plain(
    (step: Callable, start: Operand, f: Operand, set: Operand) =>
      foldList(
        step,
        start,
        elementsOf(set).map((x) => applyFunction(asFunction(f), x)),
      ),
    [2, 0, 0, 0],
  ),
  // FiniteSetsExt and Folds
  FoldSet: plain((step: Callable, start: Operand, set: Operand) => foldList(step, start, elementsOf(set)), [2, 0, 0]),
  ReduceSet: plain((step: Callable, set: Operand, start: Operand) => foldList(step, start, elementsOf(set)), [2, 0, 0]),
  MapThenFoldSet: plain(
    (step: Callable, start: Operand, map: Callable, choose: Callable, set: Operand) => {
      const chosen: TlaValue[] = []
      for (let rest = set; elementsOf(rest).length > 0; rest = setDifference(rest, setOf(chosen.slice(-1)))) {
        const next = materialize(choose(rest))
        if (!isIn(next, rest))
          throw new TlaEvaluationError(`MapThenFoldSet: the chosen value ${textOf(next)} is not an element of ${textOf(rest)}`)
        chosen.push(next)
      }
      // The first element chosen is folded in last.
      return chosen.reduceRight<Operand>((all, value) => step(map(value), all), start)
    },
    [2, 0, 1, 1, 0],
  ),
  MapThenSumSet: plain((map: Callable, set: Operand) => sumOf(elementsOf(set).map((value) => map(value))), [1, 0]),
  Quantify: plain((set: Operand, test: Callable) => elementsOf(set).filter((value) => isTrue(test(value))).length, [0, 1]),
  ChooseUnique: plain(
    (set: Operand, test: Callable) => {
      const found = elementsOf(set).filter((value) => isTrue(test(value)))
      if (found.length !== 1) throw new TlaEvaluationError(`ChooseUnique found ${found.length} matching elements instead of 1`)
      return found[0] as TlaValue
    },
    [0, 1],
  ),
  // SequencesExt
  SetToSortSeq: plain((set: Operand, before: Callable) => sortSequence(elementsOf(set), before), [0, 2]),
  SelectInSeq: plain((s: Operand, test: Callable) => asSequence(s).findIndex((value) => isTrue(test(value))) + 1, [0, 1]),
  SelectLastInSeq: plain((s: Operand, test: Callable) => asSequence(s).findLastIndex((value) => isTrue(test(value))) + 1, [0, 1]),
  RemoveFirstMatch: plain(
    (s: Operand, test: Callable) => removedAt(s, asSequence(s).findIndex((value) => isTrue(test(value))) + 1),
    [0, 1],
  ),
  FoldSeq: plain((step: Callable, start: Operand, s: Operand) => foldList(step, start, asSequence(s)), [2, 0, 0]),
  FoldLeft: plain((step: Callable, start: Operand, s: Operand) => foldLeft(step, start, asSequence(s)), [2, 0, 0]),
  FoldRight: plain((step: Callable, s: Operand, start: Operand) => foldRight(step, asSequence(s), start), [2, 0, 0]),
  FoldLeftDomain: plain((step: Callable, start: Operand, s: Operand) => foldLeft(step, start, indices(s)), [2, 0, 0]),
  FoldRightDomain: plain((step: Callable, s: Operand, start: Operand) => foldRight(step, indices(s), start), [2, 0, 0]),
}

export const community: Readonly<Record<string, Native>> = {
  ...Object.fromEntries(Object.entries(operators).map(([name, run]) => [name, plain(run)])),
  ...higherOrderOperators,
}

/** Returns all subsets of `count` elements, each in the original order. */
function kCombinations(count: number, elements: readonly TlaValue[]): (readonly TlaValue[])[] {
  if (count <= 0) return count === 0 ? [[]] : []
  const firsts = elements.slice(0, Math.max(0, elements.length - count + 1))
  return firsts.flatMap((first, i) => kCombinations(count - 1, elements.slice(i + 1)).map((rest) => [first, ...rest]))
}
