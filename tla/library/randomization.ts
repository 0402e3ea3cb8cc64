/**
 * The module Randomization, and TLC's RandomElement. A sample is a function of the operator's arguments and, in a simulation, of its
 * position in the walk, because results are cached and traces must replay.
 */
import { createHash } from 'node:crypto'
import { type Random, seeded } from '../../core/random.ts'
import type { Native } from '../semantics/scope.ts'
import { drawElement, elementsOf, isFinite, materialize, sizeOf } from '../values/operators.ts'
import { LazySet, type Operand, sequence, setOf, TlaEvaluationError, type TlaValue, textOf } from '../values/value.ts'
import { sampling } from './effects.ts'
import { asymmetric, type BuiltinModule, defineModule } from './module.ts'
import { asNatural, fingerprintOf } from './operands.ts'

/** The size up to which a set is always enumerated before it is sampled, so that the sample does not depend on how the set was written. */
const enumeratedMax = 4096

function sizeOfFinite(set: Operand): number {
  if (isFinite(set)) return sizeOf(set)
  throw new TlaEvaluationError(`${textOf(set)} is infinite and cannot be sampled`)
}

const normalize = (set: Operand): Operand =>
  sizeOfFinite(set) <= enumeratedMax || (set instanceof LazySet && !set.isCountExact) ? materialize(set) : set

function generatorFor(draw: string | null, ...args: readonly Operand[]): Random {
  if (draw === null) return seeded(fingerprintOf(args.map((arg) => textOf(arg)).join(', ')))
  // The first number of a generator follows its seed closely, so the draws of a walk need a hash that mixes well.
  return seeded(createHash('sha256').update(draw).digest().readInt32LE())
}

export const randomElement: Native = sampling(
  'RandomElement',
  (draw: string | null, operand: Operand) => {
    const set = normalize(operand)
    if (sizeOf(set) === 0) throw new TlaEvaluationError('RandomElement of the empty set')
    return drawElement(set, generatorFor(draw, set))
  },
  (set) => sizeOf(set) > 1,
)

/** Returns `count` elements of a set, or the whole set if it has no more. */
function sampleSubset(draw: string | null, count: Operand, operand: Operand): Operand {
  const [wanted, set] = [asNatural(count), normalize(operand)]
  if (wanted >= sizeOf(set)) return set
  const random = generatorFor(draw, count, set)
  // Drawing the smaller of the sample and its complement keeps repeated draws rare.
  const isComplement = wanted > sizeOf(set) / 2
  const drawn = new Set<TlaValue>()
  while (drawn.size < (isComplement ? sizeOf(set) - wanted : wanted)) drawn.add(drawElement(set, random))
  return setOf(isComplement ? elementsOf(set).filter((element) => !drawn.has(element)) : [...drawn])
}

/** Draws `count` subsets, which have `averageSize` elements on average and need not be distinct. */
function sampleSubsets(draw: string | null, count: Operand, averageSize: Operand, set: Operand, round = 1): TlaValue {
  const [draws, average, elements] = [asNatural(count), asNatural(averageSize), elementsOf(set)]
  if (draws > 2 ** elements.length) throw new TlaEvaluationError(`cannot draw ${draws} subsets of a set with ${elements.length} elements`)
  if (average > elements.length)
    throw new TlaEvaluationError(`the subsets of a set with ${elements.length} elements cannot have ${average} elements on average`)
  const random = generatorFor(draw, count, averageSize, materialize(set), round)
  return setOf(Array.from({ length: draws }, () => setOf(elements.filter(() => random(elements.length) < average))))
}

export const randomization: BuiltinModule = defineModule({
  overridesFile: true,
  operators: {
    RandomSubset: sampling('RandomSubset', sampleSubset, (count, set) => asNatural(count) < sizeOf(set)),
    RandomSetOfSubsets: sampling(
      'RandomSetOfSubsets',
      (draw: string | null, count: Operand, averageSize: Operand, set: Operand) => sampleSubsets(draw, count, averageSize, set),
      (count, averageSize, set) => sizeOf(sampleSubsets(null, count, averageSize, set)) < 2 ** sizeOf(set),
    ),
    TestRandomSetOfSubsets: asymmetric((count: Operand, averageSize: Operand, set: Operand) =>
      sequence([1, 2, 3, 4, 5].map((round) => sizeOf(sampleSubsets(null, count, averageSize, set, round)))),
    ),
  },
})
