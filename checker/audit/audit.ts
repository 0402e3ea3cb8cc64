/**
 * The audit: after a search, replays its traces and a sample of other paths on ordinary objects that are never copied, and reports where the
 * model then behaves differently. The sample is seeded and its size is counted, so it is the same on every machine.
 */

import type { Caveats } from '../../core/caveats.ts'
import { groupBy, sortBy, uniqBy } from '../../core/collections.ts'
import { isUserError } from '../../core/errors.ts'
import { recoverLimit, runHaltable, throwIfHalted } from '../../core/halt.ts'
import { type Random, seeded } from '../../core/random.ts'
import { Machine } from '../engine/machine.ts'
import { needsRealObjects, setRealObjects } from '../language/calls/real-objects.ts'
import { hasValueSlots } from '../language/plain/decoded-cells.ts'
import type { Program } from '../language/program.ts'
import { claimsAbsence } from '../search/caveats.ts'
import type { CheckResult } from '../search/result.ts'
import type { Search } from '../search/search.ts'
import { type AuditFinding, toGap } from './difference.ts'
import { type CheckedAction, type CheckedState, listPrefixes, listSteps, type Path, PathBuilder } from './paths.ts'
import { Replayer } from './replay.ts'

export interface AuditResult extends Caveats {
  /** Whether the search must be repeated, because the model has turned out to need real objects. */
  readonly isSearchInvalid: boolean
}

/** The size of the sample, in the units of `Replayer.work`. It doubles whenever the number of generated states grows sixteenfold. */
const sampleBudget = { min: 2000, max: 20_000 }
/** The sample size for a costly search: `share` of the search's own work, up to `max` units of `Replayer.work`. */
const earnedBudget = { share: 1 / 8, max: 150_000 }
/**
 * The share of the budget for a model without cells or collections. Plain fields are exact, so only its codecs and outer variables need
 * an audit.
 */
const plainShare = 1 / 4
/** The share of the budget for the shortest paths. The rest is for random walks. */
const shortShare = 1 / 2
/** The maximum number of differences to report. Further differences are mostly consequences of the same mistake. */
const differencesMax = 3

/** Replays the traces of a finished search and a sample of its paths on ordinary objects, and returns a gap where the results differ. */
export function audit(search: Search, result: CheckResult): AuditResult {
  const { given: program, memo } = search.space.machine
  if (!memo.checkPurity || program.tlc !== null || program.model.spec.valueSemantics === true) return { isSearchInvalid: false }
  const auditor = new Auditor(search, result)
  const untested = listUncheckedCode(program)
  let isSearchInvalid = false
  try {
    runHaltable(search.limits, () => {
      auditor.replayTraces()
      if (search.initial.length > 0) auditor.replaySample()
      isSearchInvalid = !needsRealObjects(program) && auditor.differences.some(({ path }) => tryRealObjects(search.space.machine, path))
    })
  } catch (error) {
    untested.push(`The comparison with plain JavaScript stopped early (${recoverLimit(error)}). Raise the limits to complete it.`)
  }
  const gaps = auditor.differences.map((difference) => toGap(program, difference))
  return { gaps, untested: claimsAbsence(result) ? untested : [], isSearchInvalid }
}

/** Selects the paths of one audit, and collects the differences that their replays show. */
class Auditor {
  readonly #search: Search
  readonly #result: CheckResult
  readonly #builder: PathBuilder
  readonly #replayer: Replayer
  readonly #random: Random = seeded(1)
  readonly #found: AuditFinding[] = []
  /** The bound actions that the audit's random walks have taken so far. */
  readonly #taken: Set<CheckedAction> = new Set()
  /** The bound actions whose only step is a stuttering step. Walks take each once. */
  readonly #stuttering: Set<CheckedAction> = new Set()

  constructor(search: Search, result: CheckResult) {
    this.#search = search
    this.#result = result
    this.#builder = new PathBuilder(search.space.machine)
    this.#replayer = new Replayer(this.#builder)
  }

  /** The differences with the shortest paths, at most one for each action or property. */
  get differences(): AuditFinding[] {
    const sorted = sortBy(this.#found, ({ path }) => listSteps(path).length)
    return uniqBy(sorted, ({ definition }) => JSON.stringify(definition)).slice(0, differencesMax)
  }

  /** Replays every counterexample and witness. */
  replayTraces(): void {
    const { violations, properties } = this.#result
    const names = this.#builder.machine.given.actions.map(({ name }) => name)
    const traces = [...violations, ...Object.values(properties)].flatMap(({ trace }) => trace ?? [])
    for (const { initial, steps } of new Set(traces)) {
      const calls = steps.map(({ action, args }) => ({ action: names.indexOf(action), args }))
      this.#replay(() => this.#builder.follow(initial, calls))
    }
  }

  replaySample(): void {
    const { generated, depth, verdict } = this.#result
    const { given, memo } = this.#builder.machine
    const base = Math.min(sampleBudget.min * generated ** 0.25, sampleBudget.max)
    const work = hasValueSlots(given.shape)
      ? Math.max(base, Math.min(earnedBudget.share * memo.tiers.work, earnedBudget.max))
      : plainShare * base
    const start = this.#replayer.work
    // Longer paths reach the same states with other orders and identities. An incomplete search says nothing about them.
    const lengthMax = verdict === 'holds' ? 2 * depth : depth - 1
    this.#replayShortPaths(lengthMax, start + shortShare * Math.min(base, work))
    while (this.#replayer.work < start + work) this.#replay(() => this.#walk(lengthMax, start + work - this.#replayer.work))
  }

  /** Replays every step from the first states, in breadth-first order, after a shortest path to it. */
  #replayShortPaths(lengthMax: number, workMax: number): void {
    const extended = new Set<CheckedState>()
    const queue = [() => this.#start()]
    for (const build of queue) {
      if (this.#replayer.work >= workMax) return
      const path = this.#replay(build)
      if (path === null || extended.has(path.state) || listSteps(path).length >= lengthMax) continue
      extended.add(path.state)
      for (const boundAction of path.state.boundActions)
        for (const instance of boundAction.enabled) queue.push(() => this.#builder.extend(path, boundAction, instance, this.#pick))
    }
  }

  /** Takes random steps, preferring new ones. It picks the action first, so that one with many instances does not crowd out the others. */
  #walk(lengthMax: number, workMax: number): Path {
    let path = this.#start()
    for (let length = 0, work = 0; length < lengthMax && work < workMax; length++) {
      const boundActions = path.state.boundActions.filter(
        (boundAction) => boundAction.enabled.length > 0 && !this.#stuttering.has(boundAction),
      )
      if (boundActions.length === 0) break
      const untaken = boundActions.filter((boundAction) => !this.#taken.has(boundAction))
      const boundAction = this.#pick(
        this.#pick(Object.values(groupBy(untaken.length > 0 ? untaken : boundActions, ({ action }) => action))),
      )
      this.#taken.add(boundAction)
      work += this.#replayer.estimateWork(path.state)
      path = this.#builder.extend(path, boundAction, this.#pick(boundAction.enabled), this.#pick)
      if (path.last?.from.state === path.state && boundAction.enabled.length + path.last.step.offers.length === 1)
        this.#stuttering.add(boundAction)
    }
    return path
  }

  #start(): Path {
    const { initial, space } = this.#search
    return this.#builder.start(space.machine.record(initial.at(this.#random(initial.length))))
  }

  readonly #pick = <T>(items: readonly T[]): T => items[this.#random(items.length)] as T

  /** Builds and replays a path. Returns it if it shows no difference. */
  #replay(build: () => Path): Path | null {
    try {
      const path = build()
      const difference = this.#replayer.replay(path)
      if (difference === null) return path
      this.#found.push(difference)
    } catch (error) {
      throwIfHalted()
      // The model may fail in a step that the search did not take.
      if (!isUserError(error)) throw error
      this.#replayer.work += sampleBudget.min / 10
    }
    return null
  }
}

/**
 * Tests whether the difference on a path disappears if the model gets real objects instead of proxies. If so, keeps that setting and
 * returns true.
 */
function tryRealObjects({ given, settings }: Machine, path: Path): boolean {
  let isCured = false
  setRealObjects(given, true)
  try {
    const builder = new PathBuilder(new Machine(given, { checkPurity: false, memoize: true, settings }))
    isCured = new Replayer(builder).replay(builder.follow((listPrefixes(path)[0] as Path).state.values, listSteps(path))) === null
  } catch (error) {
    throwIfHalted()
    if (!isUserError(error)) throw error
  } finally {
    setRealObjects(given, isCured)
  }
  return isCured
}

/** Returns a sentence that names the model code that the audit cannot replay, if there is any. */
function listUncheckedCode({ shape }: Program): string[] {
  const names = new Set(shape.slots.flatMap(({ slot }) => (slot.kind === 'accumulator' ? (slot.type.uncheckedCode ?? []) : [])))
  if (names.size === 0) return []
  return [
    `Results that depend on key order or identity were not compared with plain JavaScript in ${[...names].sort().join(', ')}. ` +
      'Keep ordered data in lists and compare IDs, or declare `valueSemantics: true` if slots are meant to hold values.',
  ]
}
