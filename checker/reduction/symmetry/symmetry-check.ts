import { groupBy } from '../../../core/collections.ts'
import { badModel } from '../../../core/errors.ts'
import type { Machine } from '../../engine/machine.ts'
import { isLiveness, requireJudgement } from '../../language/properties.ts'
import { MemoizedFunction, MemoPolicy } from '../../memo/memo.ts'
import { ComparedPart, type ComparedText, ImageComparison } from './comparison.ts'
import { SymmetricSteps } from './steps.ts'
import { type Exchange, type Exchanges, tuning } from './transpositions.ts'

/**
 * Verifies a model's declared symmetry during the search. For every explored state s and permutation p:
 * - each state property, `done` and the boundary have the same value in s and p(s);
 * - the steps from p(s) are the images under p of the steps from s.
 *
 * Given symmetric initial states, it follows by induction that exploring one state per orbit misses nothing.
 *
 * Parts of the model are first checked one by one. After `tuning.statesAlone` states, those with the same read set are merged to save
 * lookups. If a merged check fails, the parts are checked one by one again, to name the asymmetric one.
 */
export class SymmetryCheck {
  readonly #machine: Machine
  readonly #exchanges: Exchanges
  readonly #comparison: ImageComparison
  readonly #claims: readonly Claim[]
  #steps: readonly SymmetricSteps[] | null = null
  /** The merged parts, or an empty array while parts are checked one by one. */
  #together: readonly ComparedPart[] = []
  #alone = 0

  constructor(machine: Machine, exchanges: Exchanges) {
    this.#machine = machine
    this.#exchanges = exchanges
    this.#comparison = new ImageComparison(exchanges)
    const { properties, done, boundary } = machine.program
    const { view } = machine
    this.#claims = [
      ...[...properties].flatMap(([name, property]) => {
        if (property.kind === 'step' || isLiveness(property)) return []
        const parts = Object.values(property.parts)
        return [new Claim(machine, `property ${name}`, () => parts.every((part) => requireJudgement(part(view), property.kind) === true))]
      }),
      ...(done === null ? [] : [new Claim(machine, 'done', () => done(view))]),
      ...(boundary === null ? [] : [new Claim(machine, 'boundary', () => boundary(view))]),
    ]
  }

  get bytes(): number {
    return this.#comparison.bytes
  }

  /**
   * Verifies the symmetry on the orbit of an explored state.
   * @throws UserError `bad-model`, naming the asymmetric property or action
   */
  check(state: Int32Array): void {
    const comparison = this.#comparison
    this.#steps ??= this.#machine.program.actions.map((_, action) => new SymmetricSteps(this.#machine, this.#exchanges, action, state))
    if (this.#together.length > 0) {
      const isAlike =
        this.#together.every((part) => comparison.difference(part, state) === null) &&
        this.#steps.every((steps) => steps.areTakenAlike(comparison, state))
      if (isAlike) return
      this.#together = []
      this.#alone = 0
    }
    for (const claim of this.#claims) this.#require(claim.name, comparison.difference(claim, state))
    for (const [i, steps] of this.#steps.entries())
      this.#require(`action ${this.#machine.program.actions[i]?.name}`, steps.difference(comparison, state))
    if (++this.#alone < tuning.statesAlone) return
    const all = [...this.#claims, ...this.#steps.flatMap(({ fixed }) => fixed)]
    const family: Together[] = []
    this.#together = Object.values(groupBy(all, ({ process, slots }) => `${process} ${slots.toSorted().join()}`)).map((parts) =>
      Together.of(parts, family),
    )
  }

  /** Verifies that the whole orbit of a pruned state is outside the boundary. */
  checkCut(state: Int32Array): void {
    const boundary = this.#claims.find(({ name }) => name === 'boundary')
    if (boundary !== undefined) this.#require(boundary.name, this.#comparison.difference(boundary, state))
  }

  #require(what: string, difference: Exchange | null): void {
    if (difference === null) return
    throw badModel(
      `symmetry of model ${this.#machine.program.model.name}: ${what} is not the same after ${this.#exchanges.namesOf(difference)} have been exchanged; ${this.#exchanges.symmetry.remedy}`,
    )
  }
}

/** A state predicate that must be invariant under permutations. */
class Claim extends ComparedPart {
  readonly name: string
  readonly #asked: MemoizedFunction<boolean>

  constructor({ memo, program }: Machine, name: string, test: () => boolean) {
    super(null)
    this.name = name
    // Never stop memoizing, because the read set is only tracked while memoization is on.
    const always = new MemoPolicy(true, Number.POSITIVE_INFINITY)
    const counted = (): boolean => {
      memo.runs++
      return test()
    }
    this.#asked = new MemoizedFunction(memo, always, `${name} of model ${program.model.name}`, counted, Object.is)
  }

  ask(state: Int32Array, reads: number[]): ComparedText {
    const text = String(this.#asked.ask(state))
    // Report every slot read in any state so far, which is a safe superset.
    for (const slot of this.#asked.slots) reads.push(slot)
    return { text, after: () => text }
  }

  after(): ComparedPart {
    return this
  }
}

/** Several parts that are evaluated as one. */
class Together extends ComparedPart {
  readonly #parts: readonly ComparedPart[]
  /** All merged parts created so far, so that equal ones are shared. */
  readonly #family: Together[]
  readonly #after: Map<Exchange, Together> = new Map()

  private constructor(parts: readonly ComparedPart[], family: Together[]) {
    super(parts[0]?.process ?? null)
    this.#parts = parts
    this.#family = family
    family.push(this)
  }

  static of(parts: readonly ComparedPart[], family: Together[]): Together {
    return (
      family.find((other) => other.#parts.length === parts.length && other.#parts.every((part, i) => part === parts[i])) ??
      new Together(parts, family)
    )
  }

  ask(state: Int32Array, reads: number[]): ComparedText {
    const answers = this.#parts.map((part) => part.ask(state, reads))
    return {
      text: answers.map(({ text }) => text).join('\n'),
      after: (exchange) => answers.map((answer) => answer.after(exchange)).join('\n'),
    }
  }

  after(exchange: Exchange): ComparedPart {
    const known = this.#after.get(exchange)
    if (known !== undefined) return known
    const parts = this.#parts.map((part) => part.after(exchange))
    const after = Together.of(parts, this.#family)
    this.#after.set(exchange, after)
    return after
  }
}
