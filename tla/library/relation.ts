/** The module Relation. A relation is a function from pairs to Booleans or, for the operators named `...Under`, a binary operator. */
import { type Callable, type Native, plain } from '../semantics/scope.ts'
import { elementsOf, isTrue } from '../values/operators.ts'
import { functionOf, type Operand, sequence, type TlaValue } from '../values/value.ts'
import { type BuiltinModule, defineModule } from './module.ts'
import { valueAt } from './operands.ts'

type Related = (a: TlaValue, b: TlaValue) => boolean
type Law = (related: Related, elements: readonly TlaValue[]) => boolean

const relationOf =
  (f: Operand): Related =>
  (a, b) =>
    isTrue(valueAt(f, sequence([a, b])))
const forAllPairs = (elements: readonly TlaValue[], test: Related): boolean => elements.every((a) => elements.every((b) => test(a, b)))
const allOf =
  (...parts: readonly Law[]): Law =>
  (related, elements) =>
    parts.every((law) => law(related, elements))

const reflexive: Law = (related, elements) => elements.every((a) => related(a, a))
const irreflexive: Law = (related, elements) => elements.every((a) => !related(a, a))
const antisymmetric: Law = (related, elements) => forAllPairs(elements, (a, b) => a === b || !related(a, b) || !related(b, a))
const transitive: Law = (related, elements) =>
  forAllPairs(elements, (a, b) => !related(a, b) || elements.every((c) => !related(b, c) || related(a, c)))
const comparable: Law = (related, elements) => forAllPairs(elements, (a, b) => a === b || related(a, b) || related(b, a))

const laws: Readonly<Record<string, Law>> = {
  IsReflexive: reflexive,
  IsIrreflexive: irreflexive,
  IsSymmetric: (related, elements) => forAllPairs(elements, (a, b) => related(a, b) === related(b, a)),
  IsAntiSymmetric: antisymmetric,
  IsAsymmetric: allOf(irreflexive, antisymmetric),
  IsTransitive: transitive,
  IsStrictlyPartiallyOrdered: allOf(irreflexive, transitive),
  IsPartiallyOrdered: allOf(reflexive, antisymmetric, transitive),
  IsStrictlyTotallyOrdered: allOf(irreflexive, transitive, comparable),
  IsTotallyOrdered: allOf(reflexive, antisymmetric, transitive, comparable),
}

function closeTransitively(related: Related, elements: readonly TlaValue[]): Related {
  const reached = new Map(elements.map((a) => [a, new Set(elements.filter((b) => related(a, b)))]))
  // Iterating over a Set also visits the elements that are added meanwhile.
  for (const targets of reached.values()) for (const via of targets) for (const next of reached.get(via) ?? []) targets.add(next)
  return (a, b) => reached.get(a)?.has(b) === true
}

/** Returns the function from all pairs of `elements` to `related`. */
export function tabulateRelation(elements: readonly TlaValue[], related: Related): TlaValue {
  return functionOf(elements.flatMap((a) => elements.map((b) => [sequence([a, b]), related(a, b)] as const)))
}

export const relation: BuiltinModule = defineModule({
  operators: {
    ...Object.fromEntries(
      Object.entries(laws).flatMap(([name, law]): [string, Native][] => [
        [name, plain((f: Operand, set: Operand) => law(relationOf(f), elementsOf(set)))],
        [`${name}Under`, plain((test: Callable, set: Operand) => law((a, b) => isTrue(test(a, b)), elementsOf(set)), [2, 0])],
      ]),
    ),
    TransitiveClosure: (f: Operand, set: Operand) => tabulateRelation(elementsOf(set), closeTransitively(relationOf(f), elementsOf(set))),
    ReflexiveTransitiveClosure: (f: Operand, set: Operand) => {
      const reaches = closeTransitively(relationOf(f), elementsOf(set))
      return tabulateRelation(elementsOf(set), (a, b) => a === b || reaches(a, b))
    },
    IsConnected: (f: Operand, set: Operand) => {
      const reaches = closeTransitively(relationOf(f), elementsOf(set))
      return forAllPairs(elementsOf(set), (a, b) => a === b || reaches(a, b))
    },
  },
  optional: { extends: ['Naturals', 'FiniteSets'] },
})
