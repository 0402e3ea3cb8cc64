/**
 * Runs a specification without interning its states. `SpecMachine` serializes every state, which pays only if states recur, and those with
 * a revision or a log never do. Here each new state gets a fresh ID, and states are compared only when the search asks.
 *
 * Large states are evicted soon after their creation, which keeps them out of the garbage collector's old generation. They are recomputed
 * on demand from their nearest ancestor, and checkpoints along every path bound the distance to it.
 */
import { isPlainContainer } from '../../core/canonical-key.ts'
import { equal, isList, keyOf, type Value } from '../../core/value.ts'
import { mixHash, type StateSpace } from './depth-first.ts'
import { bytesPerCharacter, bytesPerState, deepFreeze, illegal, type SpecMachine } from './machine.ts'

/** The number of calls between two samples, after the first few. A sample serializes one state to estimate the size of the others. */
const callsPerSample = 256
const bytesPerReleasedState = 8
/** The cost of a call to the specification, in cached steps: a constant, and one more for this many bytes of state. */
const minStepsPerCall = 2
const bytesPerStep = 512
/** The estimated size from which states are evicted, in bytes. */
const minEvictedBytes = 1 << 13
/** The number of large states that stay in memory besides the checkpoints. It must exceed `stepsPerCheckpoint`. */
const maxRecentStates = 64
const stepsPerCheckpoint = 32
/** The number of nesting levels of a state that its hash covers. */
const hashedDepth = 4
/** The number of last elements of each list or string that a hash covers. */
const hashedElements = 32

/** How to recompute a large state. */
interface Derivation {
  readonly parent: number
  readonly classId: number
  /** The state's index among the successors. */
  readonly outcome: number
  /** The number of steps from the last checkpoint. */
  readonly distance: number
}

export class DirectMachine implements StateSpace {
  readonly #machine: SpecMachine
  /** The states by ID; undefined if evicted or released. */
  readonly #states: (Value | undefined)[] = []
  /** The states that may be evicted, by ID. */
  readonly #derivations = new Map<number, Derivation>()
  /** The IDs of the evictable states that are still in memory, oldest first. */
  readonly #recent: number[] = []
  readonly isHashExpensive = true
  /** The next states of the most recent nondeterministic step. */
  #alternatives: readonly number[] = []
  /** The estimated size of a recent state. */
  #stateBytes = 0
  /** The value of `work` from which the next state is sampled. */
  #nextSample = 0
  /** The estimated memory used by the states. */
  bytes = 0
  /** The cost of all calls and comparisons, in cached steps. */
  work = 0

  /** @param machine supplies the classes of operations, and applies the specification */
  constructor(machine: SpecMachine) {
    this.#machine = machine
  }

  /** The estimated cost of a call to the specification, in cached steps. */
  get stepsPerCall(): number {
    return minStepsPerCall + this.#stateBytes / bytesPerStep
  }

  /** Stores a state under a new ID. */
  add(state: Value, derivation?: Derivation): number {
    const id = this.#states.length
    if (this.work >= this.#nextSample) this.#sample(state)
    this.#freeze(state)
    this.#states.push(state)
    if (derivation === undefined) this.bytes += this.#stateBytes
    else {
      this.bytes += bytesPerState
      this.#derivations.set(id, derivation)
      this.#retain(id)
    }
    return id
  }

  state(id: number): Value {
    const stored = this.#states[id]
    if (stored !== undefined) return stored
    const { parent, classId, outcome } = this.#derivations.get(id) as Derivation
    const state = this.#successors(this.state(parent), classId)[outcome]
    if (state === undefined) throw this.#machine.impurityError(classId)
    this.#freeze(state)
    this.#states[id] = state
    this.#retain(id)
    return state
  }

  observes(classId: number): boolean {
    return this.#machine.observes(classId)
  }

  step(state: number, classId: number): number {
    const before = this.state(state)
    const after = this.#successors(before, classId)
    if (after.length === 0) return illegal
    if (this.observes(classId)) return state
    const distance = this.#stateBytes < minEvictedBytes ? 0 : ((this.#derivations.get(state)?.distance ?? 0) + 1) % stepsPerCheckpoint
    this.#alternatives = after.map((next, outcome) =>
      next === before ? state : this.add(next, distance === 0 ? undefined : { parent: state, classId, outcome, distance }),
    )
    return after.length === 1 ? (this.#alternatives[0] as number) : illegal - 1
  }

  statesOf(): readonly number[] {
    return this.#alternatives
  }

  hashOf(state: number): number {
    this.work += this.stepsPerCall
    return hashValue(this.state(state), hashedDepth)
  }

  isSame(a: number, b: number): boolean {
    this.work++
    return a === b || areEqual(this.state(a), this.state(b))
  }

  release(state: number): void {
    this.#states[state] = undefined
    if (!this.#derivations.delete(state)) this.bytes -= this.#stateBytes - bytesPerReleasedState
  }

  #successors(state: Value, classId: number): Value[] {
    this.work += this.stepsPerCall
    return this.#machine.successors(state, classId, areEqual)
  }

  /**
   * Checks that a state is plain data, and freezes it deeply.
   * @throws HistoryError `not-plain-data`
   */
  #freeze(state: Value): void {
    if (freezeNewParts(state, 0)) return
    this.#machine.keyOfState(state)
    deepFreeze(state)
  }

  /** Takes the size of a state as the estimate for the following ones. */
  #sample(state: Value): void {
    this.#stateBytes = bytesPerState + bytesPerCharacter * this.#machine.keyOfState(state).length
    this.#nextSample = this.work + Math.min(this.work, callsPerSample * this.stepsPerCall)
  }

  #retain(id: number): void {
    if (this.#recent.push(id) > maxRecentStates) this.#states[this.#recent.shift() as number] = undefined
  }
}

/** Returns a hash that ignores the order of an object's members, and is the same for a number and the equal bigint. */
function hashValue(value: Value, depth: number): number {
  let hash = 1
  if (typeof value === 'string')
    for (let i = Math.max(0, value.length - hashedElements); i < value.length; i++) hash = mixHash(hash, value.charCodeAt(i))
  else if (typeof value !== 'object' || value === null) return Number(value) | 0
  else if (depth === 0) return hash
  else if (isList(value))
    for (const element of value.slice(-hashedElements)) hash = mixHash(hash + value.length, hashValue(element, depth - 1))
  else for (const name in value) hash = (hash + mixHash(hashValue(name, 0), hashValue(value[name] as Value, depth - 1))) | 0
  return hash
}

/** The greatest nesting depth that is traversed directly. Deeper values are left to `keyOf`, which detects cycles. */
const maxDepth = 64

/** Freezes the parts of a state that it does not share with an earlier one. Returns false if they may not be plain data. */
export function freezeNewParts(value: unknown, depth: number): boolean {
  if (typeof value !== 'object')
    return typeof value === 'number'
      ? Number.isFinite(value)
      : typeof value === 'string' || typeof value === 'boolean' || typeof value === 'bigint'
  if (value === null || Object.isFrozen(value)) return true
  if (depth > maxDepth) return false
  if (Array.isArray(value)) {
    for (let i = 0; i < value.length; i++) {
      const member: unknown = value[i]
      if (!(typeof member === 'number' ? Number.isFinite(member) : freezeNewParts(member, depth + 1))) return false
    }
  } else {
    if (!isPlainContainer(value) || Object.getOwnPropertySymbols(value).length > 0) return false
    for (const name in value) if (!freezeNewParts((value as Record<string, unknown>)[name], depth + 1)) return false
  }
  Object.freeze(value)
  return true
}

/** Like `equal`, but skips shared parts and stops at the first difference. */
export function areEqual(a: unknown, b: unknown): boolean {
  if (a === b) return true
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return equal(a, b)
  if (Array.isArray(a) && Array.isArray(b)) {
    if (a.length !== b.length) return false
    // Logs differ near their ends.
    for (let i = a.length - 1; i >= 0; i--) if (!areEqual(a[i], b[i])) return false
    return true
  }
  if (Array.isArray(a) || Array.isArray(b) || !isPlainContainer(a) || !isPlainContainer(b)) return keyOf(a) === keyOf(b)
  const [first, second] = [a as Record<string, unknown>, b as Record<string, unknown>]
  const names = Object.keys(first)
  for (const name of names) {
    // A member that is undefined is an error in the specification, which `equal` reports.
    if (first[name] === undefined) return equal(a, b)
    if (!Object.hasOwn(second, name) || !areEqual(first[name], second[name])) return false
  }
  return names.length === Object.keys(second).length
}
