/**
 * The first attempt at a small history: just-in-time linearization in depth-first order (Lowe, Testing for linearizability, 2017), run
 * directly on the specification's functions. Most valid histories need little backtracking, so it ends before the other searches would
 * have interned their operations. It only finds linearizations, and leaves violations to the algorithms that can explain them.
 *
 * A configuration consists of the next return, the state, and the set of pending operations that have been placed in the order. The search
 * passes a return once its operation is placed. Until then it places one pending update after another, and tries the returning one first.
 * An observer is placed as soon as it is legal, which loses no linearization because it leaves the state unchanged.
 */
import type { Budget } from '../../core/budget.ts'
import { HistoryError } from '../../core/history-error.ts'
import { isScalar, keyOf, type Value } from '../../core/value.ts'
import { watchKey } from '../partition.ts'
import type { Operation, Outcome, Spec } from '../spec.ts'
import { isCustomSpec } from '../specs/index.ts'
import { areEqual, freezeNewParts } from './direct-machine.ts'
import { acceptsOutcome, isObserving, listOutcomes } from './machine.ts'

/** The size of the largest history that is attempted. It also bounds the depth of the recursion. */
const maxOperations = 256
/** The most operations that may be pending at once, so that a set of them is a bit mask that fits in a small integer. */
const maxPending = 30
/** The search's initial budget of calls to the specification. It gains `stepsPerReturn` for each return that it has passed. */
const baseSteps = 256
const stepsPerReturn = 16
const stepsPerTimeCheck = 1024

interface PendingOperation {
  readonly operation: Operation
  /** The operation as the specification receives it. */
  readonly argument: Operation
  readonly isObserver: boolean
  /** The bit that stands for the operation until it returns. */
  readonly bit: number
}

/** The moment at which an operation returns. */
interface ReturnPoint {
  /** The operations that are pending just before, in the order of their returns. The first is the one that returns now. */
  readonly pending: PendingList
  /** The configurations at this point that lead to no linearization. */
  deadEnds: { readonly placed: number; readonly state: Value }[] | null
}

/** An immutable linked list, so that consecutive points share most of their entries. */
interface PendingList {
  readonly first: PendingOperation
  readonly rest: PendingList | null
}

/**
 * Returns a linearization, or null if it finds none within a number of steps that depends only on the history. It also returns null if
 * the history or the specification is defective, so that the other algorithms report the error.
 * @param operations the history of one object, in invocation order
 */
export function findPlainLinearization(operations: readonly Operation[], spec: Spec, initial: Value, budget: Budget): Operation[] | null {
  if (operations.length > maxOperations) return null
  try {
    const points = listReturnPoints(operations, spec)
    return points && new PlainSearch(points, spec, budget).run(initial)
  } catch (error) {
    if (error instanceof HistoryError) return null
    throw error
  }
}

/**
 * Returns the points in order, or null if too many operations are pending at once. A crashed operation stays pending forever.
 * @throws HistoryError `not-plain-data` for such an argument or result
 */
function listReturnPoints(operations: readonly Operation[], spec: Spec): ReturnPoint[] | null {
  const points: ReturnPoint[] = []
  let pending: PendingList | null = null
  let usedBits = 0
  const isCustom = isCustomSpec(spec)
  for (let i = 0; i < operations.length; i++) {
    const operation = operations[i] as Operation
    const { input, output = null } = operation
    if (!isScalar(input)) keyOf(input)
    if (!isScalar(output)) keyOf(output)
    const bit = ~usedBits & (usedBits + 1)
    if (bit === 1 << maxPending) return null
    usedBits |= bit
    const argument = isCustom ? watchKey(operation, spec) : operation
    pending = insertByReturn(pending, { operation, argument, isObserver: isObserving(operation, spec), bit })
    const nextCall = i + 1 < operations.length ? (operations[i + 1] as Operation).call : Number.POSITIVE_INFINITY
    for (; pending !== null && pending.first.operation.return < nextCall; pending = pending.rest) {
      points.push({ pending, deadEnds: null })
      usedBits ^= pending.first.bit
    }
  }
  return points
}

function insertByReturn(list: PendingList | null, added: PendingOperation): PendingList {
  if (list === null || added.operation.return < list.first.operation.return) return { first: added, rest: list }
  return { first: list.first, rest: insertByReturn(list.rest, added) }
}

class PlainSearch {
  readonly #points: readonly ReturnPoint[]
  readonly #spec: Spec
  readonly #isCustom: boolean
  readonly #budget: Budget
  /** The operations that have been placed on the current path. */
  readonly #order: Operation[] = []
  #steps = 0
  #furthestPoint = 0
  #hasGivenUp = false

  constructor(points: readonly ReturnPoint[], spec: Spec, budget: Budget) {
    this.#points = points
    this.#spec = spec
    this.#isCustom = isCustomSpec(spec)
    this.#budget = budget
  }

  run(initial: Value): Operation[] | null {
    keyOf(initial)
    return this.#extend(0, 0, initial) && !this.#hasGivenUp ? this.#order : null
  }

  /**
   * Tries to complete the order from a configuration. After a failure, the caller must remove what was added to the order.
   * @param placedBefore the bits of the pending operations that are in the order
   */
  #extend(start: number, placedBefore: number, state: Value): boolean {
    // A frozen state exposes a specification that modifies it.
    if (this.#isCustom && !freezeNewParts(state, 0)) this.#hasGivenUp = true
    let placed = placedBefore
    /** The bits of the observers that are illegal in this state. */
    let refused = 0
    for (let position = start; position < this.#points.length; position++) {
      const point = this.#points[position] as ReturnPoint
      for (let list: PendingList | null = point.pending; list !== null; list = list.rest) {
        const { isObserver, bit } = list.first
        if (!isObserver || ((placed | refused) & bit) !== 0) continue
        if (this.#placeObserver(list.first, state)) placed |= bit
        else refused |= bit
      }
      const returning = point.pending.first.bit
      if (position > this.#furthestPoint) this.#furthestPoint = position
      if ((placed & returning) === 0) return this.#placeUpdate(position, placed, state)
      placed ^= returning
    }
    return true
  }

  /** Adds an observer to the order if it is legal in the state, and returns whether it is. */
  #placeObserver({ operation, argument }: PendingOperation, state: Value): boolean {
    let isLegal = false
    for (const outcome of this.#step(state, argument)) {
      if (!acceptsOutcome(outcome, operation, this.#spec, areEqual)) continue
      if (outcome.state !== undefined && !areEqual(outcome.state, state)) this.#hasGivenUp = true
      isLegal = true
    }
    if (isLegal) this.#order.push(operation)
    return isLegal
  }

  /** Tries each pending update as the next operation, and returns whether one of them leads to a linearization. */
  #placeUpdate(position: number, placed: number, state: Value): boolean {
    const point = this.#points[position] as ReturnPoint
    if (point.deadEnds !== null) for (const end of point.deadEnds) if (end.placed === placed && areEqual(end.state, state)) return false
    const { length } = this.#order
    for (let list: PendingList | null = point.pending; list !== null; list = list.rest) {
      const { operation, argument, isObserver, bit } = list.first
      if (isObserver || (placed & bit) !== 0) continue
      for (const outcome of this.#step(state, argument)) {
        if (!acceptsOutcome(outcome, operation, this.#spec, areEqual)) continue
        this.#order.push(operation)
        if (this.#extend(position, placed | bit, outcome.state === undefined ? state : outcome.state)) return true
        if (this.#hasGivenUp) return false
        while (this.#order.length > length) this.#order.pop()
      }
    }
    point.deadEnds ??= []
    point.deadEnds.push({ placed, state })
    return false
  }

  /** Calls the specification and returns the outcomes. There are none once the search has given up. */
  #step(state: Value, operation: Operation): readonly Outcome[] {
    this.#steps++
    if (this.#steps > baseSteps + stepsPerReturn * this.#furthestPoint) this.#hasGivenUp = true
    if (this.#steps % stepsPerTimeCheck === 0 && this.#budget.exhausted() !== null) this.#hasGivenUp = true
    if (this.#hasGivenUp) return []
    const outcomes = listOutcomes(state, operation, this.#spec)
    return typeof outcomes === 'string' ? [] : outcomes
  }
}
