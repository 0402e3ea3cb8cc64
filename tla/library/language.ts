/** The operators that are part of the language and visible in every module. */
import { type Native, plain } from '../semantics/scope.ts'
import {
  domainOf,
  equal,
  isIn,
  isNotIn,
  isSubset,
  notEqual,
  setDifference,
  setIntersection,
  setUnion,
  stringSet,
  subsets,
  unionOfMembers,
} from '../values/operators.ts'
import { type Operand, setOf, TlaEvaluationError } from '../values/value.ts'
import { type BuiltinOperators, constant, defineOperators } from './module.ts'

/** A placeholder for `A \cdot B`, which the action compiler recognizes. Evaluating it directly is an error. */
export const composition: Native = plain((_a: Operand, _b: Operand): Operand => {
  throw new TlaEvaluationError(
    '\\cdot composes actions, and cannot be primed or passed as an argument; write the combined step as one action',
  )
})

type Test = () => boolean

/** Defines a Boolean operator. Its operands are thunks, so that it can short-circuit. */
const logical = (run: (a: Test, b: Test) => boolean): Native => ({ ...plain(run), takesTests: true })

export const languageOperators: BuiltinOperators = defineOperators({
  '=': equal,
  '/=': notEqual,
  '\\in': isIn,
  '\\notin': isNotIn,
  '\\subseteq': isSubset,
  '\\cup': setUnion,
  '\\cap': setIntersection,
  '\\': setDifference,
  SUBSET: (set: Operand) => subsets(set),
  UNION: unionOfMembers,
  DOMAIN: domainOf,
  '~': logical((a) => !a()),
  '=>': logical((a, b) => !a() || b()),
  '<=>': logical((a, b) => a() === b()),
  // Used only when passed as operator arguments. Otherwise these have their own expression kinds.
  '/\\': logical((a, b) => a() && b()),
  '\\/': logical((a, b) => a() || b()),
  BOOLEAN: constant(setOf([false, true])),
  STRING: constant(stringSet),
  '\\cdot': composition,
})
