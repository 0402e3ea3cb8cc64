/**
 * The policy of one walk: how often each action runs, and what is held back.
 *
 * A uniform walk uses up its timeouts and crashes at once, so no election ever finishes. Each walk therefore draws its own rates, as in
 * swarm testing (Groce et al., ISSTA 2012), and most of them are far below that of a delivery. A walk also runs in phases, during which it
 * holds back some links or processes. A step that is held back only becomes unlikely, so every path remains possible.
 *
 * A policy sees nothing but actions, processes, senders and the identity of arguments. It uses only arithmetic that IEEE 754 defines
 * exactly, so a seed gives the same walk on every machine.
 */
import type { BoundAction } from './bound-actions.ts'

/** Returns a uniformly random number in [0, 1). */
export type Fractions = () => number

/** The weight of a step that is held back. That of an ordinary delivery is 1. */
const heldWeight = 2 ** -14

/** The lowest rate of an action. It is well below `heldWeight`, so such an action rarely runs while any other step is enabled. */
const omittedRate = 2 ** -18

/**
 * What a phase holds back: all links of one process, those between two random sides, random one-way links, or every step of one process.
 * A kind is repeated if it found more of the known bugs.
 */
const disruptions = ['none', 'none', 'none', 'isolation', 'partition', 'partition', 'links', 'pause'] as const

export class Policy {
  readonly #boundActions: readonly BoundAction[]
  readonly #random: Fractions
  /** One more than the highest process that receives messages. */
  readonly #nodes: number
  /** The distinct processes of the bound actions. */
  readonly #processes: readonly number[]
  /** The rate of each action, which is the weight of each of its bound actions. */
  readonly #rates: number[] = []
  /** The decay of each action: the factor by which a step lowers its rate, so that a walk takes it only a few times. */
  readonly #decays: number[] = []
  /** The weight of a delivery, at `from * nodes + to`. */
  readonly #links: Float64Array
  /** The weights of the arguments seen so far, by identity. */
  readonly #arguments: Map<unknown, number> = new Map()
  #disruption: (typeof disruptions)[number] = 'none'
  #paused: number | undefined
  /** The probability that a link is held back in a phase, or an argument in the whole walk. */
  #heldShare = 0
  #holdsArguments = false
  /** The probability that a new phase begins before a step. */
  #phaseRate = 0
  #redeliveryWeight = 0

  constructor(boundActions: readonly BoundAction[], random: Fractions) {
    this.#boundActions = boundActions
    this.#random = random
    this.#nodes = boundActions.reduce((count, { isDelivery, process }) => Math.max(count, isDelivery ? (process as number) + 1 : 0), 0)
    this.#processes = [...new Set(boundActions.flatMap(({ process }) => process ?? []))]
    this.#links = new Float64Array(this.#nodes ** 2)
  }

  /** Draws the policy of a new walk. */
  draw(): void {
    const random = this.#random
    // Some actions are the protocol's own progress, and others only disturb it. Each walk guesses which.
    const [fastShare, omittedShare, decayingShare] = [0.5 * random() * random(), 0.2 * random(), 0.5 * random()]
    // A common factor makes it likely that all actions are rare and still interleave, which independent rates would seldom be.
    const [commonRate, octaves] = [this.#drawLogUniform(5), 2 + 8 * random()]
    const actions = (this.#boundActions.at(-1)?.action ?? -1) + 1
    for (let action = 0; action < actions; action++) {
      const guess = random()
      this.#rates[action] = guess < fastShare ? 1 : 1 - guess < omittedShare ? omittedRate : commonRate * this.#drawLogUniform(octaves)
      this.#decays[action] = random() < decayingShare ? this.#drawLogUniform(3) : 1
    }
    this.#disruption = disruptions[Math.floor(random() * disruptions.length)] ?? 'none'
    this.#heldShare = random() / 2
    this.#holdsArguments = random() < 1 / 3
    this.#phaseRate = this.#drawLogUniform(5) / 3
    this.#redeliveryWeight = this.#drawLogUniform(8) / 128
    this.#arguments.clear()
    this.#startPhase()
  }

  /** Returns the weight that a bound action shares among its enabled arguments. */
  weighBoundAction({ action, process }: BoundAction): number {
    return (this.#rates[action] as number) * (process === this.#paused ? heldWeight : 1)
  }

  /** Returns the factor for an argument. `key` identifies it throughout a walk, and is `undefined` if nothing does. */
  weighArgument(key: unknown): number {
    if (key === undefined || (!this.#holdsArguments && this.#arguments.size === 0)) return 1
    let weight = this.#arguments.get(key)
    if (weight === undefined) {
      weight = this.#holdsArguments && this.#random() < this.#heldShare ? this.#drawLogUniform(7) / 32 : 1
      this.#arguments.set(key, weight)
    }
    return weight
  }

  /** Returns the weight of a delivery, apart from that of its message. */
  weighLink(from: number, to: number): number {
    return this.#links[from * this.#nodes + to] as number
  }

  /** Records a step, and may begin a new phase. */
  recordStep({ action, isDelivery, redelivers }: BoundAction, key: unknown): void {
    if (!isDelivery) this.#lowerRate(action, this.#decays[action] as number)
    // Old messages accumulate, and would otherwise crowd out the new ones.
    else if (redelivers) this.#arguments.set(key, this.#redeliveryWeight)
    if (this.#disruption !== 'none' && this.#random() < this.#phaseRate) this.#startPhase()
  }

  /** Records that a step has left the boundary. Its action is likely to do so again. */
  recordExit({ action }: BoundAction): void {
    this.#lowerRate(action, 1 / 32)
  }

  #lowerRate(action: number, factor: number): void {
    this.#rates[action] = Math.max(omittedRate, (this.#rates[action] as number) * factor)
  }

  #startPhase(): void {
    const random = this.#random
    const disruption = this.#disruption
    const nodes = this.#nodes
    // One index lies beyond the list, so that some phases spare every process.
    const chosen = this.#processes[Math.floor(random() * (this.#processes.length + 1))]
    const sides: boolean[] = []
    for (let node = 0; node < nodes; node++) sides.push(disruption === 'partition' ? random() < 0.5 : node === chosen)
    // Without a network, pausing is the only way to hold a process back.
    this.#paused = disruption === 'pause' || (disruption === 'isolation' && nodes === 0) ? chosen : undefined
    for (let from = 0; from < nodes; from++)
      for (let to = 0; to < nodes; to++) {
        const isCut = disruption === 'isolation' || disruption === 'partition' ? sides[from] !== sides[to] : to === this.#paused
        this.#links[from * nodes + to] = isCut || (disruption === 'links' && random() < this.#heldShare) ? heldWeight : 1
      }
  }

  /** Returns a number between 1 and 2 ** -octaves, each halving of which is equally likely. */
  #drawLogUniform(octaves: number): number {
    const exponent = this.#random() * octaves
    const whole = Math.floor(exponent)
    return (1 - (exponent - whole) / 2) / (1 << whole)
  }
}
