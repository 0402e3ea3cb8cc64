/** The modules Sequences and SequencesExt. */
import { orderDependent } from '../semantics/order-dependent.ts'
import { type Callable, plain } from '../semantics/scope.ts'
import {
  applyExcept,
  asFunction,
  asSequence,
  boundedSequences,
  concatSequences,
  elementsOf,
  equal,
  functionsFrom,
  integer,
  interval,
  isTrue,
  materialize,
  nonEmpty,
  permutations,
  sequencesOver,
  subSequence,
  subsets,
} from '../values/operators.ts'
import type { ValueOrder } from '../values/order.ts'
import { type Operand, sequence, setOf, TlaEvaluationError, type TlaValue, textOf } from '../values/value.ts'
import { bagOf } from './bags.ts'
import { type BuiltinModule, defineModule } from './module.ts'
import { remainderOf } from './numbers.ts'
import { foldValues, sortSequence, valueAt } from './operands.ts'

/** Returns the elements of a sequence, or the UTF-16 code units of a string. */
const itemsOf = (s: Operand): readonly TlaValue[] => (typeof s === 'string' ? s.split('') : asSequence(s))
const lengthOf = (s: Operand): number => (typeof s === 'string' ? s.length : asSequence(s).length)

export const sequences: BuiltinModule = defineModule({
  overridesFile: true,
  operators: {
    Seq: sequencesOver,
    Len: lengthOf,
    '\\o': concatSequences,
    Append: (s: Operand, value: Operand) => sequence([...asSequence(s), materialize(value)]),
    Head: (s: Operand) => nonEmpty(s, 'Head')[0] as TlaValue,
    Tail: (s: Operand) => (typeof s === 'string' && s !== '' ? s.slice(1) : sequence(nonEmpty(s, 'Tail').slice(1))),
    SubSeq: (s: Operand, first: Operand, last: Operand) => subSequence(s, integer(first), integer(last)),
    SelectSeq: plain((s: Operand, test: Callable) => sequence(asSequence(s).filter((value) => isTrue(test(value)))), [0, 1]),
  },
})

const indicesOf = (s: Operand): number[] => Array.from({ length: lengthOf(s) }, (_, i) => i + 1)
const prefixesOf = (s: Operand): TlaValue[] => [0, ...indicesOf(s)].map((length) => subSequence(s, 1, length))
const suffixesOf = (s: Operand): TlaValue[] => [0, ...indicesOf(s)].map((skipped) => subSequence(s, skipped + 1, lengthOf(s)))
const concatAll = (parts: readonly Operand[]): Operand =>
  parts.length === 0 ? sequence([]) : parts.reduce((a, b) => concatSequences(a, b))
const listPermutations = (set: Operand): TlaValue[] => permutations(elementsOf(set)).map((values) => sequence(values))

/** Returns true if `part` occurs in `whole` after its first `offset` items. */
const occursAt = (part: readonly TlaValue[], whole: readonly TlaValue[], offset: number): boolean =>
  offset >= 0 && offset + part.length <= whole.length && part.every((item, i) => equal(item, whole[offset + i] as TlaValue))
const isPrefix = (a: Operand, b: Operand): boolean => occursAt(itemsOf(a), itemsOf(b), 0)
const isSuffix = (a: Operand, b: Operand): boolean => occursAt(itemsOf(a), itemsOf(b), lengthOf(b) - lengthOf(a))

/** Returns the index, from 1, of the first occurrence of `part` in `whole` at or after `from`, or 0 if there is none. */
function findSubSequence(part: Operand, whole: Operand, from: number): number {
  const [sought, items] = [itemsOf(part), itemsOf(whole)]
  for (let at = from; at + sought.length <= items.length + 1; at++) if (occursAt(sought, items, at - 1)) return at
  return 0
}

/** Replaces the `length` items from index `at`. */
const splice = (s: Operand, at: number, length: number, ...inserted: Operand[]): Operand =>
  concatAll([subSequence(s, 1, at - 1), ...inserted, subSequence(s, at + length, lengthOf(s))])

/** Replaces occurrences from left to right, without overlap. An empty `part` occurs before each item. */
function replaceAllSubSequences(replacement: Operand, part: Operand, whole: Operand): Operand {
  if (equal(part, whole)) return replacement
  if (lengthOf(part) === 0) return concatAll(indicesOf(whole).flatMap((i) => [replacement, subSequence(whole, i, i)]))
  const pieces: Operand[] = []
  let from = 1
  for (let at = findSubSequence(part, whole, from); at > 0; at = findSubSequence(part, whole, from)) {
    pieces.push(subSequence(whole, from, at - 1), replacement)
    from = at + lengthOf(part)
  }
  return concatAll([...pieces, subSequence(whole, from, lengthOf(whole))])
}

function findLongestCommonPrefix(set: Operand): TlaValue {
  const [first, ...rest] = elementsOf(set)
  if (first === undefined) throw new TlaEvaluationError('LongestCommonPrefix of the empty set')
  const others = rest.map(itemsOf)
  const end = itemsOf(first).findIndex((item, i) => others.some((other) => other[i] !== item))
  return end < 0 ? first : subSequence(first, 1, end)
}

const selectFirst = (s: Operand, test: Callable): number => asSequence(s).findIndex((value) => isTrue(test(value))) + 1
const selectLast = (s: Operand, test: Callable): number => asSequence(s).findLastIndex((value) => isTrue(test(value))) + 1

/** Restricts a search to a range of indices. As in TLC, the result is an index of the whole sequence. */
const withinRange =
  (select: typeof selectFirst) =>
  (s: Operand, from: Operand, to: Operand, test: Callable): number => {
    const found = select(subSequence(s, integer(from), integer(to)), test)
    return found === 0 ? 0 : found + integer(from) - 1
  }

function removeFirstMatch(s: Operand, test: Callable): Operand {
  const at = selectFirst(s, test)
  return at === 0 ? s : splice(s, at, 1)
}

const foldLeft = (step: Callable, start: Operand, values: readonly TlaValue[]): Operand =>
  values.reduce<Operand>((result, value) => step(result, value), start)

export const sequencesExt: BuiltinModule = defineModule({
  operators: {
    ToSet: (s: Operand) => setOf(asFunction(s).values),
    SetToSeq: orderDependent((order: ValueOrder, set: Operand) => sequence(order.elementsOf(set))),
    SetToSeqs: (set: Operand) => setOf(listPermutations(set)),
    SetToSortSeq: orderDependent(
      (order: ValueOrder, set: Operand, before: Callable) => sortSequence(order.elementsOf(set), before),
      [0, 2],
    ),
    SetToAllKPermutations: (set: Operand) => setOf(elementsOf(subsets(set)).flatMap(listPermutations)),
    TupleOf: (set: Operand, length: Operand) => functionsFrom(interval(1, integer(length)), set),
    SeqOf: (set: Operand, length: Operand) => boundedSequences(set, integer(length)),
    BoundedSeq: (set: Operand, length: Operand) => boundedSequences(set, integer(length)),
    Contains: (s: Operand, value: Operand) => asSequence(s).some((one) => equal(one, value)),
    Reverse: (s: Operand) => sequence(asSequence(s).toReversed()),
    Remove: (s: Operand, value: Operand) => sequence(asSequence(s).filter((one) => !equal(one, value))),
    ReplaceAll: (s: Operand, old: Operand, by: Operand) => sequence(asSequence(s).map((one) => (equal(one, old) ? materialize(by) : one))),
    SelectInSeq: plain(selectFirst, [0, 1]),
    SelectLastInSeq: plain(selectLast, [0, 1]),
    SelectInSubSeq: plain(withinRange(selectFirst), [0, 0, 0, 1]),
    SelectLastInSubSeq: plain(withinRange(selectLast), [0, 0, 0, 1]),
    InsertAt: (s: Operand, at: Operand, value: Operand) => splice(s, integer(at), 0, sequence([materialize(value)])),
    ReplaceAt: (s: Operand, at: Operand, value: Operand) => applyExcept(s, [materialize(at)], () => materialize(value)),
    RemoveAt: (s: Operand, at: Operand) => splice(s, integer(at), 1),
    RemoveFirst: (s: Operand, value: Operand) => removeFirstMatch(s, (one) => equal(one as Operand, value)),
    RemoveFirstMatch: plain(removeFirstMatch, [0, 1]),
    Cons: (value: Operand, s: Operand) => sequence([materialize(value), ...asSequence(s)]),
    Snoc: (value: Operand, s: Operand) => sequence([...asSequence(s), materialize(value)]),
    Front: (s: Operand) => subSequence(s, 1, lengthOf(s) - 1),
    Last: (s: Operand) => nonEmpty(s, 'Last').at(-1) as TlaValue,
    IsPrefix: isPrefix,
    IsStrictPrefix: (a: Operand, b: Operand) => isPrefix(a, b) && lengthOf(a) < lengthOf(b),
    IsSuffix: isSuffix,
    IsStrictSuffix: (a: Operand, b: Operand) => isSuffix(a, b) && lengthOf(a) < lengthOf(b),
    Prefixes: (s: Operand) => setOf(prefixesOf(s)),
    Suffixes: (s: Operand) => setOf(suffixesOf(s)),
    CommonPrefixes: (set: Operand) => setOf(elementsOf(set).length === 0 ? [] : prefixesOf(findLongestCommonPrefix(set))),
    LongestCommonPrefix: findLongestCommonPrefix,
    SeqMod: (a: Operand, b: Operand) => remainderOf(a, b) || b,
    FoldSeq: plain((step: Callable, start: Operand, s: Operand) => foldValues(step, start, asSequence(s)), [2, 0, 0]),
    FoldLeft: plain((step: Callable, start: Operand, s: Operand) => foldLeft(step, start, asSequence(s)), [2, 0, 0]),
    FoldRight: plain((step: Callable, s: Operand, start: Operand) => foldValues(step, start, asSequence(s).toReversed()), [2, 0, 0]),
    FoldLeftDomain: plain((step: Callable, start: Operand, s: Operand) => foldLeft(step, start, indicesOf(s)), [2, 0, 0]),
    FoldRightDomain: plain((step: Callable, s: Operand, start: Operand) => foldValues(step, start, indicesOf(s).reverse()), [2, 0, 0]),
    FlattenSeq: (all: Operand) => (lengthOf(all) === 0 ? all : concatAll(asSequence(all))),
    Zip: (a: Operand, b: Operand) =>
      sequence(indicesOf(lengthOf(a) < lengthOf(b) ? a : b).map((i) => sequence([valueAt(a, i), valueAt(b, i)]))),
    // The module wraps each element in a sequence of its own, and returns two empty sequences for empty arguments.
    Interleave: (a: Operand, b: Operand) => {
      if (lengthOf(a) !== lengthOf(b))
        throw new TlaEvaluationError(`Interleave needs sequences of the same length, found ${textOf(a)} and ${textOf(b)}`)
      if (lengthOf(a) === 0) return sequence([sequence([]), sequence([])])
      return sequence(indicesOf(a).flatMap((i) => [sequence([valueAt(a, i)]), sequence([valueAt(b, i)])]))
    },
    SubSeqs: (s: Operand) => setOf(prefixesOf(s).flatMap(suffixesOf)),
    AllSubSeqs: (s: Operand) =>
      setOf(elementsOf(subsets(asFunction(s).domain)).map((kept) => sequence(elementsOf(kept).map((i) => valueAt(s, i))))),
    IndexFirstSubSeq: (part: Operand, whole: Operand) => {
      const at = findSubSequence(part, whole, 1)
      if (at === 0) throw new TlaEvaluationError(`IndexFirstSubSeq: ${textOf(part)} does not occur in ${textOf(whole)}`)
      return at
    },
    ReplaceSubSeqAt: (at: Operand, replacement: Operand, part: Operand, whole: Operand) =>
      splice(whole, integer(at), lengthOf(part), replacement),
    ReplaceFirstSubSeq: (replacement: Operand, part: Operand, whole: Operand) => {
      const at = findSubSequence(part, whole, 1)
      return at === 0 ? whole : splice(whole, at, lengthOf(part), replacement)
    },
    ReplaceAllSubSeqs: replaceAllSubSequences,
  },
  optional: {
    extends: ['Sequences', 'Naturals', 'FiniteSets', 'FiniteSetsExt', 'Folds', 'Functions', 'Bags', 'TLC'],
    operators: {
      ToBag: (s: Operand) => bagOf(asFunction(s).values.map((value) => [value, 1])),
      IsSorted: plain(
        (s: Operand, before: Callable) => asSequence(s).every((a, i, all) => all.slice(i + 1).every((b) => isTrue(before(a, b)))),
        [0, 2],
      ),
    },
  },
})
