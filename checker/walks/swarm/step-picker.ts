/**
 * Picks each step of a walk with a probability proportional to its weight under a policy.
 *
 * Most members are rare, so their guards are evaluated only when one is drawn. A member enters the draw with its whole weight. Its enabled
 * arguments then divide that weight, and if their shares do not reach the drawn point, the draw is repeated with them in its place. This
 * is rejection sampling, so the distribution is the same as if every guard had been evaluated first.
 *
 * A member is an action with one element of its `each`. A policy holds the random weights by which one walk chooses its steps.
 */
import type { Member } from './members.ts'
import { type Fractions, Policy } from './policy.ts'

/** The steps from the current state of a walk. An option is a member's step before any `choose`. */
export interface StepSource<Option> {
  readonly members: readonly Member[]
  /** Returns the enabled options of a member. For a delivery, it may include messages that the guard rejects. */
  listOptions(member: number): readonly Option[]
  /** Takes a step, or returns false if it turns out to be disabled. */
  tryOption(member: number, option: Option): boolean
  /** Returns a key that is the same for an argument in every state of a walk, or `undefined` if there is none. */
  identify(option: Option): unknown
  /** Returns the sender of a delivery's option. */
  senderOf(option: Option): number
}

/** Stands for all options of a member, until they are listed. */
const unlisted: unique symbol = Symbol('unlisted')

export class StepPicker<Option> {
  readonly policy: Policy
  readonly #source: StepSource<Option>
  readonly #random: Fractions
  /** The weight of each candidate for the current step. As in `#members` and `#options`, only the first `#count` entries are valid. */
  readonly #weights: number[] = []
  readonly #members: number[] = []
  readonly #options: (Option | typeof unlisted)[] = []
  #count = 0
  #total = 0

  constructor(source: StepSource<Option>, random: Fractions) {
    this.policy = new Policy(source.members, random)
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
      const member = this.#members[at] as number
      if (this.#options[at] === unlisted) {
        const weight = weights[at] as number
        this.#remove(at)
        at = this.#count
        const options = source.listOptions(member)
        for (const option of options)
          this.#add((weight / options.length) * this.policy.weighArgument(source.identify(option)), member, option)
        while (at < this.#count && point >= (weights[at] as number)) point -= weights[at++] as number
        if (at === this.#count) continue
      }
      const option = this.#options[at] as Option
      if (source.tryOption(member, option)) {
        this.policy.recordStep(source.members[member] as Member, source.identify(option))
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
    const { members } = source
    this.#count = 0
    this.#total = 0
    for (let index = 0; index < members.length; index++) {
      const member = members[index] as Member
      if (!member.isDelivery) this.#add(policy.weighMember(member), index, unlisted)
      else
        for (const option of source.listOptions(index)) {
          const link = policy.weighLink(source.senderOf(option), member.process as number)
          this.#add(link * policy.weighArgument(source.identify(option)), index, option)
        }
    }
  }

  #add(weight: number, member: number, option: Option | typeof unlisted): void {
    const at = this.#count++
    this.#total += weight
    this.#weights[at] = weight
    this.#members[at] = member
    this.#options[at] = option
  }

  #remove(at: number): void {
    const last = --this.#count
    this.#total -= this.#weights[at] as number
    this.#weights[at] = this.#weights[last] as number
    this.#members[at] = this.#members[last] as number
    this.#options[at] = this.#options[last] as Option
  }
}
