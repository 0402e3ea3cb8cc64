/** Resolves paths to states with the simulator. Successors are computed lazily and cached in a tree of paths. */
import { createHash } from 'node:crypto'
import {
  type Finding,
  type Program,
  type Simulation,
  type State,
  simulation,
  type TraceStep,
  type Transition,
  UserError,
} from '../../checker/index.ts'
import { requireInitial } from '../../checker/internal.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import { canonicalKey, sameJson } from '../../core/json.ts'
import type { Path } from './api.ts'

/** An outgoing transition of a state. */
export interface OutgoingTransition extends Transition {
  /** True if the successor is inside the model's boundary. */
  readonly isInside: boolean
}

/** A node in the cached tree of paths. */
export interface WalkerNode {
  readonly state: State
  /** The incoming transition, or null for an initial state. */
  readonly transition: Transition | null
  readonly digest: string
  readonly children: Map<number, WalkerNode>
  /** The outgoing transitions, or null until `Walker.successors` computes them. */
  offers: readonly OutgoingTransition[] | null
}

/** The states along a path. */
export interface ResolvedPath {
  /** The initial state, followed by one node per valid step. */
  readonly stops: readonly [WalkerNode, ...WalkerNode[]]
  /** The reason the path was truncated, or null if it was not. */
  readonly cut: string | null
}

/** The number of nodes above which the path cache is cleared. */
const maxCachedNodes = 20_000

export class Walker {
  readonly program: Program
  readonly simulation: Simulation
  /** The initial states inside the boundary. */
  readonly initial: readonly State[]
  readonly #roots: Map<number, WalkerNode> = new Map()
  #cachedCount = 0

  constructor(program: Program) {
    this.program = program
    const sim = simulation(program)
    const cache = new WeakMap<State, Finding[]>()
    this.simulation = { ...sim, checkState: (state) => getOrMake(cache, state, () => sim.checkState(state)) }
    this.initial = sim.initialStates().filter((state) => sim.inside(state))
    requireInitial(program, this.initial.length > 0, 'boundary')
  }

  /** Follows the longest prefix of a path that the model allows. */
  walk(path: Path): ResolvedPath {
    if (this.#cachedCount > maxCachedNodes) this.#clearCache()
    const [first = 0, ...choices] = path
    const start = this.initial[first] === undefined ? 0 : first
    const stops: [WalkerNode, ...WalkerNode[]] = [
      this.#child(this.#roots, start, () => this.#createNode(this.initial[start] as State, null)),
    ]
    if (start !== first)
      return { stops, cut: `initial state ${first} does not exist (the model has ${this.initial.length}); the model has changed` }
    for (const [i, choice] of choices.entries()) {
      const here = stops.at(-1) as WalkerNode
      const known = here.children.get(choice)
      const offer = known === undefined ? this.successors(here)[choice] : undefined
      if (known === undefined && offer?.isInside !== true) {
        const what = offer === undefined ? `choice ${choice} does not exist` : `choice ${choice} is outside the boundary`
        return {
          stops,
          cut: `the model allows ${i} of ${choices.length} steps of the path, after which ${what}; the model has changed`,
        }
      }
      stops.push(
        known ??
          this.#child(here.children, choice, () => this.#createNode((offer as OutgoingTransition).after, offer as OutgoingTransition)),
      )
    }
    return { stops, cut: null }
  }

  /** Follows a whole path. Throws a `UserError` if the model does not allow it. */
  follow(path: Path): readonly [WalkerNode, ...WalkerNode[]] {
    const { stops, cut } = this.walk(path)
    if (cut !== null) throw new UserError('bad-option', cut)
    return stops
  }

  /** Returns a state's outgoing transitions. The elements of a path are indices into this list. */
  successors(stop: WalkerNode): readonly OutgoingTransition[] {
    stop.offers ??= this.simulation
      .transitions(stop.state)
      .map((transition) => ({ ...transition, isInside: this.simulation.inside(transition.after) }))
    return stop.offers
  }

  /** Returns `path` extended by `steps`. */
  extend(path: Path, steps: readonly Pick<TraceStep, 'action' | 'args'>[]): Path {
    let [reached, stop] = [path, this.follow(path).at(-1) as WalkerNode]
    for (const { action, args } of steps) {
      const choice = this.successors(stop).findIndex((offer) => offer.action === action && sameJson(offer.args, args))
      reached = [...reached, choice]
      stop = this.follow(reached).at(-1) as WalkerNode
    }
    return reached
  }

  /** Returns the violations of the last state and of the step that led to it. */
  violations(stops: readonly WalkerNode[]): Finding[] {
    const [before, here] = [stops.at(-2), stops.at(-1) as WalkerNode]
    const found = this.simulation.checkState(here.state).filter(({ kind }) => kind !== 'sometimes')
    return before === undefined ? found : [...found, ...this.simulation.checkStep(before.state, here.state)]
  }

  #createNode(state: State, transition: Transition | null): WalkerNode {
    return { state, transition, digest: digestOf(state), children: new Map(), offers: null }
  }

  #child(of: Map<number, WalkerNode>, choice: number, make: () => WalkerNode): WalkerNode {
    return getOrMake(of, choice, () => {
      this.#cachedCount++
      return make()
    })
  }

  #clearCache(): void {
    this.#roots.clear()
    this.#cachedCount = 0
  }
}

/** Returns a 96-bit hash of a state, as 16 base64url characters. */
export function digestOf(state: State): string {
  return createHash('sha256').update(canonicalKey(state)).digest('base64url').slice(0, 16)
}
