/**
 * The fair phase of a walk, which looks for a fair loop or a dead end that violates a liveness property.
 *
 * It branches off at a random point of a finished walk, and so takes nothing from that walk's search for other bugs. It draws a schedule, in
 * which every fairness unit has a turn, and repeats it in rounds. A round makes the same choices each time, so the states soon recur, where
 * random steps would wander through all interleavings of the heartbeats. If a round ends in the state in which an earlier one began:
 *
 * - The loop is weakly fair, because each unit has taken a step or was disabled in its turn, unless the boundary has blocked it.
 * - It may starve a strongly fair unit that is enabled only between its turns. Such a unit becomes urgent: it gets a turn after every step,
 *   and the rounds go on until they loop again.
 *
 * The result is only a suspicion, which the lasso search has to confirm. The rules above make false ones rare, because they are costly.
 *
 * For claims and positions, see `claims.ts`.
 */
import { groupsOf } from '../../../core/groups.ts'
import { RandomStream } from '../../../core/random-stream.ts'
import { fairUnit } from '../../language/fairness.ts'
import type { Program } from '../../language/program.ts'
import { type BoundAction, listBoundActions } from './bound-actions.ts'
import type { ClaimHistory } from './claims.ts'
import type { Fractions } from './policy.ts'

/**
 * What became of an attempt to take a step. Only `taken` and `suspect` extend the walk.
 * - `idle`: the effect changes nothing, or chooses from an empty list.
 * - `outside`: the step leaves the boundary.
 * - `suspect`: it seems to violate a safety property.
 */
export type StepOutcome = 'taken' | 'idle' | 'outside' | 'suspect'

/** A walk that a fair phase can continue. An option is a bound action's step before any `choose`. */
export interface FairWalk<Option> {
  readonly claims: ClaimHistory
  /** The position of the current state. */
  readonly position: number
  /** Whether the walk must not take any more steps, as when its state has become too large. */
  readonly isExhausted: boolean
  /** Returns a value that is the same for equal states, and almost never for others. */
  identifyState(): number | string
  /** Discards the steps after a position. */
  rewind(position: number): void
  listEnabled(boundAction: number): readonly Option[]
  /** Attempts an option from the last result of `listEnabled`. `choices` decides the calls of `choose`. */
  attempt(boundAction: number, option: Option, choices: Fractions): StepOutcome
}

/** Why a fair phase ended; see `LiveWalk.end`. */
export type FairEnd = 'suspect' | 'stuck' | 'cut'

interface Unit {
  readonly boundActions: readonly number[]
  /** `each` stands for one strongly fair unit per option, and `none` for a bound action that is not fair. */
  readonly strength: 'weak' | 'strong' | 'each' | 'none'
  /** The last round in which the unit took a step, and the last in which one of its steps left the boundary. Rounds are never renumbered. */
  takenIn: number
  blockedIn: number
}

interface Turn {
  readonly unit: Unit
  /** The bound actions to try, until one takes a step. */
  readonly boundActions: readonly number[]
  /** Whether the turn takes a single step, instead of one for each option. */
  readonly isSingle: boolean
  /** The seed of the turn's choices, which are the same in each round. */
  readonly seed: number
}

/** The probabilities with which a fair phase or a schedule has each feature. */
const chances = {
  /** It starts from the end of the walk, if a claim is owed there. */
  fromEnd: 1 / 2,
  /** It goes on although no claim is owed, since fair steps alone may lead to a violation. */
  patient: 1 / 8,
  /** It leaves the judgement of its loop to the lasso search, if the model has properties or fairness conditions that it cannot follow. */
  guessing: 1 / 8,
  /** Each unit takes as few steps as its fairness allows, which can starve some of its bound actions and options. */
  minimal: 1 / 4,
  /** Messages are delivered at once. */
  eager: 1 / 4,
  /** Some actions have several turns in a round. */
  uneven: 1 / 3,
  /** Some actions that are not fair have turns too, as a livelock of timeouts needs. */
  disturbed: 1 / 3,
} as const

/** The most schedules that one fair phase tries. */
const schedulesMax = 3

/** The most attempts to take a step in one fair phase. */
const attemptsMax = 1000

/** The number of messages that a turn takes from a FIFO channel, which lists only its first. It is also the longest chain of eager replies. */
const burstLength = 6

/** How often a step that is idle or leaves the boundary is attempted, if it calls `choose`. */
const choiceAttempts = 6

export class FairPhase<Option> {
  readonly #walk: FairWalk<Option>
  readonly #random: Fractions
  readonly #boundActions: readonly BoundAction[]
  readonly #units: readonly Unit[]
  /** Whether the model has fairness conditions that do not name their actions, so that any action may be fair. */
  readonly #hasConditions: boolean
  #schedule: readonly Turn[] = []
  #deliveries: readonly Turn[] = []
  #urgent: Turn[] = []
  #isEager = false
  #isGuessing = false
  #round = 0
  #attempts = 0
  #positionMax = 0
  #end: FairEnd | null = null

  constructor(program: Program, walk: FairWalk<Option>, random: Fractions) {
    this.#walk = walk
    this.#random = random
    this.#boundActions = listBoundActions(program)
    this.#units = listUnits(program)
    this.#hasConditions = program.fairSteps.length + program.premises.size > 0
  }

  /**
   * Rewinds the walk to a random position, and continues it fairly.
   * @param maxDepth the greatest position that the walk may reach
   * @param stepsMax the most steps that may be added
   */
  run(maxDepth: number, stepsMax: number): FairEnd {
    const walk = this.#walk
    this.#isGuessing = this.#random() < chances.guessing
    const suspectsAnyLoop = this.#isGuessing && walk.claims.isPartial
    const isPatient = suspectsAnyLoop || this.#random() < chances.patient
    const start = this.#drawStart(maxDepth, isPatient)
    if (start === undefined) return 'cut'
    walk.rewind(start)
    this.#positionMax = Math.min(maxDepth, start + stepsMax)
    this.#attempts = 0
    this.#end = null
    for (let count = 0; count < schedulesMax && this.#end === null; count++) {
      this.#drawSchedule()
      this.#repeatRounds(isPatient, suspectsAnyLoop)
    }
    return this.#end ?? 'cut'
  }

  #drawStart(maxDepth: number, isPatient: boolean): number | undefined {
    const { claims, position: last } = this.#walk
    const starts: number[] = []
    for (let position = 0; position <= last; position++) if (isPatient || claims.isOwedWithin(position, position)) starts.push(position)
    if (starts.at(-1) === last && last < maxDepth && this.#random() < chances.fromEnd) return last
    return starts[Math.floor(this.#random() * starts.length)]
  }

  #drawSchedule(): void {
    const random = this.#random
    const isMinimal = random() < chances.minimal
    const repeatsMax = random() < chances.uneven ? 4 : 1
    const unfairShare = this.#hasConditions ? (this.#isGuessing ? random() : 1) : random() < chances.disturbed ? random() : 0
    const repeats: number[] = []
    const turns: Turn[] = []
    for (const unit of this.#units) {
      if (unit.strength === 'none' && random() >= unfairShare) continue
      const isSingle = unit.strength === 'none' ? !this.#hasConditions : isMinimal && unit.strength !== 'each'
      for (const boundActions of isSingle ? [this.#shuffle(unit.boundActions)] : unit.boundActions.map((boundAction) => [boundAction])) {
        const { action } = this.#boundActions[boundActions[0] as number] as BoundAction
        repeats[action] ??= 1 + Math.floor(random() * repeatsMax)
        for (let count = repeats[action]; count > 0; count--) turns.push({ unit, boundActions, isSingle, seed: random() * 2 ** 32 })
      }
    }
    this.#schedule = this.#shuffle(turns)
    this.#deliveries = this.#schedule.filter((turn) => this.#isDelivery(turn))
    this.#urgent = []
    this.#isEager = random() < chances.eager
  }

  /** Repeats the schedule until it loops. It ends the phase, unless another schedule might find a violation. */
  #repeatRounds(isPatient: boolean, suspectsAnyLoop: boolean): void {
    const walk = this.#walk
    const { claims } = walk
    /** The rounds since the schedule last changed, by the state in which they began. */
    const rounds = new Map<number | string, { readonly round: number; readonly position: number }>()
    while (this.#end === null) {
      const { position } = walk
      rounds.set(walk.identifyState(), { round: ++this.#round, position })
      this.#takeRound()
      if (this.#end !== null) return
      const loop = rounds.get(walk.identifyState())
      if (loop === undefined) {
        if (!isPatient && !claims.isOwedWithin(position + 1, walk.position)) this.#end = 'cut'
        continue
      }
      if (!suspectsAnyLoop && !claims.isViolatedByLoop(loop.position, walk.position)) {
        if (!claims.isOwedWithin(loop.position, walk.position)) this.#end = 'cut'
        return
      }
      const unserved = this.#schedule.filter(({ unit }) => unit.takenIn < loop.round && (unit.strength !== 'none' || this.#hasConditions))
      if (unserved.some(({ unit }) => unit.blockedIn >= loop.round)) return
      const starved = unserved.filter((turn) => turn.unit.strength !== 'weak' && !this.#urgent.includes(turn))
      if (starved.length === 0) this.#end = 'stuck'
      this.#urgent.push(...starved)
      rounds.clear()
    }
  }

  #takeRound(): void {
    for (const turn of this.#schedule) {
      let hasSent = this.#takeTurn(turn) && this.#isEager && !this.#isDelivery(turn)
      for (let pass = 0; hasSent && pass < burstLength; pass++) {
        hasSent = false
        for (const delivery of this.#deliveries) hasSent = this.#takeTurn(delivery) || hasSent
      }
    }
  }

  /** Returns whether the turn has taken a step. */
  #takeTurn(turn: Turn): boolean {
    return turn.boundActions.some((boundAction) => this.#takeOptions(turn, boundAction))
  }

  /** Takes the steps of a bound action in a turn, and returns whether there were any. */
  #takeOptions(turn: Turn, boundAction: number): boolean {
    if (this.#end !== null) return false
    const walk = this.#walk
    const { position } = walk
    let options = walk.listEnabled(boundAction)
    const { isDelivery, redelivers } = this.#boundActions[boundAction] as BoundAction
    const consumes = isDelivery && !redelivers
    // Unless a turn may starve a message, it takes the oldest first.
    let next = consumes && !turn.isSingle ? 0 : turn.seed % Math.max(1, options.length)
    for (let left = Math.max(options.length, consumes ? burstLength : 0); left > 0 && options.length > 0; left--) {
      const { length } = options
      const outcome = this.#attempt(turn, boundAction, options[next % length] as Option)
      if (outcome === 'taken' && !this.#urgent.includes(turn)) for (const urgent of this.#urgent) this.#takeTurn(urgent)
      if (this.#end !== null || (outcome === 'taken' && turn.isSingle)) break
      if (outcome === 'taken') options = walk.listEnabled(boundAction)
      else left = Math.min(left, length)
      // If the step has removed its option, the next one has moved up.
      if (outcome !== 'taken' || (!consumes && options.length >= length)) next++
    }
    return walk.position > position
  }

  #attempt({ unit, seed }: Turn, boundAction: number, option: Option): StepOutcome {
    const walk = this.#walk
    const choices = new RandomStream(seed)
    for (let count = 1; ; count++) {
      if (walk.position >= this.#positionMax || walk.isExhausted || ++this.#attempts > attemptsMax) {
        this.#end = 'cut'
        return 'idle'
      }
      const outcome = walk.attempt(boundAction, option, () => choices.next())
      if (outcome === 'suspect') this.#end = outcome
      else if (outcome === 'taken') unit.takenIn = this.#round
      else if (outcome === 'outside') this.#recordExit(unit)
      if (outcome === 'taken' || outcome === 'suspect' || choices.position === 0 || count === choiceAttempts) return outcome
    }
  }

  #recordExit(unit: Unit): void {
    unit.blockedIn = this.#round
    // A boundary often limits the messages in flight.
    this.#isEager = true
    if (unit.strength === 'none' && !this.#hasConditions) this.#schedule = this.#schedule.filter((turn) => turn.unit !== unit)
  }

  #isDelivery({ boundActions }: Turn): boolean {
    return boundActions.every((boundAction) => (this.#boundActions[boundAction] as BoundAction).isDelivery)
  }

  #shuffle<T>(items: readonly T[]): T[] {
    const shuffled = [...items]
    for (let last = 1; last < shuffled.length; last++) {
      const other = Math.floor(this.#random() * (last + 1))
      shuffled[last] = shuffled[other] as T
      shuffled[other] = items[last] as T
    }
    return shuffled
  }
}

/** Groups the bound actions of a compiled model by their fairness units. A bound action that is not fair is a group of its own. */
function listUnits({ actions }: Program): Unit[] {
  const declared = actions.flatMap((action) =>
    action.each.map((element) => {
      const unit = fairUnit(action, element === undefined ? [] : [element])
      return unit && { key: unit.key, strength: action.fair === 'each' ? action.fair : unit.strength }
    }),
  )
  const groups = groupsOf(declared.keys(), (boundAction) => declared[boundAction]?.key ?? boundAction)
  return [...groups.values()].map((boundActions) => ({
    boundActions,
    strength: declared[boundActions[0] as number]?.strength ?? 'none',
    takenIn: 0,
    blockedIn: 0,
  }))
}
