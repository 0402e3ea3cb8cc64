/**
 * Finds out whether a model has the symmetry that it declares: every state that an explored one becomes when processes are exchanged must be judged alike,
 * and its steps must be the same ones with the processes exchanged. Then one state can stand for all of them.
 */
import { groupBy } from '../../../core/collections.ts'
import { badModel } from '../../../core/errors.ts'
import type { Machine } from '../../engine/machine.ts'
import { isLiveness, requireJudgement } from '../../language/properties.ts'
import { MemoizedFunction, MemoPolicy } from '../../memo/memo.ts'
import { ComparedPart, type ComparedText, ImageComparison } from './comparison.ts'
import { SymmetricSteps } from './steps.ts'
import { type Exchange, type Exchanges, tuning } from './transpositions.ts'

export class SymmetryCheck {
  readonly #machine: Machine
  readonly #exchanges: Exchanges
  readonly #comparison: ImageComparison
  readonly #claims: readonly Claim[]
  #steps: readonly SymmetricSteps[] | null = null
  /** The parts that are asked in every state, those together that read the same slots; empty while each is asked alone. */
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

  /** @throws UserError `bad-model`, naming what is not symmetric */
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

  /** The same for a state that the boundary cuts off: others may be inside. */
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

/** Something that is true or false of a state, and stays so after exchanges. */
class Claim extends ComparedPart {
  readonly name: string
  readonly #asked: MemoizedFunction<boolean>

  constructor({ memo, program }: Machine, name: string, test: () => boolean) {
    super(null)
    this.name = name
    // Where nothing was remembered, it would not be known what was read.
    const always = new MemoPolicy(true, Number.POSITIVE_INFINITY)
    const counted = (): boolean => {
      memo.runs++
      return test()
    }
    this.#asked = new MemoizedFunction(memo, always, `${name} of model ${program.model.name}`, counted, Object.is)
  }

  ask(state: Int32Array, reads: number[]): ComparedText {
    const text = String(this.#asked.ask(state))
    // Those that it has read in any state, which are never too few.
    for (const slot of this.#asked.slots) reads.push(slot)
    return { text, after: () => text }
  }

  after(): ComparedPart {
    return this
  }
}

/** Several parts as one. */
class Together extends ComparedPart {
  readonly #parts: readonly ComparedPart[]
  /** All there are. */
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
