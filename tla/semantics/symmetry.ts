/** The group of permutations of model values that a SYMMETRY generates, and its effect on values. */
import { groupBy } from '../../core/collections.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import {
  FunctionValue,
  functionOn,
  indexInDomain,
  ListedSet,
  ModelValue,
  type Operand,
  setOf,
  type TlaValue,
  textOf,
} from '../values/value.ts'
import { uncheckedSetOf } from './slot-codecs.ts'

type MovableTest = (value: TlaValue) => boolean

export class ModelValuePermutation {
  readonly #members: readonly ModelValue[]
  readonly #isMovable: MovableTest
  readonly #cache: Map<TlaValue, TlaValue>

  constructor(members: readonly ModelValue[], images: readonly ModelValue[], isMovable: MovableTest) {
    this.#members = members
    this.#isMovable = isMovable
    this.#cache = new Map(members.map((member, i) => [member, images[i] as ModelValue]))
  }

  /** Describes the permutation as a clause that can follow "when" in a message. */
  get description(): string {
    const moved = this.#members.filter((member) => this.apply(member) !== member)
    if (moved.length === 2) return `${moved.map(textOf).join(' and ')} are swapped`
    return `${moved.map(textOf).join(', ')} are replaced by ${moved.map(this.apply).map(textOf).join(', ')}`
  }

  readonly apply = (value: TlaValue): TlaValue => {
    if (typeof value !== 'object') return value
    let image = this.#cache.get(value)
    if (image !== undefined) return image
    if (value instanceof ModelValue || !this.#isMovable(value)) return value
    image = value instanceof ListedSet ? uncheckedSetOf(value.elements.map(this.apply)) : this.#applyToFunction(value)
    this.#cache.set(value, image)
    return image
  }

  #applyToFunction({ domain, values }: FunctionValue): FunctionValue {
    if (!this.#isMovable(domain)) return functionOn(domain, values.map(this.apply))
    const image = this.apply(domain) as ListedSet
    const moved = values.slice()
    for (const [i, argument] of domain.elements.entries())
      moved[indexInDomain(image, this.apply(argument))] = this.apply(values[i] as TlaValue)
    return functionOn(image, moved)
  }
}

export class PermutationGroup {
  /** The model values that the group permutes. */
  readonly members: readonly ModelValue[]
  /** The sets S if the declaration is a union of `Permutations(S)` for disjoint sets, and otherwise `null`. */
  readonly factors: readonly (readonly ModelValue[])[] | null
  /**
   * The permutations that generate the group: the swaps of adjacent members of each of the `factors`, or else the declared permutations.
   */
  readonly generators: readonly ModelValuePermutation[]
  readonly #isMovable: MovableTest
  readonly #permutations: Map<string, ModelValuePermutation> = new Map()

  /**
   * Returns the group that a set generates, or `null` if it is not a set of permutations of model values.
   * @param isMovable may return false for a value that contains no member of the group, which saves permuting it
   */
  static generatedBy(set: Operand, isMovable: MovableTest = () => true): PermutationGroup | null {
    const isPermutation = (one: TlaValue): one is FunctionValue =>
      one instanceof FunctionValue && one.values.every((value) => value instanceof ModelValue) && setOf(one.values) === one.domain
    return set instanceof ListedSet && set.elements.every(isPermutation) ? new PermutationGroup(set.elements, isMovable) : null
  }

  private constructor(declared: readonly FunctionValue[], isMovable: MovableTest) {
    const byDomain = Object.values(groupBy(declared, ({ domain }) => domain.id))
    const sets = byDomain.map((permutations) => (permutations[0] as FunctionValue).domain.elements as readonly ModelValue[])
    const isWhole = byDomain.every(({ length }, i) => length === factorial((sets[i] as readonly ModelValue[]).length))
    this.#isMovable = isMovable
    this.members = [...new Set(sets.flat())]
    this.factors = isWhole && this.members.length === sets.flat().length ? sets : null
    this.generators =
      this.factors?.flatMap((factor) => factor.slice(1).map((other, i) => this.#transposition(factor[i] as ModelValue, other))) ??
      declared.map((one) => this.permutation((member) => (one.values[one.indexOf(member)] ?? member) as ModelValue))
  }

  /** Returns the permutation with these images. Equal permutations are one object, so that they share their cache. */
  permutation(imageOf: (member: ModelValue) => ModelValue): ModelValuePermutation {
    const images = this.members.map(imageOf)
    return getOrMake(
      this.#permutations,
      images.map(({ id }) => id).join(),
      () => new ModelValuePermutation(this.members, images, this.#isMovable),
    )
  }

  /** Returns all permutations of the group, or `null` if there are more than `max`. */
  list(max: number): readonly ModelValuePermutation[] | null {
    const all = new Set([this.permutation((member) => member)])
    for (const first of all) {
      if (all.size > max) return null
      for (const second of this.generators) all.add(this.permutation((member) => second.apply(first.apply(member)) as ModelValue))
    }
    return [...all]
  }

  #transposition(one: ModelValue, other: ModelValue): ModelValuePermutation {
    return this.permutation((member) => (member === one ? other : member === other ? one : member))
  }
}

function factorial(n: number): number {
  return n < 2 ? 1 : n * factorial(n - 1)
}
