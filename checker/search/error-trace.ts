/**
 * Finds the trace to the state or step on which a model function threw.
 *
 * A search records nothing for this purpose, and the error may have interrupted it while it was adding states. This module therefore only
 * reads the visited set, and computes successors without the boundary, the properties or a reduction, any of which could throw again.
 */
import { isUserError, type UserError } from '../../core/errors.ts'
import { isHalting, recoverLimit } from '../../core/halt.ts'
import type { Machine } from '../engine/machine.ts'
import type { Trace } from '../language/trace.ts'
import { traceHeaderOf } from '../language/trace-model.ts'
import { type FailedCall, takeFailedCall } from '../memo/failed-call.ts'
import { findFailedStep } from './failed-step.ts'
import type { RecordedWalk } from './findings.ts'
import type { Progress } from './result.ts'
import { ProgressTimer, progressOf, type Search, type StateIntArray } from './search.ts'
import { pathOfWalk, type SearchProvenance, stateRecord, stepOf } from './traces.ts'

/** The states that a breadth-first search has yet to finish in its current level: the IDs in [`from`, `to`). All have their parents. */
export interface UnfinishedLevel {
  readonly parents: StateIntArray
  readonly from: number
  readonly to: number
}

/**
 * Returns the trace that leads to an error that `check` threw, or `null` if the error did not occur in a reachable state or step.
 * @example
 * try {
 *   check(model)
 * } catch (error) {
 *   const trace = traceOfError(error)
 *   if (trace !== null) console.log(showTrace(model, trace))
 * }
 */
export function traceOfError(error: unknown): Trace | null {
  return isUserError(error) ? ((error as UserError & { readonly trace?: Trace }).trace ?? null) : null
}

/**
 * Gives an error the property `trace` if a model function threw it in a reachable state. Leaves the error unchanged if a limit is reached
 * first.
 * @param level without it, the visited set is searched again from the initial states
 */
export function* attachErrorTrace(
  error: unknown,
  search: Search,
  provenance: SearchProvenance,
  level?: UnfinishedLevel,
): Generator<Progress, void, void> {
  if (isHalting() || !isUserError(error)) return
  const call = takeFailedCall(error)
  // A driver that has failed must not be called again.
  if (call === undefined || error.code === 'bad-driver') return
  try {
    const { machine } = search.space
    const [state, next] = decodeFailedCall(call, search)
    const states = yield* findPath(search, state, level)
    if (states === null) return
    const all = next === undefined ? states : [...states, next]
    // Step properties are also evaluated on stuttering steps, which no action takes.
    const instances = all.slice(1).flatMap((after, i) => findInstance(search, all[i] as Int32Array, after) ?? [])
    if (instances.length < states.length - 1) return
    setErrorTrace(error, search, {
      ...traceHeaderOf(machine.program),
      ...provenance,
      initial: stateRecord(search, states[0] as Int32Array),
      steps: instances.map((instance) => stepOf(search, instance)),
    })
  } catch (second) {
    ignoreSecondError(second)
  }
}

/** Gives an error the property `trace` if a model function threw it at the end of a walk. `attachErrorTrace` then ignores the error. */
export function attachWalkTrace(error: unknown, search: Search, provenance: SearchProvenance, walk: RecordedWalk): void {
  if (isHalting() || !isUserError(error) || takeFailedCall(error) === undefined || error.code === 'bad-driver') return
  const header = traceHeaderOf(search.space.machine.program)
  setErrorTrace(error, search, { ...header, ...provenance, ...pathOfWalk(search, walk) })
}

function setErrorTrace(
  error: UserError,
  search: Search,
  { initial, steps, ...header }: Omit<Trace, 'property' | 'kind' | 'message'>,
): void {
  const message = `led to an error: ${error.message}`
  const trace: Trace = { ...header, property: '', kind: 'path', message, endsInError: true, initial, steps }
  // Not enumerable, so that test runners and `console.log` print the error without every step.
  Object.defineProperty(error, 'trace', { value: trace })
  try {
    const failedStep = findFailedStep(search.space.machine.program, trace, error)
    if (failedStep !== undefined) Object.assign(trace, { failedStep })
  } catch (second) {
    ignoreSecondError(second)
  }
}

/** Discards a model's error or a limit that occurs while a trace is built, because the first error is the one to report. */
function ignoreSecondError(error: unknown): void {
  if (isHalting() || !isUserError(error)) recoverLimit(error)
}

/** Returns the state on which the call failed, followed by its successor if the call was about a step. */
function decodeFailedCall({ input, tracker }: FailedCall, { space }: Search): readonly [Int32Array, Int32Array?] {
  const { slots, memo } = space.machine
  if (tracker === memo.tracker) return [input]
  if (input.length === 2 * slots) return [input.subarray(0, slots), input.subarray(slots)]
  // The check of a single cell does not see the state, but runs while the state is being expanded.
  return [space.values.slice()]
}

/** Returns the states of a path from an initial state to `target`, which must be initial, visited or the successor of a visited state. */
function* findPath(search: Search, target: Int32Array, level?: UnfinishedLevel): Generator<Progress, Int32Array[] | null, void> {
  const { space, initial, limits } = search
  for (const state of initial) if (isSameState(state, target)) return [target]
  const pathTo = (last: number, parentOf: (state: number) => number): Int32Array[] => {
    const path: Int32Array[] = []
    for (let state = last; state >= 0; state = parentOf(state)) path.push(space.peek(state).slice())
    return path.reverse()
  }
  const queue = level === undefined ? createRevisitQueue(search) : createLevelQueue(level)
  if (level !== undefined)
    for (let state = level.from; state < level.to; state++) if (isSameState(space.peek(state), target)) return pathTo(state, queue.parentOf)
  const timer = new ProgressTimer(search.limits.clock)
  for (const state of queue.states) {
    for (const { after } of listSuccessors(space.machine, space.peek(state).slice())) {
      if (space.leadsTo(after, target)) return [...pathTo(state, queue.parentOf), target]
      queue.add(after, state)
    }
    if (!timer.due()) continue
    yield progressOf(search, { generated: space.table.size, frontier: 0, depth: 0 })
    if (limits.exceeded() !== null) break
  }
  return null
}

/** The visited states among which `findPath` looks for a predecessor of its target. */
interface CandidateQueue {
  /** The IDs of the candidate states. The iteration includes those that are added during it. */
  readonly states: Iterable<number>
  /** Returns the ID of a state's parent, or -1 for an initial state. */
  readonly parentOf: (state: number) => number
  readonly add: (state: ArrayLike<number>, parent: number) => void
}

function createLevelQueue({ parents, from, to }: UnfinishedLevel): CandidateQueue {
  function* listStates(): Generator<number, void, void> {
    for (let state = from; state < to; state++) yield state
  }
  return { states: listStates(), parentOf: (state) => parents.get(state), add: () => {} }
}

/** Creates the queue of a breadth-first search within the visited set. */
function createRevisitQueue({ space, initial, limits }: Search): CandidateQueue {
  const { table } = space
  const size = table.isIndexed ? table.size : 0
  const unseen = -2
  limits.reserve(8 * size)
  const parents = new Int32Array(size).fill(unseen)
  const queue = new Int32Array(size)
  const words = new Int32Array(table.layout.words)
  let length = 0
  const add = (state: ArrayLike<number>, parent: number): void => {
    table.layout.pack(state, words)
    const id = table.find(words)
    // The comparison rejects a state that is only equivalent to the stored one, or whose values are too new for the layout.
    if (parents[id] !== unseen || !isSameState(space.peek(id), state)) return
    parents[id] = parent
    queue[length++] = id
  }
  function* listStates(): Generator<number, void, void> {
    for (let head = 0; head < length; head++) yield queue[head] as number
  }
  for (const state of initial) add(state, -1)
  return { states: listStates(), parentOf: (state) => parents[state] as number, add }
}

function findInstance({ space }: Search, before: Int32Array, target: Int32Array): number | undefined {
  return listSuccessors(space.machine, before).find(({ after }) => space.leadsTo(after, target))?.instance
}

/** Lists the successors of a state in the model's order, without those of actions that throw. */
function listSuccessors(machine: Machine, state: Int32Array): { readonly instance: number; readonly after: Int32Array }[] {
  const { actions } = machine
  const successors: { instance: number; after: Int32Array }[] = []
  const addSuccessorsOf = (candidate: number): void => {
    if (!actions.isEnabled(candidate, state, [])) return
    actions.eachOutcome(candidate, state, [], (instance, effect) =>
      successors.push({ instance, after: machine.applyEffect(instance, effect, state) }),
    )
  }
  for (const boundAction of actions.groups.flat())
    ignoreUserError(() => {
      for (const instance of actions.instancesOf([boundAction], state, [])) ignoreUserError(() => addSuccessorsOf(instance))
    })
  if (machine.values.fresh) machine.adapt()
  return successors
}

function ignoreUserError(run: () => void): void {
  try {
    run()
  } catch (error) {
    if (!isUserError(error)) throw error
  }
}

export function isSameState(one: ArrayLike<number>, other: ArrayLike<number>): boolean {
  for (let slot = 0; slot < one.length; slot++) if (one[slot] !== other[slot]) return false
  return true
}
