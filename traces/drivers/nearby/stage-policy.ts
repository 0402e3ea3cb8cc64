/**
 * Random runs that follow the stages of a guide. They serve the families whose guides say nothing about the kinds of messages.
 *
 * A run alternates between deliveries and the other steps, which divide it into rounds. A message arrives in the round in which it was
 * sent, unless the run holds it back for some rounds or until a hint asks for it. Each run draws its own probabilities, as in swarm
 * testing, because one bug needs prompt messages and another needs late ones. Real nodes count time differently from the model, so most
 * runs also move a tick of the trace, or add one. After the last stage, a run uses up the remaining budgets.
 */
import type { TraceStep } from '../../../checker/index.ts'
import { sortBy } from '../../../core/collections.ts'
import { getOrMake } from '../../../core/get-or-make.ts'
import { canonicalKey } from '../../../core/json.ts'
import type { RandomStream } from '../../../core/random-stream.ts'
import { advanceStage, type Guide, type StepHint, toEvent } from '../guide.ts'
import type { ClusterRun, RunPolicy } from './cluster-run.ts'

/** The most steps of a run. It stops a cluster that never becomes quiet. */
const maxSteps = 200
/** The actions that deliver a message or complete a write to disk. The environment takes them sooner or later. */
const deliveries: readonly string[] = ['receive', 'disk']
/** The actions about which a guide says nothing: faults of the network, and a driver's own timers. */
const unguidedActions: readonly string[] = ['drop', 'duplicate', 'timer']

/** @param spares the amount by which to raise each budget of the guide, unless that budget is 0 */
export function createStagePolicy(guide: Guide, spares: Readonly<Record<string, number>> = {}): RunPolicy {
  const constants = { ...guide.constants }
  for (const [name, spare] of Object.entries(spares)) if (constants[name]) constants[name] = Number(constants[name]) + spare
  return { constants, runs: 1000, steer: (run, random) => new StageFollower(guide, run, random).follow() }
}

/** An enabled step, with the index of the stage after it. The index is -1 if the guide does not allow the step. */
interface Choice {
  readonly step: TraceStep
  readonly stage: number
}

class StageFollower {
  readonly #guide: Guide
  readonly #run: ClusterRun
  readonly #random: RandomStream
  /** The hints of each stage that the run has yet to follow. */
  readonly #hints: readonly StepHint[][]
  /** A node whose messages are held back once no further hint asks for them, or `null`. */
  readonly #neglected: number | null
  /** The probability that a message is held back. At 1, the run delivers what the trace does, and little else. */
  readonly #holding: number
  /** The probability that a round ends although a message is due. */
  readonly #haste: number
  /** The weight of a step that departs from the trace, where the trace's next step has the weight 1. */
  readonly #deviation: number
  /** The weight of each action that may occur any number of times. */
  readonly #weights: Map<string, number> = new Map()
  /** Maps each pending delivery to the round from which it is due, in the order in which they became pending. */
  readonly #dueRounds: Map<string, number> = new Map()
  #round = 0
  #stage = 0

  constructor(guide: Guide, run: ClusterRun, random: RandomStream) {
    this.#guide = guide
    this.#run = run
    this.#random = random
    this.#hints = varyTicks(guide, random)
    this.#neglected = random.chance(0.35) ? pickNeglected(this.#hints.flat(), run.state.nodes.length, random) : null
    this.#holding = this.#neglected === null ? random.pick([0.1, 0.3, 0.6, 1, 1]) : 0
    this.#haste = random.pick([0, 0, 0, 0.3])
    this.#deviation = random.pick([0.001, 0.001, 0.001, 0.05, 0.3])
  }

  /** Takes steps until none is enabled, and returns whether the run has completed every required stage. */
  follow(): boolean {
    const run = this.#run
    while (!run.isOver && run.state.steps.length < maxSteps) {
      const step = this.#chooseStep()
      if (step === undefined) break
      run.take(step.action, step.args)
    }
    return this.#stage > this.#guide.stages.findLastIndex(({ isRequired }) => isRequired)
  }

  #chooseStep(): TraceStep | undefined {
    const { state } = this.#run
    const pending = state.listSteps((action) => deliveries.includes(action))
    const dueRounds = pending.map((step) => getOrMake(this.#dueRounds, keyOf(step), () => this.#round + this.#drawDelay(step)))
    const hinted = this.#followDeliveryHints(pending)
    if (hinted.length > 0) return this.#pickRecent(hinted)
    const due = pending.filter((_, i) => (dueRounds[i] as number) <= this.#round)
    if (due.length > 0 && !this.#random.chance(this.#haste)) return this.#pickDelivery(due)
    const others = state.listSteps((action) => !deliveries.includes(action))
    const step = this.#pickOther(others, pending.length > 0)
    if (step !== undefined) this.#round++
    else if (pending.length > 0) return due.length > 0 ? this.#pickDelivery(due) : this.#pickRecent(pending)
    return step
  }

  /** Returns the number of rounds for which a new message is held back. */
  #drawDelay({ process }: TraceStep): number {
    const longest = 2 * this.#guide.stages.length
    const isWanted = (hint: StepHint): boolean => isDeliveryTo(hint, process)
    if (process === this.#neglected && !this.#hints.slice(this.#stage).flat().some(isWanted)) return longest
    if (!this.#random.chance(this.#holding)) return 0
    return this.#random.chance(this.#holding) ? longest : this.#random.logUniform(1, longest)
  }

  /** Consumes the next hints of deliveries, up to the first that a pending step matches. Returns the steps that may stand for it. */
  #followDeliveryHints(pending: readonly TraceStep[]): TraceStep[] {
    const hints = this.#hints[this.#stage] ?? []
    for (let hint = hints[0]; hint?.action === 'receive'; hint = hints[0]) {
      const { from, to } = hint
      const matching = pending.filter((step) => step.process === to && toEvent(step).from === from)
      hints.shift()
      if (matching.length > 0 && !this.#random.chance(Math.max(this.#deviation, 0.5 - this.#holding))) return matching
    }
    return []
  }

  /** Picks a delivery, usually the newest: a step of the trace tends to react to the one before, and older messages may be late on purpose. */
  #pickRecent(steps: readonly TraceStep[]): TraceStep {
    const oldestFirst = [...this.#dueRounds.keys()]
    return this.#pickDelivery(this.#random.chance(0.2) ? steps : sortBy(steps, (step) => oldestFirst.indexOf(keyOf(step))).slice(-1))
  }

  #pickDelivery(steps: readonly TraceStep[]): TraceStep {
    const step = this.#random.pick(steps)
    // An equal message may be sent later, and gets a delay of its own.
    this.#dueRounds.delete(keyOf(step))
    return step
  }

  /**
   * Picks a step that is not a delivery, and advances the stage.
   * @param mayWait whether to return `undefined` instead if the trace's next step is not enabled, because a delivery may enable it
   */
  #pickOther(steps: readonly TraceStep[], mayWait: boolean): TraceStep | undefined {
    const choices = steps.map((step): Choice => ({ step, stage: advanceStage(this.#guide, this.#stage, toEvent(step)) }))
    const weights = choices.map((choice) => this.#weigh(choice))
    const total = weights.reduce((sum, weight) => sum + weight, 0)
    let rest = this.#random.next() * (mayWait ? Math.max(1, total) : total)
    for (const [i, { step, stage }] of choices.entries()) {
      rest -= weights[i] as number
      if (rest >= 0) continue
      this.#stage = Math.max(this.#stage, stage)
      if (step.action === 'tick') this.#hints[this.#stage]?.shift()
      return step
    }
    return undefined
  }

  #weigh({ step, stage }: Choice): number {
    const { stages } = this.#guide
    const wantsTick = this.#hints[this.#stage]?.[0]?.action === 'tick'
    if (step.action === 'tick' && stage === this.#stage) return wantsTick ? 1 : this.#deviation
    const isCompletion = stage > this.#stage && stages[stage - 1]?.match(toEvent(step)) === 'completes'
    const skipped = stages.slice(this.#stage, Math.max(0, isCompletion ? stage - 1 : stage))
    if (skipped.some(({ isExpected }) => isExpected) || (wantsTick && stage > this.#stage)) return this.#deviation
    if (isCompletion) return 1
    if (stage < 0 && !unguidedActions.includes(step.action)) return this.#deviation / 10
    return getOrMake(this.#weights, step.action, () => this.#random.pick([0.01, 0.2, 1, 4]))
  }
}

function keyOf({ args }: TraceStep): string {
  return canonicalKey(args)
}

function isDeliveryTo(hint: StepHint, node: number | null): boolean {
  return hint.action === 'receive' && hint.to === node
}

/** Picks a node, preferably one to which the trace stops delivering early. */
function pickNeglected(hints: readonly StepHint[], nodes: number, random: RandomStream): number {
  const drawn = [random.below(nodes), random.below(nodes), random.below(nodes)]
  return sortBy(drawn, (node) => hints.findLastIndex((hint) => isDeliveryTo(hint, node)))[0] as number
}

/** Returns a copy of each stage's hints, in which up to two ticks have been moved or added. */
function varyTicks({ stages }: Guide, random: RandomStream): StepHint[][] {
  const hints = stages.map((stage) => [...(stage.hints ?? [])])
  const hinted = hints.filter((_, index) => stages[index]?.hints !== undefined)
  for (let changes = hinted.length === 0 ? 0 : random.pick([0, 1, 1, 1, 2]); changes > 0; changes--) {
    const ticking = hinted.filter((list) => list.some(({ action }) => action === 'tick'))
    const source = ticking.length > 0 && random.chance(0.6) ? random.pick(ticking) : []
    source.splice(
      source.findLastIndex(({ action }) => action === 'tick'),
      1,
    )
    const target = random.pick(hinted)
    target.splice(random.below(target.length + 1), 0, { action: 'tick' })
  }
  return hints
}
