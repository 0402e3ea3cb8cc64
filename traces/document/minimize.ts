/**
 * Counterexample minimization. The result is 1-minimal: removing any single step yields a trace that either cannot run or no longer
 * violates the same part of the same property. This is useful for the long traces found by random walks and depth-first search.
 * Breadth-first search already finds shortest traces.
 *
 * Each candidate removes a contiguous range of steps, and also skips later steps that are no longer enabled. It executes from the state
 * before the range and stops as soon as it rejoins the current trace. Transitions and their property checks are cached across candidates.
 */
import {
  type CheckResult,
  type Model,
  type PropertyResult,
  type Simulation,
  type State,
  type TraceStep,
  UserError,
  type Violation,
} from '../../checker/index.ts'
import { reportedFindings } from '../../checker/internal.ts'
import { uniqBy } from '../../core/collections.ts'
import { finish } from '../../core/generators.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import { invariant } from '../../core/invariant.ts'
import { canonicalKey } from '../../core/json.ts'
import { type RemovalRange, removalCandidates } from '../../core/shrink.ts'
import type { TraceDocument } from './format.ts'
import { type Claim, findClaim, findingText, replay } from './replay.ts'

/**
 * Returns a 1-minimal version of a counterexample or witness, verified by replay. Lassos are returned unchanged.
 *
 * @throws UserError `bad-trace` if the trace does not fit the model or does not violate (or witness) its property
 * @example
 * const shorter = minimize(model, trace)
 * console.log(showTrace(model, shorter))
 */
export function minimize(model: Model, trace: TraceDocument): TraceDocument {
  return finish(minimizing(model, trace))
}

/**
 * Incremental version of `minimize`. Yields the current number of steps after each candidate. Call `next('stop')` to finish early: the
 * result is still a valid counterexample, but may not be 1-minimal.
 */
export function* minimizing(model: Model, trace: TraceDocument): Generator<number, TraceDocument, 'stop' | undefined> {
  const original = replay(model, trace)
  // A lasso's stem is already shortest and its loop is short.
  if (trace.loop !== undefined && original.finding !== null) return trace
  if (original.finding === null)
    throw new UserError(
      'bad-trace',
      `the trace neither violates nor witnesses its property, ${trace.property}; there is nothing to minimize`,
    )
  const search = new Minimizer(original.simulation, { property: trace.property, part: original.finding.part })
  let path = search.truncate(original.states, trace.steps)
  const runs = removalCandidates(path.steps.length)
  for (let run = runs.next(); !run.done; run = runs.next(path.steps.length)) {
    path = search.without(path, run.value) ?? path
    if ((yield path.steps.length) === 'stop') break
  }
  return documentOf(model, { ...trace, part: original.finding.part }, path)
}

/** Minimizes every counterexample (or the witness) in a check result. Yields progress like `minimizing`. */
export function* minimizingResult(model: Model, result: CheckResult): Generator<number, CheckResult, 'stop' | undefined> {
  const violations: Violation[] = []
  for (const violation of reportedFindings(result)) {
    const trace = yield* minimizing(model, { ...violation.trace, part: violation.part })
    violations.push({ ...violation, trace, depth: trace.steps.length + 1, message: trace.message })
  }
  const shortened = (name: string, property: PropertyResult): PropertyResult => {
    const first = violations.find((violation) => violation.property === name)
    return first === undefined
      ? property
      : { ...property, depth: first.depth, message: first.message, part: first.part, trace: first.trace }
  }
  return {
    ...result,
    // Different counterexamples can minimize to the same trace.
    violations:
      result.witness === null ? uniqBy(violations, ({ trace }) => canonicalKey([trace.property, trace.initial, trace.steps])) : [],
    properties: Object.fromEntries(Object.entries(result.properties).map(([name, property]) => [name, shortened(name, property)])),
  }
}

interface Path {
  /** The states along the path, which are one more than its `steps`. The claim first holds at the last state. */
  readonly states: readonly CachedState[]
  readonly steps: readonly TraceStep[]
}

/**
 * An interned state with its cached transitions, keyed by action and arguments. A null entry marks a step that is disabled or leaves the
 * boundary.
 */
interface CachedState {
  readonly state: State
  readonly next: Map<string, { readonly to: CachedState; readonly claimed: boolean } | null>
}

// The cache is cleared at this size to bound memory. Clearing it affects only speed.
const maxCachedStates = 100_000

/** Executes and caches candidate paths for one claim. */
class Minimizer {
  readonly #sim: Simulation
  readonly #claim: Claim
  readonly #cache = new Map<string, CachedState>()
  readonly #keys = new WeakMap<TraceStep, string>()

  constructor(sim: Simulation, claim: Claim) {
    this.#sim = sim
    this.#claim = claim
  }

  /** Returns the shortest prefix of the path that establishes the claim. */
  truncate(states: readonly State[], steps: readonly TraceStep[]): Path {
    const first = states.findIndex((state, i) => this.#establishesClaim(states[i - 1] ?? null, state))
    invariant(first >= 0, 'the replay found the claim in the last state')
    return { states: states.slice(0, first + 1).map((state) => this.#intern(state)), steps: steps.slice(0, first) }
  }

  /**
   * Removes the steps in `[from, to)` and any later steps that become disabled. Returns null if the result does not establish the claim.
   */
  without(path: Path, { from, to }: RemovalRange): Path | null {
    const states: CachedState[] = []
    const steps: TraceStep[] = []
    let at = path.states[from] as CachedState
    const joined = (k: number): Path => ({
      states: [...path.states.slice(0, from + 1), ...states, ...path.states.slice(k + 1)],
      steps: [...path.steps.slice(0, from), ...steps, ...path.steps.slice(k)],
    })
    for (let k = to; k < path.steps.length; k++) {
      // The candidate has rejoined the current trace, whose remaining steps establish the claim.
      if (at === path.states[k]) return joined(k)
      const step = path.steps[k] as TraceStep
      const taken = this.#take(at, step)
      if (taken === null) continue
      at = taken.to
      states.push(at)
      steps.push(step)
      if (taken.claimed) return joined(path.steps.length)
    }
    return null
  }

  #take(at: CachedState, step: TraceStep): { readonly to: CachedState; readonly claimed: boolean } | null {
    return getOrMake(at.next, this.#keyOf(step), () => {
      const taken = this.#sim.take(at.state, step)
      const fits = !('refused' in taken) && this.#sim.inside(taken.after)
      return fits ? { to: this.#intern(taken.after), claimed: this.#establishesClaim(at.state, taken.after) } : null
    })
  }

  #establishesClaim(before: State | null, after: State): boolean {
    return findClaim(this.#sim, this.#claim, before, after) !== null
  }

  #intern(state: State): CachedState {
    return getOrMake(this.#cache, canonicalKey(state), () => {
      if (this.#cache.size >= maxCachedStates) this.#cache.clear()
      return { state, next: new Map() }
    })
  }

  #keyOf(step: TraceStep): string {
    return getOrMake(this.#keys, step, () => canonicalKey([step.action, step.args]))
  }
}

/** Builds the trace document for a path, replaying it from the start to verify it without the cache. */
function documentOf(model: Model, trace: TraceDocument, path: Path): TraceDocument {
  const shorter = { ...trace, steps: path.steps.map(({ action, args, process }) => ({ action, args, process })) }
  const { finding } = replay(model, shorter)
  invariant(finding !== null, 'a candidate is accepted only if its last state establishes the claim')
  return { ...shorter, message: findingText(finding), part: finding.part }
}
