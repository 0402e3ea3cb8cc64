/**
 * Estimates the final size of a breadth-first search from random paths that start in its latest level (Knuth, Estimating the efficiency of
 * backtrack programs, 1975).
 *
 * The product of the branching factors along a path estimates the number of paths. Many paths lead to the same state, so each factor is
 * divided by an estimated in-degree. At the latest level, that is the branching factor divided by the level's growth. It is assumed to rise
 * linearly with depth, from 1 at the initial states.
 */
import { throwIfHalted } from '../../core/halt.ts'
import { canonicalKey } from '../../core/json.ts'
import { type Random, seeded } from '../../core/random.ts'
import type { Space } from '../engine/space.ts'
import { type Simulation, type State, simulation } from '../interpreter/simulation.ts'
import type { SearchLimits } from '../search/search.ts'
import { isEndInSight } from './size-estimate.ts'

/** Sampling starts after `after` seconds, and then takes this share of the running time. Tests override these. */
export const sampling: { after: number; share: number } = { after: 10, share: 0.01 }

const pathCount = 24
/** A path ends when its weight falls to this value. */
const weightMin = 0.01
/** The estimate is abandoned if a path gets longer than this multiple of the search depth. */
const depthFactorMax = 4
/**
 * It is also abandoned if a serialized state exceeds both `timesMax` times its starting length and `short`, since values may double with
 * each step.
 */
const stateTextLimit = { timesMax: 8, short: 1000 }

/** A running estimate, which yields after each expansion. */
type EstimateRun = Generator<void, number | null, void>

/** Samples paths in small time slices during a search. It uses the interpreter, so the engine's IDs and statistics are unaffected. */
export class KnuthEstimator {
  readonly #space: Space
  readonly #limits: SearchLimits
  #estimating: EstimateRun | null = null
  #depth = 0
  #spent = 0
  #total: number | null = null

  constructor(space: Space, limits: SearchLimits) {
    this.#space = space
    this.#limits = limits
  }

  /**
   * Advances the sampling, and returns the latest estimate of the total number of states, if any.
   * @param levels the sizes of the fully discovered levels
   */
  total(levels: readonly number[]): number | null {
    const { seconds, maxDepth } = this.#limits
    // A model need not be valid beyond the depth limit, so it must not run there.
    if (Number.isFinite(maxDepth)) return null
    for (let now = seconds(); this.#spent < sampling.share * (now - sampling.after); ) {
      if (this.#estimating === null && levels.length > this.#depth && isEndInSight(levels)) {
        this.#depth = levels.length
        this.#estimating = this.#estimate([...levels])
      }
      const step = this.#estimating?.next()
      if (step === undefined) {
        // Discard unused sampling time. Spending it all at once later would stall the search.
        this.#spent = sampling.share * (now - sampling.after)
        break
      }
      if (step.done) [this.#total, this.#estimating] = [step.value, null]
      this.#spent += seconds() - now
      now = seconds()
    }
    return this.#total
  }

  *#estimate(levels: readonly number[]): EstimateRun {
    const { machine } = this.#space
    const [before = 1, last = 1] = levels.slice(-2)
    const discovered = levels.reduce((sum, size) => sum + size, 0)
    const starts = Array.from({ length: pathCount }, (_, i) => {
      const values = this.#space.peek(discovered - last + Math.floor(((i + 0.5) * last) / pathCount))
      return Array.from(values, (id, slot) => machine.values.valueOf(slot, id))
    })
    try {
      const each = yield* estimateDeeperStates(simulation(machine.program), starts, last / before, levels.length - 1)
      return each === null ? null : discovered + last * each
    } catch {
      throwIfHalted()
      // The search itself reports the error if it reaches that state.
      return null
    }
  }
}

/** Estimates the number of deeper states per state of a level. `growth` is the level's size relative to the previous one. */
function* estimateDeeperStates(model: Simulation, starts: readonly State[], growth: number, depth: number): EstimateRun {
  const random = seeded(depth)
  let paths = starts.map((start) => new SampledPath(model, start))
  let inDegree = 0
  let total = 0
  for (let steps = 1; paths.length > 0; steps++) {
    if (steps > depthFactorMax * depth) return null
    for (const path of paths) {
      path.step(random)
      if (path.isOvergrown) return null
      yield
    }
    const sum = (): number => paths.reduce((sum, { weight }) => sum + weight, 0) / starts.length
    if (steps === 1) inDegree = Math.max(1, sum() / growth)
    for (const path of paths) path.weight /= 1 + ((inDegree - 1) * (depth + steps)) / depth
    total += sum()
    paths = paths.filter(({ weight }) => weight > weightMin)
  }
  return total
}

class SampledPath {
  /** The number of states that the current state represents. */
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
    this.#lengthMax = Math.max(stateTextLimit.short, stateTextLimit.timesMax * key.length)
  }

  /** Moves to a random successor that this path has not generated before. */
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
    // Stop at a violation, as the search does. Actions may rely on the invariants, even for termination.
    if (findings.some(({ kind }) => kind !== 'sometimes')) this.weight = 0
    this.#state = next
  }
}
