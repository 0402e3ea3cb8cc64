/** Aggregates statistics over fuzzing walks. */
import type { Program } from '../../checker/index.ts'
import { sortBy, uniqBy } from '../../core/collections.ts'
import type { Gap } from '../../core/gaps.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import { formatCount, plural } from '../../core/text/quantities.ts'
import { isEffective } from './call-step.ts'
import type { WalkResult } from './take-walk.ts'

export interface FuzzCounts {
  readonly runs: RunCounts
  /** The total number of model steps executed. */
  readonly steps: number
  /** The number of times the implementation took another branch that the model allows. */
  readonly branches: number
  /** The number of executed steps per action. */
  readonly actions: Readonly<Record<string, number>>
  /** The number of prevented walks per reason. `notComparable` has the same form. */
  readonly prevented: Readonly<Record<string, number>>
  readonly notComparable: Readonly<Record<string, number>>
}

export interface RunCounts {
  /** The total number of walks. */
  readonly taken: number
  readonly conforming: number
  /** Walks that ended because the system rejected or blocked a step. */
  readonly prevented: number
  /** Walks that ended because the rest could not be compared with the model. */
  readonly notComparable: number
  readonly diverged: number
}

/** The first reason for which an action ended a walk, and the number of walks that it ended. */
interface Obstacle {
  walks: number
  readonly reason: string
  readonly isRefusal: boolean
}

export class Tally {
  /** The first gap with each name. */
  gaps: readonly Gap[] = []
  readonly #walks: Record<WalkResult['verdict'], number> = {
    conforms: 0,
    declined: 0,
    diverged: 0,
    prevented: 0,
    'not-comparable': 0,
    stopped: 0,
  }
  readonly #actions: Map<string, number>
  readonly #prevented = new Map<string, number>()
  readonly #notComparable = new Map<string, number>()
  readonly #obstacles = new Map<string, Obstacle>()
  /** The actions of which some step had an outcome that the model allows. */
  readonly #compared = new Set<string>()
  readonly #replaced = new Set<string>()
  #steps = 0
  #branches = 0
  #hasEffectiveStep = false

  constructor({ actions }: Program) {
    this.#actions = new Map(actions.map(({ name }) => [name, 0]))
  }

  add(walk: WalkResult): void {
    const { verdict, reason, obstacle = 'the start', path, steps, branches } = walk
    this.#walks[verdict] += 1
    this.#steps += path.transitions.length
    this.#branches += branches
    this.gaps = uniqBy([...this.gaps, ...walk.gaps], ({ name }) => name)
    this.#hasEffectiveStep ||= steps.some(isEffective)
    for (const { action } of path.transitions) increment(this.#actions, action)
    if (verdict === 'prevented') increment(this.#prevented, refusalOf(walk))
    if (verdict === 'not-comparable') increment(this.#notComparable, reason)
    for (const { action } of steps.at(-1)?.isAllowed ? path.transitions : path.transitions.slice(0, -1)) this.#compared.add(action)
    for (const action of walk.replaced) this.#replaced.add(action)
    if (verdict === 'prevented' || verdict === 'not-comparable')
      getOrMake(this.#obstacles, obstacle, () => ({ walks: 0, reason, isRefusal: verdict === 'prevented' })).walks++
  }

  /** Returns why the walks do not support a pass if more than half were cut short, and otherwise null. */
  explainShortWalks(): string | null {
    const { taken, prevented, notComparable } = this.counts.runs
    const [commonest] = sortBy([...this.#obstacles], ([, { walks }]) => -walks)
    const count = prevented + notComparable
    if (commonest === undefined || 2 * count <= taken) return null
    const [action, { walks, reason }] = commonest
    const share = walks === count ? '' : `, ${formatCount(walks)} of them`
    return `${formatCount(count)} of ${plural(taken, 'walk')} ended early${share} at ${action}: ${reason}`
  }

  /** Returns the actions of which no step has had an outcome that the model allows, in the model's order. */
  listUncompared(): string[] {
    return [...this.#actions.keys()].filter((action) => !this.#compared.has(action))
  }

  findObstacle(action: string): Obstacle | undefined {
    return this.#obstacles.get(action)
  }

  /** Returns whether a walk made the call of an action, and the system chose another outcome that the model allows. */
  wasReplaced(action: string): boolean {
    return this.#replaced.has(action)
  }

  /** Whether any step so far has made a call that the implementation did not reject. */
  get hasEffectiveStep(): boolean {
    return this.#hasEffectiveStep
  }

  get counts(): FuzzCounts {
    const { conforms: conforming, diverged, prevented, 'not-comparable': notComparable } = this.#walks
    return {
      runs: { taken: conforming + diverged + prevented + notComparable, conforming, prevented, notComparable, diverged },
      steps: this.#steps,
      branches: this.#branches,
      actions: Object.fromEntries(this.#actions),
      prevented: Object.fromEntries(this.#prevented),
      notComparable: Object.fromEntries(this.#notComparable),
    }
  }
}

/** Classifies why a walk was prevented. Uses the error code instead of the message so that similar refusals are counted together. */
function refusalOf({ steps }: WalkResult): string {
  const last = steps.at(-1)
  const refused = last?.isAllowed ? last.completed.find(({ outcome }) => outcome.kind === 'error')?.outcome : last?.outcome
  if (refused?.kind === 'error') return `error ${refused.code}`
  return refused?.kind === 'blocked' ? 'the step had to wait' : 'as in the model without its bugs'
}

function increment(counts: Map<string, number>, name: string): void {
  counts.set(name, (counts.get(name) ?? 0) + 1)
}
