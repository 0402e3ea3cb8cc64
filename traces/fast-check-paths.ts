/**
 * A fast-check arbitrary for paths through a model. Each step picks an enabled action uniformly, then one of that action's transitions.
 * Paths shrink by removing steps.
 */
import * as fc from 'fast-check'
import { type Simulation, type Transition, UserError } from '../checker/index.ts'
import { groupBy } from '../core/collections.ts'
import { initialPaths, lastStateOf, listSteps, pathPrefix, type StatePath, shrinkPath } from './fuzz/path.ts'

/** The result of `shrink`: a `Stream` in fast-check 3 and 4, and a native iterator in fast-check 5. */
export type ShrunkValues<T> = ReturnType<fc.Arbitrary<T>['shrink']>

/** Lazily converts candidates to the result of `shrink` in the installed version of fast-check. */
export function toShrunkValues<C, T>(candidates: Iterable<C>, toValue: (candidate: C) => fc.Value<T>): ShrunkValues<T> {
  function* convert(): Generator<fc.Value<T>, void, undefined> {
    for (const candidate of candidates) yield toValue(candidate)
  }
  return 'stream' in fc ? fc.stream(convert()) : (convert() as unknown as ShrunkValues<T>)
}

export interface PathOptions {
  /** The maximum number of steps. */
  readonly maxLength: number
  /** The beginning of every path. By default, that is any initial state. */
  readonly prefix?: StatePath | undefined
  /** Returns the length of the prefix at which a path failed, if recorded. */
  readonly needed?: (path: StatePath) => number | undefined
  /** Enables more expensive shrinking; see `shrinkPath`. */
  readonly isThorough?: boolean
  /** Returns whether to stop shrinking. */
  readonly mustStop?: () => boolean
}

export class PathArbitrary extends fc.Arbitrary<StatePath> {
  readonly #sim: Simulation
  readonly #initial: readonly StatePath[]
  readonly #options: PathOptions

  constructor(sim: Simulation, options: PathOptions) {
    super()
    this.#sim = sim
    this.#initial = options.prefix === undefined ? initialPaths(sim) : [options.prefix]
    this.#options = options
  }

  override generate(random: fc.Random): fc.Value<StatePath> {
    const pick = <T>(among: readonly T[]): T | undefined => (among.length === 0 ? undefined : among[random.nextInt(0, among.length - 1)])
    const initial = pick(this.#initial)
    if (initial === undefined) throw new UserError('bad-model', 'no initial state of the model is within its boundary')
    const path = { states: [...initial.states], transitions: [...initial.transitions] }
    while (path.transitions.length < this.#options.maxLength) {
      const next = pick(pick(groupByAction(listSteps(this.#sim, lastStateOf(path)))) ?? [])
      if (next === undefined) break
      path.states.push(next.after)
      path.transitions.push(next)
    }
    return new fc.Value(path, undefined)
  }

  override canShrinkWithoutContext(_value: unknown): _value is StatePath {
    return false
  }

  override shrink(path: StatePath): ShrunkValues<StatePath> {
    return toShrunkValues(this.#shrinkCandidates(path), (candidate) => new fc.Value(candidate, undefined))
  }

  *#shrinkCandidates(path: StatePath): Generator<StatePath, void, undefined> {
    const { needed = () => undefined, isThorough = false, mustStop = () => false } = this.#options
    const steps = needed(path) ?? path.transitions.length
    if (steps < path.transitions.length) yield pathPrefix(path, steps)
    for (const candidate of shrinkPath(this.#sim, path, isThorough)) {
      if (mustStop()) return
      yield candidate
    }
  }
}

/** A shrunk path on which the test fails. */
export interface ShrunkPath {
  readonly path: StatePath
  /** The number of successful shrinks. */
  readonly shrinks: number
}

/**
 * Generates one path and tests it. Returns the shrunk path if the test fails, otherwise null.
 *
 * @param test Resolves to true if the implementation conforms on the path.
 */
export async function findFailingPath(
  paths: PathArbitrary,
  seed: number,
  test: (path: StatePath) => Promise<boolean>,
): Promise<ShrunkPath | null> {
  const { counterexample, numShrinks } = await checkProperty(fc.asyncProperty(paths, test), { seed, numRuns: 1 })
  return counterexample === null ? null : { path: counterexample[0], shrinks: numShrinks }
}

/** Runs a property and returns the details instead of throwing them. fast-check 5 has no `check`, and passes them to plugins. */
async function checkProperty<Ts>(property: fc.IAsyncProperty<Ts>, parameters: fc.Parameters<Ts>): Promise<fc.RunDetails<Ts>> {
  if ('check' in fc) return fc.check(property, parameters)
  const completed: fc.RunDetails<Ts>[] = []
  const collect = (): object => ({ onAllRunsComplete: (details: fc.RunDetails<Ts>): void => void completed.push(details) })
  const { assert } = fc as { readonly assert: (property: unknown, parameters: object) => Promise<void> }
  await assert(property, { ...parameters, noDefaultPlugins: true, noGlobalPlugins: true, plugins: [collect] })
  const [details] = completed
  if (details === undefined) throw new Error('fast-check did not report the result of a run')
  return details
}

/** Groups steps by their action, so that an action with many instances does not dominate the random choice. */
function groupByAction(steps: readonly Transition[]): readonly (readonly Transition[])[] {
  return Object.values(groupBy(steps, ({ action }) => action))
}
