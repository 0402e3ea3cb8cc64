/**
 * Counterexample minimization. The result is 1-minimal: removing any single step yields a trace that either cannot run or no longer
 * violates the same part of the same property. This is useful for the long traces found by random walks and depth-first search.
 * Breadth-first search already finds shortest traces.
 *
 * Each candidate removes a contiguous range of steps, and also skips later steps that are no longer enabled. A removal can renumber the
 * ballots or versions in later messages, so a candidate first adapts the arguments of the remaining steps. If that fails, it keeps them.
 * The candidate for a lasso repeats the loop until it closes, and must pass the same check of fairness and of the property as a replay.
 */
import {
  type CheckResult,
  type Model,
  type Program,
  type PropertyResult,
  type State,
  UserError,
  type Violation,
} from '../../checker/index.ts'
import { isInferred, reportedFindings } from '../../checker/internal.ts'
import { uniqBy } from '../../core/collections.ts'
import { finish } from '../../core/generators.ts'
import { invariant } from '../../core/invariant.ts'
import { canonicalKey } from '../../core/json.ts'
import { type RemovalRange, removalCandidates } from '../../core/shrink.ts'
import type { TraceDocument } from './format.ts'
import { findOrigins, type MessageOrigin, replaceMessage } from './message-origins.ts'
import { findingText, type Replay, replay } from './replay.ts'
import { type CachedState, type Move, StepCache } from './step-cache.ts'

/**
 * The limits of automatic minimization, which is quadratic in the length of a trace. `work` is the number of interpreted steps for each
 * trace. `timeMs` is for callers to enforce, and matters only if the model's steps are slow.
 */
export const minimizationLimits = { work: 50_000, timeMs: 30_000 } as const

/** Yields the current number of steps after each candidate, and finishes early if it receives `stop`. */
type Minimization<Result> = Generator<number, Result, 'stop' | undefined>

interface Minimized<Result> {
  readonly result: Result
  /** Whether every candidate was tried. */
  readonly isMinimal: boolean
}

/**
 * Returns a 1-minimal version of a counterexample or witness, verified by replay. A lasso stays fair, and violates the same property.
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
  return (yield* minimizeTrace(model, trace, Number.POSITIVE_INFINITY)).result
}

/** Returns whether one of the reported traces need not be shortest. */
export function needsMinimization(result: CheckResult): boolean {
  return reportedFindings(result).some(({ trace }) => trace.strategy !== 'bfs' || isInferred(result))
}

/** Minimizes every counterexample (or the witness) in a check result, each within `maxWork` interpreted steps. Yields progress like `minimizing`. */
export function* minimizeFindings(
  model: Model,
  result: CheckResult,
  maxWork: number = minimizationLimits.work,
): Minimization<Minimized<CheckResult>> {
  const found: Violation[] = []
  let areMinimal = true
  for (const violation of reportedFindings(result)) {
    const { result: trace, isMinimal } = yield* minimizeTrace(model, { ...violation.trace, part: violation.part }, maxWork)
    found.push({ ...violation, trace, depth: trace.steps.length + 1, message: trace.message })
    areMinimal &&= isMinimal
  }
  const shorten = (name: string, property: PropertyResult): PropertyResult => {
    const first = found.find((violation) => violation.property === name)
    return first === undefined
      ? property
      : { ...property, depth: first.depth, message: first.message, part: first.part, trace: first.trace }
  }
  // Different counterexamples can minimize to the same trace.
  const violations = result.witness === null ? uniqBy(found, ({ trace }) => canonicalKey([trace.property, trace.initial, trace.steps])) : []
  const properties = Object.fromEntries(Object.entries(result.properties).map(([name, property]) => [name, shorten(name, property)]))
  return { result: { ...result, violations, properties }, isMinimal: areMinimal }
}

function* minimizeTrace(model: Model, trace: TraceDocument, maxWork: number): Minimization<Minimized<TraceDocument>> {
  const original = replay(model, trace)
  if (original.finding === null)
    throw new UserError(
      'bad-trace',
      `the trace neither violates nor witnesses its property, ${trace.property}; there is nothing to minimize`,
    )
  const { part } = original.finding
  const cache = new StepCache(original.simulation, { property: trace.property, part }, trace.loop !== undefined)
  const minimizer = new Minimizer(cache, original)
  const ranges = removalCandidates(minimizer.path.moves.length)
  let range = ranges.next()
  for (; !range.done && cache.work < maxWork; range = ranges.next(minimizer.path.moves.length)) {
    minimizer.tryRemoving(range.value)
    if ((yield minimizer.path.moves.length) === 'stop') break
  }
  return { result: documentOf(model, { ...trace, part }, minimizer.path), isMinimal: range.done === true }
}

/** An execution that establishes the claim. Unless it is a lasso, the claim first holds at its end. */
interface Path {
  readonly moves: readonly Move[]
  /** The number of moves before the loop of a lasso. */
  readonly loop?: number
}

/** Executes a candidate's counterpart of the move at `index` of the current path. Returns null if the candidate skips it. */
type MoveFollower = (at: CachedState, index: number) => Move | null

/** The most repetitions of a loop until it closes. The first ones may consume messages that a removal has left in flight. */
const maxLoopRounds = 4

/** Holds the shortest path found so far, and derives candidates from it. */
class Minimizer {
  path: Path
  readonly #cache: StepCache
  readonly #program: Program
  readonly #initial: CachedState
  #origins: readonly (MessageOrigin | null)[]

  constructor(cache: StepCache, { program, states, transitions, trace: { loop } }: Replay) {
    this.#cache = cache
    this.#program = program
    this.#initial = cache.intern(states[0] as State)
    const moves: Move[] = []
    for (const [i, transition] of transitions.entries()) {
      if (moves.at(-1)?.isFinal ?? cache.establishesClaim(null, this.#initial.state)) break
      moves.push(cache.createMove(states[i] as State, transition))
    }
    this.path = { moves, ...(loop !== undefined && { loop }) }
    this.#origins = findOrigins(program, moves)
  }

  /** Removes a range of moves, and any later ones that become disabled, if the result is shorter and establishes the claim. */
  tryRemoving(range: RemovalRange): void {
    const { moves, loop } = this.path
    const attempt = (follow: MoveFollower): Path | null =>
      loop === undefined ? this.#runPath(range, follow) : this.#runLasso(range, loop, follow)
    const shorter = attempt(this.#createAdaptiveFollower(range)) ?? attempt((at, index) => this.#cache.take(at, moves[index] as Move))
    if (shorter === null) return
    this.path = shorter
    this.#origins = findOrigins(this.#program, shorter.moves)
  }

  /**
   * Returns a follower whose steps handle whatever their message's sender now sends. If a step without a known sender is disabled, the
   * closest enabled one replaces it, which covers messages in plain arrays and TLA+ variables.
   */
  #createAdaptiveFollower({ from }: RemovalRange): MoveFollower {
    const { moves, loop = moves.length } = this.path
    const counterparts = new Map<number, Move | null>()
    const findCounterpart = (index: number): Move | null => counterparts.get(index) ?? (index < from ? (moves[index] as Move) : null)
    return (at, index) => {
      const move = moves[index] as Move
      const origin = this.#origins[index] ?? null
      let taken: Move | null
      // A message that enters the loop from the stem has another sender in every later round.
      if (origin === null || (origin.sender < loop && index >= loop))
        taken = this.#cache.take(at, move) ?? this.#cache.takeClosest(at, move)
      else {
        const step = replaceMessage(move, origin, findCounterpart(origin.sender))
        taken = step && this.#cache.take(at, step)
      }
      counterparts.set(index, taken)
      return taken
    }
  }

  #runPath({ from, to }: RemovalRange, follow: MoveFollower): Path | null {
    const { moves } = this.path
    const kept = moves.slice(0, from)
    for (let index = to; index < moves.length; index++) {
      const at = this.#stateAfter(kept)
      // The candidate has rejoined the current path, whose remaining moves establish the claim.
      if (at === this.#stateAfter(moves, index)) return { moves: kept.concat(moves.slice(index)) }
      const move = follow(at, index)
      if (move === null) continue
      kept.push(move)
      if (move.isFinal) return { moves: kept }
    }
    return null
  }

  #runLasso({ from, to }: RemovalRange, loop: number, follow: MoveFollower): Path | null {
    const { moves } = this.path
    const kept = moves.slice(0, Math.min(from, loop))
    const extend = (start: number, end: number): void => {
      for (let index = start; index < end; index++) {
        const move = index >= from && index < to ? null : follow(this.#stateAfter(kept), index)
        if (move !== null) kept.push(move)
      }
    }
    extend(to, loop)
    const roundStarts = new Map<CachedState, number>()
    while (roundStarts.size < maxLoopRounds) {
      roundStarts.set(this.#stateAfter(kept), kept.length)
      extend(loop, moves.length)
      const start = roundStarts.get(this.#stateAfter(kept))
      if (start === undefined) continue
      const closed = { moves: kept, loop: start }
      // The steps that an earlier entry skips may be the ones that trigger the property.
      return [...new Set([this.#enterLoopEarly(closed), closed])].find((lasso) => this.#isShorterLasso(lasso)) ?? null
    }
    return null
  }

  /** Ends the stem at its first state that lies on the loop, and rotates the loop to start there. */
  #enterLoopEarly(lasso: Required<Path>): Required<Path> {
    const { moves, loop } = lasso
    const positions = new Map<CachedState, number>()
    for (let count = loop; count <= moves.length; count++) positions.set(this.#stateAfter(moves, count), count)
    for (let stem = 0; stem < loop; stem++) {
      const entry = positions.get(this.#stateAfter(moves, stem))
      if (entry !== undefined) return { moves: [...moves.slice(0, stem), ...moves.slice(entry), ...moves.slice(loop, entry)], loop: stem }
    }
    return lasso
  }

  #isShorterLasso({ moves, loop }: Required<Path>): boolean {
    if (moves.length >= this.path.moves.length) return false
    return this.#cache.isCounterexample({ states: [this.#initial.state, ...moves.map(({ to }) => to.state)], steps: moves, loop })
  }

  #stateAfter(moves: readonly Move[], count: number = moves.length): CachedState {
    return moves[count - 1]?.to ?? this.#initial
  }
}

/** Builds the trace document for a path, replaying it from the start to verify it without the cache. */
function documentOf(model: Model, trace: TraceDocument, { moves, loop }: Path): TraceDocument {
  const steps = moves.map(({ action, args, process }) => ({ action, args, process }))
  const shorter = { ...trace, ...(loop !== undefined && { loop }), steps }
  const { finding } = replay(model, shorter)
  invariant(finding !== null, 'a candidate is accepted only if it establishes the claim')
  return { ...shorter, message: findingText(finding), part: finding.part }
}
