/** Executes the candidates of a minimization in the interpreter. Candidates share most of their steps, so each runs only once. */
import { isUserError, type Json, type Simulation, type State, simulation, type TraceStep, type Transition } from '../../checker/index.ts'
import { checkLasso, type LassoRun, type ProgramAction } from '../../checker/internal.ts'
import { sortBy } from '../../core/collections.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import { canonicalKey, sameJson } from '../../core/json.ts'
import { type Claim, findClaim } from './replay.ts'

/** An interned state with its cached moves, keyed by action and arguments. A null entry marks a step that a candidate cannot take. */
export interface CachedState {
  readonly state: State
  readonly exact: Map<string, Move | null>
  readonly closest: Map<string, Move | null>
}

/** An executed step. */
export interface Move extends Omit<Transition, 'after'> {
  readonly to: CachedState
  /** Whether the step or the state after it establishes the claim. A single move never establishes a liveness claim. */
  readonly isFinal: boolean
}

/** The cache is cleared at this size to bound memory. */
const maxCachedStates = 100_000

/** The cost of a step that is served from the cache, as a fraction of an interpreted step. */
const lookupCost = 1 / 64

/** Executes steps, and checks them against one claim. */
export class StepCache {
  /** The work done so far, in interpreted steps. It does not depend on the machine. */
  work = 0
  readonly #sim: Simulation
  readonly #claim: Claim
  readonly #isLasso: boolean
  readonly #states = new Map<string, CachedState>()
  readonly #keys = new WeakMap<TraceStep, string>()
  readonly #transitions = new WeakMap<State, Transition[]>()

  constructor(sim: Simulation, claim: Claim, isLasso: boolean) {
    this.#sim = sim
    this.#claim = claim
    this.#isLasso = isLasso
  }

  intern(state: State): CachedState {
    return getOrMake(this.#states, canonicalKey(state), () => {
      if (this.#states.size >= maxCachedStates) this.#states.clear()
      return { state, exact: new Map(), closest: new Map() }
    })
  }

  createMove(before: State, { after, ...step }: Transition): Move {
    return { ...step, to: this.intern(after), isFinal: this.establishesClaim(before, after) }
  }

  establishesClaim(before: State | null, after: State): boolean {
    return !this.#isLasso && findClaim(this.#sim, this.#claim, before, after) !== null
  }

  /** Takes a step. Returns null if it is disabled, leaves the boundary or throws. */
  take(at: CachedState, step: TraceStep): Move | null {
    return this.#lookUp(at.exact, step, () => {
      const taken = this.#sim.take(at.state, step)
      return 'refused' in taken || !this.#isAllowed(taken.after) ? null : this.createMove(at.state, taken)
    })
  }

  /** Takes the enabled step that has the same action and element of `each`, and whose other arguments differ least. */
  takeClosest(at: CachedState, step: TraceStep): Move | null {
    const { program } = this.#sim
    const action = program.actions.find(({ name }) => name === step.action) as ProgramAction
    const hasEach = action.each[0] !== undefined
    if (step.args.length === (hasEach ? 1 : 0)) return null
    return this.#lookUp(at.closest, step, () => {
      const each = action.each.filter((element) => !hasEach || sameJson(element, step.args[0]))
      const enabled = simulation({ ...program, actions: [{ ...action, each }] }).transitions(at.state)
      this.work += enabled.length
      const wanted = splitWords(step.args)
      const [closest] = sortBy(enabled, ({ args }) => -splitWords(args).filter((word, i) => word === wanted[i]).length)
      return closest === undefined ? null : this.take(at, closest)
    })
  }

  /** Returns whether a lasso is fair and violates the property. */
  isCounterexample(run: LassoRun): boolean {
    const accepts = (transitions: Simulation['transitions']): boolean =>
      ignoreModelError(() => !('refused' in checkLasso({ ...this.#sim, transitions }, this.#claim.property, run))) === true
    // A predicate costs about an eighth of a step.
    this.work += run.states.length / 8
    // Most candidates satisfy the property. The first check rejects them without expanding the loop's states, which only fairness needs.
    return accepts(() => []) && accepts((state) => this.#expand(state))
  }

  #expand(state: State): Transition[] {
    return getOrMake(this.#transitions, state, () => {
      const transitions = this.#sim.transitions(state)
      this.work += 1 + transitions.length
      return transitions
    })
  }

  /** Returns whether a candidate may enter a state. Fairness cannot be judged in a state whose steps a VIEW took from another. */
  #isAllowed(state: State): boolean {
    const { inside, program, view } = this.#sim
    return inside(state) && !(this.#isLasso && program.alikeBy?.recorded?.isMerged(view(state)))
  }

  #lookUp(moves: Map<string, Move | null>, step: TraceStep, execute: () => Move | null): Move | null {
    const key = getOrMake(this.#keys, step, () => canonicalKey([step.action, step.args]))
    this.work += moves.has(key) ? lookupCost : 1
    return getOrMake(moves, key, () => ignoreModelError(execute))
  }
}

/** Splits arguments into names and numbers. This also works for TLA+ values, which are stored as text. */
function splitWords(args: readonly Json[]): string[] {
  return canonicalKey(args).split(/\W+/)
}

/** Returns null if the model throws. A candidate can reach states that the search never did, and must not lose the counterexample. */
function ignoreModelError<T>(run: () => T): T | null {
  try {
    return run()
  } catch (error) {
    if (isUserError(error) && error.code !== 'bad-driver') return null
    throw error
  }
}
