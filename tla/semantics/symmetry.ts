/** Implements TLC's SYMMETRY: permutations of model values and their effect on states. */
import type { Json, Renaming } from '../../checker/index.ts'
import type { Symmetry } from '../../checker/language/symmetry.ts'
import { groupBy, memoize } from '../../core/collections.ts'
import { FunctionValue, functionOf, isLazy, ListedSet, ModelValue, type Operand, sequence, setOf, type TlaValue } from '../values/value.ts'
import type { Storage, Stored } from './store.ts'

/** Returns the sets S if `set` is a union of `Permutations(S)` for disjoint sets of model values. Otherwise returns null. */
export function symmetrySetsOf(set: Operand): readonly (readonly ModelValue[])[] | null {
  const all = set instanceof ListedSet ? set.elements : null
  if (!all?.every((one) => one instanceof FunctionValue && setOf(one.values) === one.domain)) return null
  const byDomain = Object.values(groupBy(all as readonly FunctionValue[], ({ domain }) => domain.id))
  const sets = byDomain.map((permutations) => (permutations[0] as FunctionValue).domain.elements)
  const isWhole = byDomain.every(({ length }, i) => length === factorial((sets[i] as readonly TlaValue[]).length))
  const values = sets.flat()
  if (!isWhole || !values.every((value) => value instanceof ModelValue) || new Set(values).size < values.length) return null
  return sets as readonly (readonly ModelValue[])[]
}

function factorial(n: number): number {
  return n < 2 ? 1 : n * factorial(n - 1)
}

/**
 * Builds the engine's description of a symmetry.
 *
 * @param numberOf returns the process number of a model value
 * @param isCertain returns true if the specification is provably symmetric, given a test for values that all permutations fix
 */
export function symmetryOf(
  sets: readonly (readonly ModelValue[])[],
  storage: Storage,
  numberOf: (value: ModelValue) => number,
  isCertain: (isFixed: (value: Operand) => boolean) => boolean,
  remedy: string,
): Symmetry {
  const byNumber = new Map(sets.flat().map((value) => [numberOf(value), value]))
  const valueAt = (number: number): ModelValue => byNumber.get(number) as ModelValue
  const numbers = new Map([...byNumber].map(([number, value]): [TlaValue, number] => [value, number]))
  const exchange = (to: Renaming): ((value: TlaValue) => TlaValue) => {
    const after = memoize((value: TlaValue): TlaValue => {
      const number = numbers.get(value)
      return number === undefined ? mapComponents(value, after) : valueAt(to(number))
    })
    return after
  }
  const transpositions = sets.flatMap((values) =>
    values.slice(1).map((value, i) => {
      const [one, other] = [numberOf(values[i] as ModelValue), numberOf(value)]
      return exchange((number) => (number === one ? other : number === other ? one : number))
    }),
  )
  const isFixed = (value: Operand): boolean => !isLazy(value) && transpositions.every((after) => after(value) === value)
  const renamed = (_: number, held: Json, to: Renaming): Json => storage.permute(held as Stored, exchange(to))
  return {
    ids: sets.map((values) => values.map(numberOf)),
    nameOf: (number) => valueAt(number).name,
    remedy,
    isCertain: isCertain(isFixed),
    slot: (slot, to) => storage.permutedSlot(slot, exchange(to), remedy),
    value: renamed,
    element: renamed,
    collection: (slot) => (storage.isSet(slot) ? 'unordered' : null),
  }
}

/** Applies a function to the direct components of a set or function. */
function mapComponents(value: TlaValue, after: (part: TlaValue) => TlaValue): TlaValue {
  if (value instanceof ListedSet) return setOf(value.elements.map(after))
  if (!(value instanceof FunctionValue)) return value
  if (value.isSequence) return sequence(value.values.map(after))
  return functionOf(value.domain.elements.map((argument, i) => [after(argument), after(value.values[i] as TlaValue)]))
}
