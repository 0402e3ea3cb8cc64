/**
 * How many states a breadth-first search will find, judged by random paths from its latest level (Knuth, Estimating the efficiency of backtrack programs,
 * 1975). The product of the numbers of successors along a path estimates how many paths there are. Many of them lead to the same state, so each number is
 * divided by how many ways lead into a state. For this level, that is its successors over its growth; from 1 at the start, it rises about evenly.
 */
import { canonicalKey } from '../../core/json.ts'
import { type Random, seeded } from '../../core/random.ts'
import type { Space } from '../engine/space.ts'
import { type Simulation, type State, simulation } from '../interpreter/simulation.ts'
import type { SearchLimits } from '../search/search.ts'
import { isEndInSight } from './size-estimate.ts'

/** After how many seconds a search takes paths, and for how much of its time. Tests change these. */
export const sampling: { after: number; share: number } = { after: 10, share: 0.01 }

const pathCount = 24
/** A path ends where it stands for less than this share of its level. */
const weightMin = 0.01
/** Where it has not by so many times the depth of the search, no end is in sight. */
const depthsMax = 4
/** Nor where the text of a state is so many times as long as that of the first, and longer than this: values may double with each step. */
const text = { timesMax: 8, short: 1000 }

/** Pauses after each state that it expands. */
type Estimating = Generator<void, number | null, void>

/** Takes paths while a search runs, a few steps at a time. They run the model apart from the engine, whose numbers and counts stay as they are. */
export class RandomPaths {
  readonly #space: Space
  readonly #limits: SearchLimits
  #estimating: Estimating | null = null
  #depth = 0
  #spent = 0
  #total: number | null = null

  constructor(space: Space, limits: SearchLimits) {
    this.#space = space
    this.#limits = limits
  }

  /**
   * The latest estimate of all states, if there is one.
   * @param levels sizes of those of which all states are known
   */
  total(levels: readonly number[]): number | null {
    const { seconds, maxDepth } = this.#limits
    // A model need not work beyond the depth that it is checked to.
    if (Number.isFinite(maxDepth)) return null
    for (let now = seconds(); this.#spent < sampling.share * (now - sampling.after); ) {
      if (this.#estimating === null && levels.length > this.#depth && isEndInSight(levels)) {
        this.#depth = levels.length
        this.#estimating = this.#estimate([...levels])
      }
      const step = this.#estimating?.next()
      if (step === undefined) {
        // Time is not saved up, or the search would stand still while it is spent.
        this.#spent = sampling.share * (now - sampling.after)
        break
      }
      if (step.done) [this.#total, this.#estimating] = [step.value, null]
      this.#spent += seconds() - now
      now = seconds()
    }
    return this.#total
  }

  *#estimate(levels: readonly number[]): Estimating {
    const { machine } = this.#space
    const [before = 1, last = 1] = levels.slice(-2)
    const known = levels.reduce((sum, size) => sum + size, 0)
    const starts = Array.from({ length: pathCount }, (_, i) => {
      const values = this.#space.peek(known - last + Math.floor(((i + 0.5) * last) / pathCount))
      return Array.from(values, (id, slot) => machine.values.valueOf(slot, id))
    })
    try {
      const each = yield* statesBeyond(simulation(machine.program), starts, last / before, levels.length - 1)
      return each === null ? null : known + last * each
    } catch {
      // The search will report what is wrong there, if it comes so far.
      return null
    }
  }
}

/** How many later states there are for each of a level, which is so many steps deep and so many times as large as the one before. */
function* statesBeyond(model: Simulation, starts: readonly State[], growth: number, depth: number): Estimating {
  const random = seeded(depth)
  let paths = starts.map((start) => new Path(model, start))
  let waysIn = 0
  let total = 0
  for (let steps = 1; paths.length > 0; steps++) {
    if (steps > depthsMax * depth) return null
    for (const path of paths) {
      path.step(random)
      if (path.isOvergrown) return null
      yield
    }
    const sum = (): number => paths.reduce((sum, { weight }) => sum + weight, 0) / starts.length
    if (steps === 1) waysIn = Math.max(1, sum() / growth)
    for (const path of paths) path.weight /= 1 + ((waysIn - 1) * (depth + steps)) / depth
    total += sum()
    paths = paths.filter(({ weight }) => weight > weightMin)
  }
  return total
}

class Path {
  /** How many states the latest one stands for. */
  weight = 1
  isOvergrown = false
  readonly #model: Simulation
  readonly #seen: Set<string>
  readonly #lengthMax: number
  #state: State

  constructor(model: Simulation, start: State) {
    this.#model = model
    this.#state = start
    const key = canonicalKey(start)
    this.#seen = new Set([key])
    this.#lengthMax = Math.max(text.short, text.timesMax * key.length)
  }

  /** To one of the successors that were not passed by before. */
  step(random: Random): void {
    const successors: State[] = []
    for (const { after } of this.#model.transitions(this.#state)) {
      const key = canonicalKey(after)
      if (!this.#seen.has(key) && this.#model.inside(after)) successors.push(after)
      this.#seen.add(key)
      this.isOvergrown ||= key.length > this.#lengthMax
    }
    this.weight *= successors.length
    if (successors.length === 0) return
    const next = successors[random(successors.length)] as State
    const findings = [...this.#model.judgeStep(this.#state, next), ...this.#model.judge(next)]
    // As the search does: actions may rely on the properties, even to end.
    if (findings.some(({ kind }) => kind !== 'sometimes')) this.weight = 0
    this.#state = next
  }
}
