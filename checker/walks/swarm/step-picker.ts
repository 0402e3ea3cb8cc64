/**
 * Picks each step of a walk with a probability proportional to its weight under a policy.
 *
 * Most bound actions are rare, so their guards are evaluated only when one is drawn. A bound action enters the draw with its whole weight.
 * Its enabled arguments then divide that weight, and if their shares do not reach the drawn point, the draw is repeated with them in its
 * place. This is rejection sampling, so the distribution is the same as if every guard had been evaluated first.
 */
import type { BoundAction } from './bound-actions.ts'
import { type Fractions, Policy } from './policy.ts'

/** The steps from the current state of a walk. An option is a bound action's step before any `choose`. */
export interface StepSource<Option> {
  readonly boundActions: readonly BoundAction[]
  /** Returns the enabled options of a bound action. For a delivery, it may include messages that the guard rejects. */
  listOptions(boundAction: number): readonly Option[]
  /** Takes a step, or returns false if it turns out to be disabled. */
  tryOption(boundAction: number, option: Option): boolean
  /** Returns a key that is the same for an argument in every state of a walk, or `undefined` if there is none. */
  identify(option: Option): unknown
  /** Returns the sender of a delivery's option. */
  senderOf(option: Option): number
}

/** Stands for all options of a bound action, until they are listed. */
const unlisted: unique symbol = Symbol('unlisted')

export class StepPicker<Option> {
  readonly policy: Policy
  readonly #source: StepSource<Option>
  readonly #random: Fractions
  /** The weight of each candidate for the current step. As in `#boundActions` and `#options`, only the first `#count` entries are valid. */
  readonly #weights: number[] = []
  readonly #boundActions: number[] = []
  readonly #options: (Option | typeof unlisted)[] = []
  #count = 0
  #total = 0

  constructor(source: StepSource<Option>, random: Fractions) {
    this.policy = new Policy(source.boundActions, random)
    this.#source = source
    this.#random = random
  }

  /** Takes a step, and returns false if none is enabled. */
  takeStep(): boolean {
    const source = this.#source
    const weights = this.#weights
    this.#listCandidates()
    while (this.#count > 0) {
      let point = this.#random() * this.#total
      let at = 0
      while (at < this.#count - 1 && point >= (weights[at] as number)) point -= weights[at++] as number
      const boundAction = this.#boundActions[at] as number
      if (this.#options[at] === unlisted) {
        const weight = weights[at] as number
        this.#remove(at)
        at = this.#count
        const options = source.listOptions(boundAction)
        for (const option of options)
          this.#add((weight / options.length) * this.policy.weighArgument(source.identify(option)), boundAction, option)
        while (at < this.#count && point >= (weights[at] as number)) point -= weights[at++] as number
        if (at === this.#count) continue
      }
      const option = this.#options[at] as Option
      if (source.tryOption(boundAction, option)) {
        this.policy.recordStep(source.boundActions[boundAction] as BoundAction, source.identify(option))
        return true
      }
      this.#remove(at)
    }
    return false
  }

  /**
   * Collects the candidates for the next step, with their weights. Each message is a candidate of its own, so that a full inbox gets more
   * deliveries than an almost empty one.
   */
  #listCandidates(): void {
    const { policy } = this
    const source = this.#source
    const { boundActions } = source
    this.#count = 0
    this.#total = 0
    for (let index = 0; index < boundActions.length; index++) {
      const boundAction = boundActions[index] as BoundAction
      if (!boundAction.isDelivery) this.#add(policy.weighBoundAction(boundAction), index, unlisted)
      else
        for (const option of source.listOptions(index)) {
          const link = policy.weighLink(source.senderOf(option), boundAction.process as number)
          this.#add(link * policy.weighArgument(source.identify(option)), index, option)
        }
    }
  }

  #add(weight: number, boundAction: number, option: Option | typeof unlisted): void {
    const at = this.#count++
    this.#total += weight
    this.#weights[at] = weight
    this.#boundActions[at] = boundAction
    this.#options[at] = option
  }

  #remove(at: number): void {
    const last = --this.#count
    this.#total -= this.#weights[at] as number
    this.#weights[at] = this.#weights[last] as number
    this.#boundActions[at] = this.#boundActions[last] as number
    this.#options[at] = this.#options[last] as Option
  }
}
